package io.tidemark.pipeline.progress;

import io.tidemark.pipeline.state.LanePartition;
import java.util.ArrayDeque;

/**
 * Buffers requests until the end of a batch, or until the {@link SyncQueue} has room. Each completed request starts a
 * batch, which sends more. Owned by the progress stage.
 *
 * <p>One reply of a new leader can cause hundreds of truncations. They are sent one at a time, so that they leave the
 * disk to the fsyncs for which acknowledgements wait. A batch that changes many roles also waits for at most one.
 *
 * <p>The fsyncs of replicas that are catching up take turns too. Each covers several MiB, so on a disk of 10 MB/s, 32
 * of them at once would delay every commit by more than 10 s, and the disk would count as stalled (R10).
 */
public final class SyncRequests {
    private final SyncQueue queue;
    private final ArrayDeque<LanePartition> fsyncs = new ArrayDeque<>();
    private final ArrayDeque<LanePartition> truncations = new ArrayDeque<>();
    private final ArrayDeque<LanePartition> catchUps = new ArrayDeque<>();

    public SyncRequests(SyncQueue queue) {
        this.queue = queue;
    }

    void add(LanePartition partition) {
        if (partition.followed.isTruncating()) {
            truncations.addLast(partition);
        } else if (partition.followed.isCatchingUp()) {
            catchUps.addLast(partition);
        } else {
            fsyncs.addLast(partition);
        }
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
        while (!catchUps.isEmpty() && queue.offerCatchUp(catchUps.getFirst())) {
            catchUps.removeFirst();
            isSent = true;
        }
        if (isSent) {
            queue.wakeNext();
        }
    }
}
