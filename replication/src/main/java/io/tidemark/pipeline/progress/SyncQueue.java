package io.tidemark.pipeline.progress;

import io.tidemark.log.thread.BoundedQueue;
import io.tidemark.metrics.internal.LatencyRecorder;
import io.tidemark.pipeline.ring.LaneProxy;
import io.tidemark.pipeline.state.LanePartition;
import io.tidemark.pipeline.state.Truncation;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import org.agrona.concurrent.NanoClock;
import org.jspecify.annotations.Nullable;

/**
 * Hands one lane's requests to its {@link SyncAgent}s, which fsync different logs at the same time. If 24 logs took
 * turns on a disk that needs 150 ms for an fsync, each write would wait for several seconds.
 *
 * <p>The lane wakes one agent. An agent that takes a request and sees further ones wakes the next, always the idle one
 * with the lowest number. A quiet lane therefore uses only the first agent. Thread-safe, and does not allocate.
 */
public final class SyncQueue {
    /** Further requests wait in {@link SyncRequests}. */
    static final int QUEUE_MAX = 1024;

    /** One for each bit of {@link #busy}. */
    static final int AGENTS = Integer.SIZE;

    /** How many fsyncs for catch-ups a broker runs at once. Fewer leave a disk of 125 MB/s partly idle. */
    private static final int CATCH_UPS_MAX = 4;

    private final BoundedQueue<LanePartition> requests = new BoundedQueue<>(QUEUE_MAX);
    /** Raised after a request is in the queue, so it can be -1 for a moment. */
    private final AtomicInteger queued = new AtomicInteger();
    /** Has a bit for each agent that was woken, and has not found the queue empty since. */
    private final AtomicInteger busy = new AtomicInteger();

    private final LatencyRecorder latency = new LatencyRecorder();
    private final List<SyncAgent> agents;
    private volatile IntPredicate wakeUp = number -> number == 0;
    /** The partition whose request is for its {@link Truncation}. Set by the lane, and cleared by the agent. */
    private volatile @Nullable LanePartition truncating;
    /** The partitions whose requests are for a catch-up. Set by the lane, and cleared by the agents. */
    private final AtomicReferenceArray<@Nullable LanePartition> catchingUp = new AtomicReferenceArray<>(CATCH_UPS_MAX);
    /** How many of those places this lane uses. */
    private volatile int catchUpTurns = CATCH_UPS_MAX;

    public SyncQueue(String name, LaneProxy lane, NanoClock clock) {
        agents = IntStream.range(0, AGENTS)
                .mapToObj(number -> new SyncAgent(name, number, this, lane, clock))
                .toList();
    }

    /** Returns the agents by their numbers. Each blocks on the disk, and so needs a thread while it is busy. */
    public List<SyncAgent> agents() {
        return agents;
    }

    /**
     * Sets the thread-safe task that wakes the agent with a given number. It returns false if it cannot run that agent
     * now, which must never be so for the first one. Call before the lane runs.
     */
    public void wakeUp(IntPredicate task) {
        wakeUp = task;
    }

    /** Divides the turns for catch-ups among so many lanes, with at least one each. Call before the lane runs. */
    public void shareDiskAmong(int lanes) {
        catchUpTurns = (CATCH_UPS_MAX + lanes - 1) / lanes;
    }

    public LatencyRecorder latency() {
        return latency;
    }

    /** Requests an fsync, or returns false if the queue is full. At most one per partition may be in flight. */
    boolean offer(LanePartition partition) {
        if (!requests.offer(partition)) {
            return false;
        }
        queued.incrementAndGet();
        return true;
    }

    /** Like {@link #offer}, for the partition's truncation. Also returns false until the previous one has ended. */
    boolean offerTruncation(LanePartition partition) {
        if (truncating != null) {
            return false;
        }
        truncating = partition;
        if (offer(partition)) {
            return true;
        }
        truncating = null;
        return false;
    }

    /** Like {@link #offer}, for a replica that is catching up. Also returns false while enough others have a turn. */
    boolean offerCatchUp(LanePartition partition) {
        for (int i = 0; i < catchUpTurns; i++) {
            if (catchingUp.compareAndSet(i, null, partition)) {
                if (offer(partition)) {
                    return true;
                }
                catchingUp.set(i, null);
                return false;
            }
        }
        return false;
    }

    /** Wakes an idle agent if a request waits. Without one, the request is left to a busy agent. */
    void wakeNext() {
        for (int before = busy.get(); before != -1 && queued.get() > 0; before = busy.get()) {
            int number = Integer.numberOfTrailingZeros(~before);
            if (busy.compareAndSet(before, before | 1 << number)) {
                if (!wakeUp.test(number)) {
                    markIdle(number);
                }
                return;
            }
        }
    }

    /** Returns the oldest request, or else makes the agent idle. */
    @Nullable
    LanePartition take(int number) {
        LanePartition next = requests.poll();
        if (next == null) {
            markIdle(number);
        } else {
            queued.decrementAndGet();
        }
        // Also after an empty poll, because the lane may have offered a request while this agent still counted as busy.
        wakeNext();
        return next;
    }

    private void markIdle(int number) {
        int before;
        do {
            before = busy.get();
        } while (!busy.compareAndSet(before, before & ~(1 << number)));
    }

    boolean isBusy(int number) {
        return (busy.get() & 1 << number) != 0;
    }

    boolean isTruncating(LanePartition partition) {
        return truncating == partition;
    }

    void endTruncation() {
        truncating = null;
    }

    /** Ends the partition's turn, if its fsync was for a catch-up. */
    void endFsync(LanePartition partition) {
        for (int i = 0; i < CATCH_UPS_MAX; i++) {
            catchingUp.compareAndSet(i, partition, null);
        }
    }

    /** The monitor makes the agents the one writer that the recorder allows. */
    synchronized void recordFsync(long durationNs) {
        latency.record(durationNs);
    }
}
