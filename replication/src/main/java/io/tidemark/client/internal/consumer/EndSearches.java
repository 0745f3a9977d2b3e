package io.tidemark.client.internal.consumer;

import io.tidemark.client.internal.agent.ClientAgent;
import io.tidemark.client.internal.agent.EpochSearch;
import io.tidemark.client.internal.support.Deadlines;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Starts partitions at an offset where no record can be read yet, so that only a lookup can provide an epoch. A search
 * counts as its partition's request in flight. Client thread only.
 */
final class EndSearches {
    private record Search(
            AssignedPartition partition, int generation, long offset, CompletableFuture<Integer> epoch, long dueNs) {}

    private final ClientAgent.Context context;
    private final ChunkQueue chunks;
    private final QuietPartitions quiet;
    private final List<Search> searches = new ArrayList<>();

    EndSearches(ClientAgent.Context context, ChunkQueue chunks, QuietPartitions quiet) {
        this.context = context;
        this.chunks = chunks;
        this.quiet = quiet;
    }

    boolean isEmpty() {
        return searches.isEmpty();
    }

    void start(AssignedPartition partition, long offset, long nowNs) {
        final int generation = partition.fetch.generation();
        final CompletableFuture<Integer> epoch = EpochSearch.epochBefore(context, partition.name(), offset);
        searches.add(
                new Search(partition, generation, offset, epoch, Deadlines.after(nowNs, 2 * EpochSearch.TIMEOUT_NS)));
        partition.fetch.onBegun();
    }

    /** A stage of a future that completes while the heap is full can be lost, so a search also has a deadline. */
    void tick(long nowNs) {
        for (int i = searches.size() - 1; i >= 0; i--) {
            final Search search = searches.get(i);
            if (search.epoch.isDone() || Deadlines.passed(nowNs, search.dueNs)) {
                finish(search);
                searches.remove(i);
            }
        }
    }

    private void finish(Search search) {
        final PartitionFetch fetch = search.partition.fetch;
        if (fetch.generation() == search.generation) {
            final int epoch = search.epoch.isCompletedExceptionally()
                    ? FetchedEpochs.NO_EPOCH
                    : search.epoch.getNow(FetchedEpochs.NO_EPOCH);
            fetch.startAtEnd(search.offset, epoch);
            chunks.signal();
        }
        quiet.visit(search.partition);
        fetch.onEnded(search.generation);
    }
}
