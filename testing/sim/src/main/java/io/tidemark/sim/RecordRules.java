package io.tidemark.sim;

import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/** Checks every stored partition state and every transition between states (I-14, I-15, C-01, C-04). */
final class RecordRules {
    static final String MAJORITY_ELECTION = "leader elected by a majority after a power failure";

    private RecordRules() {}

    static void checkShape(int partition, SeenRecord record) {
        Set<Integer> isr = new HashSet<>();
        record.isr().forEach(member -> isr.add(member.broker()));
        Set<Integer> elr = new HashSet<>();
        record.elr().forEach(member -> elr.add(member.broker()));
        boolean leaderFits = record.leader().broker() < 0 || record.isr().contains(record.leader());
        boolean assigned =
                isr.stream().allMatch(record::isHolder) && elr.stream().allMatch(record::isHolder);
        boolean distinct =
                isr.size() == record.isr().size() && elr.size() == record.elr().size();
        boolean disjoint = isr.stream().noneMatch(elr::contains);
        boolean elrFits = elr.isEmpty() || isr.size() < record.minIsr();
        if (!leaderFits || !assigned || !distinct || !disjoint || !elrFits) {
            throw new SimViolation(
                    "I-14", "a stored partition state is malformed: partition=" + partition + ", " + record);
        }
    }

    static void checkStep(
            int partition,
            SeenRecord before,
            SeenRecord next,
            Map<Integer, SeenBroker> registered,
            Sometimes sometimes) {
        String where = "partition=" + partition + ", before=[" + before + "], next=[" + next + "]";
        if (before.isAmendedIn(next)) {
            sometimes.reached("held partition planned again");
            return;
        }
        if (next.partitionEpoch() != before.partitionEpoch() + 1
                || next.leaderEpoch() < before.leaderEpoch()
                || next.leaderEpoch() > before.leaderEpoch() + 1) {
            throw new SimViolation("I-14", "epochs do not advance: " + where);
        }
        if (next.controllerEpoch() < before.controllerEpoch()) {
            throw new SimViolation("C-01", "a deposed controller wrote: " + where);
        }
        if (before.isMarkedIn(next)) {
            sometimes.reached("replica marked as lost");
            return;
        }
        checkMove(before, next, where, sometimes);
        boolean leaderChanged = !next.leader().equals(before.leader());
        // Removing a replica also starts an epoch, because its earlier fetches describe a deleted log.
        boolean isTakenOut = before.assignment().stream().anyMatch(broker -> !next.isHolder(broker))
                || before.target().stream().anyMatch(broker -> !next.isHolder(broker));
        // So does a change of durability, because earlier fetches do not imply an fsync.
        boolean isOtherRule = !next.durability().equals(before.durability()) && !next.fsynced();
        boolean isOtherTerm =
                leaderChanged || isTakenOut || isOtherRule || before.isSameInNextEpoch(next) || before.isLeftIn(next);
        if (isOtherTerm != (next.leaderEpoch() > before.leaderEpoch())) {
            throw new SimViolation("I-05", "leader and epoch do not change together: " + where);
        }
        if (leaderChanged && next.isLossy()) {
            checkLoss(before, next, registered, where, sometimes);
            return;
        }
        if (leaderChanged) {
            checkElection(before, next, registered, where, sometimes);
        } else {
            checkIsrChange(before, next, registered, where, sometimes);
        }
        checkEligibleKept(before, next, where);
    }

    /** Records may be lost only if no complete replica remains, and the state must record the loss (I-17). */
    private static void checkLoss(
            SeenRecord before,
            SeenRecord next,
            Map<Integer, SeenBroker> registered,
            String where,
            Sometimes sometimes) {
        boolean isAlone =
                next.isr().equals(List.of(next.leader())) && next.elr().isEmpty();
        // An election that does not wait for the other members declares a loss even if its leader kept its flushed
        // data.
        Map<Integer, SeenBroker> preferable = new TreeMap<>(registered);
        SeenBroker leader = registered.get(next.leader().broker());
        if (leader != null && before.hasElectable(Map.of(next.leader().broker(), leader))) {
            preferable
                    .entrySet()
                    .removeIf(each ->
                            before.entryOf(each.getKey()) < each.getValue().intactSince());
        }
        if (before.hasElectable(preferable) || !isAlone || next.lossFrom() >= 0) {
            throw new SimViolation("I-17", "unnecessary or unrecorded unclean election: " + where);
        }
        sometimes.reached("unclean election");
    }

