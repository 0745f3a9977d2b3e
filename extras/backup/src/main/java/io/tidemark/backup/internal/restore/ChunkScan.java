package io.tidemark.backup.internal.restore;

import io.tidemark.backup.Gap;
import io.tidemark.backup.internal.store.JournalReader;
import io.tidemark.backup.internal.store.PartitionBackup;
import io.tidemark.backup.internal.store.Point;
import io.tidemark.backup.internal.store.RecordKey;
import io.tidemark.backup.internal.store.StoreErrors;
import io.tidemark.backup.internal.store.TopicBackup;
import io.tidemark.log.RecordCursor;
import io.tidemark.log.archive.upload.DamagedObjectException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;

/**
 * Picks the chunks of some topics from the journal. The chunks of a copy cover its offsets without a hole, so the scan
 * knows which records a missing or corrupt object had. Damage to other topics' chunks is no loss. Single use.
 */
final class ChunkScan implements JournalReader.Handler {
    private static final int PROBLEMS_MAX = 100;
    private static final int LOST_MAX = 1_000;

    /** Receives each partition's chunks and losses in the order of their offsets. */
    interface Sink {
        /** The record's value is the chunk, whose first batches may lie below the partition's start. */
        void onChunk(PartitionBackup partition, RecordCursor record);

        /** {@code problem} names the last damaged object. */
        void onLost(PartitionBackup partition, Gap gap, String problem);
    }

    private record Source(Point point, TopicBackup topic) {}

    private final Sink sink;
    private final Map<UUID, Source> sources = new HashMap<>();
    private final Map<PartitionBackup, Long> covered = new HashMap<>();
    private final List<String> problems = new ArrayList<>();
    private final List<Gap> lost = new ArrayList<>();
    private String lastProblem = "the journal lacks a chunk";

    ChunkScan(Sink sink) {
        this.sink = sink;
    }

    /** Adds a topic, as a point has it. */
    void add(Point point, TopicBackup topic) {
        sources.put(topic.id(), new Source(point, topic));
        topic.partitions()
                .forEach(partition -> covered.put(partition, partition.copy().startOffset()));
    }

    @Override
    public void onRecord(RecordKey key, RecordCursor record, int batchBytes) {
        final RecordKey.Chunk chunk = key.chunk();
        final Source source = chunk == null ? null : sources.get(chunk.topicId());
        if (chunk == null
                || source == null
                || record.offset() > source.point.offset()
                || source.point.isAbandoned(record.offset())
                || chunk.partition() >= source.topic.partitions().size()) {
            return;
        }
        final PartitionBackup partition = source.topic.partitions().get(chunk.partition());
        if (chunk.copyId() == partition.copy().id()
                && chunk.toOffset() > partition.copy().startOffset()) {
            requireCovered(partition, chunk.fromOffset());
            sink.onChunk(partition, record);
            covered.put(partition, chunk.toOffset());
        }
    }

    @Override
    public void onDamage(DamagedObjectException damage) {
        lastProblem = StoreErrors.problemOf(damage);
        if (problems.size() < PROBLEMS_MAX && !problems.contains(lastProblem)) {
            problems.add(lastProblem);
        }
    }

    /** Reports what is missing at the ends of the partitions. */
    void finish() {
        covered.keySet()
                .forEach(partition -> requireCovered(partition, partition.copy().endOffset()));
    }

    private void requireCovered(PartitionBackup partition, long offset) {
        final long from = Objects.requireNonNull(covered.get(partition));
        if (from < offset) {
            final Gap gap = new Gap(partition.name(), from, offset, Gap.Cause.LOST_IN_BACKUP);
            if (lost.size() < LOST_MAX) {
                lost.add(gap);
            }
            sink.onLost(partition, gap, lastProblem);
        }
    }

    List<String> problems() {
        return List.copyOf(problems);
    }

    List<Gap> lost() {
        return List.copyOf(lost);
    }
}
