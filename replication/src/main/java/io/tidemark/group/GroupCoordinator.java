package io.tidemark.group;

import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.GroupCodec;
import io.tidemark.wire.GroupOffset;
import io.tidemark.wire.GroupReply;
import io.tidemark.wire.GroupRequest;
import io.tidemark.wire.GroupsTopic;
import java.nio.BufferUnderflowException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The groups in one partition of the groups topic, for one leader epoch.
 *
 * <p>A change takes effect here as soon as it is appended. The caller must hold each reply until everything appended
 * before it is committed. A leader never truncates its log, so nothing has to be undone: the state is discarded when
 * the epoch ends.
 *
 * <p>All times are monotonic. Stored timestamps are ignored, because a clock that jumped or belongs to another broker
 * would make fresh offsets look old. The retention period therefore starts again with each coordinator.
 */
public final class GroupCoordinator {
    /** Limits how often all groups are scanned for expired sessions. */
    private static final long SCAN_INTERVAL_MS = 50;

    private static final long CLEANUP_INTERVAL_MS = 600_000;

    private final Map<String, Group> groups = new TreeMap<>();
    private final int leaderEpoch;
    private final GroupSettings settings;
    private final GroupLog log;
    private long bytes;
    private long memberIds;
    private long scanAtMs = Long.MAX_VALUE;
    private long cleanupAtMs = Long.MAX_VALUE;

    public GroupCoordinator(int leaderEpoch, GroupSettings settings, GroupLog log) {
        this.leaderEpoch = leaderEpoch;
        this.settings = settings;
        this.log = log;
    }

    /** Applies a stored record before {@link #start}. Returns false if it is malformed or of an unknown type. */
    public boolean replay(GroupLog.Entry entry) {
        Group group;
        try {
            group = GroupRecords.apply(entry, this::group);
        } catch (BufferUnderflowException malformed) {
            return false;
        }
        if (group == null) {
            return false;
        }
        if (!group.exists()) {
            groups.remove(group.id);
        }
        return true;
    }

    /** Gives the stored members a full session in which to find this coordinator. */
    public void start(long nowMs) {
        for (Group group : List.copyOf(groups.values())) {
            group.renewSessions(nowMs);
            group.activeAtMs = nowMs;
            onChanged(group);
        }
        scheduleCleanup(nowMs);
    }

    /** Handles any request except Find. A join or sync may get its reply during a later call. */
    public void handle(GroupRequest request, Consumer<GroupReply> reply, long nowMs) {
        GroupReply early = request instanceof GroupRequest.ListGroups ? list() : GroupLimits.check(request);
        if (early != null) {
            reply.accept(early);
            return;
        }
        Group group = group(request.group());
        boolean hadMembers = group.hasMembers();
        GroupReply full = checkRoom(group, growth(group, request));
        if (full != null) {
            reply.accept(full);
        } else if (request instanceof GroupRequest.Join join) {
            group.join(join, () -> newMemberId(join), reply, nowMs);
        } else if (request instanceof GroupRequest.Sync sync) {
            group.sync(sync, reply, nowMs);
        } else {
            reply.accept(execute(group, request, nowMs));
        }
        if (hadMembers || request instanceof GroupRequest.Commit) {
            group.activeAtMs = nowMs;
        }
        if (!(hadMembers && request instanceof GroupRequest.Heartbeat)) {
            onChanged(group);
        }
    }

    private GroupReply execute(Group group, GroupRequest request, long nowMs) {
        if (request instanceof GroupRequest.Heartbeat heartbeat) {
            return group.heartbeat(heartbeat.member(), nowMs);
        } else if (request instanceof GroupRequest.Commit commit) {
            return commit(group, commit, nowMs);
        } else if (request instanceof GroupRequest.Leave leave) {
            return group.leave(leave, nowMs);
        } else if (request instanceof GroupRequest.FetchOffsets) {
            return GroupReply.OK.withOffsets(group.offsets.all());
        } else if (!group.exists()) {
            return GroupReply.of(ErrorCode.GROUP_ID_NOT_FOUND, "unknown group: group=" + group.id + "; check its name");
        } else if (request instanceof GroupRequest.Delete) {
            return delete(group);
        } else if (request instanceof GroupRequest.DeleteOffsets delete) {
            GroupReply empty = group.checkEmpty();
            return empty.code() == ErrorCode.NONE ? write(group, tombstones(group, delete.offsets())) : empty;
        }
        return group.describe();
    }

    private GroupReply commit(Group group, GroupRequest.Commit commit, long nowMs) {
        GroupReply allowed = group.checkCommit(commit.member(), nowMs);
        if (allowed.code() != ErrorCode.NONE) {
            return allowed;
        }
        return write(
                group,
                commit.offsets().stream()
                        .map(offset -> GroupRecords.offset(group.id, offset))
                        .toList());
    }

