package io.tidemark.client.internal.agent;

import io.tidemark.client.PartitionDescription;
import io.tidemark.client.TopicDescription;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Caches the connection to a partition leader's lane until the metadata changes. Client thread only. */
public final class LeaderRoute {
    private final boolean forReads;
    private @Nullable MetadataSnapshot seen;
    private @Nullable BrokerConnection connection;
    private @Nullable UUID topicId;
    private int leaderEpoch = -1;
    private boolean isConfirmed;
    private String obstacle = "";

    private LeaderRoute(boolean forReads) {
        this.forReads = forReads;
    }

    /** A route that always uses the same connection to a leader, which keeps batches in order. */
    public static LeaderRoute forWrites() {
        return new LeaderRoute(false);
    }

    /** A route that uses another connection to the leader when many requests wait on the first. */
    public static LeaderRoute forReads() {
        return new LeaderRoute(true);
    }

    /** Returns the connection to the leader, or null if no leader is known. */
    public @Nullable BrokerConnection find(
            MetadataSnapshot view, BrokerConnections connections, String topic, int partition) {
        if (view != seen) {
            seen = view;
            connection = null;
            final TopicDescription known = view.topic(topic);
            if (known != null && partition < known.partitions().size()) {
                final PartitionDescription state = known.partitions().get(partition);
                isConfirmed &= known.topicId().equals(topicId) && state.leaderEpoch() == leaderEpoch;
                topicId = known.topicId();
                leaderEpoch = state.leaderEpoch();
                final HostPort address = view.address(state.leader());
                final int lane = view.lane(state.leader(), known.topicId(), partition);
                connection = address == null ? null : connections.connection(address, lane);
            }
        }
        return forReads && connection != null ? connections.withRoomForRead(connection) : connection;
    }

    /** Returns the topic id from the last lookup; null until the topic is known. */
    public @Nullable UUID topicId() {
        return topicId;
    }

    /** Returns the leader epoch from the last lookup; -1 until the topic is known. */
    public int leaderEpoch() {
        return leaderEpoch;
    }

    /** Whether this leader stored the last batch that got a reply. A new leader rejects batches until it is ready. */
    public boolean isConfirmed() {
        return isConfirmed;
    }

    public void isConfirmed(boolean confirmed) {
        isConfirmed = confirmed;
    }

    /** Returns why the partition accepts no batch, or empty. Batches behind the first do not learn that themselves. */
    public String obstacle() {
        return obstacle;
    }

    public void obstacle(String rejection) {
        obstacle = rejection;
    }
}
