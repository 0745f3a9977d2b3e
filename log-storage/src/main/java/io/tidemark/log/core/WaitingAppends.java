package io.tidemark.log.core;

import io.tidemark.log.BatchBuilder;
import io.tidemark.log.DiskFullException;
import io.tidemark.log.InvalidBatchException;
import io.tidemark.log.StorageException;
import io.tidemark.log.format.BatchDescriptor;
import io.tidemark.log.format.Varint;
import io.tidemark.log.io.NoDescriptorException;
import io.tidemark.log.segment.LogView;
import io.tidemark.log.state.LogContext;
import io.tidemark.log.state.LogStatus;
import io.tidemark.log.state.SizeLimit;
import io.tidemark.log.thread.Headroom;
import java.io.IOException;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Repeats an append that found no space, whenever the store may have freed some. Waiting appends take turns in the
 * order of their arrival, so that small ones do not starve a large one. They hold none of the log's locks. Thread-safe.
 */
public final class WaitingAppends {
    /** Nothing announces a failure of the log, or space that another process has freed. */
    private static final long PAUSE_MAX_NS = 100_000_000;
    /** Files are deleted shortly after the store has announced their removal. */
    private static final long PAUSE_MIN_NS = 1_000_000;
    /** The attributes, timestamp delta, offset delta and header count of a batch's only record. */
    private static final int ZERO_FIELDS = 4;

    private final OpenLog log;
    private final LogContext context;
    private final LogStatus status;
    private final SizeLimit sizeLimit;
    private final Semaphore turn = new Semaphore(1, true);

    public WaitingAppends(OpenLog log) {
        this.log = log;
        context = log.owners().context();
        status = log.owners().status();
        sizeLimit = context.callbacks().sizeLimit();
    }

    public long append(byte @Nullable [] key, byte @Nullable [] value, Duration timeout) throws InterruptedException {
        final long recordBytes = ZERO_FIELDS + sizeOf(key) + sizeOf(value);
        return append(
                () -> log.writes().append(BatchDescriptor.NO_OFFSET, key, value),
                BatchDescriptor.HEADER_LENGTH + Varint.sizeOf(recordBytes) + recordBytes,
                timeout);
    }

    public long append(BatchBuilder batch, Duration timeout) throws InterruptedException {
        return append(
                () -> log.writes().append(BatchDescriptor.NO_OFFSET, batch), batch.build(-1, (short) -1, -1), timeout);
    }

    private static long sizeOf(byte @Nullable [] field) {
        return field == null ? 1 : (long) Varint.sizeOf(field.length) + field.length;
    }

    private long append(LongSupplier append, long batchBytes, Duration timeout) throws InterruptedException {
        final long timeoutNs = Math.max(0, TimeUnit.NANOSECONDS.convert(Objects.requireNonNull(timeout, "timeout")));
        if (sizeLimit.appliesTo(log.config()) && batchBytes > sizeLimit.bytesMax()) {
            throw new InvalidBatchException("batch is larger than the size limit: log=" + context.partition()
                    + ", batchBytes=" + batchBytes + ", bytesMax=" + sizeLimit.bytesMax()
                    + "; nothing was stored, split it or raise the limit");
        }
        // A batch that is too large gets its error without waiting.
        if ((turn.availablePermits() > 0 && !turn.hasQueuedThreads()) || batchBytes > context.batchBytesMax()) {
            try {
                return append.getAsLong();
            } catch (final DiskFullException e) {
                // Repeated in turn.
            }
        }
        Headroom.requireStack();
        final long startNs = nowNs();
        if (!turn.tryAcquire(timeoutNs, TimeUnit.NANOSECONDS)) {
            return append.getAsLong();
        }
        try {
            return appendInTurn(append, startNs, timeoutNs);
        } finally {
            turn.release();
        }
    }

    private long appendInTurn(LongSupplier append, long startNs, long timeoutNs) throws InterruptedException {
        long pauseNs = PAUSE_MIN_NS;
        while (true) {
            final long changes = sizeLimit.changes();
            try {
                return append.getAsLong();
            } catch (final DiskFullException e) {
                if (dropDeletedSegment(log) || dropDeletedSegmentOfAnother()) {
                    continue;
                }
                if (nowNs() - startNs >= timeoutNs) {
                    throw e;
                }
                prepareToWait();
                final boolean isChanged =
                        sizeLimit.awaitChange(changes, Math.min(pauseNs, timeoutNs - (nowNs() - startNs)));
                pauseNs = isChanged ? PAUSE_MIN_NS : Math.min(2 * pauseNs, PAUSE_MAX_NS);
            }
        }
    }

    private void prepareToWait() {
        // Maintenance may be able to free space, and may need the owner for that.
        status.changed().set();
        if (log.active().hasRequests()) {
            log.writes().doDueWork();
        }
        try {
            // A reader that takes only flushed records would otherwise wait for this thread.
            log.flusher().flush();
        } catch (final DiskFullException e) {
            // No descriptor is free. The next attempt flushes again.
        }
    }

    private boolean dropDeletedSegmentOfAnother() {
        for (final SizeLimit.Counted counted : sizeLimit.logs()) {
            try {
                if (counted instanceof OpenLog other && other.isShared() && dropDeletedSegment(other)) {
                    return true;
                }
            } catch (final StorageException | IllegalStateException e) {
                // That log is closed, or reports the error at its next use.
            }
        }
        return false;
    }

    /** Frees the active segment if all its records were deleted, which maintenance would do only later. */
    private static boolean dropDeletedSegment(OpenLog log) {
        final LogContext context = log.owners().context();
        final long truncations = log.retention().truncations();
        final LogView view = log.view();
        if (view.startOffset() < view.endOffset() || view.sizeBytes() == 0) {
            return false;
        }
        log.writes().roll();
        try {
            final int dropped = log.retention().delete(view.startOffset(), truncations);
            if (dropped > 0) {
                context.cleanup().run(context.files().directory());
            }
            return dropped > 0;
        } catch (final NoDescriptorException e) {
            return false;
        } catch (final IOException e) {
            throw log.owners().status().fail("records cannot be deleted", e);
        }
    }

    private long nowNs() {
        return context.storeClock().nanoClock().nanoTime();
    }
}
