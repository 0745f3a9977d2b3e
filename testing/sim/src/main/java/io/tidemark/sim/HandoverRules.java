package io.tidemark.sim;

import java.util.HashMap;
import java.util.Map;

/**
 * Checks that a planned leader change loses no record that was acknowledged with acks LEADER (I-23). The successor must
 * have each one when its election is stored, and the old leader must append no further one.
 *
 * <p>A controller also replaces a leader that does not reply to it. The rule therefore covers the leaders that are the
 * controller themselves, unless a scenario says that the controller reaches all of them.
 */
final class HandoverRules {
    private final SimCluster cluster;
    private final Oracle oracle;
    private final Map<Integer, Integer> checkedEpochs = new HashMap<>();
    private final Map<Integer, Handover> handovers = new HashMap<>();

    /** The successor had the old leader's log below {@code sharedEnd}. */
    private record Handover(SeenRecord before, SeenRecord next, long sharedEnd) {}

    HandoverRules(SimCluster cluster, Oracle oracle) {
        this.cluster = cluster;
        this.oracle = oracle;
    }

    /** Called after each step of a lane that has the partition. */
    void check(PartitionModel model) {
        SeenRecord next = model.record;
        if (next != null && checkedEpochs.getOrDefault(model.partition, 0) < next.leaderEpoch()) {
            checkedEpochs.put(model.partition, next.leaderEpoch());
            onEpoch(model, next);
        }
        Handover handover = handovers.get(model.partition);
        if (handover == null) {
            return;
        }
        Mirror old = oracle.mirror(handover.before().leader().broker(), model.partition);
        for (SeenBatch batch : old.batches.subList(old.placeOf(handover.sharedEnd()), old.batches.size())) {
            History.Sent first = cluster.history().record(batch.ids().get(0));
            if (!first.waitsForAll && batch.epoch() <= handover.before().leaderEpoch()) {
                throw new SimViolation(
                        "I-23", "a planned leader change loses " + first + " at " + batch.base() + ": " + handover);
            }
        }
        if (!old.role.equals("LEADER") || old.epoch > handover.before().leaderEpoch()) {
            handovers.remove(model.partition);
        }
    }

    private void onEpoch(PartitionModel model, SeenRecord next) {
        SeenRecord before = model.newest(next.leaderEpoch() - 1);
        if (before == null || before.partitionEpoch() + 1 != next.partitionEpoch() || !isPlanned(before, next)) {
            return;
        }
        Mirror old = oracle.mirror(before.leader().broker(), model.partition);
        Mirror successor = oracle.mirror(next.leader().broker(), model.partition);
        if (isHealthy(old) && isHealthy(successor)) {
            oracle.sometimes().reached("handover checked");
            handovers.put(model.partition, new Handover(before, next, sharedEnd(old, successor)));
        }
    }

    private boolean isPlanned(SeenRecord before, SeenRecord next) {
        SeenRecord.Member leader = before.leader();
        SeenBroker process = oracle.registered().get(leader.broker());
        boolean isController =
                oracle.controller() == leader.broker() && oracle.controllerEpoch() == next.controllerEpoch();
        boolean mayBeIsolated = before.isr().size() < before.minIsr();
        return next.leader().broker() != leader.broker()
                && !next.isLossy()
                && process != null
                && process.incarnation() == leader.incarnation()
                && (cluster.areLeadersReachable
                        || (isController
                                && !mayBeIsolated
                                && cluster.world().parameters().silenceMs() == 0));
    }

    private boolean isHealthy(Mirror mirror) {
        return cluster.broker(mirror.broker).isRunning()
                && !mirror.lost
                && !mirror.mayLackUnflushed
                && !mirror.threatened;
    }

    private static long sharedEnd(Mirror old, Mirror successor) {
        for (int i = old.batches.size() - 1; i >= 0; i--) {
            SeenBatch batch = old.batches.get(i);
            SeenBatch copy = successor.at(batch.base());
            if (batch.next() <= successor.start || (copy != null && copy.isSameAs(batch))) {
                return batch.next();
            }
        }
        return old.start;
    }
}
