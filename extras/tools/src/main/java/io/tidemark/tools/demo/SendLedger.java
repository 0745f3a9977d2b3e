package io.tidemark.tools.demo;

import java.util.Arrays;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the partition, outcome and offset of each record, and the longest wait for an acknowledgement per partition.
 *
 * <p>The sender's thread calls {@link #onSend}; the client's thread calls {@link #onAcknowledged} and {@link
 * #onFailed}. Any thread may read the counts. Per-record data is stable once no records are in flight.
 */
final class SendLedger {
    /** The offset of a record that was acknowledged without one. */
    static final long UNKNOWN_OFFSET = -1;

    private static final long NOT_ACKNOWLEDGED = -2;

    private final int producerCount;
    private final byte[] partitions;
    private final long[] offsets;
    private final AtomicIntegerArray inFlight;
    private final AtomicInteger sent = new AtomicInteger();
    private final AtomicInteger acknowledged = new AtomicInteger();
    private final AtomicInteger failed = new AtomicInteger();
    private final AtomicReference<@Nullable Throwable> firstFailure = new AtomicReference<>();
    private final Gap[] gaps;

    /** The wait time of one partition, updated by both threads. */
    private static final class Gap {
        private int awaited;
        private long sinceNs;
        private long lastNs;
        private long longestNs;
        private long recentNs;
        private boolean isAbandoned;

        synchronized void onSend(long nowNs) {
            if (awaited++ == 0 && !isAbandoned) {
                sinceNs = nowNs;
            }
        }

        /** The gap stays open until the next outcome, even if no record is awaited meanwhile. */
        synchronized void onAbandoned() {
            awaited--;
            isAbandoned = true;
        }

        synchronized void onDone(long nowNs) {
            isAbandoned = false;
            awaited--;
            longestNs = Math.max(longestNs, nowNs - sinceNs);
            recentNs = Math.max(recentNs, nowNs - sinceNs);
            sinceNs = nowNs;
            lastNs = nowNs;
        }

        synchronized long takeRecentNs(long nowNs) {
            long taken = awaited > 0 ? Math.max(recentNs, nowNs - sinceNs) : recentNs;
            recentNs = 0;
            return taken;
        }

        synchronized long longestNs() {
            return longestNs;
        }

        synchronized long lastNs() {
            return lastNs;
        }
    }

    /** Supports up to 127 partitions. */
    SendLedger(int records, int partitionCount, int producerCount) {
        this.producerCount = producerCount;
        partitions = new byte[records];
        offsets = new long[records];
        Arrays.fill(offsets, NOT_ACKNOWLEDGED);
        inFlight = new AtomicIntegerArray(partitionCount);
        gaps = new Gap[partitionCount];
        Arrays.setAll(gaps, i -> new Gap());
    }

    /** Call before sending. Each producer must send its records in number order. */
    void onSend(int number, int partition, long nowNs) {
        partitions[number] = (byte) partition;
        inFlight.incrementAndGet(partition);
        sent.incrementAndGet();
        gaps[partition].onSend(nowNs);
    }

    void onAcknowledged(int number, long offset, long nowNs) {
        offsets[number] = offset < 0 ? UNKNOWN_OFFSET : offset;
        gaps[partitions[number]].onDone(nowNs);
        acknowledged.incrementAndGet();
        inFlight.decrementAndGet(partitions[number]);
    }

    void onFailed(int number, Throwable failure, long nowNs) {
        firstFailure.compareAndSet(null, failure);
        gaps[partitions[number]].onDone(nowNs);
        failed.incrementAndGet();
        inFlight.decrementAndGet(partitions[number]);
    }

    /** The producer of a record in flight was killed. The record may or may not be in the log. */
    void onInDoubt(int number) {
        gaps[partitions[number]].onAbandoned();
        inFlight.decrementAndGet(partitions[number]);
    }

    /** Returns how many records the run sends in total. */
    int total() {
        return offsets.length;
    }

    int producerCount() {
        return producerCount;
    }

    /** Returns which producer, from 0, sends a record. */
    int producer(int number) {
        return number % producerCount;
    }

    int sent() {
        return sent.get();
    }

    int acknowledged() {
        return acknowledged.get();
    }

    int failed() {
        return failed.get();
    }

    @Nullable
    Throwable firstFailure() {
        return firstFailure.get();
    }

    int inFlight(int partition) {
        return inFlight.get(partition);
    }

    int inFlight() {
        int sum = 0;
        for (int i = 0; i < inFlight.length(); i++) {
            sum += inFlight.get(i);
        }
        return sum;
    }

    int partitionCount() {
        return gaps.length;
    }

    /** Returns the longest time without an acknowledgement while records were in flight. */
    long longestGapNs(int partition) {
        return gaps[partition].longestNs();
    }

    /** Returns the longest gap in any partition since the previous call, including gaps that have not ended. */
    long takeRecentGapNs(long nowNs) {
        long longest = 0;
        for (Gap gap : gaps) {
            longest = Math.max(longest, gap.takeRecentNs(nowNs));
        }
        return longest;
    }

    /** Returns the time of the last acknowledgement, or 0 if there was none. */
    long lastAcknowledgedNs() {
        long last = gaps[0].lastNs();
        for (Gap gap : gaps) {
            last = gap.lastNs() - last > 0 ? gap.lastNs() : last;
        }
        return last;
    }

    boolean isAcknowledged(int number) {
        return offsets[number] != NOT_ACKNOWLEDGED;
    }

    /** Returns the acknowledged offset, or {@link #UNKNOWN_OFFSET}. */
    long offset(int number) {
        return offsets[number];
    }

    int partition(int number) {
        return partitions[number];
    }
}
