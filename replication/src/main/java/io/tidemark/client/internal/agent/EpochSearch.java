package io.tidemark.client.internal.agent;

import io.tidemark.client.internal.support.Deadlines;
import io.tidemark.log.TopicPartition;
import java.util.concurrent.CompletableFuture;

/**
 * Asks a leader for the epoch of the record before an offset, so that a position that was not reached by reading can
 * reveal lost records too. The leader reports where an epoch ends, so this is a binary search. Client thread only.
 */
public final class EpochSearch {
    /** Short, because callers can continue without the result. */
    public static final long TIMEOUT_NS = 2_000_000_000L;

    private final ClientAgent.Context context;
    private final TopicPartition name;
    private final long offset;
    private final long deadlineNs;

    private EpochSearch(ClientAgent.Context context, TopicPartition name, long offset) {
        this.context = context;
        this.name = name;
        this.offset = offset;
        this.deadlineNs = Deadlines.after(context.clock().nanoTime(), Math.min(TIMEOUT_NS, context.requestTimeoutNs()));
    }

    /** Never fails: the result is -1 if the log has no such record, or the leader is unavailable or too old. */
    public static CompletableFuture<Integer> epochBefore(
            ClientAgent.Context context, TopicPartition name, long offset) {
        if (offset <= 0) {
            return CompletableFuture.completedFuture(OffsetsCall.NO_EPOCH);
        }
        final EpochSearch search = new EpochSearch(context, name, offset);
        return search.endOf(Integer.MAX_VALUE)
                .thenCompose(log -> offset <= log.start() || offset > log.end()
                        ? CompletableFuture.completedFuture(OffsetsCall.NO_EPOCH)
                        : search.between(OffsetsCall.NO_EPOCH, log.foundEpoch()))
                .exceptionally(failure -> OffsetsCall.NO_EPOCH);
    }

    /** Epoch {@code low} ends before the offset, and epoch {@code high} does not. */
    private CompletableFuture<Integer> between(int low, int high) {
        if (high <= low + 1) {
            return CompletableFuture.completedFuture(high);
        }
        final int middle = (low + high) >>> 1;
        return endOf(middle)
                .thenCompose(log -> log.found() != null && log.found().offset() >= offset
                        ? between(low, Math.min(middle, log.foundEpoch()))
                        : between(middle, high));
    }

    private CompletableFuture<OffsetsCall.Offsets> endOf(int epoch) {
        return context.calls()
                .add(new OffsetsCall(name, OffsetsCall.NO_TIMESTAMP, epoch, context.metadata(), deadlineNs))
                .result();
    }
}
