package io.tidemark.log.store;

import io.tidemark.log.CorruptLogException;
import io.tidemark.log.TopicPartition;
import io.tidemark.log.clean.ClosedSegments;
import io.tidemark.log.core.OpenLog;
import io.tidemark.log.segment.SegmentScrubber;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Rereads the segments once per interval, one chunk per cycle, to find corruption while other replicas still have the
 * data. A second, faster pass reads the last segments of each replica that was opened, because an open skips flushed
 * batches. Cached pages are read from memory. Maintenance thread only.
 */
public final class StoreScrubber {
    /** Avoids competing with startup. Capped at a tenth of the interval. */
    static final long START_DELAY_MS = TimeUnit.MINUTES.toMillis(10);

    private static final long MEASURE_INTERVAL_MS = TimeUnit.MINUTES.toMillis(1);
    private static final int SHORTEST_PART = 10;
    /** Limits catch-up reading after a pause. */
    private static final long BURST_MS = 1000;
    /** About 16 MiB/s, which leaves most of a slow disk to appends. */
    private static final int UNREAD_BYTES_PER_MS = 16 << 10;

    private static final long SEARCH_INTERVAL_MS = 1000;

    private final StoreBudgets budgets;
    private final long intervalMs;
    private final AtomicLong bytes = new AtomicLong();
    private final Pass regular = new Pass();
    private final Pass unread = new Pass();

    private int place;
    private @Nullable TopicPartition partition;
    private long nextOffset;
    /** The log end when the pass reached this log, which may grow faster than it is read. */
    private long endOffset;

    private boolean isPlaced;
    private long measureAtMs;
    private long searchAtMs;
    private long seenMs;

    private record Reading(ClosedSegments log, SegmentScrubber scrubber) {}

    /**
     * Creates an instance.
     *
     * @param interval in which everything is read once, 0 for never
     */
    public StoreScrubber(Duration interval, StoreBudgets budgets, long nowMs) {
        this.budgets = budgets;
        this.intervalMs = interval.toMillis();
        this.measureAtMs = nowMs + Math.min(START_DELAY_MS, intervalMs / SHORTEST_PART);
        this.searchAtMs = nowMs;
        this.seenMs = nowMs;
    }

    public long bytes() {
        return bytes.get();
    }

    /** Reads a piece, if it is time for one. Corruption is reported to the listener. */
    public int run(List<OpenLog> logs, long nowMs) {
        if (intervalMs == 0) {
            return 0;
        }
        if (nowMs - measureAtMs >= 0) {
            measure(logs, nowMs);
        }
        if (nowMs - searchAtMs >= 0) {
            searchAtMs = nowMs + SEARCH_INTERVAL_MS;
            unread.bytesPerMs = UNREAD_BYTES_PER_MS;
            for (int i = 0; i < logs.size(); i++) {
                logs.get(i).closedSegments().repeatReport();
            }
        }
        if (regular.needsSegment()) {
            regular.begin(next(logs));
        }
        if (unread.needsSegment()) {
            unread.begin(nextUnread(logs));
        }
        final long elapsedMs = nowMs - seenMs;
        seenMs = nowMs;
        return regular.read(elapsedMs) + unread.read(elapsedMs);
    }

    private void measure(List<OpenLog> logs, long nowMs) {
        measureAtMs = nowMs + Math.min(MEASURE_INTERVAL_MS, intervalMs / SHORTEST_PART);
        long sizeBytes = 0;
        for (int i = 0; i < logs.size(); i++) {
            sizeBytes += logs.get(i).closedSegments().sizeBytes();
        }
        regular.bytesPerMs = (double) sizeBytes / intervalMs;
        if (!isPlaced && sizeBytes > 0) {
            isPlaced = true;
            place(logs, new SplittableRandom(nowMs).nextLong(sizeBytes));
        }
    }

