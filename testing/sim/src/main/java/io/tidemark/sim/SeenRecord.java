package io.tidemark.sim;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A partition state, as parsed by the oracle.
 *
 * @param minIsr the effective min ISR
 * @param controllerEpoch the epoch of the last controller that wrote it
 * @param target the target of a reassignment; empty if none is in progress
 * @param lossEpoch the epoch of the latest unclean election, or -1
 * @param lossFrom that leader's log end offset when it started; -1 until it is reported
 * @param isHeld whether a repair keeps the partition offline (R40)
 */
record SeenRecord(
        List<Integer> assignment,
        Member leader,
        int leaderEpoch,
        int partitionEpoch,
        List<Member> isr,
        List<Member> elr,
        int minIsr,
        String durability,
        long controllerEpoch,
        List<Integer> target,
        int lossEpoch,
        long lossFrom,
        boolean isHeld) {
    /** One incarnation of a broker. */
    record Member(int broker, long incarnation) {
        @Override
        public String toString() {
            return broker + "@" + incarnation;
        }
    }

    static SeenRecord parse(String json) {
        Map<String, Object> object = Json.object(json);
        List<Integer> assignment = brokers(object, "assignment");
        return new SeenRecord(
                assignment,
                member(object.get("leader")),
                (int) Json.number(object, "leaderEpoch"),
                (int) Json.number(object, "partitionEpoch"),
                members(Json.list(object, "isr")),
                members(Json.list(object, "elr")),
                (int) Math.min(Json.number(object, "minIsr"), assignment.size()),
                Json.text(object, "durability"),
                Json.number(object, "controllerEpoch"),
                brokers(object, "target"),
                object.get("lossEpoch") instanceof Long epoch ? epoch.intValue() : -1,
                object.get("lossFrom") instanceof Long offset ? offset : -1,
                object.containsKey("held"));
    }

    boolean fsynced() {
        return durability.equals("FSYNCED");
    }

    private static List<Integer> brokers(Map<String, Object> object, String name) {
        List<Integer> brokers = new ArrayList<>();
        for (Object broker : Json.list(object, name)) {
            brokers.add(((Long) broker).intValue());
        }
        return brokers;
    }

    /** Returns whether a registered ISR or ELR member is known to have all committed records. */
    boolean hasElectable(Map<Integer, SeenBroker> registered) {
        List<Member> members = new ArrayList<>(isr);
        members.addAll(elr);
        return members.stream().anyMatch(member -> {
            SeenBroker process = registered.get(member.broker());
            return process != null && member.incarnation() >= process.keptSince(this);
        });
    }

    /** Returns the incarnation of the broker's ISR or ELR entry, or -1. */
    long entryOf(int broker) {
        return Math.max(incarnationIn(isr, broker), incarnationIn(elr, broker));
    }

    /** Returns whether the leader was elected uncleanly. */
    boolean isLossy() {
        return lossEpoch == leaderEpoch;
    }

    /** Returns whether only the epoch changes, which a replica requests after losing data. */
    boolean isSameInNextEpoch(SeenRecord next) {
        return next.leaderEpoch == leaderEpoch + 1
                && next.leader.equals(leader)
                && next.isr.equals(isr)
                && next.elr.equals(elr)
                && next.assignment.equals(assignment)
                && next.target.equals(target)
                && next.durability.equals(durability)
                && next.minIsr == minIsr;
    }

    /** Returns whether a follower may have left the ISR by its own write, which starts an epoch (R7f). */
    boolean isLeftIn(SeenRecord next) {
        return next.leaderEpoch == leaderEpoch + 1
                && next.leader.equals(leader)
                && next.isr.size() == isr.size() - 1
                && isr.containsAll(next.isr)
                && next.assignment.equals(assignment);
    }

    /** Returns whether a late broker or an operator has planned the partition again (R41). */
    boolean isAmendedIn(SeenRecord next) {
        return (isHeld || isr.isEmpty())
                && next.leader.broker() < 0
                && next.leaderEpoch > leaderEpoch
                && next.partitionEpoch > partitionEpoch;
    }

    /** Returns whether the only change is that one member marks its entry as lost, in a new epoch (R7e). */
    boolean isMarkedIn(SeenRecord next) {
        return Stream.concat(isr.stream(), elr.stream())
                .anyMatch(member ->
                        member.incarnation() > 0 && marked(member.broker()).isSameInNextEpoch(next));
    }

    private SeenRecord marked(int broker) {
        UnaryOperator<Member> mark = member -> member.broker() == broker ? new Member(broker, 0) : member;
        return new SeenRecord(
                assignment,
                mark.apply(leader),
                leaderEpoch,
                partitionEpoch,
                isr.stream().map(mark).toList(),
                elr.stream().map(mark).toList(),
                minIsr,
                durability,
                controllerEpoch,
                target,
                lossEpoch,
                lossFrom,
                isHeld);
    }

    /** Returns whether two sets of replicas can commit without each other. */
    boolean canSplit() {
        return assignment.size() >= 2 * minIsr;
    }

    /** Returns whether the broker is a current or target replica. */
    boolean isHolder(int broker) {
        return assignment.contains(broker) || target.contains(broker);
    }

    private static List<Member> members(List<?> list) {
        List<Member> members = new ArrayList<>();
        list.forEach(one -> members.add(member(one)));
        return members;
    }

    private static Member member(@Nullable Object one) {
        if (one instanceof Map<?, ?> object
                && object.get("broker") instanceof Long broker
                && object.get("incarnation") instanceof Long incarnation) {
            return new Member(broker.intValue(), incarnation);
        }
        return new Member(-1, -1);
    }

    /** Returns -1 if the broker is not listed. */
    static long incarnationIn(List<Member> members, int broker) {
        for (Member member : members) {
            if (member.broker() == broker) {
                return member.incarnation();
            }
        }
        return -1;
    }

    @Override
    public String toString() {
        return (target.isEmpty() ? "" : "replicas=" + assignment + "->" + target + " ") + "leader=" + leader + " epoch="
                + leaderEpoch + "/" + partitionEpoch + " isr=" + isr + " elr=" + elr
                + (isLossy() ? " lostFrom=" + lossFrom : "");
    }
}
