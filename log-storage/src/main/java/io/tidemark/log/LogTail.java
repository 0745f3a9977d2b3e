package io.tidemark.log;

import io.tidemark.log.checkpoint.TruncationHistory;
import io.tidemark.log.core.OpenLog;
import io.tidemark.log.format.BatchDescriptor;
import io.tidemark.log.format.LostBatch;
import io.tidemark.log.read.LogReader;
import io.tidemark.log.read.TailPosition;
import io.tidemark.log.segment.LogView;
import io.tidemark.log.segment.SliceLease;
import io.tidemark.log.state.CleanerProgress;
import io.tidemark.log.state.FlushPoint;
import io.tidemark.log.state.LogContext;
import io.tidemark.log.state.LogOwners;
import io.tidemark.log.state.LogSegments;
import io.tidemark.log.state.LogStatus;
import io.tidemark.log.tail.TailGuard;
import io.tidemark.log.tail.TailWindow;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.agrona.DirectBuffer;

/**
 * Reads a log sequentially and blocks at its end. Records are returned as copies ({@link #next}), or shown through a
 * reusable cursor ({@link #advance()}, {@link #poll}), as soon as they are appended or, with {@link #flushedOnly()},
 * flushed. An idle tail does not pin deleted segments, unless {@link #advance()} has left it on a record in the mapped
 * file. Not thread-safe except for {@link #close()}, but may run concurrently with appends and other tails.
 *
 * <p>A call that throws leaves the position at the first record that was not delivered. After a truncation below the
 * position, every read throws {@link OffsetOutOfRangeException}, even if the log has grown back.
 *
 * <p>At offsets whose records salvage has removed, a call throws {@link LostRecordsException} and moves the position
 * past them.
 *
 * <p>If compaction has removed a tombstone that this tail needs and has not read, every read throws {@link
 * MissedTombstonesException} until a {@link #seek}.
 *
 * <p>Control batches and the records of aborted Kafka transactions are skipped. Records of a transaction that has no
 * marker in the log are returned.
 */
public final class LogTail implements AutoCloseable {
    private final OpenLog log;
    private final LogContext context;
    private final LogStatus status;
    private final LogSegments segments;
    private final FlushPoint flushPoint;
    private final CleanerProgress progress;
    private final LogReader reader;
    private final TailPosition position;
    private final SliceLease slice = new SliceLease();
    private final RecordBatch batch = new RecordBatch();
    private final RecordCursor cursor = batch.cursor();
    private final TailWindow window = new TailWindow();
    private final TailGuard guard = new TailGuard(this::discard);
    /** The view for which the window's batches are known to be part of the log. */
    private LogView checkedView;
    /** The window's buffer and length, and the indexes of the current and the next batch in it. */
    private DirectBuffer batches = window.buffer();

    private int batchesEnd;
    private int openedAt;
    private int batchAt;
    private boolean hasRead;
    /** Where the last read starts in its segment. */
    private int readFrom;

    private long readEnd;
    private boolean isFlushedOnly;
    private boolean isInPlace;
    private boolean skipsLost;
    /** Whether an error may have left the cursor beyond the position. */
    private boolean isTorn;

    LogTail(OpenLog log, TailPosition position) {
        final LogOwners owners = log.owners();
        context = owners.context();
        status = owners.status();
        segments = owners.segments();
        flushPoint = owners.flushPoint();
        progress = owners.progress();
        this.log = log;

        this.reader = LogReader.forTail(owners, log.reader());
        this.position = position;
        this.checkedView = segments.view();
        status.signal().opened();
    }

    /**
     * Limits this tail to records that survive a power failure. It waits until any thread or maintenance flushes them.
     * Records that were recovered after a crash are flushed by this call, because they may have been flushed before.
     *
     * @return this tail
     * @throws StorageException if that flush fails
     */
    public LogTail flushedOnly() {
        isFlushedOnly = true;
        discard();
        if (flushPoint.flushedOffset() < segments.recoveredEnd()) {
            log.flusher().flush();
        }
        return this;
    }

