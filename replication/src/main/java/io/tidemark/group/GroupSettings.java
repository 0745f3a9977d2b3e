package io.tidemark.group;

/**
 * The limits that a broker's coordinators share.
 *
 * @param retentionMs how long a group without members or commits keeps its offsets
 * @param initialDelayMs how long the first rebalance of an empty group waits for another member
 */
public record GroupSettings(long retentionMs, long initialDelayMs, GroupMemory memory) {
    public GroupSettings(long retentionMs, long initialDelayMs, long memoryBytes) {
        this(retentionMs, initialDelayMs, new GroupMemory(memoryBytes));
    }

    public GroupSettings(long retentionMs, long memoryBytes) {
        this(retentionMs, 0, memoryBytes);
    }
}
