package io.tidemark.sim;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A partition's state record as the oracle reads it out of the store.
 *
 * @param assignment ids of the replicas
 * @param leader who leads
 * @param leaderEpoch number of its term
 * @param partitionEpoch number of the record
 * @param isr in-sync members
 * @param elr eligible former members
 * @param minIsr effective minimum
 * @param durability by which rule a copy counts
 * @param controllerEpoch term of the controller that wrote last
 * @param target ids of the replicas that a move wants, empty if none is under way
 * @param lossEpoch the last epoch whose leader may have lacked committed records, -1 if there was none
 * @param lossFrom where its log ended when it began, -1 until it says so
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
        long lossFrom) {
    /** A broker in one of its lives. */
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
                object.get("lossFrom") instanceof Long offset ? offset : -1);
    }

    /** Whether all that is committed was forced by every member. */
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

    /** Whether a registered member of ISR or ELR has surely all that is committed. */
    boolean hasElectable(Map<Integer, SeenBroker> registered) {
        List<Member> members = new ArrayList<>(isr);
        members.addAll(elr);
        return members.stream().anyMatch(member -> {
            SeenBroker life = registered.get(member.broker());
            return life != null && member.incarnation() >= life.keptSince(this);
        });
    }

    /** Whether its leader may have lacked committed records when its epoch began. */
    boolean isLossy() {
        return lossEpoch == leaderEpoch;
    }

    /** Whether nothing changes but the epoch: a replica that has lost something wants to begin anew. */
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

    /** Whether a broker has, or is to have, a replica. */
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

    /** Under which incarnation a broker is in a list, -1 if it is not. */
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
