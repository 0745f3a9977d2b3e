package io.tidemark.tools.demo;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The measurements of a run and its pass criteria. Immutable.
 *
 * @param recovery empty if no broker was killed
 * @param embedded empty without {@code --embedded}
 * @param moves empty without {@code --swap}
 */
record DemoResult(
        KillMode kill,
        Sends send,
        ReadLedger.Verdict reading,
        Optional<Outage.Recovery> recovery,
        ClusterChanges cluster,
        Replicas replicas,
        CommitLatency latency,
        Optional<Embedded> embedded,
        Map<String, String> rejections,
        Optional<StoreSwap.Result> moves) {
    /**
     * The additional figures of a run with host processes.
     *
     * @param localRecords records appended through the in-process path; a killed host counts up to its last report
     * @param acknowledgedToKilled records acknowledged to a host before it was killed
     * @param inDoubt records that a host had in flight when it died; each may be in the log at most once
     */
    record Embedded(long localRecords, int acknowledgedToKilled, int inDoubt) {}

    /**
     * The producer's results.
     *
     * @param maxGapMillis the longest wait for an acknowledgement in any partition; when a follower is killed, excludes
     *     the partitions that it led
     * @param gapMillis the longest wait in each partition
     * @param recordsPerSecond the rate from the first send to the last acknowledgement
     * @param recordsPerSecondBeforeKill the rate until the kill, or until the end if there was none
     */
    record Sends(
            int sent,
            int acknowledged,
            Optional<String> firstFailure,
            long maxGapMillis,
            List<Long> gapMillis,
            long recordsPerSecond,
            long recordsPerSecondBeforeKill) {}

    /**
     * Partition state changes during the run. Leader epochs are for partition 0; ISR counts cover all partitions.
     *
     * @param truncations log truncations by the brokers that were running at the end
     */
    record ClusterChanges(
            int leaderEpochBefore, int leaderEpochAfter, int isrShrinks, int isrGrows, long truncations) {}

    /**
     * The result of comparing the replicas below their high watermarks.
     *
     * @param difference the first difference, or empty if the replicas are equal
     */
    record Replicas(long batches, long records, Optional<String> difference) {}

    /** Returns one message per failed check. */
    List<String> problems() {
        List<String> problems = new ArrayList<>();
        if (embedded.isPresent() && embedded.get().localRecords() == 0) {
            problems.add("no record took the local path: acked=" + send.acknowledged());
        }
        if (send.acknowledged() + embedded.map(Embedded::inDoubt).orElse(0) != send.sent()) {
            problems.add("not all records were acknowledged: sent=" + send.sent() + ", acked=" + send.acknowledged()
                    + ", first failure=" + send.firstFailure().orElse("none"));
        }
        if (!reading.isClean()) {
            problems.add("the records read differ from those acknowledged: lost=" + reading.lost() + ", duplicated="
                    + reading.duplicated() + ", outOfOrder=" + reading.outOfOrder() + ", misplaced="
                    + reading.misplaced() + ", foreign=" + reading.foreign());
        }
        replicas.difference().ifPresent(difference -> problems.add("the replicas differ: " + difference));
        if (replicas.difference().isEmpty() && replicas.records() != reading.read()) {
            problems.add("the number of stored records differs from the number read: stored=" + replicas.records()
                    + ", read=" + reading.read());
        }
        moves.filter(swap -> swap.leaderChanges() > 0)
                .ifPresent(swap -> problems.add("leaders changed during the moves: count=" + swap.leaderChanges()));
        recovery.ifPresent(outage -> checkOutage(outage, problems));
        return problems;
    }

    private void checkOutage(Outage.Recovery outage, List<String> problems) {
        if (outage.inFlightAtKill() < DemoOptions.IN_FLIGHT_MIN) {
            problems.add("too few records were in flight at the kill: inFlightAtKill=" + outage.inFlightAtKill()
                    + ", min=" + DemoOptions.IN_FLIGHT_MIN);
        }
        boolean mustChangeEpoch = kill == KillMode.LEADER || kill == KillMode.ALL;
        if (mustChangeEpoch && cluster.leaderEpochAfter() <= cluster.leaderEpochBefore()) {
            problems.add("the kill did not change the leader epoch of partition 0: before="
                    + cluster.leaderEpochBefore() + ", after=" + cluster.leaderEpochAfter());
        }
        boolean mustChangeController = kill == KillMode.CONTROLLER || kill == KillMode.ALL;
        if (mustChangeController && outage.controllerEpochAfter() <= outage.controllerEpochBefore()) {
            problems.add("the kill did not change the controller epoch: before=" + outage.controllerEpochBefore()
                    + ", after=" + outage.controllerEpochAfter());
        }
        if (cluster.isrShrinks() == 0 || cluster.isrGrows() == 0) {
            problems.add("the kill did not make the ISR shrink and grow: isrShrinks=" + cluster.isrShrinks()
                    + ", isrGrows=" + cluster.isrGrows());
        }
    }
}
