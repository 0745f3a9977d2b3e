package io.tidemark.group;

import io.tidemark.log.TopicPartition;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.GroupOffset;
import io.tidemark.wire.GroupReply;
import io.tidemark.wire.GroupRequest;
import io.tidemark.wire.GroupRequest.Reconcile;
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
 * has an epoch of its own. Classic members take part through their joins.
 *
 * <p>A request that may change an assignment waits for the next {@link #step}, which serves all such requests with one
 * record. The step runs at once unless the group has written much lately.
 */
final class IncrementalRebalance {
    private enum Mode {
        /** A member uses the consumer protocol, or the classic members catch up after the last such member has left. */
        REQUIRED,
        /** All members are classic, and the policy has no obstacle. */
        ALLOWED,
        /**
         * The only obstacle is {@link RebalanceMark#WITHOUT_CALLBACKS}, which release 0.8 allowed here.
         * A rebalance would undo the members' positions, so the group ends this mode only when a partition must move.
         */
        KEPT,
        /** The policy has an obstacle. The joins wait for each other, and then form a classic generation. */
        ENDING
    }

    private final Group group;
    private final IncrementalPolicy policy;
    private final Ownership ownership;
    private final Map<Member, MemberShare> shares = new LinkedHashMap<>();

    private Mode mode = Mode.REQUIRED;
    private boolean areTargetsStale = true;
    private boolean isUnstored;
    private long sharedBytes;
    private long stepAtMs = Long.MAX_VALUE;

    IncrementalRebalance(Group group, Group.Context context) {
        this.group = group;
        policy = context.policy();
        ownership = new Ownership(context.shapes());
    }

    /**
     * Takes over the members of a stable classic group, which keep their partitions.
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
        // A cooperative member may still be giving up what it had when it joined.
        shares.forEach((member, share) ->
                ownership.adopt(share, ConsumerProtocol.decodeOwned(member.subscription(protocol)), true));
    }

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
        // A static member of the classic protocol stops without telling the coordinator.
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

    private @Nullable GroupReply check(Reconcile request, MemberShare share) {
        // An earlier epoch means that replies were lost.
        boolean isValid =
                request.epoch() >= share.oldestEpoch && request.epoch() <= share.member.epoch && !share.isAway;
        return !share.isClassic() && (request.epoch() < 0 || isValid) ? null : wrongEpoch(share, request.epoch());
    }

    /** Handles a join of either protocol. The member takes over the partitions of its previous join or process. */
    void admit(
            @Nullable Member previous, Member member, String classicProtocol, Consumer<GroupReply> reply, long nowMs) {
        MemberShare share =
                Objects.requireNonNullElseGet(shares.remove(previous), () -> new MemberShare(member, classicProtocol));
        share.isUnstored |= previous == null || member.joinBytes() > previous.joinBytes();
        // Kafka's classic consumer fails on an assignment without bytes.
        member.assign(ConsumerProtocol.decodeAssignment(share.member.assignment));
        member.epoch = classicProtocol.isEmpty() ? group.nextGeneration() : classicEpoch(previous, member);
        group.put(previous, member, nowMs);
        shares.put(member, share);
        share.onJoined(member, classicProtocol);
        Subscriptions.shareMatches(member, shares.keySet());
        ownership.report(share, ConsumerProtocol.decodeOwned(member.subscription(classicProtocol)), true);
        member.await(reply, nowMs);
        onMembersChanged(nowMs);
    }

    /** Shares the group's generation where that still fences the member's earlier requests. */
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
            isUnstored |= ownership.report(share, ConsumerProtocol.decodeAssignment(request.owned()), false);
        }
        areTargetsStale |= ownership.haveTopicsChanged();
        member.await(reply, nowMs);
        boolean hasNews = request.owned() != null || share.isInformed != wasInformed;
        if (hasNews || areTargetsStale || isUnstored || share.status == MemberShare.Status.DUE) {
            scheduleStep(nowMs);
        } else {
            member.complete(assignmentOf(share), nowMs);
        }
    }

    /** Keeps the first member that finds a new topic from getting all of it, in exchange for its other partitions. */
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
     * Takes a classic member's heartbeat with its current epoch in place of its sync, which may have gone to the
     * previous coordinator. Returns whether that was needed.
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

    /** Looks for the changes that no classic member reports, and returns whether there are any. */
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
        if (!areAllClassic() || !(isOptional() || shares.keySet().stream().anyMatch(Member::hasMark))) {
            return Mode.REQUIRED;
        }
        if (!shares.keySet().stream().allMatch(Member::hasMark) || policy.clusterObstacle(group) != null) {
            return Mode.ENDING;
        }
        return shares.keySet().stream().allMatch(Member::allowsIncremental) ? Mode.ALLOWED : Mode.KEPT;
    }

    /** Returns whether a classic member must join again, which is its only way to get or give up partitions. */
    boolean mustJoin(Member member, int epoch) {
        MemberShare share = shareOf(member);
        return epoch != member.epoch
                || share.status == MemberShare.Status.DUE
                || (!isOptional() && !isReadyForClassic(share) && areAllClassic());
    }

    /** A classic group has one generation. Some assignors ignore what a member with an older one owns. */
    private boolean isReadyForClassic(MemberShare share) {
        return share.isClassic() && share.isInformed && share.member.epoch == group.generation();
    }

    /** An earlier epoch is valid for the partitions that the member has had ever since. */
    GroupReply checkEpoch(Member member, int epoch, @Nullable List<GroupOffset> offsets) {
        MemberShare share = shareOf(member);
        boolean isValid =
                epoch == member.epoch || (epoch < member.epoch && (offsets == null || hasKept(share, offsets, epoch)));
        return isValid && !share.isAway ? GroupReply.OK : wrongEpoch(share, epoch);
    }

    /** A native consumer that has lost all its partitions commits no offsets, and its transaction must still fail. */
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

    /** Moves the members towards their targets, stores the result, and then replies to those that wait. */
    void step(long nowMs) {
        stepAtMs = Long.MAX_VALUE;
        mode = nextMode();
        if (areTargetsStale && mode != Mode.ENDING) {
            ownership.chooseTargets(shares.values());
            areTargetsStale = false;
        }
        if (mode == Mode.ENDING || (mode == Mode.KEPT && ownership.hasMoves())) {
            mode = Mode.ENDING;
            awaitAllJoins(nowMs);
            return;
        }
        Set<MemberShare> changed = new HashSet<>();
        ownership.advance(share -> {
            // A classic member learns an epoch only from its join, which has raised it.
            if (changed.add(share) && !share.isClassic()) {
                share.member.epoch = group.nextGeneration();
            } else if (share.member.isWaiting() && share.member.allowsIncremental()) {
                // The join may have waited, and a partition's next owner must have a higher generation.
                share.member.epoch = group.generation();
            }
        });
        updateAssignments(changed);
        ownership.review(shares.values(), nowMs);
        GroupReply stored =
                isUnstored || !changed.isEmpty() ? group.writer.storePaced(group.toRecord(0), nowMs) : GroupReply.OK;
        isUnstored = stored.code() != ErrorCode.NONE;
        if (stored.code() == ErrorCode.GROUP_MAX_SIZE_REACHED && rejectUnstored(stored, nowMs)) {
            return;
        }
        replyToWaiting(stored, nowMs);
        if (!isOptional() && shares.values().stream().allMatch(this::isReadyForClassic)) {
            group.becomeClassic(nowMs);
        }
    }

    private void replyToWaiting(GroupReply stored, long nowMs) {
        Set<MemberShare> owners = ownership.partitionsBy(slot -> slot.owner).keySet();
        shares.forEach((member, share) -> {
            share.isUnstored &= isUnstored;
            // With an empty assignment, the member would learn of its first partitions only at a later heartbeat.
            boolean awaitsFirst =
                    member.allowsIncremental() && share.status == MemberShare.Status.WAITING && !owners.contains(share);
            if (member.isWaiting() && (isUnstored || !awaitsFirst)) {
                member.complete(isUnstored ? stored : assignmentOf(share), nowMs);
            }
        });
    }

    /** The members see one classic rebalance. Each can commit with its own epoch until it joins. */
    private void awaitAllJoins(long nowMs) {
        // Spares the next coordinator the wait for a removed member. No reply depends on it.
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

    /** The reply names no leader, so that a classic member does not assign. */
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
        if (mode == Mode.ENDING || mode == Mode.KEPT) {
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
