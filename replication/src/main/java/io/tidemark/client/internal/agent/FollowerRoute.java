package io.tidemark.client.internal.agent;

import io.tidemark.client.BrokerDescription;
import io.tidemark.client.PartitionDescription;
import io.tidemark.client.TopicDescription;
import io.tidemark.client.internal.support.Deadlines;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Finds a follower that is nearer to the client than the partition's leader is. Client thread only. */
public final class FollowerRoute {
    private static final long CONNECT_WAIT_NS = 1_000_000_000L;
    private static final long REJECTED_PAUSE_NS = 5_000_000_000L;
    /** Longer, because each attempt at a silent follower delays records. */
    private static final long SILENT_PAUSE_NS = 30_000_000_000L;

    private final @Nullable String rack;
    private @Nullable MetadataSnapshot seen;
    private @Nullable BrokerConnection connection;
    private boolean mayImprove;
    private boolean isConnecting;
    private long connectedByNs;
    private @Nullable BrokerConnection avoided;
    private long avoidedUntilNs;

    /** Without a rack, a client of an embedded broker uses that broker's. */
    public FollowerRoute(@Nullable String rack) {
        this.rack = rack;
    }

    /** Returns the connection to the follower, which may still be connecting, or null to read from the leader. */
    public @Nullable BrokerConnection find(ClientAgent.Context context, String topic, int partition, long nowNs) {
        final MetadataSnapshot view = context.metadata().view();
        if (view != seen) {
            seen = view;
            choose(view, context.connections(), view.topic(topic), partition);
        }
        if (mayImprove) {
            context.metadata().markInUse();
        }
        final BrokerConnection first = connection;
        if (first == null || (first == avoided && !Deadlines.passed(nowNs, avoidedUntilNs))) {
            isConnecting = false;
            return null;
        }
        final BrokerConnection chosen = context.connections().withRoomForRead(first);
        if (chosen.readyOrConnect(nowNs) && chosen.isWritable()) {
            isConnecting = false;
            return chosen;
        }
        if (!isConnecting) {
            isConnecting = true;
            connectedByNs = Deadlines.after(nowNs, CONNECT_WAIT_NS);
        }
        return chosen.hasFailed() || Deadlines.passed(nowNs, connectedByNs) ? null : chosen;
    }

    /** Stops using the current follower for a while. */
    public void avoid(boolean wasSilent, long nowNs) {
        avoided = connection;
        avoidedUntilNs = Deadlines.after(nowNs, wasSilent ? SILENT_PAUSE_NS : REJECTED_PAUSE_NS);
    }

    private void choose(
            MetadataSnapshot view, BrokerConnections connections, @Nullable TopicDescription topic, int partition) {
        connection = null;
        if (topic == null || partition >= topic.partitions().size()) {
            return;
        }
        final PartitionDescription state = topic.partitions().get(partition);
        mayImprove = state.isUnderReplicated();
        final int nearest = nearest(view.cluster().brokers(), state, connections.embeddedBroker());
        final HostPort address = nearest == state.leader() ? null : view.address(nearest);
        if (address != null) {
            connection = connections.connection(address, view.lane(nearest, topic.topicId(), partition));
        }
    }

    private int nearest(List<BrokerDescription> brokers, PartitionDescription state, int embedded) {
        if (state.leader() < 0) {
            return state.leader();
        }
        if (state.isr().contains(embedded)) {
            return embedded;
        }
        final String wanted = rack != null
                ? rack
                : brokers.stream()
                        .filter(broker -> broker.id() == embedded)
                        .map(BrokerDescription::rack)
                        .findFirst()
                        .orElse("");
        final List<Integer> near = brokers.stream()
                .filter(broker -> !wanted.isEmpty() && wanted.equals(broker.rack()) && !broker.leaving())
                .map(BrokerDescription::id)
                .filter(state.isr()::contains)
                .toList();
        return near.isEmpty() || near.contains(state.leader())
                ? state.leader()
                : near.get(state.partition() % near.size());
    }
}
