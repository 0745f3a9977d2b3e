package io.tidemark.log.clean;

import io.tidemark.log.RecordBatch;
import io.tidemark.log.TransactionMarker;
import io.tidemark.log.codec.RecordStream;
import io.tidemark.log.format.LostBatch;
import io.tidemark.log.format.RecordFields;
import io.tidemark.log.replica.shared.TransactionSpans.Outcome;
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

    private static final int RECORD_BYTES_MIN = 8;

    private final KeyMap keys;
    private final RecentBatches recent = new RecentBatches();
    private final NeededMarkers markers = new NeededMarkers();
    private final BufferSizes buffers = new BufferSizes();
    private final Function<RecordBatch, Outcome> outcomes;
    private final long startOffset;
    private final long dirtyFrom;
    private final long plannedEnd;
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
    private long removedBelow;
    private boolean keepsMarkers;
    /** The keys and values of the last filtered batch that were selected, and all that were examined. */
    private long selectedBytes;

    private long examinedBytes;

    public RecordFilter(
            CompactionPolicy.Plan plan, long startOffset, KeyMap keys, Function<RecordBatch, Outcome> outcomes) {
        this.keys = keys;
        this.outcomes = outcomes;
        this.startOffset = startOffset;
        dirtyFrom = plan.dirtyFrom();
        plannedEnd = plan.endOffset();
        endOffset = plannedEnd;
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
        if (batch.isControl()) {
            markers.onScanned(batch.producerId(), batch.baseOffset());
        }
        buffers.add(batch);
        keys.leaveRoomFor(buffers.bytes(recent.producerCount() + markers.producerCount()));
        if (dirtyFrom < endOffset && batch.lastOffset() >= dirtyFrom && !batch.isControl() && hasRecords(batch)) {
            mapKeys(reader, batch.baseOffset());
        }
        return batch.nextOffset() < endOffset;
    }

    /** Adds the batch's dirty records to the map, in groups while their keys stay in place. */
    private void mapKeys(BatchReader reader, long baseOffset) {
        final RecordStream records = reader.records();
        reader.openRecords();
        int count = 0;
        while (reader.nextRecord()) {
            final long offset = baseOffset + records.record().offsetDelta();
            if (offset < dirtyFrom) {
                continue;
            }
            if (records.isKeyStable()) {
                keyIndexes[count] = records.keyIndex();
                keyLengths[count] = records.keyLength();
                keyedOffsets[count++] = offset;
                if (count < KeyMap.PREFETCH_MAX) {
                    continue;
                }
            }
            if (!putGroup(records.bytes().buffer(), count)
                    || (!records.isKeyStable()
                            && !put(records.keyBuffer(), records.keyIndex(), records.keyLength(), offset))) {
                return;
            }
            count = 0;
        }
        putGroup(records.bytes().buffer(), count);
    }

    private boolean putGroup(DirectBuffer buffer, int count) {
        keys.prefetch(buffer, keyIndexes, keyLengths, count);
        for (int i = 0; i < count; i++) {
            if (!put(buffer, keyIndexes[i], keyLengths[i], keyedOffsets[i])) {
                return false;
            }
        }
        return true;
    }

    /** Ends the pass at the record if the map is full. */
    private boolean put(DirectBuffer buffer, int index, int length, long offset) {
        final boolean fits = keys.put(buffer, index, length, offset);
        if (!fits) {
            endOffset = offset;
        }
        return fits;
    }

    /**
     * Selects the records to keep from the reader's batch. Some batches stay even without records: the first of an
     * epoch defines the epoch history, the last of a segment shows that no file is missing after it, and a producer's
     * last ones detect duplicates.
     */
    public Verdict filter(BatchReader reader, boolean endsSegment, BatchRewriter selected) {
        final RecordBatch batch = reader.batch();
        final long baseOffset = batch.baseOffset();
        if (baseOffset >= endOffset) {
            return Verdict.COPY;
        }
        if (batch.isControl()) {
            return filterControl(batch, endsSegment || epochStarts.contains(baseOffset));
        }
        selected.clear();
        selectedBytes = 0;
        examinedBytes = 0;
        final boolean isLost = LostBatch.is(batch.buffer(), batch.index());
        if (isLost && batch.lastOffset() >= Math.max(startOffset, tombstonesBelow)) {
            // Tails report it for as long as they would see a tombstone.
            firstTombstone = Math.min(firstTombstone, batch.lastOffset());
            return Verdict.COPY;
        }
        final boolean isSuperseded = baseOffset >= dirtyFrom
                && batch.lastOffset() < endOffset
                && !keys.hasLatest(baseOffset, batch.lastOffset());
        if (!isSuperseded && batch.lastOffset() >= startOffset && hasRecords(batch)) {
            reader.openRecords();
            for (int number = 0; reader.nextRecord(); number++) {
                final RecordFields record = reader.records().record();
                final long bytes = RECORD_BYTES_MIN + (long) record.keyLength() + record.valueLength();
                examinedBytes += bytes;
                if (keeps(reader.records(), baseOffset)) {
                    selectedBytes += bytes;
                    selected.add(number);
                }
            }
        }
        if (selected.count() > 0 && batch.isTransactional()) {
            markers.onRecordsKept(batch.producerId());
        }
        if (selected.count() == 0
                && !endsSegment
                && !epochStarts.contains(baseOffset)
                && !recent.contains(batch.producerId(), baseOffset)) {
            return Verdict.REMOVE;
        }
        return selected.count() == batch.recordCount() && !isLost ? Verdict.COPY : Verdict.REWRITE;
    }

    /** A marker that is not needed goes like a tombstone, because a replica may still have its records. */
    private Verdict filterControl(RecordBatch batch, boolean mustStay) {
        final long offset = batch.baseOffset();
        if (TransactionMarker.of(batch) == null || markers.isNeeded(batch.producerId(), offset) || mustStay) {
            return Verdict.COPY;
        }
        if (offset < tombstonesBelow && !keepsMarkers) {
            return Verdict.REMOVE;
        }
        firstTombstone = Math.min(firstTombstone, offset);
        return Verdict.COPY;
    }

    /** Estimates what remains of the batch that was just filtered. */
    public long remainingBytes(Verdict verdict, BatchReader reader) {
        final int batchBytes = reader.batch().sizeInBytes();
        return switch (verdict) {
            case COPY -> batchBytes;
            case REWRITE -> (long) ((double) batchBytes * selectedBytes / Math.max(1, examinedBytes));
            case REMOVE -> 0;
        };
    }

    /** Call if filtered records stay in the log after all, because they may need their markers. */
    public void keepMarkers() {
        keepsMarkers = true;
    }

    /** Whether the key map had no room for all keys of the plan, but for some. */
    public boolean isMapFull() {
        return openTransaction == Long.MAX_VALUE && endOffset > dirtyFrom && endOffset < plannedEnd;
    }

    /** Marks the position to which {@link #rewindGroup} returns. */
    public void beginGroup() {
        markers.beginGroup();
    }

    /** Prepares to filter the batches since {@link #beginGroup} again. */
    public void rewindGroup() {
        markers.rewindGroup();
    }

    private boolean keeps(RecordStream records, long baseOffset) {
        final RecordFields record = records.record();
        final long offset = baseOffset + record.offsetDelta();
        if (offset >= endOffset || record.keyLength() < 0) {
            return true;
        }
        final boolean isLatest = offset >= dirtyFrom
                ? keys.hasLatest(offset, offset)
                : offset >= startOffset && !keys.contains(records.keyBuffer(), records.keyIndex(), records.keyLength());
        if (isLatest && record.valueLength() < 0) {
            if (offset < tombstonesBelow) {
                removedBelow = Math.max(removedBelow, offset + 1);
                return false;
            }
            firstTombstone = Math.min(firstTombstone, offset);
        }
        return isLatest;
    }

    /** Aborted records do not count. */
    private boolean hasRecords(RecordBatch batch) {
        return batch.recordCount() > 0 && !(batch.isTransactional() && outcomes.apply(batch) == Outcome.ABORTED);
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

    /** The heap that the key map and the buffers may take for the batches scanned so far. */
    public long reservedBytes() {
        return keys.reservedBytes();
    }

    /** The offset below which tombstones are removed. */
    long tombstonesBelow() {
        return tombstonesBelow;
    }

    /** The offset from which all records are kept. */
    public long endOffset() {
        return endOffset;
    }

    /** The offset after the last expired tombstone that was filtered out so far, or 0. */
    public long removedBelow() {
        return removedBelow;
    }

    /** The first tombstone kept below {@link #endOffset}, or {@code Long.MAX_VALUE}. */
    public long firstTombstone() {
        return firstTombstone;
    }
}
