package io.tidemark.backup.internal.store;

import io.tidemark.log.RecordBatch;
import io.tidemark.log.RecordCursor;
import io.tidemark.log.archive.upload.DamagedObjectException;
import io.tidemark.log.memory.Buffers;

/** Reads the timestamps of the first records that a point lacks, which can date the points after it. */
final class LaterRecords implements JournalReader.Handler {
    private static final long BYTES_MAX = 64 << 20;
    private static final int RECORDS_AT_ONCE = 64;

    private final Point point;
    private final long timeMs;
    private long bytes;
    private boolean hasNewer;
    private boolean hasOlder;
    private boolean isDone;

    private LaterRecords(Point point, long timeMs) {
        this.point = point;
        this.timeMs = timeMs;
    }

    /** Returns whether the next point that has further records may have one that is not newer than a time. */
    static boolean beginBy(JournalReader reader, Point point, long timeMs) {
        final LaterRecords records = new LaterRecords(point, timeMs);
        final long end = reader.summary().endOffset();
        for (long from = point.offset() + 1; from < end && !records.isDone; from += RECORDS_AT_ONCE) {
            if (records.bytes > BYTES_MAX) {
                return records.hasOlder || !records.hasNewer;
            }
            reader.forEach(from, Math.min(end, from + RECORDS_AT_ONCE), records);
        }
        return records.hasOlder;
    }

    @Override
    public void onRecord(RecordKey key, RecordCursor record, int batchBytes) {
        bytes += batchBytes;
        final RecordKey.Chunk chunk = key.chunk();
        if (chunk == null) {
            isDone |= hasOlder || hasNewer;
        } else if (!isDone && chunk.toOffset() > endInPoint(chunk)) {
            final byte[] batches = record.value();
            if (batches != null && batches.length > 0) {
                final RecordBatch first = new RecordBatch().wrap(Buffers.wrap(batches), 0, batches.length);
                hasOlder |= first.baseTimestamp() <= timeMs;
                hasNewer |= first.baseTimestamp() > timeMs;
            }
        }
    }

    private long endInPoint(RecordKey.Chunk chunk) {
        final PartitionBackup partition = point.partition(chunk.topicId(), chunk.partition());
        return partition == null ? 0 : partition.copy().endOffset();
    }

    @Override
    public void onDamage(DamagedObjectException damage) {
        hasOlder |= !isDone;
    }
}
