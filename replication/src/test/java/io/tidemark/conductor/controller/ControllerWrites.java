package io.tidemark.conductor.controller;

import io.tidemark.conductor.cluster.Records;
import io.tidemark.coordination.Txn;
import io.tidemark.metadata.image.BrokerRegistration;
import io.tidemark.partition.PartitionState;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntPredicate;

/** Runs a controller against an in-memory store that changes while its write is in flight. Caches each result. */
public final class ControllerWrites {
    /** Holds no replica. */
    private static final int CONTROLLER = 99;

    /**
     * Everything that the outcome depends on.
     *
     * @param known the record that the controller decides on
     * @param seen who is registered when it decides
     * @param stored the record when the transaction arrives
     */
    public record Case(PartitionState known, List<BrokerRegistration> seen, PartitionState stored) {}

    private final IntPredicate conditions;
    private final Map<Case, PartitionState> tried = new HashMap<>();

    /** The predicate selects, by index, the transaction conditions that the store checks. */
    public ControllerWrites(IntPredicate conditions) {
        this.conditions = conditions;
    }

    /** How many cases were tried. */
    public int count() {
        return tried.size();
    }

    /** Whether a controller changes a record. */
    public boolean isChanged(PartitionState partition, List<BrokerRegistration> seen) {
        return !storedAfter(new Case(partition, seen, partition)).equals(partition);
    }

    /** The record that is stored then: the same as before if the controller decides nothing, or is too late. */
    public PartitionState storedAfter(Case one) {
        return tried.computeIfAbsent(one, this::decide);
    }

    private PartitionState decide(Case one) {
        try (VirtualCluster cluster = new VirtualCluster()) {
            one.seen().forEach(broker -> Records.register(cluster, broker));
            ControllerNode controller = new ControllerNode(
                    cluster, CONTROLLER, txn -> isAboutStates(txn) ? cluster.with(conditions, txn) : txn);
            cluster.await("an active controller", controller.driver::isActive);
            controller.counted.hold();
            Records.store(cluster, one.known());
            cluster.settle();
            if (!one.stored().equals(one.known())) {
                Records.overwrite(cluster, one.stored());
            }
            // A decision after a conflict is a separate case.
            controller.counted.release(1);
            return Records.stored(cluster);
        }
    }

    private static boolean isAboutStates(Txn txn) {
        return txn.ops().get(0).key().path().endsWith("/state");
    }
}
