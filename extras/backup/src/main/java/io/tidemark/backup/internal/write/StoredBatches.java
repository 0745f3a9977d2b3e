package io.tidemark.backup.internal.write;

import io.tidemark.backup.internal.store.JournalReader;
import io.tidemark.backup.internal.store.LastBatch;
import io.tidemark.backup.internal.store.PartitionBackup;
import io.tidemark.backup.internal.store.PartitionCopy;
import io.tidemark.backup.internal.store.Point;
import io.tidemark.backup.internal.store.RecordKey;
import io.tidemark.log.RecordBatch;
import io.tidemark.log.RecordCursor;
import io.tidemark.log.archive.upload.DamagedObjectException;
import io.tidemark.log.memory.Buffers;
import java.util.HashSet;
import java.util.Set;
import org.agrona.DirectBuffer;

/** Finds each copy's {@link LastBatch} at the end of the journal, for a point of release 0.8, which stores none. */
final class StoredBatches implements JournalReader.Handler {
    private static final long BYTES_MAX = 64 << 20;
    private static final int RECORDS_AT_ONCE = 64;

    private final Point point;
    private final Set<PartitionCopy> wanted = new HashSet<>();
    private long bytes;

    private StoredBatches(Point point) {
        this.point = point;
    }

    static void addTo(Point point, JournalReader reader) {
        final StoredBatches search = new StoredBatches(point);
        point.partitions().stream()
                .map(PartitionBackup::copy)
                .filter(copy -> copy.sizeBytes() > 0 && copy.startOffset() < copy.endOffset())
                .forEach(search.wanted::add);
        final long start = point.firstNeeded();
        for (long end = point.offset();
                end > start && !search.wanted.isEmpty() && search.bytes < BYTES_MAX;
                end -= RECORDS_AT_ONCE) {
            reader.forEach(Math.max(start, end - RECORDS_AT_ONCE), end, search);
            search.wanted.removeIf(copy -> copy.lastBatch() != null);
        }
    }

    @Override
    public void onRecord(RecordKey key, RecordCursor record, int batchBytes) {
        bytes += batchBytes;
        final RecordKey.Chunk chunk = key.chunk();
        final PartitionBackup partition = chunk == null ? null : point.partition(chunk.topicId(), chunk.partition());
        if (chunk == null
                || partition == null
                || chunk.copyId() != partition.copy().id()
                || !wanted.contains(partition.copy())
                || point.isAbandoned(record.offset())) {
            return;
        }
        final byte[] value = record.value();
        final DirectBuffer batches = Buffers.wrap(value == null ? new byte[0] : value);
        final RecordBatch batch = new RecordBatch();
        for (int index = 0; index < batches.capacity(); index += batch.sizeInBytes()) {
            partition.copy().lastBatch(LastBatch.of(batch.wrap(batches, index, batches.capacity() - index)));
        }
    }

    /** An earlier batch of the copy serves instead. */
    @Override
    public void onDamage(DamagedObjectException damage) {}
}
