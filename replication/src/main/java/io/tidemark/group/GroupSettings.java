package io.tidemark.group;

/**
 * The limits of a broker's coordinators.
 *
 * @param retentionMs how long a group without members or commits keeps its offsets
 * @param memoryBytes the estimated heap for all groups, shared equally by the partitions of the groups topic
 */
public record GroupSettings(long retentionMs, long memoryBytes) {
    public static final GroupSettings DEFAULT = new GroupSettings(Long.MAX_VALUE, 64L << 20);
}
