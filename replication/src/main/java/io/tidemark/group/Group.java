package io.tidemark.group;

import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.GroupOffset;
import io.tidemark.wire.GroupReply;
import io.tidemark.wire.GroupRequest;
import io.tidemark.wire.GroupRequest.Membership;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;

/**
 * The membership of one group, following Kafka's classic rebalance protocol.
 *
 * <p>A generation is stored when it gets its assignments or has no members. A failover during a rebalance therefore
 * returns to the previous generation, which is safe because no member has an assignment from the later one.
 */
final class Group {
    static final GroupRecords.Generation NEVER_JOINED = new GroupRecords.Generation(0, "", "", List.of(), 0);

    /** The oldest offer is withdrawn for a new one, and its member asks again. */
    private static final int OFFERED_IDS_MAX = 1024;

    private static final long WATCH_INTERVAL_MS = 1000;

    private enum State {
        EMPTY("Empty"),
        /** Waiting for every member to join. */
        PREPARING("PreparingRebalance"),
        /** Waiting for the leader's assignments. */
        COMPLETING("CompletingRebalance"),
        STABLE("Stable");

        private final String text;

        State(String text) {
            this.text = text;
        }
    }

    final String id;
    final GroupOffsets offsets = new GroupOffsets();
    final IdleTime idle = new IdleTime();
    final Probation probation = new Probation();
    GroupRoom.Charge charge = GroupRoom.Charge.NONE;

    private final GroupLog log;
    private final long initialDelayMs;
    /** The first member is the leader. */
    private Map<String, Member> members = new LinkedHashMap<>();
    /** Ids given to new members that have yet to join with them, and when they expire. */
    private Map<String, Long> offeredIds = new LinkedHashMap<>();

    private long offeredBytes;

    private State state = State.EMPTY;
    private int generation;
    private String protocolType = "";
    private String protocol = "";
    private long rebalanceEndMs = Long.MAX_VALUE;
    /** The end of the wait for further members in the first rebalance of an empty group. */
    private long delayEndMs = Long.MAX_VALUE;
    /** When {@link #watchPartitions} is due, which is never while the leader is the process that assigned. */
    private long watchAtMs = Long.MAX_VALUE;

    private int storedGeneration;

    Group(String id, GroupLog log, long initialDelayMs) {
        this.id = id;
        this.log = log;
        this.initialDelayMs = initialDelayMs;
    }

    void restore(GroupRecords.Generation stored) {
        generation = stored.number();
        storedGeneration = generation;
        protocolType = stored.protocolType();
        protocol = stored.protocol();
        idle.restore(stored.idleMs());
        members = new LinkedHashMap<>();
        stored.members().forEach(member -> members.put(member.id, member));
        state = members.isEmpty() ? State.EMPTY : State.STABLE;
        // The record does not say whether a static leader has restarted since it assigned.
        Member leader = members.get(leaderId());
        watchAtMs = leader == null || leader.join.instanceId().isEmpty() ? Long.MAX_VALUE : Long.MIN_VALUE;
    }

    void renewSessions(long nowMs) {
        members.values().forEach(member -> member.renew(nowMs));
    }

    void join(GroupRequest.Join join, Supplier<String> newId, Consumer<GroupReply> reply, long nowMs) {
        Member known = find(join.memberId(), join.instanceId());
        boolean isNew = join.memberId().isEmpty() || (known == null && offeredIds.containsKey(join.memberId()));
        GroupReply rejection = isNew ? null : checkIdentity(known, join.memberId());
        if (rejection != null) {
            reply.accept(rejection);
        } else if (!isCompatible(join, known)) {
            reply.accept(error(
                    ErrorCode.INCONSISTENT_GROUP_PROTOCOL,
                    "protocolType=" + protocolType + ", protocols=" + commonProtocols()));
        } else if (join.memberId().isEmpty() && join.instanceId().isEmpty()) {
            // Otherwise every retry of a first join would add a member.
            String offered = newId.get();
            if (offeredIds.size() == OFFERED_IDS_MAX) {
                withdraw(offeredIds.keySet().iterator().next());
            }
            offeredIds.put(offered, nowMs + join.sessionTimeoutMs());
            offeredBytes += GroupLimits.offeredIdBytes(offered);
            reply.accept(
                    error(ErrorCode.MEMBER_ID_REQUIRED, "memberId=" + offered).withMemberId(offered));
        } else if (known == null) {
            String memberId = join.memberId().isEmpty() ? newId.get() : join.memberId();
            add(new Member(memberId, join, Member.NO_BYTES), reply, nowMs);
        } else if (isNew) {
            replace(known, new Member(newId.get(), join, known.assignment), reply, nowMs);
        } else {
            rejoin(known, join, reply, nowMs);
        }
    }

