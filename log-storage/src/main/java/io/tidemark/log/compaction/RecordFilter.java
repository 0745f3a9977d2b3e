package io.tidemark.log.compaction;

import io.tidemark.log.RecordBatch;
import io.tidemark.log.format.RecordFields;
import java.util.function.Function;
import org.agrona.DirectBuffer;
import org.agrona.collections.LongHashSet;

/**
 * Decides what one pass keeps. It first {@link #scan scans} all batches in order, then {@link #filter filters} them.
 */
public final class RecordFilter {
    /** What to do with a batch. */
    public enum Verdict {
        COPY,
        /** Replace it with the selected records, which may be none. */
        REWRITE,
        REMOVE
    }

    /** The state of a Kafka transaction. */
    public enum Outcome {
        COMMITTED,
        ABORTED,
        OPEN
    }

    private final KeyMap keys;
    private final RecentBatches recent = new RecentBatches();
    private final Function<RecordBatch, Outcome> outcomes;
    private final long startOffset;
    private final long dirtyFrom;
    private final long tombstonesBelow;
    /** The base offset of the first batch of each leader epoch. */
    private final LongHashSet epochStarts = new LongHashSet();

    private final int[] keyIndexes = new int[KeyMap.PREFETCH_MAX];
    private final int[] keyLengths = new int[KeyMap.PREFETCH_MAX];
    private final long[] keyedOffsets = new long[KeyMap.PREFETCH_MAX];
    private int epoch = -1;
    private long endOffset;
    private long openTransaction = Long.MAX_VALUE;
    private long firstTombstone = Long.MAX_VALUE;

    public RecordFilter(
            CompactionPolicy.Plan plan, long startOffset, KeyMap keys, Function<RecordBatch, Outcome> outcomes) {
        this.keys = keys;
        this.outcomes = outcomes;
        this.startOffset = startOffset;
        dirtyFrom = plan.dirtyFrom();
        endOffset = plan.endOffset();
        tombstonesBelow = plan.tombstonesBelow();
    }

    /** Scans the reader's batch. Returns false at the end of the pass, which a full key map or an open transaction
     * brings forward. */
    public boolean scan(BatchReader reader) {
        final RecordBatch batch = reader.batch();
        if (batch.lastOffset() < startOffset) {
            return true;
        }
        if (dirtyFrom < endOffset && batch.lastOffset() >= dirtyFrom && isOpen(batch)) {
            // Its records may yet be aborted, so neither they nor later ones may supersede anything.
            openTransaction = Math.max(dirtyFrom, batch.baseOffset());
            endOffset = openTransaction;
            return false;
        }
        if (batch.leaderEpoch() != epoch) {
            epoch = batch.leaderEpoch();
            epochStarts.add(batch.baseOffset());
        }
        if (batch.producerId() >= 0 && batch.baseSequence() >= 0) {
            recent.add(batch.producerId(), batch.baseOffset());
        }
        if (dirtyFrom < endOffset && batch.lastOffset() >= dirtyFrom && !batch.isControl() && !isAborted(batch)) {
            mapKeys(reader, batch.baseOffset());
        }
        return batch.nextOffset() < endOffset;
    }

    private void mapKeys(BatchReader reader, long baseOffset) {
        reader.openRecords();
        int count = KeyMap.PREFETCH_MAX;
        while (count == KeyMap.PREFETCH_MAX) {
            count = readKeys(reader, baseOffset);
            keys.prefetch(reader.records(), keyIndexes, keyLengths, count);
            for (int i = 0; i < count; i++) {
                if (!keys.put(reader.records(), keyIndexes[i], keyLengths[i], keyedOffsets[i])) {
                    endOffset = keyedOffsets[i];
                    return;
                }
            }
        }
    }

    /** Fills the arrays with the batch's next dirty records, and returns their number. */
    private int readKeys(BatchReader reader, long baseOffset) {
        final RecordFields record = reader.record();
        int count = 0;
        while (count < KeyMap.PREFETCH_MAX && reader.nextRecord()) {
            final long offset = baseOffset + record.offsetDelta();
            if (offset >= dirtyFrom) {
                keyIndexes[count] = record.keyOffset();
                keyLengths[count] = record.keyLength();
                keyedOffsets[count++] = offset;
            }
        }
        return count;
    }

    /**
     * Selects the records to keep from the reader's batch. Some batches stay even without records: the first of an
     * epoch defines the epoch history, the last of a segment shows that no file is missing after it, and a producer's
     * last ones detect duplicates.
     */
    public Verdict filter(BatchReader reader, boolean endsSegment, BatchRewriter selected) {
        final RecordBatch batch = reader.batch();
        final long baseOffset = batch.baseOffset();
        if (baseOffset >= endOffset || batch.isControl()) {
            return Verdict.COPY;
        }
        selected.clear();
        final boolean isSuperseded = baseOffset >= dirtyFrom
                && batch.lastOffset() < endOffset
                && !keys.hasLatest(baseOffset, batch.lastOffset());
        if (!isSuperseded && batch.lastOffset() >= startOffset && !isAborted(batch)) {
            reader.openRecords();
            while (reader.nextRecord()) {
                if (keeps(
                        reader.records(),
                        reader.record(),
                        baseOffset + reader.record().offsetDelta())) {
                    selected.add(reader.recordStart());
                }
            }
        }
        if (selected.count() == 0
                && !endsSegment
                && !epochStarts.contains(baseOffset)
                && !recent.contains(batch.producerId(), baseOffset)) {
            return Verdict.REMOVE;
        }
        return selected.count() == batch.recordCount() ? Verdict.COPY : Verdict.REWRITE;
    }

    private boolean keeps(DirectBuffer buffer, RecordFields record, long offset) {
        if (offset >= endOffset || record.keyLength() < 0) {
            return true;
        }
        final boolean isLatest = offset >= dirtyFrom
                ? keys.hasLatest(offset, offset)
                : offset >= startOffset && !keys.contains(buffer, record.keyOffset(), record.keyLength());
        if (isLatest && record.valueLength() < 0) {
            if (offset < tombstonesBelow) {
                return false;
            }
            firstTombstone = Math.min(firstTombstone, offset);
        }
        return isLatest;
    }

    private boolean isAborted(RecordBatch batch) {
        return batch.isTransactional() && outcomes.apply(batch) == Outcome.ABORTED;
    }

    /** Kafka's compaction can remove the marker of a transaction that has no records left. */
    private boolean isOpen(RecordBatch batch) {
        return batch.isTransactional()
                && !batch.isControl()
                && batch.recordCount() > 0
                && outcomes.apply(batch) == Outcome.OPEN;
    }

    /** The offset of the open transaction that ended the scan, or {@code Long.MAX_VALUE}. */
    public long openTransaction() {
        return openTransaction;
    }

    /** The offset from which all records are kept. */
    public long endOffset() {
        return endOffset;
    }

    /** The first tombstone kept below {@link #endOffset}, or {@code Long.MAX_VALUE}. */
    public long firstTombstone() {
        return firstTombstone;
    }
}
