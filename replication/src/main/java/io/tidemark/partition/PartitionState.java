package io.tidemark.partition;

import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * The replicas, leader and ISR of a partition, changed only by conditional writes. Immutable.
 *
 * <p>The constructor enforces these rules:
 * <ul>
 * <li>The assignment is not empty and has no duplicates.
 * <li>The leader, if any, is in the ISR.
 * <li>The ISR and ELR are disjoint, and their members are assigned or being added.
 * <li>A reassignment's target is the assignment plus {@code adding} minus {@code removing}.
 * <li>The ELR is empty if the ISR has at least {@link #effectiveMinIsr()} members.
 * </ul>
 *
 * <p>Source: KIP-497 (partition epoch), KIP-903 (incarnations), KIP-966 (eligible leader replicas), KIP-455 (adding and
 * removing).
 *
 * @param assignment broker ids, preferred leader first
 * @param leader the leader, or {@link Replica#NONE}
 * @param leaderEpoch incremented when the leader, its incarnation or the durability changes, or a replica is removed
 * @param partitionEpoch incremented by every write, and so by every {@code with} method but {@link
 *     #withControllerEpoch}
 * @param elr eligible leader replicas: they left an ISR that fell below its minimum, and hold all committed records
 * @param controllerEpoch the epoch of the last controller that wrote the state
 * @param target the assignment after the reassignment in progress; empty if there is none
 * @param loss the most recent possible loss of committed records
 * @param yieldedBy the process that has stepped down for this leader because it lacks evicted records, or the
 *     preferred leader's process if it would do so (R36); otherwise {@link Replica#NONE}
 * @param accepted which members lack records of acks LEADER or NONE
 * @param repair the decision of the last repair of the metadata
 */
public record PartitionState(
        List<Integer> assignment,
        List<Integer> adding,
        List<Integer> removing,
        Replica leader,
        int leaderEpoch,
        int partitionEpoch,
        List<Replica> isr,
        List<Replica> elr,
        int minIsr,
        Durability durability,
        long controllerEpoch,
        List<Integer> target,
        RecordLoss loss,
        Replica yieldedBy,
        AcceptedRecords accepted,
        RepairOutcome repair) {
    public PartitionState {
        assignment = List.copyOf(assignment);
        adding = List.copyOf(adding);
        removing = List.copyOf(removing);
        target = List.copyOf(target);
        isr = List.copyOf(isr);
        elr = List.copyOf(elr);
        checkBrokers("assignment", assignment);
        checkBrokers("adding", adding);
        checkBrokers("removing", removing);
        if (assignment.isEmpty()) {
            throw invalid("the assignment must not be empty: assignment=[]");
        }
        if (minIsr < 1) {
            throw invalid("minIsr must be at least 1: minIsr=" + minIsr);
        }
        checkEpochs(leaderEpoch, partitionEpoch, controllerEpoch);
        Set<Integer> holders = new HashSet<>(assignment);
        holders.addAll(adding);
        if (!holders.containsAll(removing)) {
            throw invalid("a broker that is removed must hold the partition: removing=" + removing + ", assignment="
                    + assignment);
        }
        checkTarget(assignment, adding, removing, target);
        checkMembers("isr", isr, holders);
        checkMembers("elr", elr, holders);
        if (!leader.isNone() && !isr.contains(leader)) {
            throw invalid("the leader must be in the ISR: leader=" + leader + ", isr=" + isr);
        }
        checkElr(isr, elr, Math.min(minIsr, assignment.size()));
    }

    /** Returns the state of a new partition, led by the first ISR member. */
    public static PartitionState initial(
            List<Integer> assignment, List<Replica> isr, int minIsr, Durability durability, long controllerEpoch) {
        if (isr.isEmpty()) {
            throw invalid("a new partition needs a live replica: isr=[], assignment=" + assignment);
        }
        return new PartitionState(
                assignment,
                List.of(),
                List.of(),
                isr.get(0),
                0,
                0,
                isr,
                List.of(),
                minIsr,
                durability,
                controllerEpoch,
                List.of(),
                RecordLoss.NONE,
                Replica.NONE,
                AcceptedRecords.NONE,
                RepairOutcome.NONE);
    }

    public int effectiveMinIsr() {
        return Math.min(minIsr, assignment.size());
    }

    public boolean hasMinIsr() {
        return isr.size() >= effectiveMinIsr();
    }

    /** Returns the ISR as descriptions show it. A marked entry only keeps a replica's place (R7e, R40). */
    public List<Replica> unmarkedIsr() {
        return unmarked(isr);
    }

    /** Returns the ELR as descriptions show it. */
    public List<Replica> unmarkedElr() {
        return unmarked(elr);
    }

    private static List<Replica> unmarked(List<Replica> members) {
        return members.stream().filter(member -> !member.isLost()).toList();
    }

    public boolean isInIsr(int broker, long incarnation) {
        return incarnationIn(isr, broker) == incarnation && incarnation >= 0;
    }

    /** Returns the incarnation of the broker's ISR entry, or -1. */
    public long isrIncarnation(int broker) {
        return incarnationIn(isr, broker);
    }

    /** Returns the members of this ISR whose brokers are not in the other state's ISR, by broker id. */
    public List<Replica> isrMissingFrom(PartitionState other) {
        return isr.stream()
                .filter(member -> other.isrIncarnation(member.broker()) < 0)
                .sorted(Comparator.comparingInt(Replica::broker))
                .toList();
    }

    /** Returns the incarnation of the broker's ELR entry, or -1. */
    public long elrIncarnation(int broker) {
        return incarnationIn(elr, broker);
    }

    /** Returns the incarnation of the broker's ISR or ELR entry, or -1. */
    public long entryOf(int broker) {
        return Math.max(isrIncarnation(broker), elrIncarnation(broker));
    }

    public boolean isReplica(int broker) {
        return assignment.contains(broker) || adding.contains(broker);
    }

    public boolean isNewerThan(PartitionState other) {
        return leaderEpoch != other.leaderEpoch
                ? leaderEpoch > other.leaderEpoch
                : partitionEpoch > other.partitionEpoch;
    }

    public PartitionState withIsr(List<Replica> newIsr, List<Replica> newElr) {
        Draft next = new Draft(this);
        next.isr = newIsr;
        next.elr = newElr;
        return next.build();
    }

    public PartitionState withLeader(Replica newLeader, List<Replica> newIsr, List<Replica> newElr) {
        Draft next = new Draft(this);
        next.leader = newLeader;
        next.leaderEpoch++;
        // The successor may have restarted with lower limits, so the broker that yielded gets another chance.
        next.yieldedBy = newLeader.equals(leader) ? yieldedBy : Replica.NONE;
        next.isr = newIsr;
        next.elr = newElr;
        return next.build();
    }

    /** Replaces the leader, which stays in the ISR, with a member that keeps older records. */
    public PartitionState withYieldTo(Replica successor) {
        Draft next = new Draft(this);
        next.leader = successor;
        next.leaderEpoch++;
        next.yieldedBy = leader;
        return next.build();
    }

    /** Takes the partition epoch, so that the change can share a write with another one. */
    public PartitionState withYieldedBy(Replica process, int newPartitionEpoch) {
        Draft next = new Draft(this);
        next.yieldedBy = process;
        next.partitionEpoch = newPartitionEpoch;
        return next.build();
    }

    /** Returns whether the preferred leader is in sync, but would hand the partition back if it were elected. */
    public boolean isPreferredYielding() {
        return yieldedBy.broker() == assignment.get(0) && isr.contains(yieldedBy);
    }

    /** Bumps the leader epoch, which invalidates all earlier fetches. */
    public PartitionState withNextEpoch() {
        return withLeader(leader, isr, elr);
    }

    /** Like {@link #withNextEpoch}, and takes a follower out of the ISR as its leader would (R8). */
    public PartitionState withoutFollower(Replica follower) {
        List<Replica> others =
                isr.stream().filter(member -> !member.equals(follower)).toList();
        List<Replica> eligible =
                Stream.concat(elr.stream(), Stream.of(follower)).toList();
        return withLeader(leader, others, others.size() < effectiveMinIsr() ? eligible : List.of());
    }

    /**
     * Marks the broker's entry, if it has one, as {@link Replica#LOST}. The new epoch keeps the broker from joining the
     * ISR on the strength of its earlier fetches.
     */
    public PartitionState withLostReplica(int broker) {
        UnaryOperator<Replica> mark = member -> member.broker() == broker ? new Replica(broker, Replica.LOST) : member;
        Draft next = new Draft(withLeader(
                mark.apply(leader),
                isr.stream().map(mark).toList(),
                elr.stream().map(mark).toList()));
        next.partitionEpoch = partitionEpoch + 1;
        next.repair = repair.withFailed(broker);
        return next.build();
    }

    /** Declares a loss in a later leader epoch, and keeps the leader. */
    public PartitionState withLoss(RecordLoss declared) {
        Draft next = new Draft(this);
        next.leaderEpoch = declared.leaderEpoch();
        next.loss = declared;
        return next.build();
    }

    /** Makes the new leader the only ISR member and declares a possible loss. */
    public PartitionState withUncleanLeader(Replica newLeader) {
        Draft next = new Draft(this);
        next.leader = newLeader;
        next.leaderEpoch++;
        next.isr = List.of(newLeader);
        next.elr = List.of();
        next.loss = new RecordLoss(next.leaderEpoch, -1);
        next.repair = repair.isHeld() ? RepairOutcome.resumed(newLeader.broker()) : repair;
        return next.build();
    }

    /** Returns whether this epoch began with a loss whose offset the leader has not stored yet. */
    public boolean lacksLossOffset() {
        return loss.leaderEpoch() == leaderEpoch && loss.fromOffset() < 0 && !loss.isNone();
    }

    /** Records the leader's epoch start offset as the start of the loss. */
    PartitionState withLossFrom(long fromOffset) {
        Draft next = new Draft(this);
        next.loss = new RecordLoss(leaderEpoch, fromOffset);
        return next.build();
    }

    public PartitionState withControllerEpoch(long epoch) {
        Draft same = new Draft(this);
        same.partitionEpoch = partitionEpoch;
        same.controllerEpoch = epoch;
        return same.build();
    }

    /** Takes the partition epoch as an argument, so that the change can be a part of another one. */
    public PartitionState withAccepted(AcceptedRecords records, int newPartitionEpoch) {
        Draft next = new Draft(this);
        next.partitionEpoch = newPartitionEpoch;
        next.accepted = records;
        return next.build();
    }

    /** Returns whether the process must leave an election to a member with more acknowledged records (R14b). */
    public boolean isBehind(int broker, long incarnation) {
        return accepted.behind().contains(broker) && entryOf(broker) != incarnation;
    }

    /** Returns whether a repair holds the partition, or has found no log that it could continue with. */
    public boolean waitsForRepair() {
        return repair.isHeld() || isr.isEmpty();
    }

    public boolean isReassigning() {
        return !target.isEmpty();
    }

    /**
     * Changes the replicas and drops removed ones from the ISR and ELR. A removal bumps the leader epoch to invalidate
     * fetches in flight, because the removed broker may delete its log and be added again.
     */
    public PartitionState withReplicas(List<Integer> newAssignment, List<Integer> newTarget, Replica newLeader) {
        List<Integer> added = newTarget.stream()
                .filter(broker -> !newAssignment.contains(broker))
                .toList();
        List<Integer> removed = newTarget.isEmpty()
                ? List.of()
                : newAssignment.stream()
                        .filter(broker -> !newTarget.contains(broker))
                        .toList();
        Set<Integer> holders = new HashSet<>(newAssignment);
        holders.addAll(added);
        boolean isSameTerm = newLeader.equals(leader) && holders.containsAll(assignment) && holders.containsAll(adding);
        List<Replica> newIsr =
                isr.stream().filter(member -> holders.contains(member.broker())).toList();
        List<Replica> newElr = newIsr.size() >= Math.min(minIsr, newAssignment.size())
                ? List.of()
                : elr.stream()
                        .filter(member -> holders.contains(member.broker()))
                        .toList();
        Draft next = new Draft(this);
        next.assignment = newAssignment;
        next.adding = added;
        next.removing = removed;
        next.target = newTarget;
        next.leader = newLeader;
        next.leaderEpoch = isSameTerm ? leaderEpoch : leaderEpoch + 1;
        next.isr = newIsr;
        next.elr = newElr;
        return next.build();
    }

    /** Returns the retained replicas followed by the added ones, or empty if nothing is added or removed. */
    public static List<Integer> targetOf(List<Integer> assignment, List<Integer> adding, List<Integer> removing) {
        if (adding.isEmpty() && removing.isEmpty()) {
            return List.of();
        }
        Set<Integer> target = new LinkedHashSet<>(assignment);
        target.addAll(adding);
        removing.forEach(target::remove);
        return List.copyOf(target);
    }

    private static void checkEpochs(int leaderEpoch, int partitionEpoch, long controllerEpoch) {
        if (leaderEpoch < 0 || partitionEpoch < 0 || controllerEpoch < 0) {
            throw invalid("epochs must not be negative: leaderEpoch=" + leaderEpoch + ", partitionEpoch="
                    + partitionEpoch + ", controllerEpoch=" + controllerEpoch);
        }
    }

    private static void checkTarget(
            List<Integer> assignment, List<Integer> adding, List<Integer> removing, List<Integer> target) {
        checkBrokers("target", target);
        if (!new HashSet<>(target).equals(new HashSet<>(targetOf(assignment, adding, removing)))) {
            throw invalid("the target must consist of the retained and added replicas: target=" + target
                    + ", assignment=" + assignment + ", adding=" + adding + ", removing=" + removing);
        }
    }

    /** Changes min ISR, and clears the ELR if the ISR meets the new minimum. */
    public PartitionState withMinIsr(int newMinIsr) {
        boolean isEnough = isr.size() >= Math.min(newMinIsr, assignment.size());
        Draft next = new Draft(this);
        next.minIsr = newMinIsr;
        next.elr = isEnough ? List.of() : elr;
        return next.build();
    }

    /**
     * Changes the durability in a new leader epoch, because earlier fetches did not imply an fsync. A change to {@link
     * Durability#FSYNCED} passes through {@link Durability#FSYNCING}.
     */
    public PartitionState withDurability(Durability wanted) {
        Draft next = new Draft(this);
        next.durability = wanted == Durability.FSYNCED ? Durability.FSYNCING : wanted;
        next.leaderEpoch++;
        return next.build();
    }

    /** Completes the change to FSYNCED, once every member has fsynced all committed records. */
    PartitionState withFsyncComplete() {
        Draft next = new Draft(this);
        next.durability = Durability.FSYNCED;
        return next.build();
    }

    private static long incarnationIn(List<Replica> members, int broker) {
        for (int i = 0; i < members.size(); i++) {
            Replica member = members.get(i);
            if (member.broker() == broker) {
                return member.incarnation();
            }
        }
        return -1;
    }

    private static void checkBrokers(String name, List<Integer> brokers) {
        Set<Integer> seen = new HashSet<>();
        for (int broker : brokers) {
            if (broker < 0) {
                throw invalid("broker ids must not be negative: " + name + "=" + brokers);
            }
            if (!seen.add(broker)) {
                throw invalid("a broker is named twice: " + name + "=" + brokers);
            }
        }
    }

    private static void checkMembers(String name, List<Replica> members, Set<Integer> holders) {
        Set<Integer> seen = new HashSet<>();
        for (Replica member : members) {
            if (!seen.add(member.broker())) {
                throw invalid("a broker is named twice: " + name + "=" + members);
            }
            if (!holders.contains(member.broker())) {
                throw invalid("a member must hold the partition: " + name + "=" + members + ", holders=" + holders);
            }
        }
    }

    private static void checkElr(List<Replica> isr, List<Replica> elr, int effectiveMinIsr) {
        for (Replica member : elr) {
            if (incarnationIn(isr, member.broker()) >= 0) {
                throw invalid("a broker is in both ISR and ELR: isr=" + isr + ", elr=" + elr);
            }
        }
        if (!elr.isEmpty() && isr.size() >= effectiveMinIsr) {
            throw invalid("the ELR must be empty when the ISR has its minimum: isr=" + isr + ", elr=" + elr
                    + ", effectiveMinIsr=" + effectiveMinIsr);
        }
    }

    private static IllegalArgumentException invalid(String rule) {
        return new IllegalArgumentException("invalid partition state: " + rule);
    }

    /** A mutable copy with the next partition epoch. */
    private static final class Draft {
        private Durability durability;
        private List<Integer> assignment;
        private List<Integer> adding;
        private List<Integer> removing;
        private List<Integer> target;
        private Replica leader;
        private int leaderEpoch;
        private int partitionEpoch;
        private List<Replica> isr;
        private List<Replica> elr;
        private int minIsr;
        private long controllerEpoch;
        private RecordLoss loss;
        private Replica yieldedBy;
        private AcceptedRecords accepted;
        private RepairOutcome repair;

        private Draft(PartitionState from) {
            durability = from.durability;
            assignment = from.assignment;
            adding = from.adding;
            removing = from.removing;
            target = from.target;
            leader = from.leader;
            leaderEpoch = from.leaderEpoch;
            partitionEpoch = from.partitionEpoch + 1;
            isr = from.isr;
            elr = from.elr;
            minIsr = from.minIsr;
            controllerEpoch = from.controllerEpoch;
            loss = from.loss;
            yieldedBy = from.yieldedBy;
            accepted = from.accepted;
            repair = from.repair;
        }

        private PartitionState build() {
            return new PartitionState(
                    assignment,
                    adding,
                    removing,
                    leader,
                    leaderEpoch,
                    partitionEpoch,
                    isr,
                    elr,
                    minIsr,
                    durability,
                    controllerEpoch,
                    target,
                    loss,
                    yieldedBy,
                    accepted,
                    repair);
        }
    }
}
