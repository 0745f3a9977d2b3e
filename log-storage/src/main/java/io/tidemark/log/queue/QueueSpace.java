package io.tidemark.log.queue;

import io.tidemark.log.DiskFullException;
import io.tidemark.log.Log;
import io.tidemark.log.LogPositions;
import io.tidemark.log.SizeLimitException;
import io.tidemark.log.core.OpenLog;
import io.tidemark.log.io.NoDescriptorException;
import io.tidemark.log.io.internal.Warnings;
import io.tidemark.log.segment.LogView;
import io.tidemark.log.state.LogContext;
import io.tidemark.log.thread.Mutex;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/** Appends a queue's messages, and makes room for them by deleting delivered or old ones. Thread-safe. */
@SuppressWarnings("try") // A Mutex is only entered and left.
public final class QueueSpace {
    /** Adds wait for a deletion's fsyncs, so there is this pause between two unless an add needs the space. */
    static final Duration INTERVAL = Duration.ofSeconds(1);

    private static final long WARNING_INTERVAL_MS = 60_000;

    private final Log log;
    private final OpenLog core;
    private final LogContext context;
    private final Duration timeout;
    private final boolean dropsOldest;
    private final AtomicInteger waiting = new AtomicInteger();
    private final AtomicLong dropped = new AtomicLong();
    private final Mutex dropping = new Mutex();
    /** Any relay writes it. A race costs one more deletion. */
    private volatile long dueMs;
    /** Guarded by {@code dropping}. */
    private long nextWarningMs = Long.MIN_VALUE;

    public QueueSpace(Log log, OpenLog core, Duration timeout, boolean dropsOldest) {
        this.log = log;
        this.core = core;
        this.timeout = timeout;
        this.dropsOldest = dropsOldest;
        context = core.owners().context();
        postpone();
    }

    /** Appends a message without a flush, and returns its offset. */
    public long append(byte[] message) throws InterruptedException {
        if (waiting.get() == 0) {
            try {
                return log.appendWaiting(null, message, Duration.ZERO);
            } catch (final DiskFullException e) {
                // Repeated after freeing space.
            }
        }
        waiting.incrementAndGet();
        try {
            if (freesSegment()) {
                free();
            }
            return dropsOldest ? appendDropping(message) : log.appendWaiting(null, message, timeout);
        } catch (final DiskFullException e) {
            throw explained(e);
        } finally {
            waiting.decrementAndGet();
        }
    }

    private long appendDropping(byte[] message) throws InterruptedException {
        try (Mutex unused = dropping.enter()) {
            do {
                try {
                    return log.appendWaiting(null, message, Duration.ZERO);
                } catch (final SizeLimitException e) {
                    // Repeated after a drop.
                }
            } while (dropOldestSegment());
        } catch (final DiskFullException e) {
            // The disk is full, which drops nothing.
        }
        return log.appendWaiting(null, message, timeout);
    }

    /** Returns false if the queue was empty. */
    private boolean dropOldestSegment() {
        final long start = log.logStartOffset();
        final long to = oldestSegmentEnd();
        if (to <= start) {
            return false;
        }
        final long from = Math.max(start, slowest().map(Map.Entry::getValue).orElse(start));
        log.deleteRecordsBefore(to);
        final long total = dropped.addAndGet(Math.max(0, to - from));
        if (to > from && nowMs() >= nextWarningMs) {
            nextWarningMs = nowMs() + WARNING_INTERVAL_MS;
            Warnings.ofLog("the queue is full and drops its oldest messages: directory=" + directory() + ", dropped="
                    + total + advice());
        }
        return true;
    }

    /** Returns the offset up to which messages must be deleted to free a file. */
    private long oldestSegmentEnd() {
        final LogView view = core.view();
        final int next = view.floor(view.startOffset()) + 1;
        return next < view.segmentCount() ? view.segment(next).baseOffset() : view.endOffset();
    }

    private boolean freesSegment() {
        return slowest().filter(it -> it.getValue() >= oldestSegmentEnd()).isPresent();
    }

    private Optional<Map.Entry<String, Long>> slowest() {
        return log.positions().all().entrySet().stream().min(Map.Entry.comparingByValue());
    }

    /** Deletes the delivered messages if it is time, or if that helps an add that waits. */
    void freeIfDue() {
        if (nowMs() >= dueMs || (waiting.get() > 0 && freesSegment())) {
            free();
        }
    }

    /** Deletes the delivered messages. */
    void free() {
        postpone();
        try {
            log.positions().deleteConsumedRecords();
        } catch (final DiskFullException e) {
            // The whole segments are gone, and the rest goes with the next deletion.
        }
    }

    /** Also lets the destinations that an application starts one after the other begin with the same message. */
    void postpone() {
        dueMs = nowMs() + INTERVAL.toMillis();
    }

    public long dropped() {
        return dropped.get();
    }

    private DiskFullException explained(DiskFullException e) {
        if (NoDescriptorException.explains(e)) {
            return e;
        }
        final String details = " full, and the message was not stored: directory=" + directory() + ", sizeBytes="
                + log.sizeBytes() + advice();
        return e instanceof SizeLimitException
                ? new SizeLimitException("the queue is" + details + ", or raise bytesMax")
                : new DiskFullException("the disk of the queue is" + details + ", or free space on the disk", e);
    }

    private String advice() {
        final Map.Entry<String, Long> slowest = slowest().orElse(null);
        if (slowest == null) {
            return "; start a relay";
        }
        final Map<String, Long> positions = log.positions().all();
        if (positions.containsKey(LogPositions.FORGOTTEN_READERS)) {
            return "; a salvage has lost positions, so start every relay and then remove the destination "
                    + LogPositions.FORGOTTEN_READERS;
        }
        return ", slowestDestination=" + slowest.getKey() + ", backlog="
                + (log.logEndOffset() - Math.max(slowest.getValue(), log.logStartOffset()))
                + "; start its relay or look at its last failure"
                + (positions.size() > 1 ? ", or remove it and lose its backlog" : "");
    }

    private Path directory() {
        return context.files().directory().resolveSibling("");
    }

    private long nowMs() {
        return context.storeClock().nowMs();
    }
}