    /**
     * Reads records in the mapped file, without a copy or a checksum, if this open log has appended or verified them.
     * Other batches are verified by the first read. This tail then does not notice a later change of those bytes by
     * the disk, the memory or another process. Lengths are still checked.
     *
     * <p>A page that cannot be read causes a {@link StorageException}. If it fails just after the tail has tried it,
     * the JVM throws {@link InternalError} in the reading thread, possibly after that has seen wrong bytes.
     *
     * @return this tail
     */
    public LogTail inPlace() {
        isInPlace = true;
        return this;
    }

    /**
     * Continues at another offset, like a new tail with the same options. The next read checks the offset.
     *
     * @throws IllegalStateException if this was closed
     */
    public void seek(long offset) {
        enter();
        discard();
        window.shrink();
        position.reset(offset, segments.view().generation(), progress.safeBelowAt(offset));
        guard.leave();
    }

    /** Returns the next offset to read. After a truncation below it, that is the log end which the truncation left. */
    public long position() {
        final TruncationHistory history = segments.truncationHistory();
        return Math.min(position.offset(), history.lowestEndSince(position.generation()));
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
     * @throws StorageException if a read fails or the log is corrupt; the next call retries. Also instead of
     * waiting on a log that {@linkplain Log#isFailed() has failed}
     */
    public Optional<LogRecord> next(Duration timeout) throws InterruptedException {
        try {
            return await(timeout) ? take() : Optional.empty();
        } finally {
            leave();
        }
    }

    /**
     * Moves {@link #record()} to the next record and the position past it, without waiting or allocating.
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

    private StorageException unreadable(InternalError cause) {
        return context.unreadable("offset=" + position.offset(), cause);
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

    /** Waits for the next record. Loops, because a new batch may contain only skipped records. */
    private boolean await(Duration timeout) throws InterruptedException {
        if (find() >= 0) {
            return true;
        }
        final long timeoutNs = TimeUnit.NANOSECONDS.convert(timeout);
        final long startNs = context.storeClock().nanoClock().nanoTime();
        long leftNs = timeoutNs;
        while (leftNs > 0
                && status.signal().await(this::hasChanged, context.storeClock().nanoClock(), leftNs)) {
            final boolean hadFailed = status.isFailed();
            if (find() >= 0) {
                return true;
            }
            if (hadFailed) {
                throw status.failed("log has failed, so no more records will arrive");
            }
            leftNs = timeoutNs - (context.storeClock().nanoClock().nanoTime() - startNs);
        }
        return false;
    }

    /** Whether the log has changed or closed since the last read. */
    private boolean hasChanged() {
        return visibleEnd() != readEnd || isOutdated() || position.isClosed() || status.isFailed();
    }

    private long visibleEnd() {
        return isFlushedOnly ? flushPoint.flushedOffset() : segments.view().endOffset();
    }

    /** Whether the last read may no longer be part of the log. */
    private boolean isOutdated() {
        final LogView view = segments.view();
        return status.isClosed()
                || view.generation() != position.generation()
                || view.startOffset() > position.offset();
    }

    private void enter() {
        if (!guard.enter()) {
            throw new IllegalStateException("tail is closed: log=" + context.partition() + "; open another one");
        }
    }

    private void leave() {
        window.rest();
        guard.leave();
    }

    /**
     * Sets the cursor on the next record at or after the position.
     *
     * @return its offset, negative when there is none yet
     */
    private long find() {
        if (isTorn
                || !guard.isEntered()
                || segments.view() != checkedView
                || status.isClosed()
                || position.isClosed()) {
            resume();
        }
        try {
            final long offset = cursor.tryNext(position.offset());
            return offset >= 0 ? offset : findAny();
        } catch (final InternalError e) {
            if (guard.isEntered()) {
                discard();
            }
            throw unreadable(e);
        } catch (final Error e) {
            isTorn = true;
            throw e;
        }
    }

    @SuppressWarnings("ReferenceEquality") // compares identity, not content
    private long findAny() {
        if (cursor.isFollowing()) {
            openedAt = cursor.batchIndex();
            batchAt = cursor.batchEnd();
        }
        boolean isFound = false;
        try {
            isFound = findNext();
            if (!isFound) {
                return -1;
            }
            cursor.follow(openedAt, cursor.buffer() == batches ? batchesEnd : 0);
            return cursor.offset();
        } finally {
            if (!isFound) {
                discard();
                guard.leave();
            }
        }
    }

    private void resume() {
        enter();
        checkedView = segments.view();
        if (isTorn || isOutdated() || !window.resume()) {
            discard();
            isTorn = false;
        }
    }

    private boolean findNext() {
        try {
            while (true) {
                if (cursor.next()) {
                    if (cursor.offset() >= position.offset()) {
                        return true;
                    }
                    requireFirstBatch();
                } else if (!openBatch()) {
                    return false;
                }
            }
        } catch (final MissingCodecException e) {
            throw e;
        } catch (final InvalidBatchException e) {
            window.throwPendingFault();
            window.distrust();
            throw slice.errorAt(window.positionOf(openedAt), e);
        }
    }

    /** Only the first batch of a read can start below the position. The checksum does not cover the base offset. */
    private void requireFirstBatch() {
        if (window.positionOf(openedAt) != readFrom) {
            throw new InvalidBatchException("field=baseOffset is below the end of the previous batch, offset="
                    + cursor.offset() + ", expectedOffset=" + position.offset());
        }
    }

    /** Makes the next call reread from the position, so that an error skips no records. */
    private void discard() {
        cursor.finish();
        window.clear();
        hasRead = false;
        batchAt = 0;
        batchesEnd = 0;
    }

    /** Opens the next batch or takes a step towards it. Returns false at the end of the log. */
    private boolean openBatch() {
        cursor.finish();
        if (!window.hasBatchAt(batchAt)) {
            return readMore();
        }
        if (!window.holdsBatchAt(batchAt)) {
            moveWindow();
            return true;
        }
        openedAt = batchAt;
        batchAt += batch.wrap(batches, batchAt, batchesEnd - batchAt).sizeInBytes();
        if (LostBatch.is(batches, openedAt)) {
            position.passLost(batch, context.partition().toString(), skipsLost);
        } else if (batch.isControl()
                || (batch.isTransactional()
                        && reader.transactions()
                                .isAborted(log.reader()::scan, segments.view().generation(), batch))) {
            position.raise(batch.nextOffset());
        } else {
            batch.streamRecords();
        }
        return true;
    }

    private void moveWindow() {
        long expected = Log.NO_OFFSET;
        if (batchAt > 0) {
            expected = BatchDescriptor.lastOffset(batches, openedAt) + 1;
            position.raise(expected);
        }
        openedAt = 0;
        if (window.moveTo(batchAt, expected, isInPlace, batch)) {
            batches = window.buffer();
            batchesEnd = window.length();
            batchAt = 0;
        } else {
            discard();
        }
    }

    private boolean readMore() {
        if (hasRead) {
            // A batch may end with offsets that no record has.
            position.raise(slice.nextOffset());
        }
        discard();
        // Captured before the read, so that any later change is detected.
        readEnd = visibleEnd();
        final long safeBelow = progress.safeBelow();
        try {
            if (!reader.readAt(position, isFlushedOnly, slice)) {
                return false;
            }
            position.onRead(context.partition(), safeBelow, skipsLost ? 0 : progress.removedBelow());
            readFrom = slice.index();
            window.begin(slice);
            hasRead = true;
            return true;
        } finally {
            slice.close();
        }
    }

    /**
     * Releases this tail's resources, and makes a waiting or later read throw {@link IllegalStateException}.
     * Thread-safe and idempotent. A record that another thread is reading stays valid until that thread's next call.
     */
    @Override
    public void close() {
        synchronized (guard) {
            if (position.isClosed()) {
                return;
            }
            position.close();
            if (!guard.close()) {
                window.abandon();
            }
        }
        status.signal().published();
        status.signal().closed();
    }
}
