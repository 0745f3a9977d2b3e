package io.tidemark.metadata.image;

import io.tidemark.partition.PartitionId;
import java.util.Map;

/**
 * What one broker stores: the content of a StorageReply.
 *
 * @param logBytes the size of all its logs, including those that {@code sizes} leaves out
 * @param retentionMs its default for topics; {@link Long#MAX_VALUE} for no limit, as for {@code retentionBytes}
 * @param kafkaAddress empty if it has no Kafka port
 * @param sizes the size of each open replica
 */
public record StorageReport(
        long logBytes,
        Disk disk,
        long retentionMs,
        long retentionBytes,
        String kafkaAddress,
        Map<PartitionId, Long> sizes) {
    public static final StorageReport NONE = new StorageReport(0, Disk.UNKNOWN, 0, 0, "", Map.of());

    /**
     * The file system of the data directory, as {@code df} shows it: space that is reserved for root is neither used
     * nor free. All figures are 0 if the operating system does not report them.
     */
    public record Disk(long usedBytes, long freeBytes, long capacityBytes) {
        public static final Disk UNKNOWN = new Disk(0, 0, 0);

        public boolean isKnown() {
            return capacityBytes > 0;
        }
    }
}
