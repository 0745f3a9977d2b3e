package io.tidemark.log;

import io.tidemark.log.core.LogState;
import io.tidemark.log.segment.LogView;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Follows a log from an offset on and waits at its end, without spinning. Records are taken one by one, as copies, or
 * by a handler, in place. It waits for what was appended, not for what was forced. While it waits and between two calls
 * it holds no lease, so that an idle one keeps no space of a log that was deleted. Not thread-safe; appends and other
 * tails go on meanwhile.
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

    /**
     * A tail.
     *
     * @param log to follow
     * @param state of the log
     * @param fromOffset first offset wanted
     */
    LogTail(Log log, LogState state, long fromOffset) {
        this.log = log;
        this.state = state;
        this.position = fromOffset;
        this.cursor = new RecordCursor();
        state.signal().opened();
    }

    /**
     * The offset that is wanted next.
     *
     * @return an offset
     */
    public long position() {
        return position;
    }

    /**
     * Takes the next record, and waits for it.
     *
     * @param timeout longest wait; zero does not wait
     * @return a copy of the record, empty when none came in time
     * @throws InterruptedException when the caller is interrupted while it waits
     * @throws OffsetOutOfRangeException when the position was deleted or truncated; the exception says where the log
     *     begins
     * @throws IllegalStateException when the log or this was closed
     * @throws StorageException when the disk cannot read or the log is damaged; the next call tries the same again
     */
    public Optional<LogRecord> next(Duration timeout) throws InterruptedException {
        try {
            return await(timeout) ? Optional.of(take()) : Optional.empty();
        } finally {
            slice.rest();
        }
    }

    /**
     * Takes the record that the cursor stands on.
     *
     * @return a copy
     */
    LogRecord take() {
        try {
            final LogRecord record = new LogRecord(
                    cursor.offset(),
                    cursor.timestamp(),
                    cursor.keyLength() < 0 ? null : cursor.key(),
                    cursor.valueLength() < 0 ? null : cursor.value(),
                    headers());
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

    private List<LogRecord.Header> headers() {
        if (cursor.headersCount() == 0) {
            return List.of();
        }
        final List<LogRecord.Header> copies = new ArrayList<>();
        final HeaderCursor headers = cursor.headers();
        while (headers.next()) {
            copies.add(new LogRecord.Header(headers.key(), headers.value()));
        }
        return List.copyOf(copies);
    }

    /**
     * Takes the records that are there.
     *
     * @param recordsMax most records, 0 or more
     * @return copies
     */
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
     * Hands records to a handler: those that are there, or, after a wait, those that came.
     *
     * @param handler called by the caller's thread; when it throws, the record counts as taken
     * @param recordsMax most records, 1 or more
     * @param timeout longest wait for the first; zero does not wait
     * @return the number of records handed out, 0 when none came in time
     * @throws InterruptedException when the caller is interrupted while it waits
     * @throws OffsetOutOfRangeException when the position was deleted or truncated
     * @throws IllegalStateException when the log or this was closed
     * @throws StorageException when the disk cannot read or the log is damaged; the next call tries the same again
     */
    public int poll(RecordHandler handler, int recordsMax, Duration timeout) throws InterruptedException {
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

    /** Sets the cursor on the next record, and waits for it: what comes first may be no record for a reader. */
    private boolean await(Duration timeout) throws InterruptedException {
        if (advance()) {
            return true;
        }
        final long timeoutNs = timeout.toNanos();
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

    /** Whether another read may find more than the last one, or tell why there will never be more. */
    private boolean hasChanged() {
        return state.view().endOffset() != readEnd || isOutdated();
    }

    /** Whether what was read is not, or not surely, a part of the log any more. */
    private boolean isOutdated() {
        final LogView view = state.view();
        return state.isClosed() || view.generation() != readGeneration || view.startOffset() > position;
    }

    /**
     * Sets the cursor on the next record at or behind the position.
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

    /** Has the next call read from the position on, so that nothing is passed over in silence after an error. */
    private void startAgain() {
        hasCursor = false;
        batchAt = 0;
        sliceEnd = 0;
    }

    private void openBatch() {
        openedAt = batchAt;
        batch.wrap(slice.buffer(), batchAt, sliceEnd - batchAt);
        batchAt += batch.sizeInBytes();
        // First of all: the bit of a control batch may be the one that was flipped.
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
        // Before the read: what comes after it changes one of the two.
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

    /** Gives back what it holds of the log. A second call does nothing. */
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
