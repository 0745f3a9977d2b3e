package io.tidemark.coordinator.group;

import io.tidemark.log.TopicPartition;
import io.tidemark.wire.ConsumerProtocol;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.GroupOffset;
import io.tidemark.wire.GroupReply;
import io.tidemark.wire.GroupRequest;
import io.tidemark.wire.GroupRequest.Reconcile;
import io.tidemark.wire.RecordFields;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The rebalances of a group in which the coordinator assigns, as in Kafka's consumer protocol (KIP-848). Each member
 * has an epoch of its own, and keeps reading the partitions that do not move. A member of the consumer protocol sends
 * only heartbeats. A <i>classic</i> member takes part through its joins and syncs. Native members are classic, and
 * allow these rebalances by a {@code RebalanceMark} in their subscription.
 *
 * <p>A partition is granted only while no member owns it or is giving it up, and only after that is stored (R42 in
 * docs/internals/protocol.md). Suppose that member A has t-0 and t-1 in epoch 1, and that B joins in epoch 2:
 *
 * <ol>
 * <li>B becomes the <i>target</i> of t-1, but gets nothing yet.
 * <li>The reply to A's next heartbeat revokes t-1, and gives A epoch 3.
 * <li>A sends epoch 3, and reports that it has only t-0. That frees t-1.
 * <li>The reply to B's next heartbeat grants t-1, with a new epoch.
 * </ol>
 *
 * <p>{@link Ownership} has the state of each partition, and {@link MemberShare} that of each member. A request that may
 * change an assignment waits for the next {@link #step}, which serves all such requests with one record. The step runs
 * at once unless the group has written much lately. Each step first determines the mode:
 *
 * <table>
 * <caption>Modes</caption>
 * <tr><th>Mode</th><th>Members</th><th>The group becomes classic</th></tr>
 * <tr><td>REQUIRED</td><td>One uses the consumer protocol, or the last such member has left and no other has a
 * mark</td><td>When all members are classic and have confirmed the same epoch</td></tr>
 * <tr><td>ALLOWED</td><td>All are classic, and allow incremental rebalances</td><td>By way of ENDING</td></tr>
 * <tr><td>ENDING</td><td>All are classic, but the {@link IncrementalPolicy} has an obstacle</td>
 * <td>When every member has sent a join. No partition moves until then</td></tr>
 * </table>
 */
final class IncrementalRebalance {
    private enum Mode {
        /** A member uses the consumer protocol, or the classic members catch up after the last such member has left. */
        REQUIRED,
        /** All members are classic, and the policy has no obstacle. */
        ALLOWED,
        /** The policy has an obstacle. The joins wait for each other, and then form a classic generation. */
        ENDING
    }

    private final Group group;
    private final IncrementalPolicy policy;
    private final Ownership ownership;
    private final Map<Member, MemberShare> shares = new LinkedHashMap<>();

    private Mode mode = Mode.REQUIRED;
    /** Whether the next step must choose targets. They are not stored, so a loaded group starts without any. */
    private boolean areTargetsStale = true;
    /** Whether the group has changed since its last record, so that the next step must write one. */
    private boolean isUnstored;
    /** The memory that members save by sharing equal parts of their subscriptions. */
    private long sharedBytes;
    /** When the postponed step is due, or {@link Long#MAX_VALUE} if there is none. */
    private long stepAtMs = Long.MAX_VALUE;

    IncrementalRebalance(Group group, Group.Context context) {
        this.group = group;
        policy = context.policy();
        ownership = new Ownership(context.shapes());
    }

    /**
     * Takes over the members of a stable classic group, which keep their partitions. Without these owners, the first
     * step would grant partitions that the classic members are still reading (R42).
     *
     * @throws IllegalArgumentException if an assignment is malformed
     */
    void adopt(String protocol, int generation) {
        Map<Member, List<TopicPartition>> assignments = new LinkedHashMap<>();
        group.members()
                .forEach(member -> assignments.put(member, ConsumerProtocol.decodeAssignment(member.assignment)));
        assignments.forEach((member, partitions) -> {
            member.epoch = generation;
            shares.put(member, new MemberShare(member, protocol));
            ownership.adopt(shareOf(member), partitions, false);
        });
        // A cooperative member may still be giving up what it had when it joined. Such a partition counts as revoked,
        // so no other member gets it yet. This pass comes second, because an assignment takes precedence.
        shares.forEach((member, share) ->
                ownership.adopt(share, ConsumerProtocol.decodeOwned(member.subscription(protocol)), true));
    }

    /** Handles a request of the consumer protocol, whose epoch says whether it is a join, a heartbeat or a leave. */
    void reconcile(Reconcile request, @Nullable Member known, Consumer<GroupReply> reply, long nowMs) {
        GroupRequest.Join sent = request.join();
        GroupReply rejection =
                request.epoch() == Reconcile.JOIN ? checkJoin(sent, known) : check(request, shareOf(known));
        if (rejection != null) {
            reply.accept(rejection);
        } else if (request.epoch() == Reconcile.JOIN) {
            admit(
                    known,
                    new Member(sent.memberId(), Subscriptions.merge(sent, sent), Member.NO_BYTES),
                    "",
                    reply,
                    nowMs);
        } else if (request.epoch() > 0) {
            heartbeat(shareOf(known), request, reply, nowMs);
        } else {
            leave(shareOf(known), request.epoch() == Reconcile.AWAY, nowMs);
            reply.accept(GroupReply.OK);
        }
    }

    private @Nullable GroupReply checkJoin(GroupRequest.Join sent, @Nullable Member known) {
        // A new process may take an instance id only if the previous one has said that it is away. A static member of
        // the classic protocol is the exception, because it stops without telling the coordinator.
        if (known == null
                || known.id.equals(sent.memberId())
                || shareOf(known).isAway
                || shareOf(known).isClassic()) {
            return null;
        }
        return group.error(
                ErrorCode.UNRELEASED_INSTANCE_ID,
                "instanceId=" + sent.instanceId() + "; close that consumer, or wait " + known.join.sessionTimeoutMs()
                        + " ms if it has crashed");
    }

    /**
     * Returns the rejection of a heartbeat or a leave, or null. A member that last sent epoch 3 and now has epoch 5 may
     * send any epoch from 3 to 5, because the replies with the later ones may be lost. A heartbeat with epoch 2 was
     * overtaken by a later request, and would bring back an old subscription or list of partitions.
     */
    private @Nullable GroupReply check(Reconcile request, MemberShare share) {
        boolean isValid =
                request.epoch() >= share.oldestEpoch && request.epoch() <= share.member.epoch && !share.isAway;
        return !share.isClassic() && (request.epoch() < 0 || isValid) ? null : wrongEpoch(share, request.epoch());
    }

    /** Handles a join of either protocol. The member takes over the partitions of its previous join or process. */
    void admit(
            @Nullable Member previous, Member member, String classicProtocol, Consumer<GroupReply> reply, long nowMs) {
        MemberShare share =
                Objects.requireNonNullElseGet(shares.remove(previous), () -> new MemberShare(member, classicProtocol));
        // If the next record is too large, only the members that have made it grow are removed.
        share.isUnstored |= previous == null || member.joinBytes() > previous.joinBytes();
        // This keeps the previous assignment, and encodes an empty one for a new member. Kafka's classic consumer fails
        // on an assignment without bytes.
        member.assign(ConsumerProtocol.decodeAssignment(share.member.assignment));
        member.epoch = classicProtocol.isEmpty() ? group.nextGeneration() : classicEpoch(previous, member);
        group.put(previous, member, nowMs);
        shares.put(member, share);
        share.onJoined(member, classicProtocol);
        Subscriptions.shareMatches(member, shares.keySet());
        // A join says which partitions the member still reads. A classic member has no other way to give one up.
        ownership.report(share, ConsumerProtocol.decodeOwned(member.subscription(classicProtocol)), true);
        member.await(reply, nowMs);
        onMembersChanged(nowMs);
    }

    /**
     * Returns the epoch for the join of a classic member. The epoch must rise, to fence the member's earlier requests.
     * If the group has generation 7, a member with epoch 5 gets 7, and one with epoch 7 gets 8. If every join raised
     * the generation, the members would never reach the common one that {@link #isReadyForClassic} needs. While the
     * mode is optional, the restart of a static member does not raise the generation, because its new member id fences
     * the previous process.
     */
    private int classicEpoch(@Nullable Member previous, Member member) {
        if (previous == null) {
            // As in a classic group, a new member raises the generation, and the restart of a static one does not.
            return isOptional() ? group.nextGeneration() : group.generation();
        }
        boolean isRestart = isOptional() && !previous.id.equals(member.id);
        return isRestart || previous.epoch < group.generation() ? group.generation() : group.nextGeneration();
    }

    private void heartbeat(MemberShare share, Reconcile request, Consumer<GroupReply> reply, long nowMs) {
        Member member = share.member;
        boolean wasInformed = share.isInformed;
        // The oldest valid epoch is stored, so that the next coordinator also rejects an overtaken heartbeat.
        isUnstored |= request.epoch() > share.oldestEpoch;
        share.oldestEpoch = request.epoch();
        share.isInformed = request.epoch() == member.epoch;
        GroupRequest.Join merged = Subscriptions.merge(member.join, request.join());
        boolean isChanged = !member.hasProtocols(merged.protocols());
        member.rejoin(merged);
        if (isChanged) {
            share.isUnstored = true;
            isUnstored = true;
            Subscriptions.shareMatches(member, shares.keySet());
            expectMatchesOf(share);
            sharedBytes = Subscriptions.sharedBytes(shares.keySet());
        }
        areTargetsStale |= share.endExpectation(isChanged) || isChanged;
        if (request.owned() != null) {
            // A member reports a change only once, so the next coordinator can learn of it only from the record.
            isUnstored |= ownership.report(share, ConsumerProtocol.decodeAssignment(request.owned()), false);
        }
        areTargetsStale |= ownership.haveTopicsChanged();
        member.await(reply, nowMs);
        // A report or a confirmed epoch may free a partition. A heartbeat that has neither, and finds nothing to move
        // or store, gets its reply without a step, which would visit every partition of the group.
        boolean hasNews = request.owned() != null || share.isInformed != wasInformed;
        if (hasNews || areTargetsStale || isUnstored || share.status == MemberShare.Status.DUE) {
            scheduleStep(nowMs);
        } else {
            member.complete(assignmentOf(share), nowMs);
        }
    }

    /**
     * Lets the other members with the same pattern have targets in a new topic that this member has found. Each member
     * reports its own matches, so the first one would otherwise get the whole topic in exchange for its other
     * partitions, and the group would move them back a moment later. The others get no grant until they have reported
     * the topic themselves, because they may lack the right to read it.
     */
    private void expectMatchesOf(MemberShare finder) {
        byte[] pattern = finder.member.subscription(Reconcile.PATTERN);
        byte[] found = finder.member.subscription(Reconcile.MATCHES);
        if (!ownership.newAmong(ConsumerProtocol.decodeSubscription(found)).isEmpty()) {
            shares.values().stream()
                    .filter(share -> Arrays.equals(share.member.subscription(Reconcile.PATTERN), pattern))
                    .filter(share -> !Arrays.equals(share.member.subscription(Reconcile.MATCHES), found))
                    .forEach(share -> share.expect(found));
        }
    }

    /** Removes a member, unless it is a static one that will return. That one keeps its partitions for one session. */
    private void leave(MemberShare share, boolean willReturn, long nowMs) {
        if (willReturn && !share.member.join.instanceId().isEmpty()) {
            share.isAway = true;
            share.member.renew(nowMs);
            onMembersChanged(nowMs);
        } else {
            group.removeIf(share.member::equals, nowMs);
        }
    }

    void onRemoved(List<Member> removed, long nowMs) {
        removed.forEach(shares::remove);
        ownership.freeAllOf(new HashSet<>(removed));
        group.nextGeneration();
        onMembersChanged(nowMs);
    }

    /** Answers the sync of a classic member, which shows that the member has received the reply to its join. */
    GroupReply sync(Member member, int epoch, long nowMs) {
        MemberShare share = shareOf(member);
        if (epoch != member.epoch || !share.isClassic()) {
            return group.rebalancing();
        }
        GroupReply reply = assignmentOf(share);
        share.isInformed = true;
        scheduleStep(nowMs);
        return reply.withGroups(reply.groups(), List.of(member.describe(share.classicProtocol)));
    }

    /**
     * Takes a classic member's heartbeat with its current epoch in place of its sync, and returns whether that was
     * needed. The sync may have gone to the previous coordinator, and is not repeated. The partitions that the member
     * has given up would then never be freed.
     */
    boolean confirm(@Nullable Member member, long nowMs) {
        MemberShare share = shareOf(member);
        if (share.isInformed || share.status != MemberShare.Status.WAITING || !share.isClassic()) {
            return false;
        }
        share.isInformed = true;
        scheduleStep(nowMs);
        return true;
    }

    /**
     * Looks for the changes that no classic member reports, and returns whether there are any. These are changes of the
     * topics, such as added partitions, and of the policy's obstacles, such as a lack of memory.
     */
    boolean watch(long nowMs) {
        if (!isOptional() || mode == Mode.ENDING || (!ownership.haveTopicsChanged() && nextMode() == mode)) {
            return false;
        }
        areTargetsStale = true;
        scheduleStep(nowMs);
        return true;
    }

    /** Returns whether the group is incremental only because of the {@link IncrementalPolicy}. */
    boolean isOptional() {
        return mode != Mode.REQUIRED;
    }

    private boolean areAllClassic() {
        return shares.values().stream().allMatch(MemberShare::isClassic);
    }

    private Mode nextMode() {
        // When the last member of the consumer protocol has left, members without any mark stay in REQUIRED until they
        // have caught up. A group that was optional before, or has a mark, goes on to the checks below.
        if (!areAllClassic() || !(isOptional() || shares.keySet().stream().anyMatch(Member::hasMark))) {
            return Mode.REQUIRED;
        }
        return policy.obstacle(group) == null ? Mode.ALLOWED : Mode.ENDING;
    }

    /**
     * Returns whether a classic member must join again, which is its only way to get or give up partitions, or to learn
     * an epoch. After the last member of the consumer protocol has left, it also joins to get the common generation.
     */
    boolean mustJoin(Member member, int epoch) {
        MemberShare share = shareOf(member);
        return epoch != member.epoch
                || share.status == MemberShare.Status.DUE
                || (!isOptional() && !isReadyForClassic(share) && areAllClassic());
    }

    /**
     * Returns whether the member is classic and has confirmed the group's generation. A classic group has only one
     * generation. If A entered its rebalance with 5 and B with 7, some assignors would ignore what A owns, and could
     * give B a partition that A still reads.
     */
    private boolean isReadyForClassic(MemberShare share) {
        return share.isClassic() && share.isInformed && share.member.epoch == group.generation();
    }

    /**
     * Checks the epoch of a request. An earlier epoch is valid for the partitions that the member has had ever since,
     * because a commit can cross the reply that raises the epoch. Suppose that A had t-0 and t-3 in epoch 1, and that
     * t-3 has since gone to B and come back. A commit with epoch 1 is valid for t-0. For t-3, it would overwrite B's
     * offset.
     *
     * @param offsets null if the request is not a commit
     */
    GroupReply checkEpoch(Member member, int epoch, @Nullable List<GroupOffset> offsets) {
        MemberShare share = shareOf(member);
        boolean isValid =
                epoch == member.epoch || (epoch < member.epoch && (offsets == null || hasKept(share, offsets, epoch)));
        return isValid && !share.isAway ? GroupReply.OK : wrongEpoch(share, epoch);
    }

    /**
     * Returns whether the member has owned all these partitions since the epoch. For a classic member, an empty list
     * does not pass: a native consumer that has lost all its partitions commits no offsets, and its transaction must
     * still fail.
     */
    private boolean hasKept(MemberShare share, List<GroupOffset> offsets, int epoch) {
        return !(offsets.isEmpty() && share.isClassic())
                && offsets.stream().allMatch(at -> ownership.isOwnedSince(share, at, epoch));
    }

    private GroupReply wrongEpoch(MemberShare share, int epoch) {
        return group.error(
                share.isClassic() ? ErrorCode.ILLEGAL_GENERATION : ErrorCode.STALE_MEMBER_EPOCH,
                "epoch=" + epoch + ", current=" + share.member.epoch);
    }

    private void onMembersChanged(long nowMs) {
        sharedBytes = Subscriptions.sharedBytes(shares.keySet());
        areTargetsStale = true;
        isUnstored = true;
        scheduleStep(nowMs);
    }

    /**
     * Runs a step now, or when the group may write again. Each record has the whole group, so 100 members that join a
     * group with 10,000 partitions would otherwise write it 100 times.
     */
    private void scheduleStep(long nowMs) {
        stepAtMs = shares.isEmpty() ? nowMs : group.writer.nextWriteMs(nowMs);
        if (nowMs >= stepAtMs) {
            step(nowMs);
        }
    }

    /** Runs a step that is due, and removes the members that delay the group beyond their rebalance timeout. */
    void onTime(long nowMs) {
        if (nowMs >= stepAtMs) {
            step(nowMs);
        }
        group.removeIf(member -> nowMs >= shareOf(member).deadlineMs && !member.isWaiting(), nowMs);
    }

    long deadlineMs() {
        return shares.values().stream().mapToLong(share -> share.deadlineMs).reduce(stepAtMs, Math::min);
    }

    /**
     * Moves the members towards their targets, stores the result, and then replies to those that wait (R42). A
     * partition needs several steps to move, because its owner must report in between that it has given it up. Unless a
     * member is away, its assignment changes only while it waits for a reply, which then carries the change.
     */
    void step(long nowMs) {
        stepAtMs = Long.MAX_VALUE;
        mode = nextMode();
        if (mode == Mode.ENDING) {
            awaitAllJoins(nowMs);
            return;
        }
        if (areTargetsStale) {
            ownership.chooseTargets(shares.values());
            areTargetsStale = false;
        }
        Set<MemberShare> changed = new HashSet<>();
        // The callback runs before each change of a member's partitions, so a grant records the epoch that is set here.
        ownership.advance(share -> {
            // A member of the consumer protocol gets one new epoch per step. By sending that epoch, it shows that it
            // knows the new assignment, so a delayed report from before cannot free a partition. A classic member
            // learns an epoch only from its join, which has raised it.
            if (changed.add(share) && !share.isClassic()) {
                share.member.epoch = group.nextGeneration();
            } else if (share.member.isWaiting() && share.member.allowsIncremental()) {
                // A partition's next owner must have a higher generation than the previous one. B may have joined with
                // epoch 5 and waited, while A had the partition in epoch 6 and gave it up in 7. B then gets 7.
                share.member.epoch = group.generation();
            }
        });
        updateAssignments(changed);
        // This finds the members that must act next, and starts the rebalance timeout of those that delay the group.
        ownership.review(shares.values(), nowMs);
        // Every change of an assignment is stored, and the coordinator holds the replies until the record is committed.
        // If B learned of a grant that is not stored, the next coordinator could grant the same partition to C (R42).
        GroupReply stored =
                isUnstored || !changed.isEmpty() ? group.writer.storePaced(group.toRecord(0), nowMs) : GroupReply.OK;
        // After a failed write, the changes stay in memory. No member learns of them until a later step has stored
        // them.
        isUnstored = stored.code() != ErrorCode.NONE;
        // Removing the members that caused this schedules another step, which replies to the others. They must not get
        // an error for a subscription that is not theirs.
        if (stored.code() == ErrorCode.GROUP_MAX_SIZE_REACHED && rejectUnstored(stored, nowMs)) {
            return;
        }
        replyToWaiting(stored, nowMs);
        // The last member of the consumer protocol has left, and the others have caught up with the generation.
        if (!isOptional() && shares.values().stream().allMatch(this::isReadyForClassic)) {
            group.becomeClassic(nowMs);
        }
    }

    /** Gives each waiting member its assignment, or the error if the group could not be stored. */
    private void replyToWaiting(GroupReply stored, long nowMs) {
        Set<MemberShare> owners = ownership.partitionsBy(slot -> slot.owner).keySet();
        shares.forEach((member, share) -> {
            share.isUnstored &= isUnstored;
            // The join of a native member without partitions stays open until the first of its targets is free. With an
            // empty assignment now, the member would learn of that partition only at a later heartbeat.
            boolean awaitsFirst =
                    member.allowsIncremental() && share.status == MemberShare.Status.WAITING && !owners.contains(share);
            if (member.isWaiting() && (isUnstored || !awaitsFirst)) {
                member.complete(isUnstored ? stored : assignmentOf(share), nowMs);
            }
        });
    }

    /**
     * Tells every member to join, and makes the group classic when all joins are waiting. The members see one classic
     * rebalance. The group must stay incremental until then, because a classic group accepts only its one generation:
     * with generation 7, it would reject the last commit of a busy member that has epoch 5.
     */
    private void awaitAllJoins(long nowMs) {
        // Without this record, the next coordinator would wait for the join of a member that has been removed. No reply
        // depends on it, so a failed write does not delay the rebalance.
        isUnstored =
                isUnstored && group.writer.storePaced(group.toRecord(0), nowMs).code() != ErrorCode.NONE;
        if (shares.keySet().stream().allMatch(Member::isWaiting)) {
            group.becomeClassic(nowMs);
            return;
        }
        shares.forEach((member, share) -> {
            share.raise(MemberShare.Status.DUE);
            share.setAwaited(!member.isWaiting(), nowMs);
        });
    }

    private void updateAssignments(Set<MemberShare> changed) {
        Map<MemberShare, List<TopicPartition>> assigned =
                ownership.partitionsBy(slot -> changed.contains(slot.owner) ? slot.assignee() : null);
        for (MemberShare share : changed) {
            share.member.assign(assigned.getOrDefault(share, List.of()));
            // A member of the consumer protocol has a new epoch to confirm. A classic one confirms its join by a sync.
            share.isInformed &= share.isClassic();
        }
    }

    /** Removes the members that have made the record too large, and returns whether there were any. */
    private boolean rejectUnstored(GroupReply tooLarge, long nowMs) {
        List<Member> causes = shares.keySet().stream()
                .filter(member -> shareOf(member).isUnstored)
                .toList();
        causes.forEach(member -> member.complete(tooLarge, nowMs));
        group.removeIf(causes::contains, nowMs);
        return !causes.isEmpty();
    }

    /** Returns a member's epoch and state. The reply names no leader, so that a classic member does not assign. */
    private GroupReply assignmentOf(MemberShare share) {
        Member member = share.member;
        GroupReply.Summary summary =
                summary(share.status == MemberShare.Status.SETTLED, member.epoch, share.classicProtocol, "");
        return GroupReply.OK
                .withMemberId(member.id)
                .withGroups(
                        List.of(summary), share.isClassic() ? List.of() : List.of(member.describe(Reconcile.PATTERN)));
    }

    /** Names a leader unless the group needs the consumer protocol, so that Kafka's tools show a classic group. */
    GroupReply.Summary summary() {
        boolean isSettled = shares.values().stream().allMatch(share -> share.status == MemberShare.Status.SETTLED);
        return summary(
                isSettled && !areTargetsStale,
                group.generation(),
                Targets.electAssignor(shares.values()),
                isOptional() ? group.leaderId() : "");
    }

    private GroupReply.Summary summary(boolean isSettled, int epoch, String protocol, String leaderId) {
        String unsettled = isOptional() ? GroupReply.Summary.PREPARING : GroupReply.Summary.COMPLETING;
        String state = isSettled ? GroupReply.Summary.STABLE : unsettled;
        return new GroupReply.Summary(group.id, state, epoch, ConsumerProtocol.TYPE, protocol, leaderId);
    }

    GroupReply describe() {
        if (mode == Mode.ENDING) {
            return group.describeClassic(Reconcile.RANGE);
        }
        Map<MemberShare, List<TopicPartition>> targets = ownership.partitionsBy(slot -> slot.target);
        List<GroupReply.Member> members = group.members().stream()
                .map(this::shareOf)
                .map(share -> share.describe(targets.getOrDefault(share, List.of())))
                .toList();
        return GroupReply.OK.withGroups(List.of(summary()), members).withMemberDetails();
    }

    List<Member> classicMembers() {
        return shares.keySet().stream()
                .filter(member -> shareOf(member).isClassic())
                .toList();
    }

    /** Returns what must be added to the estimates of the single members. */
    long bytes() {
        return GroupLimits.sharesBytes(shares.size()) + ownership.bytes() - sharedBytes;
    }

    long growthBytes(Set<String> topics) {
        return ownership.growthBytes(topics);
    }

    /** Encodes what the group's record has after its members. */
    byte[] encode() {
        RecordFields.Output out = new RecordFields.Output();
        List<MemberShare> ordered = group.members().stream().map(this::shareOf).toList();
        ordered.forEach(share -> out.string(share.classicProtocol)
                .int32(share.member.epoch)
                .int32(share.oldestEpoch)
                .flag(share.isAway));
        ownership.write(out, ordered);
        return out.toArray();
    }

    /** Reads what {@link #encode} has written. The members' assignments follow from the owners of the partitions. */
    void restore(List<Member> members, ByteBuffer in) {
        for (Member member : members) {
            MemberShare share = new MemberShare(member, RecordFields.string(in));
            member.epoch = in.getInt();
            share.oldestEpoch = in.getInt();
            share.isAway = RecordFields.flag(in);
            shares.put(member, share);
        }
        ownership.read(in, List.copyOf(shares.values()));
        updateAssignments(new HashSet<>(shares.values()));
        sharedBytes = Subscriptions.sharedBytes(members);
    }

    private MemberShare shareOf(@Nullable Member member) {
        return Objects.requireNonNull(shares.get(member));
    }
}
