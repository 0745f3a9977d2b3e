package io.tidemark.coordinator.group;

import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.GroupCodec;
import io.tidemark.wire.GroupReply;
import io.tidemark.wire.GroupRequest;
import io.tidemark.wire.GroupsTopic;
import org.jspecify.annotations.Nullable;

/**
 * Charges one coordinator's groups to the broker's memory, and decides whether they may grow.
 *
 * <p>Three rules protect a group from the others. New groups leave a quarter of the memory free, of which those whose
 * ids are not part of a flood may use a little. Neither a group's members nor, within that quarter, its offsets may
 * become larger than the free memory, so the largest groups stop first. While there is room, a group reserves twice
 * what its members need, and within that it can always rebalance.
 */
final class GroupRoom {
    /** What a group is charged. The idle bytes are those of a group without members, less its long metadata. */
    record Charge(long bytes, long idleBytes, long reservedBytes) {
        static final Charge NONE = new Charge(0, 0, 0);
    }

    /** This fraction of each limit is kept from floods. */
    private static final int KEPT_FRACTION = 16;

    final IdPatterns patterns = new IdPatterns();

    private final GroupMemory memory;
    private final GroupEvents events;
    private long bytes;
    private long idleBytes;
    private long listBytes;
    private int groups;

    GroupRoom(GroupMemory memory, GroupEvents events) {
        this.memory = memory;
        this.events = events;
    }

    /** Returns the rejection of a request that needs more memory than its group may have, or null. */
    @Nullable
    GroupReply check(Group group, GroupRequest request) {
        GroupLimits.Growth growth = growth(group, request);
        if (growth.replyBytes() <= 0) {
            return null;
        }
        long replyBytes = group.offsets.replyBytes() + group.membersBytes() + growth.replyBytes();
        if (replyBytes > GroupLimits.REPLY_BYTES_MAX) {
            return GroupReply.of(
                    ErrorCode.GROUP_MAX_SIZE_REACHED,
                    "the group is too large: group=" + group.id + ", neededBytes=" + replyBytes + ", limit="
                            + GroupLimits.REPLY_BYTES_MAX + "; use several groups");
        }
        long added = growth.heapBytes();
        if (added <= 0) {
            return null;
        }
        if (!(request instanceof GroupRequest.Commit)) {
            return checkMemory(group, group.charge.reservedBytes + added, added);
        }
        boolean hasRoom = memory.usedBytes() + added <= memory.newGroupsLimitBytes();
        return checkMemory(group, hasRoom ? 0 : group.offsets.bytes() + added, added);
    }

    private static GroupLimits.Growth growth(Group group, GroupRequest request) {
        long added;
        if (request instanceof GroupRequest.Commit commit) {
            return group.offsets.growth(commit.offsets());
        } else if (request instanceof GroupRequest.Join join) {
            Member known = group.find(join.memberId(), join.instanceId());
            added = GroupLimits.bytes(join)
                    - (known == null ? 0 : known.joinBytes())
                    + group.ownershipGrowth(join, true);
        } else if (request instanceof GroupRequest.Reconcile reconcile && reconcile.epoch() >= 0) {
            GroupRequest.Join sent = reconcile.join();
            Member known = group.find(sent.memberId(), sent.instanceId());
            added = known == null
                    ? GroupLimits.bytes(sent)
                    : GroupLimits.bytes(Subscriptions.merge(known.join, sent)) - known.joinBytes();
            added += group.ownershipGrowth(sent, false);
        } else if (request instanceof GroupRequest.Sync sync && group.awaitsAssignmentsFrom(sync.member())) {
            added = sync.assignments().stream()
                    .mapToLong(entry -> entry.content().length)
                    .sum();
        } else {
            return GroupLimits.Growth.NONE;
        }
        return new GroupLimits.Growth(added - Math.max(0, group.charge.reservedBytes - group.membersBytes()), added);
    }