    private void add(Member member, Consumer<GroupReply> reply, long nowMs) {
        withdraw(member.id);
        members.put(member.id, member);
        if (initialDelayMs > 0 && (state == State.EMPTY || isDelayed())) {
            prepareRebalance(nowMs);
            delayEndMs = Math.min(nowMs + initialDelayMs, rebalanceEndMs);
        }
        awaitRebalance(member, reply, nowMs);
    }

    private boolean isDelayed() {
        return delayEndMs != Long.MAX_VALUE;
    }

    /** Returns whether the id was on offer. */
    private boolean withdraw(String offered) {
        if (offeredIds.remove(offered) == null) {
            return false;
        }
        offeredBytes -= GroupLimits.offeredIdBytes(offered);
        if (offeredIds.isEmpty()) {
            // An empty map keeps its table.
            offeredIds = new LinkedHashMap<>();
        }
        return true;
    }

    private void rejoin(Member member, GroupRequest.Join join, Consumer<GroupReply> reply, long nowMs) {
        // The leader of a stable group joins to assign again, for example after partitions were added.
        boolean isRetry = member.hasProtocols(join.protocols())
                && (state == State.COMPLETING || (state == State.STABLE && !member.id.equals(leaderId())));
        member.rejoin(join);
        member.renew(nowMs);
        if (isRetry) {
            reply.accept(joined(member));
        } else {
            awaitRebalance(member, reply, nowMs);
        }
    }

    /** Gives a restarted static member the place of its previous process. */
    private void replace(Member previous, Member next, Consumer<GroupReply> reply, long nowMs) {
        // The reply names the previous leader, so that the member does not compute assignments.
        GroupReply.Summary before = summary();
        previous.complete(error(ErrorCode.FENCED_INSTANCE_ID, "instanceId=" + next.join.instanceId()), nowMs);
        List<Member> ordered = new ArrayList<>(members.values());
        ordered.set(ordered.indexOf(previous), next);
        members.clear();
        ordered.forEach(member -> members.put(member.id, member));
        next.renew(nowMs);
        if (state == State.STABLE
                && next.protocolNames().equals(previous.protocolNames())
                && next.subscribedTopics(protocol).equals(previous.subscribedTopics(protocol))
                && store().code() == ErrorCode.NONE) {
            if (next.id.equals(leaderId())) {
                watchAtMs = nowMs;
            }
            GroupReply joined = joined(next);
            reply.accept(joined.withGroups(List.of(before), joined.members()));
        } else {
            awaitRebalance(next, reply, nowMs);
        }
    }

    /**
     * Starts a rebalance if partitions were added to a subscribed topic, and returns whether it did. That is the
     * leader's task, but a restarted leader does not know the metadata on which the assignments were based. The watch
     * ends with the generation, so an assignor that omits partitions causes only one rebalance.
     */
    boolean watchPartitions(Membership sender, ToIntFunction<String> partitionCounts, long nowMs) {
        if (nowMs < watchAtMs || !sender.memberId().equals(leaderId()) || !hasConsumers()) {
            return false;
        }
        watchAtMs = nowMs + WATCH_INTERVAL_MS;
        boolean hasGrown = Subscriptions.haveNewPartitions(members.values(), protocol, partitionCounts);
        if (hasGrown) {
            prepareRebalance(nowMs);
        }
        return hasGrown;
    }

    private boolean hasConsumers() {
        return !members.isEmpty() && protocolType.equals(ConsumerProtocol.TYPE);
    }

