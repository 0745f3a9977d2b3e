package io.tidemark.pipeline.ring;

import com.lmax.disruptor.EventPoller;
import com.lmax.disruptor.RingBuffer;
import com.lmax.disruptor.Sequence;
import io.tidemark.pipeline.event.ReplicationEvent;

/**
 * The three stages as consumers of one Disruptor ring. Each stage is gated on the one before it, and the ring's
 * producers on the last. Polled by the lane's thread.
 */
public final class StagedRing {
    private final EventPoller<ReplicationEvent> append;
    private final EventPoller<ReplicationEvent> progress;
    private final EventPoller<ReplicationEvent> completion;

    StagedRing(RingBuffer<ReplicationEvent> ring) {
        append = ring.newPoller();
        progress = ring.newPoller(append.getSequence());
        completion = ring.newPoller(progress.getSequence());
        ring.addGatingSequences(completion.getSequence());
    }

    /**
     * Runs one batch of published events through all stages. The append handler ends the batch by returning false.
     *
     * @return false if nothing was published
     */
    public boolean poll(
            EventPoller.Handler<ReplicationEvent> onAppend,
            EventPoller.Handler<ReplicationEvent> onProgress,
            EventPoller.Handler<ReplicationEvent> onCompletion)
            throws Exception {
        if (append.poll(onAppend) != EventPoller.PollState.PROCESSING) {
            return false;
        }
        catchUp(progress, append.getSequence(), onProgress);
        catchUp(completion, progress.getSequence(), onCompletion);
        return true;
    }

    private static void catchUp(
            EventPoller<ReplicationEvent> poller, Sequence target, EventPoller.Handler<ReplicationEvent> handler)
            throws Exception {
        while (poller.getSequence().get() < target.get()) {
            poller.poll(handler);
        }
    }
}
