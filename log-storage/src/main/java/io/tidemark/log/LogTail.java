package io.tidemark.log;

import io.tidemark.log.checkpoint.TruncationHistory;
import io.tidemark.log.core.OpenLog;
import io.tidemark.log.format.BatchDescriptor;
import io.tidemark.log.read.LogReader;
import io.tidemark.log.read.TailPosition;
import io.tidemark.log.read.TransactionMarkers;
import io.tidemark.log.segment.LogView;
import io.tidemark.log.segment.SliceLease;
import io.tidemark.log.state.CleanerProgress;
import io.tidemark.log.state.FlushPoint;
import io.tidemark.log.state.LogContext;
import io.tidemark.log.state.LogOwners;
import io.tidemark.log.state.LogSegments;
import io.tidemark.log.state.LogStatus;
import io.tidemark.log.tail.TailWindow;
import java.time.Duration;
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
 *
 * <p>If records were deleted before the tail read them, it throws {@link OffsetOutOfRangeException}; seek to that
 * exception's {@code logStartOffset()}. After a truncation, open a new tail at its {@code truncationOffset()}. If a
 * segment file is missing, the tail throws {@link MissingSegmentException}; restore the file, or open a tail after the
 * offsets that the exception names.
 */
public final class LogTail extends TailLoop implements AutoCloseable {
    private static final int ONE_BATCH = 1;
    private static final int SECOND_READ_BYTES = 4096;

    private final OpenLog log;
    private final LogContext context;
    private final LogStatus status;
    private final LogSegments segments;
    private final FlushPoint flushPoint;
    private final CleanerProgress progress;
    private final LogReader reader;
    private final TransactionMarkers transactions = new TransactionMarkers();
    private final SliceLease slice = new SliceLease();
    private final TailWindow window = new TailWindow();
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

    /** Reads start short and grow, because finding the end of a long one costs as much as a seek. */
    private int readBytes = ONE_BATCH;

    private long readEnd;
    /** Whether the last read found nothing. The tail then holds no memory, and rereads only after a change. */
    private boolean isAtEnd;

    private boolean isInPlace;
    /** Only the close of a waiting tail needs a signal, which wakes all waiting tails of the log. */
    private volatile boolean isWaiting;

    LogTail(OpenLog log, TailPosition position) {
        super(position);
        final LogOwners owners = log.owners();
        context = owners.context();
        status = owners.status();
        segments = owners.segments();
        flushPoint = owners.flushPoint();
        progress = owners.progress();
        this.log = log;

        this.reader = LogReader.forTail(owners, log.reader());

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
     * <p>Segments that were truncated, compacted or found corrupt are verified again. With
     * {@code agrona.disable.bounds.checks}, the application's own accesses to the buffer are not checked.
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
        readBytes = ONE_BATCH;
        position.reset(offset, segments.view().generation(), progress.safeBelowAt(offset));
        guard.leave();
    }

    // Declared again, because the bridge that javac would generate has no generic signature.
    @Override
    public Optional<LogRecord> next(Duration timeout) throws InterruptedException {
        return super.next(timeout);
    }

    /** Returns the next offset to read. After a truncation below it, that is the log end which the truncation left. */
    public long position() {
        final TruncationHistory history = segments.truncationHistory();
        return Math.min(position.offset(), history.lowestEndSince(position.generation()));
    }

    @Override
    StorageException unreadable(InternalError cause) {
        return context.unreadable("offset=" + position.offset(), cause);
    }

    /** Waits for the next record. Loops, because a new batch may contain only skipped records. */
    @Override
    boolean await(Duration timeout) throws InterruptedException {
        if (find() >= 0) {
            return true;
        }
        final long timeoutNs = TimeUnit.NANOSECONDS.convert(timeout);
        final long startNs = context.storeClock().nanoClock().nanoTime();
        long leftNs = timeoutNs;
        while (leftNs > 0 && awaitChange(leftNs)) {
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

    private boolean awaitChange(long timeoutNs) throws InterruptedException {
        isWaiting = true;
        try {
            return status.signal().await(this::hasChanged, context.storeClock().nanoClock(), timeoutNs);
        } finally {
            isWaiting = false;
        }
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
                || segments.startOffset() > position.offset();
    }

    private void enter() {
        if (!guard.enter()) {
            throw new IllegalStateException("tail is closed: log=" + context.partition() + "; open another one");
        }
    }

    @Override
    void leave() {
        window.rest();
        if (!isAtEnd) {
            guard.leave();
        }
    }

    @Override
    long find() {
        if (isAtEnd && !hasChanged()) {
            return -1;
        }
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
        isAtEnd = false;
        boolean isFound = false;
        try {
            isFound = findNext();
            if (!isFound) {
                // The guard stays entered, which spares the next record its monitor. A close has nothing to release.
                discard();
                isAtEnd = true;
                return -1;
            }
            cursor.follow(openedAt, cursor.buffer() == batches ? batchesEnd : 0, isInPlace);
            return cursor.offset();
        } finally {
            if (!isFound && !isAtEnd) {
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

    @Override
    void discard() {
        cursor.finish();
        window.clear();
        hasRead = false;
        isAtEnd = false;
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
        openRecords(context.partition());
        return true;
    }

    @Override
    boolean isAborted() {
        return transactions.isAborted(log.reader()::scan, segments.view().generation(), batch);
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
        final long generation = position.generation();
        readEnd = visibleEnd();
        final long safeBelow = progress.safeBelow();
        try {
            if (!reader.readAt(position, isFlushedOnly, readBytes, slice)) {
                if (position.generation() != generation) {
                    // That end may be from before the truncation, and the log may grow back to it.
                    readEnd = Log.NO_OFFSET;
                }
                return false;
            }
            position.onRead(context.partition(), safeBelow, skipsLost ? 0 : progress.removedBelow());
            readBytes = readBytes == ONE_BATCH ? SECOND_READ_BYTES : Integer.MAX_VALUE;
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
     *
     * <p>That record's segment stays mapped until then, or until the tail is garbage collected.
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
        if (isWaiting) {
            status.signal().published();
        }
        status.signal().closed();
    }
}