    private GroupReply delete(Group group) {
        GroupReply empty = group.checkEmpty();
        if (empty.code() != ErrorCode.NONE) {
            return empty;
        }
        List<GroupLog.Entry> entries = new ArrayList<>(tombstones(group, group.offsets.all()));
        entries.add(new GroupLog.Entry(GroupRecords.generationKey(group.id), null));
        return write(group, entries);
    }

    private static List<GroupLog.Entry> tombstones(Group group, List<GroupOffset> offsets) {
        return offsets.stream()
                .map(offset -> new GroupLog.Entry(GroupRecords.offsetKey(group.id, offset), null))
                .toList();
    }

    /** Applies what was appended in the same way as a later coordinator will. */
    private GroupReply write(Group group, List<GroupLog.Entry> entries) {
        GroupLog.Result result = log.append(entries);
        entries.subList(0, result.appended()).forEach(entry -> GroupRecords.apply(entry, id -> group));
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
        boolean isCleanupDue = nowMs >= cleanupAtMs;
        scanAtMs = Long.MAX_VALUE;
        for (Group group : List.copyOf(groups.values())) {
            if (group.hasMembers()) {
                group.activeAtMs = nowMs;
            }
            group.expire(nowMs);
            if (isCleanupDue && group.exists()) {
                cleanUp(group, nowMs, topicExists);
            }
            onChanged(group);
        }
        scanAtMs = Math.max(scanAtMs, nowMs + SCAN_INTERVAL_MS);
        if (isCleanupDue) {
            scheduleCleanup(nowMs);
        }
    }

    /** The next cleanup repeats a write that fails. */
    private void cleanUp(Group group, long nowMs, Predicate<UUID> topicExists) {
        if (!group.hasMembers() && (group.offsets.isEmpty() || nowMs - group.activeAtMs >= settings.retentionMs())) {
            delete(group);
        } else {
            write(group, tombstones(group, group.offsets.ofDeletedTopics(topicExists)));
        }
    }

    private void scheduleCleanup(long nowMs) {
        cleanupAtMs = nowMs + Math.min(CLEANUP_INTERVAL_MS, settings.retentionMs());
    }

    /** Estimates the memory that a request adds. Replacing an offset usually adds none. */
    private static long growth(Group group, GroupRequest request) {
        if (request instanceof GroupRequest.Join join) {
            Member known = group.find(join.memberId(), join.instanceId());
            return GroupLimits.bytes(join) - (known == null ? 0 : GroupLimits.bytes(known.join));
        } else if (request instanceof GroupRequest.Sync sync) {
            return sync.assignments().stream()
                    .mapToLong(entry -> entry.content().length)
                    .sum();
        } else if (request instanceof GroupRequest.Commit commit) {
            return commit.offsets().stream()
                    .mapToLong(offset -> Math.max(0, group.offsets.growth(offset)))
                    .sum();
        }
        return 0;
    }

    private @Nullable GroupReply checkRoom(Group group, long growth) {
        long share = settings.memoryBytes() / GroupsTopic.PARTITIONS;
        // Half is kept for the groups that exist, so that a flood of new ones does not stop their rebalances.
        long limit = group.accountedBytes > 0 ? share : share / 2;
        if (growth > 0 && (bytes + growth > limit || groups.size() > GroupCodec.ELEMENTS_MAX)) {
            return GroupReply.of(
                    ErrorCode.GROUP_MAX_SIZE_REACHED,
                    "the coordinator is full: group=" + group.id + ", groups=" + groups.size() + ", neededBytes="
                            + (bytes + growth) + ", limit=" + limit
                            + "; delete unused groups, or raise group.memory.bytes");
        }
        if (growth > 0 && group.accountedBytes + growth > GroupLimits.GROUP_BYTES_MAX) {
            return GroupReply.of(
                    ErrorCode.GROUP_MAX_SIZE_REACHED,
                    "the group is too large: group=" + group.id + ", neededBytes=" + (group.accountedBytes + growth)
                            + ", limit=" + GroupLimits.GROUP_BYTES_MAX + "; use several groups");
        }
        return null;
    }

    /** The leader epoch makes the id unique among all coordinators that the group has had. */
    private String newMemberId(GroupRequest.Join join) {
        memberIds++;
        return (join.clientId().isEmpty() ? "member" : join.clientId()) + "-" + leaderEpoch + "-" + memberIds;
    }

    private Group group(String id) {
        return groups.computeIfAbsent(id, missing -> new Group(id, log));
    }

    private void onChanged(Group group) {
        long size = group.bytes();
        bytes += size - group.accountedBytes;
        group.accountedBytes = size;
        scanAtMs = Math.min(scanAtMs, group.deadlineMs());
        if (size == 0) {
            groups.remove(group.id);
        }
    }
}
