package io.tidemark.pipeline.progress;

import io.tidemark.log.StorageException;
import io.tidemark.log.io.NoDescriptorException;
import io.tidemark.log.thread.BoundedQueue;
import io.tidemark.log.thread.Runner;
import io.tidemark.metrics.internal.LatencyRecorder;
import io.tidemark.pipeline.ring.LaneProxy;
import io.tidemark.pipeline.state.LanePartition;
import io.tidemark.pipeline.state.Truncation;
import java.util.LinkedList;
import java.util.Queue;
import java.util.concurrent.atomic.AtomicLong;
import org.agrona.concurrent.Agent;
import org.agrona.concurrent.NanoClock;
import org.jspecify.annotations.Nullable;

/**
 * Fsyncs one lane's logs in turn. Each fsync covers everything appended so far, so a slower disk yields larger group
 * commits.
 *
 * <p>A request for a partition with a {@link Truncation} runs that instead. One reply of a new leader can cause
 * hundreds, so they take turns with the fsyncs for which acknowledgements wait. Each starts only after the lane
 * has handled the reply to the previous one, so a lane that changes many roles waits for at most one.
 *
 * <p>Every {@link #offer} is completed by one event in the lane's ring. The agent pauses while the ring is full.
 *
 * <p><b>Threading:</b> {@link #doWork} blocks on the disk and needs its own thread. The lane's thread calls {@link
 * #offer} and {@link #wake}; any thread may call the methods for stall detection.
 */
public final class SyncAgent implements Agent {
    /** Further requests wait in {@link SyncRequests}. */
    static final int QUEUE_MAX = 1024;

    private static final int FSYNCS_PER_CYCLE = 64;

    /** About what a truncation takes itself, so that both kinds of work get half of the time. */
    private static final int FSYNCS_PER_TRUNCATION = 8;

    private final String name;
    private final LaneProxy lane;
    private final NanoClock clock;
    private final LatencyRecorder latency = new LatencyRecorder();
    private final BoundedQueue<LanePartition> queue = new BoundedQueue<>(QUEUE_MAX);
    /** Requests that found no free file descriptor. An ArrayDeque would lose them if it could not grow. */
    @SuppressWarnings("JdkObsolete")
    private final Queue<LanePartition> deferred = new LinkedList<>();

    @SuppressWarnings("JdkObsolete")
    private final Queue<LanePartition> truncating = new LinkedList<>();

    private final AtomicLong requests = new AtomicLong();
    private final AtomicLong replies = new AtomicLong();
    private final AtomicLong handledReplies = new AtomicLong();
    private volatile Runnable wakeUp = () -> {};
    private @Nullable LanePartition unfinished;
    private volatile @Nullable LanePartition completed;
    private volatile boolean isRetrying;
    private volatile boolean isWaitingForLane;
    /** The number of the reply to the last truncation. */
    private volatile long truncationReply;

    private @Nullable Throwable failure;

    public SyncAgent(String name, LaneProxy lane, NanoClock clock) {
        this.name = name;
        this.lane = lane;
        this.clock = clock;
    }

    /** Sets the thread-safe task that wakes this agent. Call before the agent runs. */
    public void wakeUp(Runnable task) {
        wakeUp = task;
    }

    @Override
    public String roleName() {
        return name;
    }

    /** Requests an fsync, or returns false if the queue is full. At most one per partition may be in flight. */
    boolean offer(LanePartition partition) {
        if (!queue.offer(partition)) {
            return false;
        }
        // Single writer.
        requests.lazySet(requests.getPlain() + 1);
        return true;
    }

    /** Returns the number of completed requests, for stall detection. */
    public long replies() {
        return replies.get();
    }

    /** Returns whether a request is in flight, unless the agent itself waits for the lane. */
    public boolean isAwaited() {
        return requests.get() != replies.get() && completed == null && !isWaitingForLane;
    }

    /** Returns whether a request waits for a file descriptor. */
    public boolean isRetrying() {
        return isRetrying;
    }

    public LatencyRecorder latency() {
        return latency;
    }

    void onReplyHandled() {
        if (handledReplies.incrementAndGet() == truncationReply) {
            wake();
        }
    }

    void wake() {
        wakeUp.run();
    }

    @Override
    public int doWork() {
        try {
            return fsyncQueued();
        } catch (OutOfMemoryError shortage) {
            // An fsync can be repeated unless it has failed, and then the log reports that.
            Runner.pause();
            return 0;
        }
    }

    private int fsyncQueued() {
        int work = 0;
        isRetrying = !deferred.isEmpty();
        // Retries do not count as work, so that the thread idles between them.
        if (unfinished != null) {
            fsync(unfinished);
        }
        for (int left = deferred.size(); left > 0 && publishResult(); left--) {
            fsync(deferred.remove());
        }
        while (publishResult() && work < (truncating.isEmpty() ? FSYNCS_PER_CYCLE : FSYNCS_PER_TRUNCATION)) {
            LanePartition next = queue.poll();
            if (next == null) {
                break;
            }
            work += next.append.truncation() == null ? 1 : 0;
            fsync(next);
        }
        isWaitingForLane = handledReplies.get() < truncationReply;
        if (publishResult() && !truncating.isEmpty() && !isWaitingForLane) {
            truncate(truncating.remove());
            publishResult();
            work++;
        }
        return work;
    }

    private void truncate(LanePartition partition) {
        // A change of the role may have ended it.
        Truncation truncation = partition.append.truncation();
        if (truncation != null) {
            truncation.run();
            truncationReply = replies.get() + 1;
        }
        completed = partition;
    }

    private void fsync(LanePartition partition) {
        unfinished = partition;
        failure = null;
        isWaitingForLane = false;
        if (partition.append.truncation() != null) {
            truncating.add(partition);
            unfinished = null;
            return;
        }
        try {
            boolean isDirty = partition.log.flushedOffset() < partition.log.logEndOffset();
            long startNs = clock.nanoTime();
            partition.log.flush();
            if (isDirty) {
                latency.record(clock.nanoTime() - startNs);
            }
        } catch (StorageException | IllegalStateException | InternalError e) {
            if (NoDescriptorException.explains(e) && !partition.log.isFailed()) {
                deferred.add(partition);
                unfinished = null;
                return;
            }
            // The log failed, was closed, or hit a mapped-memory fault, so nothing may be acknowledged.
            failure = e;
        }
        completed = partition;
        unfinished = null;
    }

    /** Returns false if the lane's ring is full. */
    private boolean publishResult() {
        LanePartition partition = completed;
        if (partition == null) {
            return true;
        }
        if (!lane.flushed(partition, failure)) {
            return false;
        }
        completed = null;
        failure = null;
        // Single writer.
        replies.lazySet(replies.getPlain() + 1);
        return true;
    }
}