    private void awaitRebalance(Member member, Consumer<GroupReply> reply, long nowMs) {
        protocolType = member.join.protocolType();
        prepareRebalance(nowMs);
        member.await(reply, nowMs);
        completeJoinsIfReady(nowMs);
    }

    private void prepareRebalance(long nowMs) {
        if (state != State.PREPARING) {
            GroupReply abort = rebalancing();
            members.values().forEach(member -> member.complete(abort, nowMs));
            enter(State.PREPARING, nowMs);
        }
    }

    private void completeJoinsIfReady(long nowMs) {
        if (!members.values().stream().allMatch(member -> member.isWaiting() && !isDelayed())) {
            return;
        }
        generation++;
        protocol = electProtocol();
        enter(members.isEmpty() ? State.EMPTY : State.COMPLETING, nowMs);
        members.values().forEach(member -> member.assignment = Member.NO_BYTES);
        members.values().forEach(member -> member.complete(joined(member), nowMs));
        // If this fails, the next change of the group's offsets tries again.
        storeIfEmpty();
    }

    private void enter(State next, long nowMs) {
        state = next;
        delayEndMs = Long.MAX_VALUE;
        watchAtMs = Long.MAX_VALUE;
        int timeoutMs = 0;
        for (Member member : members.values()) {
            int requestedMs = member.join.rebalanceTimeoutMs();
            timeoutMs = Math.max(timeoutMs, requestedMs > 0 ? requestedMs : member.join.sessionTimeoutMs());
        }
        rebalanceEndMs = next == State.PREPARING || next == State.COMPLETING ? nowMs + timeoutMs : Long.MAX_VALUE;
    }

    void sync(GroupRequest.Sync sync, Consumer<GroupReply> reply, long nowMs) {
        GroupReply checked = heartbeat(sync.member(), nowMs);
        Member member = members.get(sync.member().memberId());
        if (checked.code() != ErrorCode.NONE || member == null) {
            reply.accept(checked);
        } else if (state == State.STABLE) {
            reply.accept(synced(member));
        } else {
            member.await(reply, nowMs);
            if (member.id.equals(leaderId())) {
                assign(member, sync.assignments(), nowMs);
            }
        }
    }

    private void assign(Member leader, List<GroupRequest.Entry> assignments, long nowMs) {
        for (GroupRequest.Entry assignment : assignments) {
            Member member = members.get(assignment.name());
            if (member != null) {
                member.assignment = assignment.content();
            }
        }
        GroupReply stored = store();
        if (stored.code() == ErrorCode.NONE) {
            enter(State.STABLE, nowMs);
            members.values().forEach(member -> member.complete(synced(member), nowMs));
        } else {
            // The others keep waiting while the leader retries.
            members.values().forEach(member -> member.assignment = Member.NO_BYTES);
            leader.complete(stored, nowMs);
        }
    }

    GroupReply heartbeat(Membership sender, long nowMs) {
        GroupReply checked = renewIfCurrent(sender, nowMs);
        return checked.code() == ErrorCode.NONE && state == State.PREPARING ? rebalancing() : checked;
    }

    /** Members may commit while a rebalance is being prepared, because they still own their partitions. */
    GroupReply checkCommit(Membership sender, long nowMs) {
        if (sender.generation() < 0 && members.isEmpty()) {
            return storeIfEmpty();
        }
        if (sender.equals(Membership.NONE)) {
            return GroupReply.of(
                    ErrorCode.UNKNOWN_MEMBER_ID,
                    "only members can commit while the group has any: group=" + id + ", members=" + members.size()
                            + "; subscribe, or stop its consumers first");
        }
        GroupReply checked = renewIfCurrent(sender, nowMs);
        return checked.code() == ErrorCode.NONE && state == State.COMPLETING ? rebalancing() : checked;
    }

    /** A sender without a membership is fenced by its transactional id alone. A rebalance does not reject a member. */
    GroupReply checkTransactionalCommit(Membership sender, long nowMs) {
        return sender.generation() < 0 && sender.memberId().isEmpty() ? storeIfEmpty() : renewIfCurrent(sender, nowMs);
    }

    GroupReply checkEmpty() {
        return members.isEmpty()
                ? storeIfEmpty()
                : error(ErrorCode.NON_EMPTY_GROUP, "members=" + members.size() + "; stop its consumers first");
    }

