package io.tidemark.log;

import io.tidemark.log.checkpoint.TruncationHistory;
import io.tidemark.log.format.BatchDescriptor;
import io.tidemark.log.format.LostBatch;
import io.tidemark.log.read.TailPosition;
import io.tidemark.log.read.TransactionMarkers;
import io.tidemark.log.readonly.DirectoryReader;
import io.tidemark.log.segment.Segment;
import io.tidemark.log.tail.TailGuard;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.NanoClock;
import org.agrona.concurrent.UnsafeBuffer;

/**
 * Reads a {@link ReadOnlyLog} sequentially, with the results and exceptions of a {@link LogTail}. At the log end it
 * checks the files every 1 to 20 ms. A call may use batches that were read up to 20 ms before it, so it can notice a
 * deletion or truncation that much later. Not thread-safe, except for {@link #close()}.
 */
public final class ReadOnlyTail implements AutoCloseable {
    private static final long PAUSE_MIN_NS = 1_000_000;
    private static final long REFRESH_NS = 20_000_000;
    /** At the log end, one read in so many lists the directory, to find a segment that starts after a gap. */
    private static final int READS_PER_LISTING = 100;
    /** A waiting tail otherwise looks only at the end of the last segment. */
    private static final int PAUSES_PER_READ = 25;

    private final ReadOnlyLog log;
    private final DirectoryReader reader;
    private final NanoClock clock;
    private final TailPosition position;
    private final RecordBatch batch = new RecordBatch();
    private final RecordCursor cursor = batch.cursor();
    private final TailGuard guard = new TailGuard(this::discard);
    private final TransactionMarkers transactions = new TransactionMarkers();
    private final DirectBuffer empty = new UnsafeBuffer(new byte[0]);
    private DirectBuffer batches = empty;
    private int batchAt;
    private long limit;
    private long readNs;
    private long truncatedTo = Long.MAX_VALUE;
    private int emptyReads;
    private boolean isFlushedOnly;
    private boolean skipsLost;

    ReadOnlyTail(ReadOnlyLog log, DirectoryReader reader, NanoClock clock, TailPosition position) {
        this.log = log;
        this.reader = reader;
        this.clock = clock;
        this.position = position;
    }

    /**
     * Limits this tail to records that survive a power failure. It learns of a flush at once, or at the latest from
     * the writer's next {@linkplain LogStoreConfig#checkpointInterval() checkpoint}.
     *
     * @return this tail
     */
    public ReadOnlyTail flushedOnly() {
        isFlushedOnly = true;
        discard();
        return this;
    }

    /** Continues at another offset; see {@link LogTail#seek}. */
    public void seek(long offset) {
        enter();
        try {
            position.reset(offset, reader.truncations().generation(), log.safeBelowAt(offset));
            truncatedTo = Long.MAX_VALUE;
            emptyReads = 0;
            discard();
        } finally {
            guard.leave();
        }
    }

    /** Returns the next offset to read. Once a truncation below it was reported, that is the log end which it left. */
    public long position() {
        return Math.min(position.offset(), truncatedTo);
    }

    /** Returns the position with the log's identity, as a text to store and pass to {@link ReadOnlyLog#resume}. */
    public String bookmark() {
        return log.bookmarkOf(position);
    }

    /**
     * Returns the next record, or empty if none arrives in time; see {@link LogTail#next}.
     *
     * @throws InterruptedException if the caller is interrupted while it waits
     */
    public Optional<LogRecord> next(Duration timeout) throws InterruptedException {
        try {
            return await(timeout) ? Optional.of(take()) : Optional.empty();
        } finally {
            guard.leave();
        }
    }

    /** Moves {@link #record()} to the next record, or returns false at the log end; see {@link LogTail#advance()}. */
    public boolean advance() {
        refresh();
        if (!find()) {
            return false;
        }
        position.set(cursor.offset() + 1);
        return true;
    }

    /**
     * Like {@link #advance()}, but waits for a record if necessary.
     *
     * @throws InterruptedException if the caller is interrupted while it waits
     */
    public boolean advance(Duration timeout) throws InterruptedException {
        if (!await(timeout)) {
            return false;
        }
        position.set(cursor.offset() + 1);
        return true;
    }

    /** Returns this tail's single cursor, which is valid until the tail moves or is closed. Its buffer is a copy. */
    public RecordCursor record() {
        return cursor;
    }

    private LogRecord take() {
        boolean isCopied = false;
        try {
            final LogRecord record = LogRecord.copyOf(cursor);
            position.set(record.offset() + 1);
            isCopied = true;
            return record;
        } finally {
            if (!isCopied) {
                discard();
            }
        }
    }

    /**
     * Passes the available records to a handler, waiting for the first if necessary; see {@link LogTail#poll}.
     *
     * @return the number of records
     * @throws InterruptedException if the caller is interrupted while it waits
     */
    public int poll(RecordHandler handler, int recordsMax, Duration timeout) throws InterruptedException {
        Objects.requireNonNull(handler, "handler");
        if (recordsMax < 1) {
            throw new IllegalArgumentException("recordsMax=" + recordsMax + " is below 1");
        }
        int count = 0;
        try {
            while (count < recordsMax && (count == 0 ? await(timeout) : find())) {
                deliver(handler);
                count++;
            }
            return count;
        } finally {
            guard.leave();
        }
    }

    private void deliver(RecordHandler handler) {
        final long offset = cursor.offset();
        boolean isDelivered = false;
        try {
            // Set first, so that a handler can store the position after its record.
            position.set(offset + 1);
            handler.onRecord(cursor);
            isDelivered = true;
        } finally {
            if (!isDelivered) {
                position.set(offset);
                discard();
            }
        }
    }

