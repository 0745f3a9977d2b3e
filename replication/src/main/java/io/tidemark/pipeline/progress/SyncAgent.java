package io.tidemark.pipeline.progress;

import io.tidemark.log.StorageException;
import io.tidemark.log.io.NoDescriptorException;
import io.tidemark.log.thread.Runner;
import io.tidemark.pipeline.ring.LaneProxy;
import io.tidemark.pipeline.state.LanePartition;
import io.tidemark.pipeline.state.Truncation;
import org.agrona.concurrent.Agent;
import org.agrona.concurrent.NanoClock;
import org.jspecify.annotations.Nullable;

/**
 * Runs requests from a lane's {@link SyncQueue}, one at a time, and completes each with an event in the lane's ring.
 * An fsync covers everything that was appended to its log so far, so a slower disk yields larger group commits.
 *
 * <p>A request takes two duty cycles: one that runs it, and one that publishes its result and takes the next request.
 * The simulator can therefore complete the fsyncs of different agents in any order, and crash between both steps.
 *
 * <p><b>Threading:</b> {@link #doWork} blocks on the disk. Any thread may call the other methods.
 */
public final class SyncAgent implements Agent {
    private final String name;
    private final int number;
    private final SyncQueue queue;
    private final LaneProxy lane;
    private final NanoClock clock;

    /** The request that has yet to run. */
    private @Nullable LanePartition taken;
    /** The request whose result has yet to be published. */
    private @Nullable LanePartition completed;

    private @Nullable Throwable failure;
    private volatile long replies;
    private volatile boolean isRetrying;
    private volatile boolean isWaitingForLane;

    SyncAgent(String name, int number, SyncQueue queue, LaneProxy lane, NanoClock clock) {
        this.name = name;
        this.number = number;
        this.queue = queue;
        this.lane = lane;
        this.clock = clock;
    }

    @Override
    public String roleName() {
        return number == 0 ? name : name + "-" + number;
    }

    /** Returns the number of completed requests, for stall detection. */
    public long replies() {
        return replies;
    }

    /** Returns whether the agent was woken and has not run out of work. Its thread must then keep calling it. */
    public boolean isBusy() {
        return queue.isBusy(number);
    }

    /** Returns whether the agent is busy, unless it waits for room in the lane's ring. */
    public boolean isAwaited() {
        return isBusy() && !isWaitingForLane;
    }

    /** Returns whether its request waits for a file descriptor. */
    public boolean isRetrying() {
        return isRetrying;
    }

    @Override
    public int doWork() {
        try {
            if (taken != null) {
                return run(taken) ? 1 : 0;
            }
            if (!isBusy() || !publishResult()) {
                return 0;
            }
            taken = queue.take(number);
            return 1;
        } catch (OutOfMemoryError shortage) {
            // An fsync can be repeated unless it has failed, and then the log reports that.
            Runner.pause();
            return 0;
        }
    }

    /** Returns false if the request must be repeated. */
    private boolean run(LanePartition partition) {
        if (queue.isTruncating(partition)) {
            // A change of the role may have ended it.
            Truncation truncation = partition.append.truncation();
            if (truncation != null) {
                truncation.run();
            }
            queue.endTruncation();
        } else {
            isRetrying = !fsync(partition);
            if (isRetrying) {
                return false;
            }
            queue.endFsync(partition);
        }
        completed = partition;
        taken = null;
        return true;
    }

    /** Returns false if it has found no free file descriptor. */
    private boolean fsync(LanePartition partition) {
        try {
            boolean isDirty = partition.log.flushedOffset() < partition.log.logEndOffset();
            long startNs = clock.nanoTime();
            partition.log.flush();
            if (isDirty) {
                queue.recordFsync(clock.nanoTime() - startNs);
            }
        } catch (StorageException | IllegalStateException | InternalError e) {
            if (NoDescriptorException.explains(e) && !partition.log.isFailed()) {
                return false;
            }
            // The log failed, was closed, or hit a mapped-memory fault, so nothing may be acknowledged.
            failure = e;
        }
        return true;
    }

    /** Returns false if the lane's ring is full. */
    @SuppressWarnings("NonAtomicVolatileUpdate") // Single writer.
    private boolean publishResult() {
        if (completed == null) {
            return true;
        }
        isWaitingForLane = !lane.flushed(completed, failure);
        if (isWaitingForLane) {
            return false;
        }
        completed = null;
        failure = null;
        replies++;
        return true;
    }
}
