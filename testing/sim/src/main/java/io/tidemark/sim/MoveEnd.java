package io.tidemark.sim;

import io.tidemark.sim.MoveRules.Phase;
import java.util.List;
import java.util.Map;

/** What live moves must achieve once the faults have stopped (L-17, L-18). */
final class MoveEnd {
    /** Brokers wait 30 s for a command that has died. */
    private static final long FREEZE_BOUND_NS = 40 * Scenario.SECOND_NS;

    private static final long COMMAND_BOUND_NS = 120 * Scenario.SECOND_NS;

    private MoveEnd() {}

    /** Waits until one store accepts writes and all commands have ended. An abandoned copy may remain. */
    static void awaitUsableStore(SimCluster cluster) {
        MoveRules moves = cluster.oracle().moves();
        if (!cluster.await(FREEZE_BOUND_NS, () -> cluster.store().state() == SimStore.State.OPEN)) {
            throw new SimViolation("L-17", "no store accepts writes: phase=" + moves.phase());
        }
        if (!cluster.await(
                COMMAND_BOUND_NS,
                () -> cluster.commands().stream().noneMatch(MoveCommand::isRunning)
                        && (moves.phase() == Phase.NONE || moves.phase() == Phase.COPYING))) {
            throw new SimViolation(
                    "L-17", "a move does not end: phase=" + moves.phase() + ", commands=" + cluster.commands());
        }
    }

    /** Moves a healthy cluster, which must succeed without changing a partition state or an incarnation. */
    static void moveWithoutFaults(SimCluster cluster) {
        Oracle oracle = cluster.oracle();
        int writes = oracle.recordWrites();
        Map<Integer, SeenBroker> brokers = Map.copyOf(oracle.registered());
        MoveCommand command = new MoveCommand(cluster).move();
        cluster.await(COMMAND_BOUND_NS, () -> !command.isRunning());
        if (!command.hasSucceeded() || cluster.store() != command.target || command.source.hasRegistrations()) {
            throw new SimViolation("L-18", "a move without faults did not finish: " + command);
        }
        if (oracle.recordWrites() != writes || !oracle.registered().equals(brokers)) {
            throw new SimViolation(
                    "L-18",
                    "a move without faults changed the cluster: stateWrites=" + (oracle.recordWrites() - writes)
                            + ", registered=" + oracle.registered());
        }
        for (SimBroker broker : cluster.brokers()) {
            if (!cluster.await(Scenario.SECOND_NS, () -> hasLeft(broker, command.source))) {
                throw new SimViolation("R-05", "a client of the old store stays open: broker=" + broker.id);
            }
        }
    }

    private static boolean hasLeft(SimBroker broker, SimStore store) {
        SimBroker.BrokerProcess process = broker.process();
        return process == null || process.links.to(List.of(store)).isEmpty();
    }
}
