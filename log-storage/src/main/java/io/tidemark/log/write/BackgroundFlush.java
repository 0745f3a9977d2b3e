package io.tidemark.log.write;

import io.tidemark.log.io.FileHandle;
import io.tidemark.log.io.NoDescriptorException;
import io.tidemark.log.io.NoSpaceException;
import io.tidemark.log.segment.LogView;
import io.tidemark.log.segment.Segment;
import io.tidemark.log.segment.SegmentWriter;
import io.tidemark.log.state.FlushPoint;
import io.tidemark.log.state.LogContext;
import io.tidemark.log.state.LogOwners;
import io.tidemark.log.state.LogSegments;
import io.tidemark.log.state.LogStatus;
import io.tidemark.log.thread.Runner;
import java.io.IOException;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Flushes one log for which no caller waits, and seals its rolled segments. The flush lock is released during each
 * fsync, so that truncation, retention and the rest of maintenance continue. An fsync counts only if the log was not
 * truncated meanwhile.
 *
 * <p>Any thread may call {@link #run}, {@link #sealRolled} and {@link #awaitClosedFiles}. The other methods
 * belong to the store's flusher.
 */
public final class BackgroundFlush {
    private static final long SPACE_RETRY_MS = 1_000;
    private static final long DESCRIPTOR_RETRY_MS = 100;
    private static final long FSYNC_POLL_NS = 1_000_000;
    private static final long NEVER = Long.MAX_VALUE;

    private final LogContext context;
    private final LogStatus status;
    private final LogSegments segments;
    private final FlushPoint flushPoint;
    private final ActiveSegment active;
    private final AtomicInteger fsyncsInFlight = new AtomicInteger();
    private volatile long retryAtMs = Long.MIN_VALUE;
    private volatile boolean isInFlight;
    /** As of the last {@link #count}, which then may lack the effect of that flush. */
    private boolean wasInFlight;

    private long requestedMs = Long.MIN_VALUE;
    private long unflushedBytes;
    private long unflushedSinceMs = NEVER;

    public BackgroundFlush(LogOwners owners, ActiveSegment active) {
        context = owners.context();
        status = owners.status();
        segments = owners.segments();
        flushPoint = owners.flushPoint();
        this.active = active;

        if (flushPoint.flushedOffset() >= segments.view().endOffset()) {
            segments.view().active().setFlushedSize(segments.view().active().size());
        }
    }

    /** Updates {@link #unflushedBytes} and returns the change. */
    public long count(long nowMs) {
        wasInFlight = isInFlight;
        final long before = unflushedBytes;
        final LogView view = segments.view();
        unflushedBytes = 0;
        if (status.isUsable()) {
            for (int i = view.firstUnsealed(); i < view.segmentCount(); i++) {
                unflushedBytes += view.segment(i).unflushedBytes();
            }
        }
        unflushedSinceMs = unflushedBytes == 0 ? NEVER : Math.min(unflushedSinceMs, nowMs);
        return unflushedBytes - before;
    }

    /** As of the last {@link #count}. */
    public long unflushedBytes() {
        return unflushedBytes;
    }

    /** Returns the store time at which the oldest unflushed byte was counted, or {@code Long.MAX_VALUE}. */
    public long unflushedSinceMs() {
        return unflushedSinceMs;
    }

    public boolean hasRolled() {
        final LogView view = segments.view();
        return view.firstUnsealed() < view.segmentCount() - 1;
    }

    public boolean isReady(long nowMs) {
        return status.isUsable() && nowMs >= retryAtMs && !wasInFlight;
    }

    /** Has the next maintenance cycle check this log, even if it does not change. */
    public void checkAgain() {
        status.changed().set();
    }

    /** Records that a flush of the bytes counted so far was requested. */
    public void requested(long nowMs) {
        requestedMs = nowMs;
        unflushedSinceMs = NEVER;
    }

    /** Makes the log unready until the next {@link #run} has ended. */
    public void markInFlight() {
        isInFlight = true;
        wasInFlight = true;
    }

    /** Returns the store time of the last request, or {@code Long.MIN_VALUE}. */
    public long requestedMs() {
        return requestedMs;
    }

    /** Flushes and seals the rolled segments, or else flushes the active one. An error fails the log, but a lack of
     * memory only delays the flush. */
    public void run() {
        try {
            if (hasRolled()) {
                sealRolled();
            } else {
                flushOldest(true);
            }
        } catch (final NoSpaceException e) {
            // No fsync has failed, and the indexes can be written later.
            retryAtMs = context.storeClock().nowMs() + SPACE_RETRY_MS;
        } catch (final IOException | RuntimeException | Error e) {
            if ((!(e instanceof IOException) && Runner.isOutOfMemory(e)) || NoDescriptorException.explains(e)) {
                retryAtMs = context.storeClock().nowMs() + DESCRIPTOR_RETRY_MS;
                if (NoDescriptorException.explains(e)) {
                    active.releaseFiles();
                }
            } else {
                failUnlessClosed(e);
            }
        } finally {
            isInFlight = false;
        }
        checkAgain();
    }

    /** On Windows, waits until no fsync keeps a file of the closed log open, so that its directory can be renamed. */
    public void awaitClosedFiles() {
        while (context.files().fileSystem().isWindows() && fsyncsInFlight.get() > 0) {
            Runner.pause(FSYNC_POLL_NS);
        }
    }

    /** Flushes and seals the segments that were rolled before the call, oldest first. */
    public void sealRolled() throws IOException {
        final LogView view = segments.view();
        int left = view.segmentCount() - 1 - view.firstUnsealed();
        while (left > 0 && flushOldest(false)) {
            left--;
        }
    }

    /** Returns whether a rolled segment has been dealt with, so that the next one can follow. */
    private boolean flushOldest(boolean includesActive) throws IOException {
        final Segment segment;
        final boolean isRolled;
        final long target;
        final long truncations;
        final int size;
        final FileHandle file;
        synchronized (status.flushLock()) {
            // Read the end first: only a later view is sure to contain all segments below it.
            final long end = segments.view().endOffset();
            final LogView view = segments.view();
            final int number = view.firstUnsealed();
            isRolled = number < view.segmentCount() - 1;
            if (!status.isUsable() || !(isRolled || includesActive)) {
                return false;
            }
            segment = view.segment(number);
            target = isRolled ? Math.min(end, view.segment(number + 1).baseOffset()) : end;
            truncations = segments.truncations();
            size = segment.size();
            file = segment.beginForce();
            fsyncsInFlight.incrementAndGet();
        }
        try (file) {
            final SegmentWriter writer = isRolled ? null : active.writer();
            if (writer != null && writer.segment() == segment) {
                writer.force(file, size);
            } else {
                file.force();
            }
        } catch (final NoSpaceException e) {
            throw new IOException("fsync found no space: file=" + segment.path(), e);
        } finally {
            fsyncsInFlight.decrementAndGet();
        }
        synchronized (status.flushLock()) {
            if (!status.isUsable() || segments.truncations() != truncations) {
                return false;
            }
            syncDirectory();
            segment.setFlushedSize(size);
            flushPoint.raise(target, active.isWriting());
            // Retention may have deleted it, or another thread sealed it.
            if (isRolled && segments.view().contains(segment) && !segment.isSealed()) {
                segment.seal();
            }
            flushPoint.indexes().advance(segments.view().active());
            if (active.writer() == null
                    && flushPoint.flushedOffset() >= segments.view().endOffset()) {
                // A recovered log has no writer whose parking would close the file.
                segments.view().active().closeIfIdle();
            }
            return isRolled;
        }
    }

    /** Fails the log before the flush lock is released, because a repeated fsync can falsely succeed. */
    private void syncDirectory() throws IOException {
        try {
            flushPoint.directorySync().sync();
        } catch (final NoDescriptorException e) {
            throw e;
        } catch (final IOException e) {
            throw status.fail("log cannot be flushed to disk", e);
        }
    }

    /** A close repeats the fsync of every segment that it keeps, and reports the error itself. */
    private void failUnlessClosed(Throwable cause) {
        synchronized (status.flushLock()) {
            if (!status.isClosed()) {
                try {
                    status.failInBackground("log cannot be flushed to disk", cause);
                } finally {
                    status.abortInBackground(cause);
                }
            }
        }
    }
}
