package io.tidemark.pipeline.ring;

import com.lmax.disruptor.InsufficientCapacityException;
import com.lmax.disruptor.RingBuffer;
import io.tidemark.pipeline.event.ReplicationEvent;
import java.util.concurrent.atomic.AtomicLong;

/** The ring through which other threads reach a lane: embedded clients, the conductor, sync and maintenance. */
public final class LaneRing {
    private final RingBuffer<ReplicationEvent> ring;
    private final LaneWaker waker;
    private final StagedRing stages;
    private final AtomicLong moves = new AtomicLong();
    private volatile boolean stopped;

    public LaneRing(int size, LaneWaker waker) {
        this.waker = waker;
        ring = RingBuffer.createMultiProducer(ReplicationEvent::new, size, waker);
        stages = new StagedRing(ring);
    }

    /** Claims a slot, which the caller owns and must always {@link #publish}. */
    long tryNext() throws InsufficientCapacityException {
        return ring.tryNext();
    }

    public ReplicationEvent get(long sequence) {
        return ring.get(sequence);
    }

    /** Publishes a slot and wakes the lane. */
    void publish(long sequence) {
        ring.publish(sequence);
    }

    /** Thread-safe. */
    public long usedSlots() {
        return ring.getBufferSize() - Math.max(0, ring.remainingCapacity());
    }

    public StagedRing stages() {
        return stages;
    }

    /** Clients may fill only half of the ring, so that they cannot delay a leadership change or an fsync result. */
    boolean hasRoomForClients() {
        return ring.hasAvailableCapacity(ring.getBufferSize() / 2 + 1);
    }

    /** Counts a duty cycle or an event. Lane's thread only. */
    public void moved() {
        moves.lazySet(moves.getPlain() + 1);
    }

    long moves() {
        return moves.get();
    }

    /** Rejects further events and wakes the lane. Thread-safe. */
    public void stop() {
        stopped = true;
        waker.wakeUp();
    }

    public boolean isStopped() {
        return stopped;
    }

    public LaneWaker waker() {
        return waker;
    }
}
