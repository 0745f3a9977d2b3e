package io.tidemark.metadata.rebuild;

import io.tidemark.log.CorruptLogException;
import io.tidemark.log.Log;
import io.tidemark.log.LogConfig;
import io.tidemark.log.LogStore;
import io.tidemark.log.TopicPartition;
import io.tidemark.log.replica.shared.EpochEnd;
import io.tidemark.metadata.Inventory.EpochStart;
import io.tidemark.metadata.Inventory.LogSummary;
import io.tidemark.metadata.Inventory.Sample;
import io.tidemark.metadata.ReplicaMetadata;
import io.tidemark.partition.PartitionId;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeSet;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** The logs of a data directory, and the names of those without a readable topic id. */
public record LogScan(List<LogSummary> logs, List<String> unidentified) {
    /** The position of the checksum in a batch. */
    private static final int CRC = 17;

    /** Opens and closes each log that is not among the open ones. */
    public static LogScan of(LogStore store, LogConfig config, Map<TopicPartition, Log> open) {
        LogScan found = new LogScan(new ArrayList<>(), new ArrayList<>());
        for (TopicPartition name : store.existing()) {
            store.topicIdOf(name)
                    .ifPresentOrElse(
                            topicId -> found.logs.add(summarize(store, name, topicId, config, open.get(name))),
                            () -> found.unidentified.add(name.toString()));
        }
        return found;
    }

    private static LogSummary summarize(
            LogStore store, TopicPartition name, UUID topicId, LogConfig config, @Nullable Log open) {
        PartitionId id = new PartitionId(topicId, name.partition());
        Optional<ReplicaMetadata> saved = store.replicas()
                .replicaMetadata(name)
                .flatMap(ReplicaMetadata::decode)
                .filter(metadata -> metadata.topic().topicId().equals(topicId)
                        && metadata.topic().name().equals(name.topic()));
        try (Log opened = open == null ? store.openReplica(name, topicId, config, () -> Log.NO_OFFSET) : null) {
            Log log = open == null ? Objects.requireNonNull(opened) : open;
            List<EpochStart> epochs = epochs(log);
            long lost = open == null ? log.recoveryReport().lostOffsets() : 0;
            return new LogSummary(
                    name.topic(),
                    id,
                    epochs,
                    log.logEndOffset(),
                    store.replicas().checkpointedHighWatermark(name),
                    lost == 0 ? "" : "fsynced records are missing: offsets=" + lost,
                    saved,
                    samples(log, epochs));
        } catch (CorruptLogException corrupt) {
            return new LogSummary(
                    name.topic(), id, List.of(), -1, 0, String.valueOf(corrupt.getMessage()), saved, List.of());
        }
    }

    private static List<EpochStart> epochs(Log log) {
        List<EpochStart> epochs = new ArrayList<>();
        long end = log.logEndOffset();
        int epoch = log.replica().latestEpoch();
        while (epoch >= 0 && end > log.logStartOffset()) {
            EpochEnd previous = log.replica().endOffsetForEpoch(epoch - 1);
            long start = Math.max(previous.endOffset(), log.logStartOffset());
            if (start < end) {
                epochs.add(new EpochStart(epoch, start));
            }
            end = start;
            epoch = previous.epoch();
        }
        Collections.reverse(epochs);
        return epochs;
    }

    /**
     * Returns checksums that tell the records of two leaders with the same epoch apart (R39). It samples offsets that
     * another replica samples too: the first of each epoch, those at growing distances from the start of the last two
     * epochs, and round ones at growing distances from the end. The first of an epoch is not enough, because a producer
     * may have sent its first batches to both leaders, and retention may have deleted them.
     */
    private static List<Sample> samples(Log log, List<EpochStart> epochs) {
        NavigableSet<Long> offsets = new TreeSet<>();
        long last = log.logEndOffset() - 1;
        for (long step = 1; step > 0 && step <= last + 1 - log.logStartOffset(); step *= 4) {
            offsets.add(last / step * step);
            offsets.add(last / step * step - step);
        }
        epochs.forEach(start -> offsets.add(start.offset()));
        for (EpochStart start : epochs.subList(Math.max(0, epochs.size() - 2), epochs.size())) {
            long length = log.replica().endOffsetForEpoch(start.epoch()).endOffset() - start.offset();
            for (long distance = 1; distance < length; distance *= 4) {
                offsets.add(start.offset() + distance);
            }
        }
        List<Sample> samples = new ArrayList<>();
        // Each replica compacts by itself, so only whole batches are comparable.
        for (long offset : offsets.tailSet(log.logStartOffset())) {
            log.forEachBatch(offset, offset + 1, batch -> {
                if (batch.recordCount() == batch.nextOffset() - batch.baseOffset()) {
                    samples.add(new Sample(offset, batch.buffer().getInt(batch.index() + CRC, ByteOrder.BIG_ENDIAN)));
                }
            });
        }
        return samples;
    }
}
