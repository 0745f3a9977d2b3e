package io.tidemark.log;

import io.tidemark.log.format.BatchDescriptor;
import io.tidemark.log.memory.Buffers;
import io.tidemark.log.segment.Segment;
import io.tidemark.log.tail.BackwardSearch;
import io.tidemark.log.tail.BatchSource;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;
import org.agrona.DirectBuffer;
import org.agrona.collections.IntArrayList;
import org.agrona.collections.Long2LongHashMap;

/**
 * Reads a log from newer records to older ones; see {@link Log#cursorBefore}. It skips what a {@link LogTail} skips,
 * and may skip the records that compaction removes meanwhile. It keeps only copies, so it needs no closing and delays
 * no deletion. Not thread-safe, but may run concurrently with any other use of the log.
 *
 * <p>It keeps a copy of about 256 KiB of the log, or of one batch, and up to 1/16 of the heap in decoded records. If
 * the records of one batch need more than that, it decompresses the batch several times.
 */
public final class ReverseCursor {
    /** The records of a batch that expands to more than this part of the heap are copied in several passes. */
    private static final int HEAP_PART = 16;

    private static final int PRODUCERS_MAX = 32 * 1024;

    private final BatchSource source;
    private final BackwardSearch search;
    private final RecordBatch batch = new RecordBatch();
    private final long copiedBytesMax;
    /** The log start when the cursor was opened. */
    private final long firstOffset;
    /** By producer: the offset below which its next marker aborts its batches. */
    private final Long2LongHashMap abortedBelow = new Long2LongHashMap(Long.MIN_VALUE);

    /** The markers between the position and this offset are in {@link #abortedBelow}. */
    private long scannedTo;

    /** Every record from here on was returned. */
    private long position;

    private DirectBuffer batches = Buffers.empty();
    /** The indexes of the batches that are still needed. */
    private IntArrayList batchIndexes = new IntArrayList();
    /** The offsets at which the remaining passes over the current batch begin to copy. */
    private Deque<Long> passStarts = new ArrayDeque<>();
    /** The records from {@code copiedFrom} up to the position. */
    private Deque<LogRecord> copied = new ArrayDeque<>();

    private long copiedFrom;

    ReverseCursor(BatchSource source, long offset) {
        this(source, offset, Runtime.getRuntime().maxMemory() / HEAP_PART);
    }

    ReverseCursor(BatchSource source, long offset, long copiedBytesMax) {
        this.source = source;
        this.copiedBytesMax = copiedBytesMax;
        search = new BackwardSearch(source);
        firstOffset = source.check(offset, true);
        if (offset < firstOffset || offset > source.endOffset()) {
            throw new OffsetOutOfRangeException(source.name(), offset, firstOffset, source.endOffset());
        }
        position = offset;
        copiedFrom = offset;
    }

    /**
     * Returns the record before the one that was returned last. A call that throws skips no record.
     *
     * @return a copy of the record; empty once the cursor has reached the log start that it was opened with
     * @throws OffsetOutOfRangeException if the next record was deleted or truncated since the cursor was opened
     * @throws LostRecordsException once at offsets whose records salvage has removed; the next call continues below
     *     them
     * @throws IllegalStateException if the log is closed
     * @throws StorageException if a read fails or the log is corrupt; the next call retries
     */
    public Optional<LogRecord> previous() {
        while (true) {
            final long start = source.check(position, false);
            if (position <= firstOffset) {
                return Optional.empty();
            }
            if (position <= start) {
                throw new OffsetOutOfRangeException(source.name(), position - 1, start, source.endOffset());
            }
            if (!copied.isEmpty() && copied.getLast().offset() >= start) {
                final Optional<LogRecord> record = Optional.of(copied.getLast());
                position = copied.removeLast().offset();
                return record;
            }
            if (copiedFrom < position) {
                position = Math.max(copiedFrom, start);
            } else {
                readMore(start);
            }
        }
    }

    /** Takes one step towards the next record. */
    private void readMore(long start) {
        try {
            if (batchIndexes.isEmpty()) {
                findBatches(start);
            } else {
                openBatch(start);
            }
        } catch (final OffsetOutOfRangeException | CorruptLogException e) {
            // A concurrent deletion or truncation can be the cause. Lost records are reported only once.
            if (e instanceof LostRecordsException || source.check(position, true) == start) {
                throw e;
            }
        }
    }

