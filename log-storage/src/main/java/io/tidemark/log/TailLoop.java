package io.tidemark.log;

import io.tidemark.log.format.LostBatch;
import io.tidemark.log.read.TailPosition;
import io.tidemark.log.tail.TailGuard;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/**
 * Delivers the records of a tail and keeps its position, so that a call that throws skips nothing. A subclass supplies
 * the batches: from the mapped segments of an open log, or from another process's files. Inheritance spares each record
 * an indirection.
 */
abstract class TailLoop {
    final TailPosition position;
    final RecordBatch batch = new RecordBatch();
    final RecordCursor cursor = batch.cursor();
    final TailGuard guard = new TailGuard(this::discard);
    boolean isFlushedOnly;
    boolean skipsLost;
    /** Whether an error may have left the cursor beyond the position. */
    boolean isTorn;

    TailLoop(TailPosition position) {
        this.position = position;
    }

    /** Sets the cursor on the next record at or after the position, and returns its offset, or -1 if there is none. */
    abstract long find();

    /** Like {@link #find}, but waits for a record, and returns whether there is one. */
    abstract boolean await(Duration timeout) throws InterruptedException;

    /** Makes the next call reread from the position, so that an error skips no records. */
    abstract void discard();

    /** Ends a call that leaves the caller no record in the cursor. */
    abstract void leave();

    /** Returns whether the current batch, which is transactional, was aborted. */
    abstract boolean isAborted();

    /** Returns the error to throw for a fault in mapped memory. */
    abstract StorageException unreadable(InternalError cause);

    /**
     * Returns the next record, waiting for one if necessary.
     *
     * @param timeout longest wait; zero does not wait
     * @return a copy of the record, empty on timeout
     * @throws InterruptedException if the caller is interrupted while it waits
     * @throws OffsetOutOfRangeException if the position was deleted or truncated; the exception says where the log
     *     begins
     * @throws IllegalStateException if the log or this was closed
     * @throws StorageException if a read fails or the log is corrupt; the next call retries. Also instead of
     *     waiting on a log that has failed
     */
    public Optional<LogRecord> next(Duration timeout) throws InterruptedException {
        try {
            return await(timeout) ? take() : Optional.empty();
        } finally {
            leave();
        }
    }

    /**
     * Moves {@code record()} to the next record and the position past it, without waiting or allocating.
     *
     * @return false at the end of the log
     * @throws OffsetOutOfRangeException if the position was deleted or truncated
     * @throws IllegalStateException if the log or this was closed
     * @throws StorageException if a read fails or the log is corrupt; the next call retries
     */
    public boolean advance() {
        final long offset = find();
        if (offset < 0) {
            return false;
        }
        position.set(offset + 1);
        return true;
    }

    /**
     * Like {@link #advance()}, but waits for a record if necessary.
     *
     * @param timeout longest wait; zero does not wait
     * @return false on timeout
     * @throws InterruptedException if the caller is interrupted while it waits
     */
    public boolean advance(Duration timeout) throws InterruptedException {
        if (!await(timeout)) {
            return false;
        }
        position.set(cursor.offset() + 1);
        return true;
    }

    /**
     * Returns this tail's single cursor. After {@link #advance()} has returned true, it shows that record until the
     * tail moves or is closed. Later, the cursor and its buffer show other bytes or throw. The buffer may be the mapped
     * file: do not pass it to another thread, or keep its address, its byte buffer or another buffer that wraps it.
     */
    public RecordCursor record() {
        return cursor;
    }

    /**
     * Passes the available records to a handler, waiting for the first if necessary.
     *
     * @param handler called by the caller's thread; when it throws, the next call delivers that record again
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
            while (count < recordsMax && (count == 0 ? await(timeout) : find() >= 0)) {
                deliver(handler);
                count++;
            }
            return count;
        } catch (final InternalError e) {
            throw unreadable(e);
        } finally {
            leave();
        }
    }

    private Optional<LogRecord> take() {
        boolean isCopied = false;
        try {
            final Optional<LogRecord> record = Optional.of(LogRecord.copyOf(cursor));
            position.set(cursor.offset() + 1);
            isCopied = true;
            return record;
        } catch (final InternalError e) {
            throw unreadable(e);
        } finally {
            if (!isCopied) {
                isTorn = true;
                discard();
            }
        }
    }

    /** Copies the available records without waiting, and skips lost ones. */
    List<LogRecord> take(int recordsMax) {
        skipsLost = true;
        try {
            return LogRecord.collect(recordsMax, () -> find() >= 0 ? take().orElseThrow() : null);
        } finally {
            leave();
        }
    }

    private void deliver(RecordHandler handler) {
        final long offset = cursor.offset();
        boolean isDelivered = false;
        try {
            // Set first, so that a handler can commit the position after its record.
            position.set(offset + 1);
            handler.onRecord(cursor);
            isDelivered = true;
        } finally {
            if (!isDelivered) {
                isTorn = true;
                position.set(offset);
                discard();
            }
        }
    }

    /** Opens the records of the current batch, or moves past a batch that has none for the application. */
    final void openRecords(Object log) {
        if (LostBatch.is(batch.buffer(), batch.index())) {
            position.passLost(batch, log.toString(), skipsLost);
        } else if (batch.isControl() || (batch.isTransactional() && isAborted())) {
            position.raise(batch.nextOffset());
        } else {
            batch.streamRecords();
        }
    }
}
