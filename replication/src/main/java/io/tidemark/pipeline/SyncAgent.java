package io.tidemark.pipeline;

import io.tidemark.log.StorageException;
import java.util.concurrent.atomic.AtomicLong;
import org.agrona.concurrent.Agent;
import org.agrona.concurrent.OneToOneConcurrentArrayQueue;
import org.jspecify.annotations.Nullable;

/**
 * Forces the logs of one lane to the disk, one after the other. Everything that is appended to a log while others are
 * forced, or an earlier part of itself, goes with its next force: the slower the disk, the more records share one.
 *
 * <p>The lane asks by {@link #offer} and is answered by an event in its ring, once for each question. While the ring is
 * full nothing more is forced.
 *
 * <p><b>Threading:</b> {@link #doWork} a thread of its own, which waits for the disk; {@link #offer} and {@link #wake}
 * the lane's thread; {@link #replies} and {@link #isAwaited} any thread.
 */
public final class SyncAgent implements Agent {
    /** Most logs that wait for their force here; more wait in the lane. */
    static final int QUEUE_MAX = 1024;

    private static final int FORCES_PER_CYCLE = 64;

    private final String name;
    private final LaneProxy lane;
    private final OneToOneConcurrentArrayQueue<LanePartition> queue = new OneToOneConcurrentArrayQueue<>(QUEUE_MAX);
    private final AtomicLong questions = new AtomicLong();
    private final AtomicLong replies = new AtomicLong();
    private volatile Runnable wakeUp = () -> {};
    private @Nullable LanePartition forced;
    private @Nullable Throwable failure;

    /**
     * Makes the agent; nothing is forced before it runs.
     *
     * @param name of the agent
     * @param lane is told what was forced
     */
    SyncAgent(String name, LaneProxy lane) {
        this.name = name;
        this.lane = lane;
    }

    /**
     * Sets how the agent is woken when something is to be forced. Any thread, before the agent runs.
     *
     * @param task may be run by any thread
     */
    public void wakeUp(Runnable task) {
        wakeUp = task;
    }

    @Override
    public String roleName() {
        return name;
    }

    /**
     * Asks for a force of everything that is in a log now. Lane's thread.
     *
     * @param partition whose log it is; not asked for again before its answer
     * @return false if there is no room
     */
    boolean offer(LanePartition partition) {
        if (!queue.offer(partition)) {
            return false;
        }
        // One writer.
        questions.lazySet(questions.getPlain() + 1);
        return true;
    }

    /**
     * How often it has answered the lane.
     *
     * @return a number that stands still while the disk does
     */
    public long replies() {
        return replies.get();
    }

    /**
     * Whether the lane waits for an answer.
     *
     * @return false if there is nothing to force
     */
    public boolean isAwaited() {
        return questions.get() != replies.get();
    }

    /** Wakes the agent after {@link #offer}. Lane's thread. */
    void wake() {
        wakeUp.run();
    }

    @Override
    public int doWork() {
        int work = 0;
        while (tell() && work < FORCES_PER_CYCLE) {
            LanePartition next = queue.poll();
            if (next == null) {
                break;
            }
            force(next);
            work++;
        }
        return work;
    }

    private void force(LanePartition partition) {
        failure = null;
        try {
            partition.log.flush();
        } catch (StorageException | IllegalStateException | InternalError e) {
            // The log failed, was closed, or lies on pages that cannot be had: nothing of it may be promised.
            failure = e;
        }
        forced = partition;
    }

    /** Answers the lane; false if it has no room. */
    private boolean tell() {
        LanePartition replied = forced;
        if (replied == null) {
            return true;
        }
        if (!lane.flushed(replied, failure)) {
            return false;
        }
        forced = null;
        failure = null;
        // One writer.
        replies.lazySet(replies.getPlain() + 1);
        return true;
    }
}
