package io.tidemark.pipeline.progress;

import io.tidemark.pipeline.state.LanePartition;
import java.util.ArrayDeque;

/**
 * Buffers requests until the end of a batch, or until the {@link SyncQueue} has room. Each completed request starts a
 * batch, which sends more. Owned by the progress stage.
 *
 * <p>One reply of a new leader can cause hundreds of truncations. They are sent one at a time, so that they leave the
 * disk to the fsyncs for which acknowledgements wait. A batch that changes many roles also waits for at most one.
 */
public final class SyncRequests {
    private final SyncQueue queue;
    private final ArrayDeque<LanePartition> fsyncs = new ArrayDeque<>();
    private final ArrayDeque<LanePartition> truncations = new ArrayDeque<>();

    public SyncRequests(SyncQueue queue) {
        this.queue = queue;
    }

    void add(LanePartition partition) {
        (partition.followed.isTruncating() ? truncations : fsyncs).addLast(partition);
    }

    void send() {
        boolean isSent = false;
        if (!truncations.isEmpty() && queue.offerTruncation(truncations.getFirst())) {
            truncations.removeFirst();
            isSent = true;
        }
        while (!fsyncs.isEmpty() && queue.offer(fsyncs.getFirst())) {
            fsyncs.removeFirst();
            isSent = true;
        }
        if (isSent) {
            queue.wakeNext();
        }
    }
}