    private @Nullable GroupReply checkMemory(Group group, long groupBytes, long growth) {
        boolean isFirst = group.charge.bytes == 0;
        long usedBytes = memory.usedBytes();
        long neededBytes = usedBytes + growth + (isFirst ? GroupLimits.groupBytes(group.id) : 0);
        long limit = memory.existingGroupsLimitBytes();
        boolean isNew = !group.isStored();
        boolean isFlood = isNew && patterns.isFlood(group.id);
        long newLimit = memory.newGroupsLimitBytes();
        long ownLimit = newLimit + (isFlood ? 0 : memory.limitBytes() / KEPT_FRACTION);
        if (isNew && neededBytes > ownLimit) {
            return full(group, "neededBytes=" + neededBytes + ", limitForNewGroups=" + ownLimit);
        }
        // Idle groups stay after a failover, which can give one broker all partitions.
        long share = memory.limitBytes() / GroupsTopic.PARTITIONS;
        long ownShare = share + (isFlood ? 0 : share / KEPT_FRACTION);
        if (isNew && idleBytes > ownShare) {
            return full(group, "idleBytesOfPartition=" + idleBytes + ", limit=" + ownShare);
        }
        if (isFirst && isListAbove(isFlood ? KEPT_FRACTION - 1 : KEPT_FRACTION)) {
            return GroupReply.of(
                    ErrorCode.GROUP_MAX_SIZE_REACHED,
                    GroupReply.FULL + ": group=" + group.id + ", groups=" + groups
                            + "; a list of more groups would not fit in a reply, whatever group.memory.bytes is;"
                            + " delete unused groups, or set offsets.retention.ms");
        }
        if (groupBytes > limit - neededBytes) {
            GroupReply full = full(group, "groupBytes=" + groupBytes + ", usedBytes=" + usedBytes + ", limit=" + limit);
            // The members of a group that is not itself the cause wait for room instead of failing.
            return isNew || groupBytes > share
                    ? full
                    : GroupReply.of(ErrorCode.COORDINATOR_NOT_AVAILABLE, full.message());
        }
        if (isFirst && (neededBytes > newLimit - newLimit / 4 || idleBytes > share - share / 4)) {
            events.onNearlyFull(usedBytes, newLimit);
        }
        return null;
    }

    /** Returns whether the list of groups uses that many sixteenths of what fits in a reply. */
    private boolean isListAbove(int sixteenths) {
        return groups >= (long) GroupCodec.ELEMENTS_MAX * sixteenths / KEPT_FRACTION
                || listBytes > (long) GroupLimits.REPLY_BYTES_MAX * sixteenths / KEPT_FRACTION;
    }

    /** Returns whether more than half of any limit for new groups is used. */
    boolean isCrowded() {
        return memory.usedBytes() > memory.newGroupsLimitBytes() / 2
                || bytes > memory.limitBytes() / GroupsTopic.PARTITIONS / 2
                || isListAbove(KEPT_FRACTION / 2);
    }

    private GroupReply full(Group group, String details) {
        String advice = patterns.isFlood(group.id) ? "; many groups have ids like this one: reuse an id, " : "; ";
        return GroupReply.of(
                ErrorCode.GROUP_MAX_SIZE_REACHED,
                GroupReply.FULL + ": group=" + group.id + ", groups=" + groups + ", " + details + advice
                        + "delete unused groups, or raise group.memory.bytes");
    }

    /** Updates the group's charge, which is zero if it has nothing to keep. */
    void charge(Group group, boolean isLoaded) {
        Charge before = group.charge;
        long membersBytes = group.membersBytes();
        long reserved = before.reservedBytes;
        if (group.isSettled()) {
            long wanted = group.hasMembers() ? 2 * membersBytes : 0;
            long extra = wanted - Math.max(reserved, membersBytes);
            if (wanted < reserved || memory.usedBytes() + extra <= memory.newGroupsLimitBytes()) {
                reserved = wanted;
            }
        }
        reserved = Math.max(reserved, membersBytes);
        long stored = GroupLimits.groupBytes(group.id) + group.protocolTypeBytes() + group.offsets.bytes();
        Charge after = reserved == 0 && !group.exists()
                ? Charge.NONE
                : new Charge(stored + reserved, group.hasMembers() ? 0 : stored - group.offsets.longBytes(), reserved);
        if (!after.equals(before)) {
            int added = Long.signum(after.bytes) - Long.signum(before.bytes);
            groups += added;
            if (added != 0) {
                patterns.add(group.id, added);
            }
            listBytes += added * GroupLimits.listBytes(group.id);
            idleBytes += after.idleBytes - before.idleBytes;
            bytes += after.bytes - before.bytes;
            memory.add(after.bytes - before.bytes, isLoaded);
            group.charge = after;
        }
    }

    long bytes() {
        return bytes;
    }

    void release() {
        memory.add(-bytes, true);
        bytes = 0;
    }
}
