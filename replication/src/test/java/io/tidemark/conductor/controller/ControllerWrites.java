package io.tidemark.conductor.controller;

import io.tidemark.conductor.cluster.Records;
import io.tidemark.controller.BrokerRegistration;
import io.tidemark.coordination.Txn;
import io.tidemark.partition.PartitionState;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntPredicate;

/**
 * What becomes of a controller's decision about a partition: one that is in office reads the record from a store in
 * memory, which moves on before the transaction arrives. The same case is tried once.
 */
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

    /**
     * Begins with no case tried.
     *
     * @param conditions which of a transaction's conditions reach the store, by their places
     */
    public ControllerWrites(IntPredicate conditions) {
        this.conditions = conditions;
    }

    /** How many cases were tried. */
    public int count() {
        return tried.size();
    }

    /** Whether a controller changes a record. */
    public boolean isChanged(PartitionState record, List<BrokerRegistration> seen) {
        return !storedAfter(new Case(record, seen, record)).equals(record);
    }

    /** The record that is stored then: the same as before if the controller decides nothing, or is too late. */
    public PartitionState storedAfter(Case one) {
        return tried.computeIfAbsent(one, this::decide);
    }

    private PartitionState decide(Case one) {
        try (VirtualCluster cluster = new VirtualCluster()) {
            one.seen().forEach(broker -> Records.register(cluster, broker));
            ControllerNode controller = new ControllerNode(
                    cluster, CONTROLLER, txn -> isAboutRecords(txn) ? cluster.with(conditions, txn) : txn);
            cluster.await("a controller in office", controller.driver::isInOffice);
            controller.counted.hold();
            Records.store(cluster, one.known());
            cluster.settle();
            if (!one.stored().equals(one.known())) {
                Records.overwrite(cluster, one.stored());
            }
            // What it decides after a conflict is another decision.
            controller.counted.release(1);
            return Records.stored(cluster);
        }
    }

    private static boolean isAboutRecords(Txn txn) {
        return txn.ops().get(0).key().path().endsWith("/state");
    }
}