    /** The assignment switches in one write, with all target replicas in the ISR and min ISR met. */
    private static void checkMove(SeenRecord before, SeenRecord next, String where, Sometimes sometimes) {
        Set<Integer> replicas = new HashSet<>(before.assignment());
        boolean isSameSet = replicas.equals(new HashSet<>(next.assignment()));
        if (!isSameSet) {
            boolean isTarget =
                    next.assignment().equals(before.target()) && next.target().isEmpty();
            boolean isReady =
                    next.assignment().stream().allMatch(broker -> SeenRecord.incarnationIn(before.isr(), broker) >= 0);
            if (!isTarget || !isReady) {
                throw new SimViolation("C-04", "replicas changed before all were in sync: " + where);
            }
        }
        boolean movesOut = before.isr().stream().anyMatch(member -> !next.isHolder(member.broker()));
        if (movesOut && next.isr().size() < Math.min(next.minIsr(), before.isr().size())) {
            throw new SimViolation("C-04", "a reassignment took the ISR below its minimum: " + where);
        }
        if (movesOut && !next.isHolder(before.leader().broker())) {
            sometimes.reached("leader moved away");
        }
    }

    private static void checkElection(
            SeenRecord before,
            SeenRecord next,
            Map<Integer, SeenBroker> registered,
            String where,
            Sometimes sometimes) {
        int leader = next.leader().broker();
        if (leader < 0) {
            return;
        }
        long inIsr = SeenRecord.incarnationIn(before.isr(), leader);
        long inElr = SeenRecord.incarnationIn(before.elr(), leader);
        long entry = Math.max(inIsr, inElr);
        SeenBroker process = registered.get(leader);
        if (entry < 0) {
            throw new SimViolation("I-17", "the elected leader is in neither the ISR nor the ELR: " + where);
        }
        if (process != null
                && process.incarnation() == next.leader().incarnation()
                && entry < process.keptSince(next)) {
            throw new SimViolation(
                    "I-12", "the elected leader may have lost records: registration=" + process + ", " + where);
        }
        for (SeenRecord.Member member : next.isr()) {
            if (!member.equals(next.leader()) && !before.isr().contains(member)) {
                throw new SimViolation("I-15", "an election added " + member + " to the ISR: " + where);
            }
        }
        if (process != null && entry < process.intactSince()) {
            sometimes.reached("leader elected on flushed data after a power failure");
            if (Stream.concat(before.isr().stream(), before.elr().stream())
                    .anyMatch(member -> !registered.containsKey(member.broker()))) {
                sometimes.reached(MAJORITY_ELECTION);
            }
        }
        sometimes.reached("leader changed");
        if (inElr >= 0) {
            sometimes.reached("eligible leader elected");
        }
        if (leader == before.leader().broker()) {
            sometimes.reached("leader restarted and elected again");
        }
    }

    private static void checkIsrChange(
            SeenRecord before,
            SeenRecord next,
            Map<Integer, SeenBroker> registered,
            String where,
            Sometimes sometimes) {
        for (SeenRecord.Member member : next.isr()) {
            if (before.isr().contains(member)) {
                continue;
            }
            sometimes.reached("ISR grew");
            SeenBroker process = registered.get(member.broker());
            if (process == null || !process.running() || process.incarnation() != member.incarnation()) {
                throw new SimViolation(
                        "I-15", member + " joined the ISR, but is registered as " + process + ": " + where);
            }
        }
        if (next.isr().size() < before.isr().size()) {
            sometimes.reached("ISR shrank");
        }
    }

    /** Replicas that leave an ISR below min ISR stay eligible until it recovers. */
    private static void checkEligibleKept(SeenRecord before, SeenRecord next, String where) {
        if (next.isr().size() >= next.minIsr()) {
            return;
        }
        Set<Integer> kept = new HashSet<>();
        next.isr().forEach(member -> kept.add(member.broker()));
        next.elr().forEach(member -> kept.add(member.broker()));
        for (SeenRecord.Member member : before.isr()) {
            if (next.isHolder(member.broker()) && !kept.contains(member.broker())) {
                throw new SimViolation("I-02", member + " left the ISR below minISR and is not eligible: " + where);
            }
        }
        for (SeenRecord.Member member : before.elr()) {
            if (next.isHolder(member.broker()) && !kept.contains(member.broker())) {
                throw new SimViolation("I-02", member + " is not eligible any more: " + where);
            }
        }
    }
}
