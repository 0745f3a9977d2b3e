package io.tidemark.client.internal.producer;

import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/** Passes the queues that have got their first batch to the sender. Client thread only, except for {@link #add}. */
final class ListedQueues {
    /** A stack linked through the queues, so that a send allocates no node. */
    private final AtomicReference<@Nullable PartitionQueue> stack = new AtomicReference<>();

    /** Queues that were taken off the stack. A field, so that a failed allocation loses none. */
    private @Nullable PartitionQueue arriving;

    /** Notes that a queue has a new batch, and returns whether it was idle before. Thread-safe. */
    boolean add(PartitionQueue queue) {
        if (!queue.list()) {
            return false;
        }
        PartitionQueue top;
        do {
            top = stack.get();
            queue.nextListed = top;
        } while (!stack.compareAndSet(top, queue));
        return true;
    }

    boolean isEmpty() {
        return arriving == null && stack.get() == null;
    }

    /** Appends the queues in the order of their arrival, and gives them the mark of the metadata. */
    void moveTo(List<PartitionQueue> active, long metadataMark) {
        if (arriving == null && stack.get() != null) {
            arriving = stack.getAndSet(null);
        }
        final int end = active.size();
        while (arriving != null) {
            active.add(end, arriving);
            arriving.metadataMark = metadataMark;
            arriving = arriving.nextListed;
        }
    }
}