    /** A rejection has one of the offsets for each topic that the members read, if they are consumers. */
    GroupReply checkUnread(List<GroupOffset> wanted) {
        if (!hasConsumers()) {
            return checkEmpty();
        }
        Predicate<String> isRead = Subscriptions.readBy(members.values());
        Set<UUID> seen = new HashSet<>();
        List<GroupOffset> read = wanted.stream()
                .filter(offset -> isRead.test(offset.topic()) && seen.add(offset.topicId()))
                .toList();
        if (read.isEmpty()) {
            return GroupReply.OK;
        }
        return GroupReply.of(
                        ErrorCode.NON_EMPTY_GROUP,
                        "the group has members that read the topic: group=" + id + ", topic="
                                + GroupLimits.shorten(read.get(0).topic())
                                + "; unsubscribe or stop them first, and wait for the session timeout of any that"
                                + " crashed")
                .withOffsets(read);
    }

    GroupReply leave(GroupRequest.Leave leave, long nowMs) {
        if (withdraw(leave.memberId())) {
            return GroupReply.OK;
        }
        Member member = find(leave.memberId(), leave.instanceId());
        GroupReply rejection =
                member != null && leave.memberId().isEmpty() ? null : checkIdentity(member, leave.memberId());
        if (rejection != null) {
            return rejection;
        }
        removeIf(each -> each.equals(member), nowMs);
        return GroupReply.OK;
    }

    /** Removes the members whose session has expired, and those that delay a rebalance beyond its timeout. */
    void expire(long nowMs) {
        offeredIds.entrySet().stream()
                .filter(offer -> nowMs >= offer.getValue())
                .map(Map.Entry::getKey)
                .toList()
                .forEach(this::withdraw);
        removeIf(member -> nowMs >= member.deadlineMs() || (nowMs >= rebalanceEndMs && !member.isWaiting()), nowMs);
        if (nowMs >= delayEndMs) {
            delayEndMs = Long.MAX_VALUE;
            completeJoinsIfReady(nowMs);
        }
    }

    private void removeIf(Predicate<Member> condition, long nowMs) {
        List<Member> removed = members.values().stream().filter(condition).toList();
        for (Member member : removed) {
            members.remove(member.id);
            member.complete(error(ErrorCode.UNKNOWN_MEMBER_ID, "memberId=" + member.id), nowMs);
        }
        if (!removed.isEmpty()) {
            if (members.isEmpty()) {
                members = new LinkedHashMap<>();
            }
            prepareRebalance(nowMs);
            completeJoinsIfReady(nowMs);
        }
    }

    long deadlineMs() {
        long deadlineMs = Math.min(rebalanceEndMs, delayEndMs);
        for (Member member : members.values()) {
            deadlineMs = Math.min(deadlineMs, member.deadlineMs());
        }
        for (long endMs : offeredIds.values()) {
            deadlineMs = Math.min(deadlineMs, endMs);
        }
        return deadlineMs;
    }

    private GroupReply renewIfCurrent(Membership sender, long nowMs) {
        Member member = find(sender.memberId(), sender.instanceId());
        GroupReply rejection = checkIdentity(member, sender.memberId());
        if (rejection != null) {
            return rejection;
        }
        if (sender.generation() != generation) {
            return error(ErrorCode.ILLEGAL_GENERATION, "generation=" + sender.generation() + ", current=" + generation);
        }
        Objects.requireNonNull(member).renew(nowMs);
        return GroupReply.OK;
    }

    private @Nullable GroupReply checkIdentity(@Nullable Member found, String memberId) {
        if (found == null) {
            return error(ErrorCode.UNKNOWN_MEMBER_ID, "memberId=" + GroupLimits.shorten(memberId));
        }
        return found.id.equals(memberId)
                ? null
                : error(ErrorCode.FENCED_INSTANCE_ID, "instanceId=" + found.join.instanceId());
    }

