package io.tidemark.metadata;

import io.tidemark.metadata.image.LogEnd;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.Replica;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * The contents of a broker's data directory, as recovery would leave them.
 *
 * @param clusterId the cluster that the directory belongs to
 * @param brokerId the broker that it belongs to
 * @param incarnation the broker's last incarnation
 * @param condition what the directory may have lost since the broker last served
 * @param controllerEpoch the highest controller epoch seen, or -1
 * @param logs its logs
 * @param unidentified names of log directories without a readable topic id
 * @param strays names of log directories that the broker set aside
 * @param deletedTopics the topics whose deletion the broker has seen
 * @param memory present if the broker is running
 */
public record Inventory(
        String clusterId,
        int brokerId,
        long incarnation,
        Condition condition,
        long controllerEpoch,
        List<LogSummary> logs,
        List<String> unidentified,
        List<String> strays,
        List<UUID> deletedTopics,
        Optional<Memory> memory) {
    /**
     * What only a running broker reports.
     *
     * @param brokers the highest incarnation that it has seen of each broker
     * @param intactSince the oldest incarnation since which it has lost no write
     * @param storedSince the same for fsynced writes
     * @param isNew whether it has begun its incarnation only for this inventory
     * @param knowsHolds false for release 0.6, which cannot hold a partition (R40)
     */
    public record Memory(List<Replica> brokers, long intactSince, long storedSince, boolean isNew, boolean knowsHolds) {
        public Condition since(long incarnation) {
            if (storedSince > incarnation) {
                return Condition.FLUSHED_LOST;
            }
            return intactSince > incarnation ? Condition.UNFLUSHED_LOST : Condition.INTACT;
        }
    }

    /** The checksum of the batch that has an offset. */
    public record Sample(long offset, int checksum) {}

    /** What a directory may have lost, from the least to the most. */
    public enum Condition {
        /** Nothing. */
        INTACT,
        /** Writes that were not fsynced, as after a power failure. */
        UNFLUSHED_LOST,
        /** Anything: a log failed, shrank or disappeared. */
        FLUSHED_LOST
    }

    /**
     * One log.
     *
     * @param topic the name of its topic
     * @param id its topic id and partition
     * @param epochs the leader epochs that have records, oldest first
     * @param endOffset the log end offset, or -1 if the log cannot be opened
     * @param highWatermark the checkpointed high watermark
     * @param problem why the log is unusable or incomplete; empty if it is neither
     * @param saved the metadata saved beside it, or the newer one that a running broker knows
     * @param samples distinguish the records of two leaders that had the same epoch; empty up to release 0.5
     */
    public record LogSummary(
            String topic,
            PartitionId id,
            List<EpochStart> epochs,
            long endOffset,
            long highWatermark,
            String problem,
            Optional<ReplicaMetadata> saved,
            List<Sample> samples) {
        public long startOffset() {
            return epochs.isEmpty() ? endOffset : epochs.get(0).offset();
        }

        /** Returns the epoch of a retained offset. */
        public EpochStart epochAt(long offset) {
            int index = Collections.binarySearch(
                    epochs, new EpochStart(0, offset), Comparator.comparingLong(EpochStart::offset));
            return epochs.get(index >= 0 ? index : Math.max(0, -index - 2));
        }

        /** Returns the epoch of the last batch, -1 without one, and the end offset. */
        public LogEnd end() {
            return new LogEnd(
                    epochs.isEmpty() ? -1 : epochs.get(epochs.size() - 1).epoch(), endOffset);
        }

        /** Returns the offset at which the records of this epoch and all earlier ones end. */
        public long endOfEpoch(int epoch) {
            return epochs.stream()
                    .filter(start -> start.epoch() > epoch)
                    .mapToLong(EpochStart::offset)
                    .findFirst()
                    .orElse(endOffset);
        }
    }

    /**
     * The start of a leader epoch in a log.
     *
     * @param epoch the leader epoch
     * @param offset its first retained offset
     */
    public record EpochStart(int epoch, long offset) {}
}
