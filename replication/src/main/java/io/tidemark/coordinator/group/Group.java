package io.tidemark.coordinator.group;

import io.tidemark.wire.ConsumerProtocol;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.GroupOffset;
import io.tidemark.wire.GroupReply;
import io.tidemark.wire.GroupRequest;
import io.tidemark.wire.GroupRequest.Membership;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The membership of one group, following Kafka's classic rebalance protocol. While a member uses the consumer
 * protocol, or the {@link IncrementalPolicy} allows it, the group stays stable here and an {@link IncrementalRebalance}
 * assigns.
 *
 * <p>A generation is stored when it gets its assignments or loses a member. A failover during a rebalance can
 * therefore return to the previous generation, which is safe because no member has an assignment from the later one.
 */
final class Group {
    static final GroupRecords.Generation NEVER_JOINED =
            new GroupRecords.Generation(0, "", "", List.of(), 0, Member.NO_BYTES);

    private static final long WATCH_INTERVAL_MS = 1000;

    /**
     * What the groups of a coordinator share.
     *
     * @param onRemoval takes the last join of each member that is about to be removed
     */
    record Context(
            GroupLog log,
            long initialDelayMs,
            Function<String, TopicShape> shapes,
            IncrementalPolicy policy,
            BiConsumer<Group, GroupRequest.Join> onRemoval) {}

    private enum State {
        EMPTY("Empty"),
        /** Waiting for every member to join. */
        PREPARING(GroupReply.Summary.PREPARING),
        /** Waiting for the leader's assignments. */
        COMPLETING(GroupReply.Summary.COMPLETING),
        STABLE(GroupReply.Summary.STABLE);

        private final String text;

        State(String text) {
            this.text = text;
        }
    }

    final String id;
    final GroupOffsets offsets = new GroupOffsets();
    final IdleTime idle = new IdleTime();
    final Probation probation = new Probation();
    final GenerationWriter writer;
    GroupRoom.Charge charge = GroupRoom.Charge.NONE;

    private final Context context;
    /** The first member is the leader. */
    private Map<String, Member> members = new LinkedHashMap<>();

    private final OfferedIds offeredIds = new OfferedIds();

    private State state = State.EMPTY;
    private int generation;
    private String protocolType = "";
    private String protocol = "";
    private long rebalanceEndMs = Long.MAX_VALUE;
    /** The end of the wait for further members in the first rebalance of an empty group. */
    private long delayEndMs = Long.MAX_VALUE;
    /** When {@link #watchPartitions} is due, which is never while the leader is the process that assigned. */
    private long watchAtMs = Long.MAX_VALUE;

    private long reviewAtMs = Long.MIN_VALUE;

    private @Nullable IncrementalRebalance incremental;

    Group(String id, Context context) {
        this.id = id;
        this.context = context;
        writer = new GenerationWriter(this, context.log);
    }

