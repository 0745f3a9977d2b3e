package io.tidemark.pipeline.ring;

import com.lmax.disruptor.EventPoller;
import com.lmax.disruptor.RingBuffer;
import com.lmax.disruptor.YieldingWaitStrategy;
import io.tidemark.pipeline.event.ReplicationEvent;

/**
 * The ring for events that a lane produces itself: requests and fetch replies from its sockets, its service's batches,
 * finished searches, and failures. Owned by the lane's thread.
 *
 * <p>It is separate from {@link LaneRing}, where the lane could have to wait for a free slot or for another thread to
 * publish an earlier one. Events refer to the transport's receive buffer, so each is drained as soon as it is
 * published, and this ring is never full.
 */
public final class SocketRing {
    private static final int SIZE = 2;

    // Pollers never wait; this strategy was chosen because signalling it costs nothing.
    private final RingBuffer<ReplicationEvent> ring =
            RingBuffer.createSingleProducer(ReplicationEvent::new, SIZE, new YieldingWaitStrategy());
    private final StagedRing stages = new StagedRing(ring);
    private final EventPoller.Handler<ReplicationEvent> onAppend;
    private final EventPoller.Handler<ReplicationEvent> onProgress;
    private final EventPoller.Handler<ReplicationEvent> onCompletion;

    public SocketRing(
            EventPoller.Handler<ReplicationEvent> onAppend,
            EventPoller.Handler<ReplicationEvent> onProgress,
            EventPoller.Handler<ReplicationEvent> onCompletion) {
        this.onAppend = onAppend;
        this.onProgress = onProgress;
        this.onCompletion = onCompletion;
    }

    /** The slot that {@link #publishAndDrain} publishes next. The caller fills it, and clears it afterwards. */
    public ReplicationEvent nextSlot() {
        return ring.get(ring.getCursor() + 1);
    }

    public void publishAndDrain() throws Exception {
        ring.publish(ring.tryNext());
        stages.poll(onAppend, onProgress, onCompletion);
    }
}
