package io.tidemark.pipeline;

import com.lmax.disruptor.InsufficientCapacityException;
import com.lmax.disruptor.RingBuffer;
import java.util.concurrent.atomic.AtomicLong;

/** The ring through which other threads reach a lane: embedded clients, the conductor, sync and maintenance. */
final class LaneRing {
    private final RingBuffer<ReplicationEvent> ring;
    private final LaneWaker waker;
    private final StagedRing stages;
    private final AtomicLong moves = new AtomicLong();
    private volatile boolean stopped;

    /**
     * Creates an empty ring.
     *
     * @param size number of slots, a power of two
     * @param waker called after each publish
     */
    LaneRing(int size, LaneWaker waker) {
        this.waker = waker;
        ring = RingBuffer.createMultiProducer(ReplicationEvent::new, size, waker);
        stages = new StagedRing(ring);
    }

    /**
     * Claims a slot; the ring must be told by {@link #publish} in any case.
     *
     * @return sequence of the slot
     * @throws InsufficientCapacityException if the ring is full
     */
    long tryNext() throws InsufficientCapacityException {
        return ring.tryNext();
    }

    /**
     * The event in a slot.
     *
     * @param sequence as claimed
     * @return the event, owned by the claimer until it is published
     */
    ReplicationEvent get(long sequence) {
        return ring.get(sequence);
    }

    /**
     * Publishes a slot; the ring then calls the waker.
     *
     * @param sequence as claimed
     */
    void publish(long sequence) {
        ring.publish(sequence);
    }

    StagedRing stages() {
        return stages;
    }

    /** Clients may fill only half of the ring, so that they cannot hold up a leadership change or an fsync result. */
    boolean hasRoomForClients() {
        return ring.hasAvailableCapacity(ring.getBufferSize() / 2 + 1);
    }

    /** Shows others that the lane moves. Lane's thread, in each duty cycle. */
    void moved() {
        moves.lazySet(moves.getPlain() + 1);
    }

    /**
     * How often the lane has moved. Any thread.
     *
     * @return a number that stands still while the lane does
     */
    long moves() {
        return moves.get();
    }

    /** Takes no more events, and wakes the lane. Any thread. */
    void stop() {
        stopped = true;
        waker.wakeUp();
    }

    /**
     * Whether events are taken no more. Any thread.
     *
     * @return true after {@link #stop}
     */
    boolean isStopped() {
        return stopped;
    }

    /**
     * What wakes the lane.
     *
     * @return the waker
     */
    LaneWaker waker() {
        return waker;
    }
}