    void restore(GroupRecords.Generation stored) {
        IncrementalRebalance restored = null;
        if (stored.isIncremental()) {
            restored = new IncrementalRebalance(this, context);
            restored.restore(stored.members(), ByteBuffer.wrap(stored.shares()));
        }
        incremental = restored;
        generation = stored.number();
        writer.onRestored();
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

    /** Starts the sessions of the stored members, and resumes a rebalance. */
    void start(long nowMs) {
        members.values().forEach(member -> member.renew(nowMs));
        if (incremental != null) {
            incremental.step(nowMs);
        } else if (members.values().removeIf(member -> nowMs >= member.deadlineMs())) {
            prepareRebalance(nowMs);
        } else {
            becomeIncrementalIfAllowed(nowMs);
        }
    }

    void reconcile(GroupRequest.Reconcile request, Consumer<GroupReply> reply, long nowMs) {
        GroupRequest.Join sent = request.join();
        Member known = find(sent.memberId(), sent.instanceId());
        GroupReply rejection = null;
        if (request.epoch() != GroupRequest.Reconcile.JOIN) {
            rejection = checkIdentity(incremental == null ? null : known, sent.memberId());
        } else if (members.getOrDefault(sent.memberId(), known) != known) {
            rejection =
                    error(ErrorCode.INVALID_REQUEST, "memberId=" + sent.memberId() + "; another instance has this id");
        } else if (incremental == null) {
            rejection = becomeIncremental(known, nowMs);
        }
        if (rejection == null) {
            Objects.requireNonNull(incremental).reconcile(request, known, reply, nowMs);
        } else {
            reply.accept(rejection);
        }
    }

    /** Returns null, or the reason why the group stays classic. */
    private @Nullable GroupReply becomeIncremental(@Nullable Member replaced, long nowMs) {
        String elected = ClassicProtocols.elect(members.values());
        if (hasMembers() && !ClassicProtocols.isStandard(protocolType, elected)) {
            return GroupReply.of(
                    ErrorCode.INCONSISTENT_GROUP_PROTOCOL,
                    "the group's members have an assignor of their own: group=" + id + ", protocolType=" + protocolType
                            + ", assignor=" + elected
                            + "; use another group.id, or group.protocol=classic and that assignor");
        }
        if (!isSettled()) {
            // The rebalance would otherwise wait for the previous process of a static member.
            removeIf(member -> member == replaced, nowMs);
            return rebalancing();
        }
        IncrementalRebalance next = new IncrementalRebalance(this, context);
        try {
            next.adopt(protocol, generation);
        } catch (IllegalArgumentException malformed) {
            return error(ErrorCode.INCONSISTENT_GROUP_PROTOCOL, "cause=" + malformed.getMessage());
        }
        incremental = next;
        protocolType = ConsumerProtocol.TYPE;
        protocol = GroupRequest.Reconcile.UNIFORM;
        enter(State.STABLE, nowMs);
        return null;
    }

    /** The members notice nothing, and the stored generation stays valid until a member or a partition changes. */
    private boolean becomeIncrementalIfAllowed(long nowMs) {
        if (state != State.STABLE || context.policy.obstacle(this) != null || becomeIncremental(null, nowMs) != null) {
            return false;
        }
        Objects.requireNonNull(incremental).step(nowMs);
        return true;
    }

    /** Starts a rebalance, so that the group gets a leader. An empty group is still listed as incremental. */
    void becomeClassic(long nowMs) {
        incremental = null;
        enter(hasMembers() ? State.PREPARING : State.EMPTY, nowMs);
        if (hasMembers()) {
            completeJoinsIfReady(nowMs);
        }
    }

    boolean isIncremental() {
        return incremental != null;
    }

    int generation() {
        return generation;
    }

    /** The epochs of an incremental group are generations, so that no member gets a number twice. */
    int nextGeneration() {
        return ++generation;
    }

    Collection<Member> members() {
        return members.values();
    }

    void join(GroupRequest.Join join, Supplier<String> newId, Consumer<GroupReply> reply, long nowMs) {
        Member known = find(join.memberId(), join.instanceId());
        boolean isNew = join.memberId().isEmpty() || (known == null && offeredIds.contains(join.memberId()));
        GroupReply rejection = isNew ? null : checkIdentity(known, join.memberId());
        Collection<Member> classic = incremental == null ? members.values() : incremental.classicMembers();
        Optional<String> usable = ClassicProtocols.usable(join, known, classic).stream()
                .filter(name -> incremental == null || ClassicProtocols.isStandard(join.protocolType(), name))
                .findFirst();
        if (rejection != null) {
            reply.accept(rejection);
        } else if (usable.isEmpty()) {
            List<String> allowed = classic.isEmpty() ? ClassicProtocols.STANDARD : ClassicProtocols.common(classic);
            reply.accept(error(
                    ErrorCode.INCONSISTENT_GROUP_PROTOCOL, "protocolType=" + protocolType + ", protocols=" + allowed));
        } else if (join.memberId().isEmpty() && join.instanceId().isEmpty()) {
            // Otherwise every retry of a first join would add a member.
            String offered = newId.get();
            offeredIds.add(offered, nowMs + join.sessionTimeoutMs());
            reply.accept(
                    error(ErrorCode.MEMBER_ID_REQUIRED, "memberId=" + offered).withMemberId(offered));
        } else if (incremental != null || known == null) {
            Member member =
                    new Member(join.memberId().isEmpty() ? newId.get() : join.memberId(), join, Member.NO_BYTES);
            if (incremental != null) {
                incremental.admit(known, member, usable.get(), reply, nowMs);
            } else {
                add(member, reply, nowMs);
            }
        } else if (isNew) {
            replace(known, new Member(newId.get(), join, known.assignment), reply, nowMs);
        } else {
            rejoin(known, join, reply, nowMs);
        }
    }

    private void add(Member member, Consumer<GroupReply> reply, long nowMs) {
        put(null, member, nowMs);
        if (context.initialDelayMs > 0 && (state == State.EMPTY || isDelayed())) {
            prepareRebalance(nowMs);
            delayEndMs = Math.min(nowMs + context.initialDelayMs, rebalanceEndMs);
        }
        awaitRebalance(member, reply, nowMs);
    }

    /** Adds a member, in the place of the previous one if there is one. */
    void put(@Nullable Member previous, Member next, long nowMs) {
        offeredIds.withdraw(next.id);
        if (previous == null) {
            members.put(next.id, next);
            return;
        }
        previous.complete(Objects.requireNonNullElseGet(checkIdentity(next, previous.id), this::rebalancing), nowMs);
        List<Member> ordered = new ArrayList<>(members.values());
        ordered.set(ordered.indexOf(previous), next);
        members.clear();
        ordered.forEach(member -> members.put(member.id, member));
    }

    private boolean isDelayed() {
        return delayEndMs != Long.MAX_VALUE;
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
        put(previous, next, nowMs);
        next.renew(nowMs);
        if (state == State.STABLE
                && next.protocolNames().equals(previous.protocolNames())
                && next.subscribedTopics(protocol).equals(previous.subscribedTopics(protocol))
                && writer.store(toRecord(0)).code() == ErrorCode.NONE) {
            if (next.id.equals(leaderId())) {
                watchAtMs = nowMs;
            }
            GroupReply joined = joined(next);
            reply.accept(joined.withGroups(List.of(before), joined.members()));
        } else {
            awaitRebalance(next, reply, nowMs);
        }
    }

    /** Follows the topics, the brokers and the memory after a valid heartbeat. Returns whether anything changed. */
    boolean afterHeartbeat(Membership sender, long nowMs) {
        boolean hasChanged = incremental != null && incremental.confirm(members.get(sender.memberId()), nowMs);
        if (nowMs >= reviewAtMs) {
            reviewAtMs = nowMs + WATCH_INTERVAL_MS;
            hasChanged |= incremental == null ? becomeIncrementalIfAllowed(nowMs) : incremental.watch(nowMs);
        }
        return hasChanged || watchPartitions(sender, nowMs);
    }

    /**
     * Starts a rebalance if partitions were added to a subscribed topic, and returns whether it did. That is the
     * leader's task, but a restarted leader does not know the metadata on which the assignments were based. The watch
     * ends with the generation, so an assignor that omits partitions causes only one rebalance.
     */
    private boolean watchPartitions(Membership sender, long nowMs) {
        if (nowMs < watchAtMs || !sender.memberId().equals(leaderId()) || !hasConsumers() || incremental != null) {
            return false;
        }
        watchAtMs = nowMs + WATCH_INTERVAL_MS;
        boolean hasGrown = Subscriptions.haveNewPartitions(members.values(), protocol, context.shapes);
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
        protocol = ClassicProtocols.elect(members.values());

        enter(members.isEmpty() ? State.EMPTY : State.COMPLETING, nowMs);
        members.values().forEach(member -> member.assignment = Member.NO_BYTES);
        members.values().forEach(member -> member.complete(joined(member), nowMs));
        // If this fails, the next change of the group's offsets tries again.
        writer.storeIfEmpty();
    }

    private void enter(State next, long nowMs) {
        state = next;
        delayEndMs = Long.MAX_VALUE;
        watchAtMs = Long.MAX_VALUE;
        int timeoutMs = members.values().stream()
                .mapToInt(Member::rebalanceTimeoutMs)
                .max()
                .orElse(0);
        rebalanceEndMs = next == State.PREPARING || next == State.COMPLETING ? nowMs + timeoutMs : Long.MAX_VALUE;
    }

    void sync(GroupRequest.Sync sync, Consumer<GroupReply> reply, long nowMs) {
        GroupReply checked = renewIfCurrent(sync.member(), null, nowMs);
        Member member = members.get(sync.member().memberId());
        if (checked.code() != ErrorCode.NONE || member == null) {
            reply.accept(checked);
        } else if (incremental != null) {
            reply.accept(incremental.sync(member, sync.member().generation(), nowMs));
        } else if (state == State.PREPARING) {
            reply.accept(rebalancing());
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
        GroupReply stored = writer.store(toRecord(0));
        if (stored.code() == ErrorCode.NONE) {
            enter(State.STABLE, nowMs);
            members.values().forEach(member -> member.complete(synced(member), nowMs));
            becomeIncrementalIfAllowed(nowMs);
        } else {
            // The others keep waiting while the leader retries.
            members.values().forEach(member -> member.assignment = Member.NO_BYTES);
            leader.complete(stored, nowMs);
        }
    }

    GroupReply heartbeat(Membership sender, long nowMs) {
        GroupReply checked = renewIfCurrent(sender, null, nowMs);
        Member member = members.get(sender.memberId());
        if (checked.code() != ErrorCode.NONE || member == null) {
            return checked;
        }
        boolean mustJoin =
                incremental == null ? state == State.PREPARING : incremental.mustJoin(member, sender.generation());
        return mustJoin ? rebalancing() : checked;
    }

    /** Members may commit while a rebalance is being prepared, because they still own their partitions. */
    GroupReply checkCommit(Membership sender, List<GroupOffset> wanted, long nowMs) {
        if (sender.generation() < 0 && members.isEmpty()) {
            return writer.storeIfEmpty();
        }
        if (sender.equals(Membership.NONE)) {
            return GroupReply.of(
                    ErrorCode.UNKNOWN_MEMBER_ID,
                    "only members can commit while the group has any: group=" + id + ", members=" + members.size()
                            + "; subscribe, or stop its consumers first");
        }
        GroupReply checked = renewIfCurrent(sender, wanted, nowMs);
        return checked.code() == ErrorCode.NONE && state == State.COMPLETING ? rebalancing() : checked;
    }

    /** A sender without a membership is fenced by its transactional id alone. A rebalance does not reject a member. */
    GroupReply checkTransactionalCommit(Membership sender, List<GroupOffset> wanted, long nowMs) {
        return sender.generation() < 0 && sender.memberId().isEmpty()
                ? writer.storeIfEmpty()
                : renewIfCurrent(sender, wanted, nowMs);
    }

    GroupReply checkEmpty() {
        return members.isEmpty()
                ? writer.storeIfEmpty()
                : error(ErrorCode.NON_EMPTY_GROUP, "members=" + members.size() + "; stop its consumers first");
    }

    GroupReply checkUnread(List<GroupOffset> wanted) {
        return hasConsumers() ? Subscriptions.checkUnread(id, members.values(), wanted) : checkEmpty();
    }

    GroupReply leave(GroupRequest.Leave leave, long nowMs) {
        if (offeredIds.withdraw(leave.memberId())) {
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
        offeredIds.expire(nowMs);
        removeIf(member -> nowMs >= member.deadlineMs() || (nowMs >= rebalanceEndMs && !member.isWaiting()), nowMs);
        if (nowMs >= delayEndMs) {
            delayEndMs = Long.MAX_VALUE;
            completeJoinsIfReady(nowMs);
        }
        if (incremental != null) {
            incremental.onTime(nowMs);
        }
        writer.storeRemovalIfDue(nowMs);
    }

    void removeIf(Predicate<Member> condition, long nowMs) {
        List<Member> removed = members.values().stream().filter(condition).toList();
        for (Member member : removed) {
            context.onRemoval.accept(this, member.join);
            members.remove(member.id);
            member.complete(error(ErrorCode.UNKNOWN_MEMBER_ID, "memberId=" + member.id), nowMs);
        }
        if (removed.isEmpty()) {
            return;
        }
        if (members.isEmpty()) {
            members = new LinkedHashMap<>();
            if (incremental != null && incremental.isOptional()) {
                incremental = null;
            }
        }
        if (incremental != null) {
            incremental.onRemoved(removed, nowMs);
        } else {
            writer.onRemoval(nowMs);
            prepareRebalance(nowMs);
            completeJoinsIfReady(nowMs);
        }
    }

    long deadlineMs() {
        long deadlineMs = incremental == null ? Math.min(rebalanceEndMs, delayEndMs) : incremental.deadlineMs();
        deadlineMs = Math.min(deadlineMs, writer.deadlineMs());
        for (Member member : members.values()) {
            deadlineMs = Math.min(deadlineMs, member.deadlineMs());
        }
        return Math.min(deadlineMs, offeredIds.deadlineMs());
    }

    /** The offsets are null unless the request is a commit. */
    private GroupReply renewIfCurrent(Membership sender, @Nullable List<GroupOffset> wanted, long nowMs) {
        Member member = find(sender.memberId(), sender.instanceId());
        GroupReply rejection = checkIdentity(member, sender.memberId());
        if (rejection != null || member == null) {
            return Objects.requireNonNull(rejection);
        }
        if (incremental == null && sender.generation() != generation) {
            return error(ErrorCode.ILLEGAL_GENERATION, "generation=" + sender.generation() + ", current=" + generation);
        }
        GroupReply checked =
                incremental == null ? GroupReply.OK : incremental.checkEpoch(member, sender.generation(), wanted);
        if (checked.code() == ErrorCode.NONE) {
            member.renew(nowMs);
        }
        return checked;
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

    GroupLog.Entry toRecord(long idleMs) {
        return toRecord(List.copyOf(members.values()), idleMs);
    }

    GroupLog.Entry toRecord(List<Member> stored, long idleMs) {
        byte[] shares = incremental == null || stored.isEmpty() ? Member.NO_BYTES : incremental.encode();
        return GroupRecords.generation(
                id, new GroupRecords.Generation(generation, protocolType, protocol, stored, idleMs, shares));
    }

    /** Returns whether the log has a generation or an offset of the group. */
    boolean isStored() {
        return writer.hasStored() || !offsets.isEmpty();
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
        long bytes = offeredIds.bytes() + (incremental == null ? 0 : incremental.bytes());
        for (Member member : members.values()) {
            bytes += member.joinBytes() + member.assignment.length;
        }
        return bytes;
    }

    /** Returns what the partitions of an incremental group would add to {@link #membersBytes} after a request. */
    long ownershipGrowth(GroupRequest.Join sent, boolean isClassic) {
        if (incremental != null && !incremental.isOptional()) {
            return incremental.growthBytes(Subscriptions.topicsOf(sent));
        }
        // Without room, a group of classic members gets a leader instead of a rejection.
        return isClassic ? 0 : growthWith(Subscriptions.topicsOf(sent));
    }

    /** Returns what {@link #membersBytes} is once the coordinator has assigned all subscribed partitions. */
    long incrementalBytes() {
        return membersBytes() + growthWith(Set.of());
    }

    private long growthWith(Set<String> added) {
        Set<String> topics = Subscriptions.topicsOfAll(members.values());
        topics.addAll(added);
        return incremental != null
                ? incremental.growthBytes(topics)
                : GroupLimits.sharesBytes(members.size()) + new Ownership(context.shapes).growthBytes(topics);
    }

    long protocolTypeBytes() {
        return GroupLimits.bytes(protocolType);
    }

    GroupReply.Summary summary() {
        return incremental != null
                ? incremental.summary()
                : new GroupReply.Summary(id, state.text, generation, protocolType, protocol, leaderId());
    }

    GroupReply describe() {
        GroupReply reply = incremental == null ? describeClassic(protocol) : incremental.describe();
        return reply.withOffsets(offsets.all());
    }

    GroupReply describeClassic(String assignor) {
        String obstacle = hasConsumers() ? context.policy.obstacle(this) : null;
        return GroupReply.of(ErrorCode.NONE, Objects.requireNonNullElse(obstacle, ""))
                .withGroups(
                        List.of(summary()),
                        members.values().stream()
                                .map(member -> member.describe(assignor))
                                .toList());
    }

    String leaderId() {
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

    GroupReply rebalancing() {
        return error(ErrorCode.REBALANCE_IN_PROGRESS, "generation=" + generation);
    }

    GroupReply error(ErrorCode code, String details) {
        return GroupReply.of(code, code.text() + ": group=" + id + ", " + details);
    }
}