    List<LogRecord> take(int recordsMax) {
        skipsLost = true;
        return LogRecord.collect(recordsMax, () -> find() ? take() : null);
    }

    private boolean await(Duration timeout) throws InterruptedException {
        final long timeoutNs = TimeUnit.NANOSECONDS.convert(Objects.requireNonNull(timeout, "timeout"));
        final long startNs = refresh();
        long pauseNs = PAUSE_MIN_NS;
        while (!find()) {
            long leftNs = timeoutNs - (clock.nanoTime() - startNs);
            if (leftNs <= 0) {
                return false;
            }
            int pauses = 0;
            do {
                log.pause(Math.min(pauseNs, leftNs));
                pauseNs = Math.min(2 * pauseNs, REFRESH_NS);
                leftNs = timeoutNs - (clock.nanoTime() - startNs);
            } while (leftNs > 0
                    && ++pauses < PAUSES_PER_READ
                    && !position.isClosed()
                    && reader.seemsIdleAt(position.offset()));
        }
        return true;
    }

    /** Drops batches that were read too long ago, and returns the time. */
    private long refresh() {
        final long nowNs = clock.nanoTime();
        if (nowNs - readNs > REFRESH_NS) {
            enter();
            discard();
        }
        return nowNs;
    }

    private void enter() {
        log.requireOpen();
        if ((!guard.isEntered() || position.isClosed()) && !guard.enter()) {
            throw new IllegalStateException("tail is closed: directory=" + log + "; open another one");
        }
    }

    /** Sets the cursor on the next record. An error skips no records. */
    private boolean find() {
        enter();
        boolean isFound = false;
        try {
            boolean isRead = false;
            while (!nextBuffered()) {
                isRead = true;
                if (!readMore()) {
                    return false;
                }
            }
            if (isRead) {
                // Taken after decompression, or a large batch would expire before its second record.
                readNs = clock.nanoTime();
            }
            isFound = true;
            return true;
        } catch (final MissingCodecException e) {
            throw e;
        } catch (final InvalidBatchException e) {
            throw Segment.corrupt("directory=" + log + ", offset=" + position.offset(), e);
        } finally {
            if (!isFound) {
                discard();
                guard.leave();
            }
        }
    }

    /** Reads the next batches, and again if a truncation may have removed or replaced them meanwhile. */
    private boolean readMore() {
        discard();
        while (true) {
            limit = isFlushedOnly ? reader.flushedOffset() : Long.MAX_VALUE;
            final long safeBelow = position.safeBelow() == TailPosition.NOT_BEGUN && !skipsLost
                    ? reader.compaction().safeBelow()
                    : 0;
            try {
                batches = reader.read(position.offset(), emptyReads != 0);
            } catch (final OffsetOutOfRangeException | CorruptLogException e) {
                if (isSameGeneration()) {
                    throw e;
                }
                continue;
            }
            if (isSameGeneration()) {
                emptyReads = batches.capacity() > 0 ? 0 : (emptyReads + 1) % READS_PER_LISTING;
                if (hasBatch() && !skipsLost) {
                    position.onRead(log, safeBelow, reader.compaction().removedBelow());
                }
                return hasBatch();
            }
        }
    }

    /** The writer records a truncation before it reuses an offset, so this is checked after a read. */
    private boolean isSameGeneration() {
        final TruncationHistory history = reader.truncations();
        if (history.generation() == position.generation()) {
            return true;
        }
        if (!position.tryEnter(history.generation(), history)) {
            truncatedTo = position.truncatedTo(history);
            throw new OffsetOutOfRangeException(
                    log.toString(), position.offset(), reader.startOffset(), reader.endOffset(), truncatedTo);
        }
        emptyReads = 0;
        return false;
    }

    private boolean hasBatch() {
        return batchAt < batches.capacity() && BatchDescriptor.lastOffset(batches, batchAt) < limit;
    }

    private boolean nextBuffered() {
        while (true) {
            while (cursor.next()) {
                if (cursor.offset() >= position.offset()) {
                    return true;
                }
            }
            if (batchAt > 0) {
                position.raise(batch.nextOffset());
            }
            if (!hasBatch()) {
                return false;
            }
            batchAt +=
                    batch.wrap(batches, batchAt, batches.capacity() - batchAt).sizeInBytes();
            if (LostBatch.is(batches, batch.index())) {
                position.passLost(batch, log.toString(), skipsLost);
            } else if (!batch.isControl()
                    && !(batch.isTransactional() && transactions.isAborted(this::scan, position.generation(), batch))) {
                batch.streamRecords();
            }
        }
    }

    private boolean scan(long fromOffset, Predicate<RecordBatch> isLast) {
        final RecordBatch ahead = new RecordBatch();
        for (DirectBuffer bytes = reader.read(fromOffset, false);
                bytes.capacity() > 0;
                bytes = reader.read(ahead.nextOffset(), false)) {
            boolean isFound = false;
            for (int at = 0; at < bytes.capacity(); at += ahead.sizeInBytes()) {
                isFound |= isLast.test(ahead.wrap(bytes, at, bytes.capacity() - at));
            }
            if (isFound) {
                return true;
            }
        }
        return false;
    }

    private void discard() {
        batches = empty;
        batchAt = 0;
        cursor.finish();
    }

    /** Closes this tail. Thread-safe and idempotent. */
    @Override
    public void close() {
        position.close();
        guard.close();
    }
}
