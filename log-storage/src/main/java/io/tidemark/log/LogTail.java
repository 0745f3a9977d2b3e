package io.tidemark.log;

import io.tidemark.log.core.LogState;
import io.tidemark.log.segment.LogView;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * Reads a log sequentially and blocks at its end. Records are returned as copies or passed to a handler in place, as
 * soon as they are appended, whether or not they are flushed. No lease is held while waiting or between calls, so an
 * idle tail does not pin deleted segments. Not thread-safe, but may run concurrently with appends and other tails.
 *
 * <p>Control batches and the records of aborted Kafka transactions are skipped. Records of a transaction that has no
 * marker in the log are returned.
 */
public final class LogTail implements AutoCloseable {
    private static final int READ_BYTES = 1 << 20;

    private final Log log;
    private final LogState state;
    private final LogSlice slice = new LogSlice();
    private final RecordBatch batch = new RecordBatch();
    private int openedAt;
    private int batchAt;
    private int sliceEnd;
    private RecordCursor cursor;
    private boolean hasCursor;
    private long position;
    private long readGeneration;
    private long readEnd;
    private boolean closed;

    LogTail(Log log, LogState state, long fromOffset) {
        this.log = log;
        this.state = state;
        this.position = fromOffset;
        this.cursor = new RecordCursor();
        state.signal().opened();
    }

    /** Returns the next offset to read. */
    public long position() {
        return position;
    }

    /**
     * Returns the next record, waiting for one if necessary.
     *
     * @param timeout longest wait; zero does not wait
     * @return a copy of the record, empty on timeout
     * @throws InterruptedException if the caller is interrupted while it waits
     * @throws OffsetOutOfRangeException if the position was deleted or truncated; the exception says where the log
     *     begins
     * @throws IllegalStateException if the log or this was closed
     * @throws StorageException if a read fails or the log is corrupt; the next call retries
     */
    public Optional<LogRecord> next(Duration timeout) throws InterruptedException {
        try {
            return await(timeout) ? Optional.of(take()) : Optional.empty();
        } finally {
            slice.rest();
        }
    }

    LogRecord take() {
        try {
            final LogRecord record = LogRecord.copyOf(cursor);
            position = record.offset() + 1;
            return record;
        } catch (final InternalError e) {
            throw unreadable(e);
        }
    }

    private StorageException unreadable(InternalError cause) {
        startAgain();
        return state.unreadable("offset=" + position, cause);
    }

    /** Copies the available records without waiting. */
    List<LogRecord> take(int recordsMax) {
        if (recordsMax < 0) {
            throw new IllegalArgumentException("recordsMax=" + recordsMax + " is below 0");
        }
        final List<LogRecord> found = new ArrayList<>();
        while (found.size() < recordsMax && advance()) {
            found.add(take());
        }
        return found;
    }

    /**
     * Passes the available records to a handler, waiting for the first if necessary.
     *
     * @param handler called by the caller's thread; when it throws, the record is consumed
     * @param recordsMax maximum number of records, 1 or more
     * @param timeout longest wait for the first; zero does not wait
     * @return the number of records handed out, 0 on timeout
     * @throws InterruptedException if the caller is interrupted while it waits
     * @throws OffsetOutOfRangeException if the position was deleted or truncated
     * @throws IllegalStateException if the log or this was closed
     * @throws StorageException if a read fails or the log is corrupt; the next call retries
     */
    public int poll(RecordHandler handler, int recordsMax, Duration timeout) throws InterruptedException {
        Objects.requireNonNull(handler, "handler");
        if (recordsMax < 1) {
            throw new IllegalArgumentException("recordsMax=" + recordsMax + " is below 1");
        }
        int count = 0;
        try {
            while (count < recordsMax && (count == 0 ? await(timeout) : advance())) {
                position = cursor.offset() + 1;
                count++;
                handler.onRecord(cursor);
            }
            return count;
        } catch (final InternalError e) {
            throw unreadable(e);
        } finally {
            slice.rest();
        }
    }

    /** Waits for the next record. Loops, because a new batch may contain only skipped records. */
    private boolean await(Duration timeout) throws InterruptedException {
        if (advance()) {
            return true;
        }
        final long timeoutNs = TimeUnit.NANOSECONDS.convert(timeout);
        final long startNs = state.clock().nanoTime();
        long leftNs = timeoutNs;
        while (leftNs > 0 && state.signal().await(this::hasChanged, state.clock(), leftNs)) {
            if (advance()) {
                return true;
            }
            leftNs = timeoutNs - (state.clock().nanoTime() - startNs);
        }
        return false;
    }

    /** Whether the log has changed or closed since the last read. */
    private boolean hasChanged() {
        return state.view().endOffset() != readEnd || isOutdated();
    }

    /** Whether the last read may no longer be part of the log. */
    private boolean isOutdated() {
        final LogView view = state.view();
        return state.isClosed() || view.generation() != readGeneration || view.startOffset() > position;
    }

    /**
     * Sets the cursor on the next record at or after the position.
     *
     * @return false when there is none yet
     */
    boolean advance() {
        if (closed) {
            throw new IllegalStateException("tail is closed: log=" + state.partition() + "; open another one");
        }
        if (sliceEnd > 0 && !slice.isOpen() && (isOutdated() || !slice.resume())) {
            startAgain();
        }
        try {
            while (true) {
                while (hasCursor && cursor.next()) {
                    if (cursor.offset() >= position) {
                        return true;
                    }
                }
                hasCursor = false;
                if (batchAt < sliceEnd) {
                    openBatch();
                } else if (!readOn()) {
                    return false;
                }
            }
        } catch (final MissingCodecException e) {
            startAgain();
            throw e;
        } catch (final InvalidBatchException e) {
            startAgain();
            throw slice.errorAt(openedAt, e);
        } catch (final InternalError e) {
            throw unreadable(e);
        }
    }

    /** Makes the next call reread from the position, so that an error skips no records. */
    private void startAgain() {
        hasCursor = false;
        batchAt = 0;
        sliceEnd = 0;
    }

    private void openBatch() {
        openedAt = batchAt;
        batch.wrap(slice.buffer(), batchAt, sliceEnd - batchAt);
        batchAt += batch.sizeInBytes();
        // Checked first, because the control bit itself may be corrupt.
        batch.ensureValid();
        if (batch.isControl() || (batch.isTransactional() && isAborted())) {
            position = Math.max(position, batch.nextOffset());
            return;
        }
        cursor = batch.records();
        hasCursor = true;
    }

    private boolean isAborted() {
        try {
            return state.transactions().isAborted(log, state.view().generation(), batch);
        } catch (final RuntimeException e) {
            startAgain();
            throw e;
        }
    }

    private boolean readOn() {
        if (sliceEnd > 0) {
            // A batch may end with offsets that no record has.
            position = Math.max(position, slice.nextOffset());
        }
        sliceEnd = 0;
        batchAt = 0;
        // Captured before the read, so that any later change is detected.
        final LogView view = state.view();
        readGeneration = view.generation();
        readEnd = view.endOffset();
        if (!log.read(position, READ_BYTES, Long.MAX_VALUE, slice)) {
            return false;
        }
        batchAt = slice.index();
        sliceEnd = batchAt + slice.length();
        return true;
    }

    /** Releases this tail's resources. Idempotent. */
    @Override
    public void close() {
        if (!closed) {
            closed = true;
            hasCursor = false;
            slice.close();
            state.signal().closed();
        }
    }
}
