package io.tidemark.broker;

import io.tidemark.broker.internal.BrokerAgents;
import io.tidemark.coordination.CoordinationServer;
import io.tidemark.metadata.MetadataKeys;
import io.tidemark.metadata.StoreMarker;
import io.tidemark.metadata.image.ClusterImage;
import io.tidemark.metadata.move.MoveSteps;
import io.tidemark.metadata.move.Store;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import org.agrona.concurrent.NanoClock;
import org.jspecify.annotations.Nullable;

/** Decides when a broker may stop the member of an ensemble that its cluster does not use. Used by one thread. */
final class MemberRetirement {
    private final BrokerAgents agents;
    private final long ttlNs;
    private final NanoClock clock = SystemDependencies.nanoClock();
    private String store = "";
    private long connectedSinceNs;

    MemberRetirement(BrokerAgents agents, Duration sessionTtl) {
        this.agents = agents;
        ttlNs = sessionTtl.toNanos();
    }

    /** Returns whether the broker has a session in {@link #store}, which shows that it has followed all markers. */
    boolean isSettled() {
        boolean isConnected = agents.isConnected();
        String inUse = agents.coordinationStore().name();
        if (!isConnected || !inUse.equals(store)) {
            connectedSinceNs = clock.nanoTime();
        }
        store = inUse;
        return isConnected;
    }

    String store() {
        return store;
    }

    /** Returns false only if no move out of the store is in progress or committed. */
    boolean mayMove() throws InterruptedException {
        Store source = agents.coordinationStore();
        try {
            return MoveSteps.record(source)
                            .get()
                            .filter(move -> !move.phase().isFinal())
                            .isPresent()
                    || StoreMarker.of(source.get(MetadataKeys.CLUSTER_ID).get()).isPresent();
        } catch (ExecutionException unreadable) {
            return true;
        }
    }

    /**
     * Returns whether someone may need a former store: a client that is connected to it, or a broker that has missed
     * the move and must read the marker. One that has crashed since it joined the target is registered for another TTL.
     */
    boolean isStillNeeded(@Nullable CoordinationServer former) {
        if (former == null) {
            return false;
        }
        if (clock.nanoTime() - connectedSinceNs < 2 * ttlNs || former.hasSessions()) {
            return true;
        }
        ClusterImage image = agents.conductor().image();
        Set<Integer> withReplicas = new HashSet<>();
        image.forEachPartition((id, known) -> withReplicas.addAll(known.state().assignment()));
        return !image.brokers().keySet().containsAll(withReplicas);
    }
}
