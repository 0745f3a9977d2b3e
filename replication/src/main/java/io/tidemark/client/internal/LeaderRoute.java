package io.tidemark.client.internal;

import io.tidemark.client.PartitionDescription;
import io.tidemark.client.TopicDescription;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Where the leader of a partition is, down to its lane, looked up again only when the client's view has changed. Owned
 * by the client's thread.
 */
final class LeaderRoute {
    private final boolean forReads;
    private @Nullable MetadataSnapshot seen;
    private @Nullable BrokerConnection link;
    private @Nullable UUID topicId;
    private int leaderEpoch = -1;

    private LeaderRoute(boolean forReads) {
        this.forReads = forReads;
    }

    /** A route that always uses the same connection to a leader, which keeps batches in order. */
    static LeaderRoute forWrites() {
        return new LeaderRoute(false);
    }

    /** A route that uses another connection to the leader when many requests wait on the first. */
    static LeaderRoute forReads() {
        return new LeaderRoute(true);
    }

    /**
     * Looks the leader up.
     *
     * @param view what is known
     * @param links to all brokers
     * @param topic name
     * @param partition from 0
     * @return the link to its leader; null if it has none, or is not known
     */
    @Nullable
    BrokerConnection find(MetadataSnapshot view, BrokerConnections links, String topic, int partition) {
        if (view != seen) {
            seen = view;
            link = null;
            final TopicDescription known = view.topic(topic);
            if (known != null && partition < known.partitions().size()) {
                topicId = known.topicId();
                final PartitionDescription state = known.partitions().get(partition);
                leaderEpoch = state.leaderEpoch();
                final HostPort address = view.address(state.leader());
                final int lane = view.lane(state.leader(), known.topicId(), partition);
                link = address == null ? null : links.link(address, lane);
            }
        }
        return forReads && link != null ? links.withRoomForRead(link) : link;
    }

    /**
     * Id of the topic as last looked up.
     *
     * @return null before the topic was known
     */
    @Nullable
    UUID topicId() {
        return topicId;
    }

    /**
     * Term of the leader as last looked up.
     *
     * @return −1 before the topic was known
     */
    int leaderEpoch() {
        return leaderEpoch;
    }
}