    /**
     * Begins anywhere, not at the first segment: processes that are restarted more often than once in an interval would
     * never get to the last ones.
     */
    private void place(List<OpenLog> logs, long position) {
        long left = position;
        for (place = 0; place < logs.size(); place++) {
            final ClosedSegments log = logs.get(place).closedSegments();
            final long size = log.sizeBytes();
            if (left < size) {
                enter(logs.get(place), log.baseOffsetAt(left));
                return;
            }
            left -= size;
        }
    }

    private void enter(OpenLog log, long fromOffset) {
        partition = log.partition();
        nextOffset = fromOffset;
        endOffset = log.owners().segments().view().endOffset();
    }

    /** The next segment of the same log or of one after it; null when there is none in all logs. */
    private @Nullable Reading next(List<OpenLog> logs) {
        // Visit the first log again at the end, for its earlier segments.
        for (int i = 0; !logs.isEmpty() && i <= logs.size(); i++) {
            place = place < logs.size() ? place : 0;
            final OpenLog log = logs.get(place);
            if (!log.partition().equals(partition)) {
                enter(log, 0);
            }
            final SegmentScrubber scrubber = log.closedSegments().scrub(nextOffset, endOffset);
            if (scrubber != null) {
                nextOffset = scrubber.segment().baseOffset() + 1;
                return new Reading(log.closedSegments(), scrubber);
            }
            place++;
            partition = null;
        }
        return null;
    }

    private @Nullable Reading nextUnread(List<OpenLog> logs) {
        if (unread.reading != null) {
            unread.reading.log.markRead(unread.reading.scrubber);
        }
        for (int i = 0; i < logs.size(); i++) {
            final SegmentScrubber scrubber = logs.get(i).closedSegments().scrubUnread();
            if (scrubber != null) {
                return new Reading(logs.get(i).closedSegments(), scrubber);
            }
        }
        return null;
    }

    /** Returns the longest pause between two runs that keeps the rate. */
    long pauseMaxMs() {
        final double bytesPerMs = Math.max(regular.bytesPerMs, unread.bytesPerMs);
        return bytesPerMs > 0 ? (long) (SegmentScrubber.PIECE_BYTES / bytesPerMs) : Long.MAX_VALUE;
    }

    /** Reads one segment after another at a rate. Without a segment, it is idle until the rate is set again. */
    private final class Pass {
        private @Nullable Reading reading;
        private boolean isFinished;
        private double bytesPerMs;
        private double creditBytes;

        boolean needsSegment() {
            return reading == null ? bytesPerMs > 0 : isFinished || !reading.log.holds(reading.scrubber.segment());
        }

        void begin(@Nullable Reading next) {
            reading = next;
            isFinished = false;
            bytesPerMs = next == null ? 0 : bytesPerMs;
        }

        int read(long elapsedMs) {
            final double most = Math.max(SegmentScrubber.PIECE_BYTES, bytesPerMs * BURST_MS);
            creditBytes = Math.min(creditBytes + bytesPerMs * elapsedMs, most);
            if (reading == null) {
                return 0;
            }
            final SegmentScrubber scrubber = reading.scrubber;
            // An empty segment has a cost too, or a pass over such segments would never pause.
            final int cost = Math.max(1, scrubber.nextBytes());
            if (cost > creditBytes && !scrubber.isInDoubt()) {
                return 0;
            }
            creditBytes -= cost;
            bytes.addAndGet(scrubber.nextBytes());
            try {
                final byte[] piece = budgets.takeScrubBuffer();
                final CorruptLogException corruption = scrubber.next(piece);
                budgets.giveBack(piece);
                if (corruption != null && reading.log.failUnlessDeleted(scrubber, corruption)) {
                    isFinished = true;
                } else if (scrubber.isAtSealedEnd()) {
                    reading.log.checkNoneMissing(scrubber.segment(), scrubber.nextOffset(), scrubber.endOffset());
                }
                isFinished |= scrubber.nextBytes() == 0;
            } catch (final IOException e) {
                // Not corruption (for example, no file descriptors). The next regular pass retries.
                isFinished = true;
            }
            return 1;
        }
    }
}
