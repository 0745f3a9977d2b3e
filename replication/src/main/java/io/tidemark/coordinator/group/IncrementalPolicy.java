package io.tidemark.coordinator.group;

import org.jspecify.annotations.Nullable;

/**
 * Decides whether the coordinator assigns for a group that has only classic members. Such a group also works with a
 * leader, which needs less memory. It therefore becomes classic long before a limit would reject a request.
 */
final class IncrementalPolicy {
    /** The record of a group with this estimate fits in the smallest batch. */
    private static final long GROUP_BYTES_MAX = 4 << 20;

    /** A classic group may count on this part of each limit, so that a group near a limit does not alternate. */
    private static final double ENTRY_SHARE = 0.75;

    private final GroupMemory memory;

    IncrementalPolicy(GroupMemory memory) {
        this.memory = memory;
    }

    /** Returns why the group's leader must assign, or null. */
    @Nullable
    String obstacle(Group group) {
        for (Member member : group.members()) {
            if (!member.allowsIncremental()) {
                return "member " + member.id
                        + " has no IncrementalRebalanceListener, or is a client of Kafka"
                        + "; subscribe with that interface, or use group.protocol=consumer";
            }
        }
        double share = group.isIncremental() ? 1 : ENTRY_SHARE;
        long groupBytes = group.incrementalBytes();
        if (groupBytes > share * GROUP_BYTES_MAX) {
            return "the group has too many partitions or members; use several groups";
        }
        // A group reserves twice what its members need.
        long neededBytes = memory.usedBytes() - group.charge.reservedBytes() + 2 * groupBytes;
        return neededBytes > share * memory.limitBytes() / 2
                ? "the coordinator is short of memory; delete unused groups, or raise group.memory.bytes"
                : null;
    }
}