    /** Finds a member by its instance id if one is given, and otherwise by its member id. */
    @Nullable
    Member find(String memberId, String instanceId) {
        Member byId = members.get(memberId);
        if (instanceId.isEmpty() || (byId != null && byId.join.instanceId().equals(instanceId))) {
            return byId;
        }
        return members.values().stream()
                .filter(member -> member.join.instanceId().equals(instanceId))
                .findFirst()
                .orElse(null);
    }

    private boolean isCompatible(GroupRequest.Join join, @Nullable Member sender) {
        return join.protocols().stream()
                .anyMatch(offered -> members.values().stream()
                        .allMatch(member -> member.equals(sender)
                                || (join.protocolType().equals(protocolType) && member.supports(offered.name()))));
    }

    /** Returns the protocols that all members support, in the leader's order of preference. */
    private List<String> commonProtocols() {
        Member leader = members.get(leaderId());
        List<String> common = new ArrayList<>(leader == null ? List.of() : leader.protocolNames());
        members.values().forEach(member -> common.retainAll(member.protocolNames()));
        return common;
    }

    /** Each member votes for the first common protocol in its list. */
    private String electProtocol() {
        List<String> common = commonProtocols();
        Map<String, Integer> votes = new HashMap<>();
        for (Member member : members.values()) {
            member.protocolNames().stream()
                    .filter(common::contains)
                    .findFirst()
                    .ifPresent(name -> votes.merge(name, 1, Integer::sum));
        }
        return common.stream()
                .max(Comparator.comparingInt(name -> votes.getOrDefault(name, 0)))
                .orElse("");
    }

    /** Keeps a failover from restoring members that would overwrite what an outsider has committed since. */
    private GroupReply storeIfEmpty() {
        return members.isEmpty() && storedGeneration != generation ? store() : GroupReply.OK;
    }

    private GroupReply store() {
        GroupLog.Result result = log.append(List.of(toRecord(0)));
        if (result.appended() > 0) {
            storedGeneration = generation;
        }
        return result.reply();
    }

    GroupLog.Entry toRecord(long idleMs) {
        return GroupRecords.generation(
                id,
                new GroupRecords.Generation(generation, protocolType, protocol, List.copyOf(members.values()), idleMs));
    }

    /** Returns whether the log has a generation or an offset of the group. */
    boolean isStored() {
        return storedGeneration > 0 || !offsets.isEmpty();
    }

    /** Returns whether no rebalance is in progress. */
    boolean isSettled() {
        return state == State.EMPTY || state == State.STABLE;
    }

    boolean awaitsAssignmentsFrom(Membership sender) {
        return state == State.COMPLETING && sender.memberId().equals(leaderId());
    }

    boolean hasMembers() {
        return !members.isEmpty();
    }

    /** Returns whether clients can see the group. */
    boolean exists() {
        return generation > 0 || hasMembers() || !offsets.isEmpty();
    }

    /** Returns the estimated size of the members and the offered ids. */
    long membersBytes() {
        long bytes = offeredBytes;
        for (Member member : members.values()) {
            bytes += member.joinBytes() + member.assignment.length;
        }
        return bytes;
    }

    long protocolTypeBytes() {
        return GroupLimits.bytes(protocolType);
    }

    GroupReply.Summary summary() {
        return new GroupReply.Summary(id, state.text, generation, protocolType, protocol, leaderId());
    }

    GroupReply describe() {
        return replyWith(members.values()).withOffsets(offsets.all());
    }

    private String leaderId() {
        return members.isEmpty() ? "" : members.keySet().iterator().next();
    }

    private GroupReply joined(Member member) {
        return replyWith(member.id.equals(leaderId()) ? members.values() : List.of())
                .withMemberId(member.id);
    }

    private GroupReply synced(Member member) {
        return replyWith(List.of(member)).withMemberId(member.id);
    }

    private GroupReply replyWith(Collection<Member> shown) {
        return GroupReply.OK.withGroups(
                List.of(summary()),
                shown.stream().map(member -> member.describe(protocol)).toList());
    }

    private GroupReply rebalancing() {
        return error(ErrorCode.REBALANCE_IN_PROGRESS, "generation=" + generation);
    }

    private GroupReply error(ErrorCode code, String details) {
        return GroupReply.of(code, code.text() + ": group=" + id + ", " + details);
    }
}
