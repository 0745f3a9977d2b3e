package io.tidemark.coordinator.group;

import io.tidemark.wire.ConsumerProtocol;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.GroupOffset;
import io.tidemark.wire.GroupReply;
import io.tidemark.wire.GroupRequest;
import java.nio.BufferUnderflowException;
import java.util.AbstractList;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The groups in one partition of the groups topic, for one leader epoch.
 *
 * <p>A change takes effect here as soon as it is appended. The caller must hold each reply until everything appended
 * before it is committed. A leader never truncates its log, so nothing has to be undone: the state is discarded when
 * the epoch ends.
 *
 * <p>All times are monotonic. Stored timestamps are ignored, because a clock that jumped or belongs to another broker
 * would make fresh offsets look old. The retention period therefore starts again with each coordinator. A group is
 * removed to make room only after the coordinators together have seen it idle for {@link IdleTime#ABANDONED_MS},
 * or for a shorter time if it is on {@link Probation}.
 */
public final class GroupCoordinator {

    /** Limits how often the groups are scanned for expired sessions. */
    private static final long SCAN_INTERVAL_MS = 50;

    private static final long CLEANUP_INTERVAL_MS = 600_000;

    private static final long SEARCH_INTERVAL_MS = 60_000;

    /** Unused groups are removed in steps of this fraction of the coordinator's memory. */
    private static final int REMOVAL_STEPS = 32;

    private static final int ENTRIES_HELD_MAX = 1024;

    private final Map<String, Group> groups = new TreeMap<>();
    /** The groups that have a deadline. */
    private final Set<Group> timed = new LinkedHashSet<>();

    private final int leaderEpoch;
    private final GroupSettings settings;
    private final GroupLog log;
    private final GroupEvents events;
    private final Group.Context context;
    private final GroupRoom room;
    private final PendingOffsets pending;
    private final ConsumedTopics consumed;
    private long memberIds;
    private long scanAtMs = Long.MAX_VALUE;
    private long cleanupAtMs = Long.MAX_VALUE;
    /** Limits fruitless searches for unused groups: for the sake of other groups, and of floods. */
    private final long[] searchAtMs = {Long.MIN_VALUE, Long.MIN_VALUE};

    private long rejectionsAtCleanup;
    private long floodRejectionsAtCleanup;

    /** The function looks a topic up by its name. */
    public GroupCoordinator(
            int leaderEpoch,
            GroupSettings settings,
            GroupLog log,
            GroupEvents events,
            Function<String, TopicShape> shapes,
            ConsumedTopics consumed) {
        this.consumed = consumed;
        this.leaderEpoch = leaderEpoch;
        this.settings = settings;
        this.log = log;
        this.events = events;
        context = new Group.Context(
                log,
                settings.initialDelayMs(),
                shapes,
                new IncrementalPolicy(settings.memory()),
                this::storeSubscription);
        room = new GroupRoom(settings.memory(), events);
        pending = new PendingOffsets(settings.memory());
        rejectionsAtCleanup = settings.memory().otherRejections();
        floodRejectionsAtCleanup = settings.memory().floodRejections();
    }

    /** Applies a stored record before {@link #start}. Returns false if it is malformed or of an unknown type. */
    public boolean replay(GroupLog.Entry entry) {
        Group group;
        try {
            group = apply(entry, this::group);
        } catch (BufferUnderflowException | IllegalArgumentException | IndexOutOfBoundsException malformed) {
            return false;
        }
        if (group == null) {
            return false;
        }
        charge(group, true);
        return true;
    }

    /** Like {@link #replay}, for a record of a transaction. */
    public boolean replayPending(GroupLog.Entry entry, long producerId) {
        try {
            return GroupRecords.addPending(entry, producerId, pending);
        } catch (BufferUnderflowException malformed) {
            return false;
        }
    }

    /** Applies or drops a transaction's offsets, before or after {@link #start}. */
    public void onMarker(long producerId, boolean commits, long nowMs) {
        pending.onMarker(producerId, commits, (id, offset) -> {
            Group group = group(id);
            group.offsets.put(offset);
            group.probation.end();
            group.idle.restore(0);
            group.idle.onActive(nowMs);
            charge(group, false);
        });
    }

    private @Nullable Group apply(GroupLog.Entry entry, Function<String, Group> byId) {
        return GroupRecords.apply(
                entry,
                id -> {
                    Group group = byId.apply(id);
                    group.probation.onRecord(entry, group.offsets.isEmpty());
                    return group;
                },
                pending);
    }

    /** Gives the stored members a full session in which to find this coordinator. */
    public void start(long nowMs) {
        for (Group group : List.copyOf(groups.values())) {
            group.start(nowMs);
            group.idle.onLoaded(nowMs);
            onChanged(group);
        }
        scheduleCleanup(nowMs);
    }

    /** Returns the memory of the groups to the broker. The coordinator must not be used afterwards. */
    public void close() {
        room.release();
        pending.release();
    }

    /** Returns an empty coordinator for the same epoch, which does not repeat the member ids of this one. */
    public GroupCoordinator successor() {
        GroupCoordinator next = new GroupCoordinator(leaderEpoch, settings, log, events, context.shapes(), consumed);
        next.memberIds = memberIds;
        return next;
    }

    /** Handles any request except Find. A Join, Sync or Reconcile may get its reply during a later call. */
    public void handle(GroupRequest request, Consumer<GroupReply> reply, long nowMs) {
        GroupReply early = request instanceof GroupRequest.ListGroups ? list() : GroupLimits.check(request);
        if (early != null) {
            reply.accept(early);
            return;
        }
        Group group = group(request.group());
        if (group.charge.bytes() == 0) {
            group.probation.onCreated(room.isCrowded(), nowMs);
        }
        boolean hadMembers = group.hasMembers();
        GroupReply full = makeRoom(group, request, nowMs);
        if (full != null) {
            if (request instanceof GroupRequest.Reconcile reconcile && reconcile.epoch() > 0) {
                // The member keeps reading its partitions while it waits for room for more.
                group.heartbeat(new GroupRequest.Membership(reconcile.join().memberId(), "", reconcile.epoch()), nowMs);
            }
            reply.accept(full);
        } else if (request instanceof GroupRequest.Join join) {
            group.join(join, () -> newMemberId(join), reply, nowMs);
            storeSubscription(group, join);
        } else if (request instanceof GroupRequest.Sync sync) {
            group.sync(sync, reply, nowMs);
        } else if (request instanceof GroupRequest.Reconcile reconcile) {
            group.reconcile(reconcile, reply, nowMs);
            storeSubscription(group, reconcile.join());
        } else {
            reply.accept(execute(group, request, nowMs));
        }
        if (hadMembers || group.hasMembers() || request instanceof GroupRequest.Commit) {
            group.idle.onActive(nowMs);
            // Stored again, the offsets would replace those of a transaction.
            if (group.probation.isEndDue(nowMs) && !pending.has(group.id)) {
                establish(group);
            }
        }
        if (!(hadMembers && request instanceof GroupRequest.Heartbeat)) {
            onChanged(group);
        }
    }

    /** Also called for a member that leaves, because the topic or its setting may be newer than the member's join. */
    private void storeSubscription(Group group, GroupRequest.Join join) {
        if (group.hasMembers()
                && !join.protocols().isEmpty()
                && join.protocolType().equals(ConsumerProtocol.TYPE)) {
            Subscriptions.topicsOf(join).forEach(topic -> storeSubscription(group, topic));
        }
    }

    /**
     * Stores offset -1, which readers take for none, if nothing else would show that the group holds a topic's records
     * (R43). Without it, a consumer that crashes before its first commit would lose them once its session has expired.
     */
    private void storeSubscription(Group group, String topic) {
        UUID topicId = consumed.idOf(topic);
        if (topicId == null || group.offsets.hasTopic(topicId::equals)) {
            return;
        }
        GroupOffset none = GroupOffset.ofPartition(topic, topicId, 0);
        // It would replace the offset of a transaction.
        if (!pending.has(group.id, none)) {
            writeOffsets(group, List.of(none), group.probation.isRunning());
        }
    }

    /** Such a group is never removed. Even one that has read everything holds the records that are still to come. */
    private boolean holdsRecords(Group group) {
        return group.offsets.hasTopic(consumed::mayInclude);
    }

    private GroupReply execute(Group group, GroupRequest request, long nowMs) {
        if (request instanceof GroupRequest.Heartbeat heartbeat) {
            return heartbeat(group, heartbeat.member(), nowMs);
        } else if (request instanceof GroupRequest.Commit commit) {
            return commit(group, commit, nowMs);
        } else if (request instanceof GroupRequest.Leave leave) {
            return group.leave(leave, nowMs);
        } else if (request instanceof GroupRequest.FetchOffsets fetch) {
            List<GroupOffset> all = group.offsets.all();
            return GroupReply.OK.withOffsets(
                    fetch.marksUnstable() && pending.has(group.id) ? pending.markUnstable(group.id, all) : all);
        } else if (!group.exists()) {
            return GroupReply.of(ErrorCode.GROUP_ID_NOT_FOUND, "unknown group: group=" + group.id + "; check its name");
        } else if (request instanceof GroupRequest.Delete) {
            return delete(group);
        } else if (request instanceof GroupRequest.DeleteOffsets delete) {
            GroupReply unread = group.checkUnread(delete.offsets());
            return unread.code() == ErrorCode.NONE ? deleteOffsets(group, delete.offsets()) : unread;
        }
        return group.describe();
    }

    private GroupReply heartbeat(Group group, GroupRequest.Membership sender, long nowMs) {
        GroupReply reply = group.heartbeat(sender, nowMs);
        if (reply.code() == ErrorCode.NONE && group.afterHeartbeat(sender, nowMs)) {
            onChanged(group);
            return group.heartbeat(sender, nowMs);
        }
        return reply;
    }

    private GroupReply commit(Group group, GroupRequest.Commit commit, long nowMs) {
        if (!commit.transaction().isNone()) {
            return commitPending(group, commit, nowMs);
        }
        GroupReply allowed = group.checkCommit(commit.member(), commit.offsets(), nowMs);
        if (allowed.code() != ErrorCode.NONE) {
            return allowed;
        }
        return writeOffsets(group, commit.offsets(), group.probation.isRunning());
    }

    private GroupReply commitPending(Group group, GroupRequest.Commit commit, long nowMs) {
        GroupReply allowed = group.checkTransactionalCommit(commit.member(), commit.offsets(), nowMs);
        if (allowed.code() != ErrorCode.NONE) {
            return allowed;
        }
        List<GroupOffset> offsets = commit.offsets();
        if (!pending.hasRoomFor(offsets)) {
            return GroupReply.of(
                    ErrorCode.COORDINATOR_NOT_AVAILABLE,
                    GroupReply.FULL + ": group=" + group.id + "; retry, or raise group.memory.bytes");
        }
        offsets.forEach(offset -> storeSubscription(group, offset.topic()));
        GroupLog.Result result = log.append(
                entries(offsets.size(), i -> GroupRecords.offset(group.id, offsets.get(i))), commit.transaction());
        offsets.subList(0, result.appended())
                .forEach(offset -> pending.add(commit.transaction().producerId(), group.id, offset));
        return result.reply();
    }

    /** Stores the offsets again without the mark. If that fails, the group's next request repeats it. */
    private void establish(Group group) {
        if (group.offsets.isEmpty()) {
            group.probation.end();
        } else {
            writeOffsets(group, group.offsets.all(), false);
        }
    }

    private GroupReply writeOffsets(Group group, List<GroupOffset> offsets, boolean isProvisional) {
        return write(group, entries(offsets.size(), i -> {
            GroupLog.Entry entry = GroupRecords.offset(group.id, offsets.get(i));
            return isProvisional ? Probation.marked(entry) : entry;
        }));
    }

    private GroupReply delete(Group group) {
        if (pending.has(group.id)) {
            return GroupReply.of(
                    ErrorCode.NON_EMPTY_GROUP, "the group has offsets in an open transaction: group=" + group.id);
        }
        GroupReply empty = group.checkEmpty();
        if (empty.code() != ErrorCode.NONE) {
            return empty;
        }
        List<GroupOffset> offsets = group.offsets.all();
        GroupLog.Entry last = new GroupLog.Entry(GroupRecords.generationKey(group.id), null);
        return write(
                group, entries(offsets.size() + 1, i -> i < offsets.size() ? tombstone(group, offsets.get(i)) : last));
    }

    private GroupReply deleteOffsets(Group group, List<GroupOffset> offsets) {
        GroupReply reply = write(group, entries(offsets.size(), i -> tombstone(group, offsets.get(i))));
        if (!group.exists()) {
            // The log may still have the group's idle time.
            delete(group);
        }
        return reply;
    }

    private static GroupLog.Entry tombstone(Group group, GroupOffset offset) {
        return new GroupLog.Entry(GroupRecords.offsetKey(group.id, offset), null);
    }

    /** Every key repeats the group id, so a long list encodes its entries on access instead of holding them. */
    private static List<GroupLog.Entry> entries(int count, IntFunction<GroupLog.Entry> entry) {
        List<GroupLog.Entry> view = new AbstractList<>() {
            @Override
            public GroupLog.Entry get(int index) {
                return entry.apply(index);
            }

            @Override
            public int size() {
                return count;
            }
        };
        return count <= ENTRIES_HELD_MAX ? List.copyOf(view) : view;
    }

    /** Applies what was appended in the same way as a later coordinator will. */
    private GroupReply write(Group group, List<GroupLog.Entry> entries) {
        GroupLog.Result result = log.append(entries);
        entries.subList(0, result.appended()).forEach(entry -> apply(entry, id -> group));
        return result.reply();
    }

    private GroupReply list() {
        return GroupReply.OK.withGroups(
                groups.values().stream()
                        .filter(Group::exists)
                        .map(Group::summary)
                        .toList(),
                List.of());
    }

    /** Returns a time no later than the next work for {@link #onTime}. */
    public long deadlineMs() {
        return Math.min(scanAtMs, cleanupAtMs);
    }

    /** Expires sessions, rebalances and unused groups, and drops the offsets of deleted topics. */
    public void onTime(long nowMs, Predicate<UUID> topicExists) {
        scanAtMs = Long.MAX_VALUE;
        for (Group group : List.copyOf(timed)) {
            if (group.hasMembers()) {
                group.idle.onActive(nowMs);
            }
            group.expire(nowMs);
            onChanged(group);
        }
        scanAtMs = Math.max(scanAtMs, nowMs + SCAN_INTERVAL_MS);
        if (nowMs >= cleanupAtMs) {
            List.copyOf(groups.values()).forEach(group -> cleanUp(group, nowMs, topicExists));
            // The coordinator that lacked room may have had no unused group of its own.
            long rejections = settings.memory().otherRejections();
            long floodRejections = settings.memory().floodRejections();
            if (rejections != rejectionsAtCleanup || floodRejections != floodRejectionsAtCleanup) {
                removeUnused("", rejections == rejectionsAtCleanup, nowMs);
                rejectionsAtCleanup = rejections;
                floodRejectionsAtCleanup = floodRejections;
            }
            storeIdleTimes(nowMs);
            scheduleCleanup(nowMs);
        }
    }

    /** The next cleanup repeats a write that fails. */
    private void cleanUp(Group group, long nowMs, Predicate<UUID> topicExists) {
        if (!group.exists()) {
            return;
        }
        boolean hasExpired = group.idle.underThisCoordinatorMs(nowMs) >= settings.retentionMs() && !holdsRecords(group);
        if (!group.hasMembers() && (group.offsets.isEmpty() || hasExpired)) {
            remove(group, nowMs, false);
        } else {
            deleteOffsets(group, group.offsets.ofDeletedTopics(topicExists));
            onChanged(group);
        }
    }

    private boolean remove(Group group, long nowMs, boolean isForRoom) {
        long bytesBefore = group.offsets.bytes();
        boolean isDeleted = delete(group).code() == ErrorCode.NONE;
        if (group.offsets.bytes() < bytesBefore) {
            settings.memory().onRemoved();
            events.onRemoved(group.id, group.idle.totalMs(nowMs), isForRoom);
        }
        onChanged(group);
        return isDeleted;
    }

    private void storeIdleTimes(long nowMs) {
        List<Group> due = groups.values().stream()
                .filter(group -> isIdle(group) && group.idle.isStoreDue(nowMs))
                .toList();
        GroupLog.Result result = log.append(
                entries(due.size(), i -> due.get(i).toRecord(due.get(i).idle.totalMs(nowMs))));
        due.subList(0, result.appended()).forEach(group -> group.idle.onStored(group.idle.totalMs(nowMs)));
    }

    private boolean isIdle(Group group) {
        return group.exists() && !group.hasMembers() && !timed.contains(group) && !pending.has(group.id);
    }

    private void scheduleCleanup(long nowMs) {
        cleanupAtMs = nowMs + Math.min(CLEANUP_INTERVAL_MS, settings.retentionMs());
    }

    /** Returns the rejection of a request for which there is no room even without the unused groups, or null. */
    private @Nullable GroupReply makeRoom(Group group, GroupRequest request, long nowMs) {
        GroupReply rejection = room.check(group, request);
        if (rejection == null || !rejection.isCoordinatorFull()) {
            return rejection;
        }
        boolean isFlood = room.patterns.isFlood(group.id);
        while (rejection != null && rejection.isCoordinatorFull() && removeUnused(group.id, isFlood, nowMs)) {
            rejection = room.check(group, request);
        }
        if (rejection != null && rejection.isCoordinatorFull()) {
            settings.memory().onRejected(isFlood);
            events.onRejected(rejection.message());
        }
        return rejection;
    }

    /** Removes a few unused groups for the sake of another, and returns whether that freed memory. */
    private boolean removeUnused(String forId, boolean isForFlood, long nowMs) {
        int kind = isForFlood ? 1 : 0;
        if (nowMs < searchAtMs[kind]) {
            return false;
        }
        searchAtMs[kind] = nowMs + SEARCH_INTERVAL_MS;
        long bytesBefore = room.bytes();
        for (Group group : unused(forId, isForFlood, nowMs)) {
            if (bytesBefore - room.bytes() > bytesBefore / REMOVAL_STEPS) {
                searchAtMs[kind] = nowMs;
                break;
            }
            if (!remove(group, nowMs, true)) {
                break;
            }
        }
        return room.bytes() < bytesBefore;
    }

    /**
     * Returns the groups that may be removed: first those of floods, and of each kind first the longest idle. A flood
     * displaces only the provisional groups of floods, and the abandoned groups of its own pattern.
     */
    private List<Group> unused(String forId, boolean isForFlood, long nowMs) {
        Map<String, List<Group>> byPattern =
                groups.values().stream().collect(Collectors.groupingBy(group -> IdPatterns.of(group.id)));
        String ownPattern = IdPatterns.of(forId);
        List<Group> ofFloods = new ArrayList<>();
        List<Group> others = new ArrayList<>();
        byPattern.forEach((pattern, similar) -> {
            boolean isFlood = room.patterns.isFlood(similar.size());
            long provisionalMs = isFlood ? Probation.FLOOD_IDLE_MS : Probation.OTHER_IDLE_MS;
            for (Group group : similar) {
                boolean isProvisional = group.probation.isRunning();
                if (isIdle(group)
                        && !group.id.equals(forId)
                        && !holdsRecords(group)
                        && group.idle.totalMs(nowMs) >= (isProvisional ? provisionalMs : IdleTime.ABANDONED_MS)
                        && (!isForFlood || (isFlood && (isProvisional || pattern.equals(ownPattern))))) {
                    (isFlood ? ofFloods : others).add(group);
                }
            }
        });
        Comparator<Group> order = Comparator.<Group, Boolean>comparing(group -> !group.probation.isRunning())
                .thenComparingLong(group -> -group.idle.totalMs(nowMs))
                .thenComparing(group -> group.id);
        ofFloods.sort(order);
        others.sort(order);
        ofFloods.addAll(others);
        return ofFloods;
    }

    /** The leader epoch makes the id unique among all coordinators that the group has had. */
    private String newMemberId(GroupRequest.Join join) {
        memberIds++;
        return (join.clientId().isEmpty() ? "member" : join.clientId()) + "-" + leaderEpoch + "-" + memberIds;
    }

    private Group group(String id) {
        return groups.computeIfAbsent(id, missing -> new Group(id, context));
    }

    private void onChanged(Group group) {
        long deadlineMs = group.deadlineMs();
        scanAtMs = Math.min(scanAtMs, deadlineMs);
        if (deadlineMs == Long.MAX_VALUE) {
            timed.remove(group);
        } else {
            timed.add(group);
        }
        charge(group, false);
    }

    private void charge(Group group, boolean isLoaded) {
        room.charge(group, isLoaded);
        if (group.charge.bytes() == 0) {
            groups.remove(group.id);
        }
    }
}