    private void findBatches(long start) {
        final DirectBuffer found = search.lastBatches(start, position);
        source.check(position, true);
        final IntArrayList indexes = new IntArrayList();
        for (int at = 0; at < found.capacity(); at += (int) BatchDescriptor.sizeInBytes(found, at)) {
            indexes.addInt(at);
        }
        batches = found;
        batchIndexes = indexes;
        copiedFrom = indexes.isEmpty() ? start : position;
    }

    private void openBatch(long start) {
        final int last = batchIndexes.size() - 1;
        final int index = batchIndexes.getInt(last);
        try {
            batch.wrap(batches, index, batches.capacity() - index);
            if (batch.baseOffset() >= position) {
                batchIndexes.removeAt(last);
            } else if (batch.isLost() && batch.nextOffset() > start) {
                passLost(start);
            } else if (batch.isControl()) {
                passMarker();
                copiedFrom = batch.baseOffset();
            } else if (batch.nextOffset() <= start || (batch.isTransactional() && isAborted())) {
                copiedFrom = batch.baseOffset();
            } else {
                copyRecords();
            }
        } catch (final MissingCodecException e) {
            throw e;
        } catch (final InvalidBatchException e) {
            throw Segment.corrupt("log=" + source.name() + ", offset=" + BatchDescriptor.baseOffset(batches, index), e);
        } finally {
            batch.trim();
        }
    }

    private void passLost(long start) {
        final LostRecordsException lost = new LostRecordsException(
                source.name(), Math.max(start, batch.baseOffset()), Math.min(position, batch.nextOffset()));
        position = lost.fromOffset();
        throw lost;
    }

    private void passMarker() {
        forgetMarkersIfFull();
        final TransactionMarker marker = TransactionMarker.of(batch);
        if (marker != null) {
            abortedBelow.put(marker.producerId(), abortedBelow(marker));
        }
    }

    /** A commit does not include earlier records of its producer that have lost their own marker. */
    private static long abortedBelow(TransactionMarker marker) {
        return marker.commits() ? Math.max(0, marker.firstOffset()) : Long.MAX_VALUE;
    }

    private void forgetMarkersIfFull() {
        if (abortedBelow.size() >= PRODUCERS_MAX) {
            abortedBelow.clear();
            scannedTo = 0;
        }
    }

    private boolean isAborted() {
        final long producerId = batch.producerId();
        if (!abortedBelow.containsKey(producerId)) {
            forgetMarkersIfFull();
            source.scan(Math.max(scannedTo, batch.nextOffset()), ahead -> {
                final TransactionMarker marker = TransactionMarker.of(ahead);
                if (marker != null
                        && !abortedBelow.containsKey(marker.producerId())
                        && (abortedBelow.size() < PRODUCERS_MAX || marker.producerId() == producerId)) {
                    abortedBelow.put(marker.producerId(), abortedBelow(marker));
                }
                scannedTo = ahead.nextOffset();
                return abortedBelow.containsKey(producerId);
            });
            abortedBelow.put(producerId, Math.max(0, abortedBelow.get(producerId)));
        }
        return batch.baseOffset() < abortedBelow.get(producerId);
    }

    /** Copies the last records of the batch below the position, as many as fit. */
    private void copyRecords() {
        final Deque<Long> starts = new ArrayDeque<>(passStarts);
        final Deque<LogRecord> records = new ArrayDeque<>();
        long from = starts.isEmpty() ? batch.baseOffset() : starts.removeLast();
        long bytes = 0;
        final RecordCursor cursor = batch.streamRecords();
        while (cursor.next() && cursor.offset() < position) {
            if (cursor.offset() >= from) {
                if (bytes >= copiedBytesMax) {
                    starts.addLast(from);
                    from = cursor.offset();
                    records.clear();
                    bytes = 0;
                }
                records.addLast(LogRecord.copyOf(cursor));
                bytes += records.getLast().heapBytes();
            }
        }
        passStarts = starts;
        copied = records;
        copiedFrom = from;
    }
}
