package io.tidemark.fetch;

import io.tidemark.log.replica.shared.TransactionSpans;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A lane's cache of what {@link MarkerSearch} has found, with about one result for each reader that needs one. The
 * results in use share the capacity evenly. A reader with a smaller share searches more often. Owned by the lane.
 */
final class SearchResults {
    /** The capacity, in spans of about 40 bytes, for each transaction that the lane may have open. */
    private static final int SPANS_PER_OPEN_TRANSACTION = 8;

    private static final int CAPACITY_MIN = 4096;
    private static final int SHARE_MIN = 16;

    /** What a result counts as without its spans. */
    private static final int OVERHEAD_SPANS = 16;

    private static final long IN_USE_NS = 2_000_000_000L;

    /** The long transactions of a log from an offset on. */
    static final class Result {
        final long fromOffset;
        TransactionSpans spans;
        private final Object history;
        private final long endOffset;

        /** The bounds of the last read of the reader that has searched. Others may use the result too. */
        private long readOffset;

        private long nextOffset;
        private long readNs;

        Result(Object history, long fromOffset, TransactionSpans spans) {
            this.history = history;
            this.fromOffset = fromOffset;
            this.spans = spans;
            readOffset = fromOffset;
            nextOffset = fromOffset;
            long end = fromOffset + 1;
            for (int span = 0; span < spans.size(); span++) {
                end = Math.max(end, spans.end(span));
            }
            endOffset = end;
        }

        private boolean belongsTo(long offset) {
            return offset == readOffset || offset == nextOffset;
        }

        /** Keeps the transaction that begins at the last read, for which the reader may be waiting. */
        private void shrink(int size) {
            TransactionSpans needed = spans.copy(spans.size(), span -> spans.end(span) > readOffset);
            int earlier = 0;
            while (earlier < needed.size() && needed.from(earlier) < readOffset) {
                earlier++;
            }
            int first = earlier + 1 - size;
            spans = needed.copy(size, span -> span >= first);
        }
    }

    private final Map<Object, List<Result>> byHistory = new HashMap<>();

    /** The least recently used is first. */
    private final Set<Result> results = new LinkedHashSet<>();

    private long usedSpans;

    /** Returns the newest result of the reader at an offset, or else the closest one of another reader. */
    @Nullable
    Result find(ServedPartition partition, long offset, long nowNs) {
        Result best = null;
        for (Result result : byHistory.getOrDefault(partition.history(), List.of())) {
            boolean isCloser = best == null || (!best.belongsTo(offset) && result.fromOffset >= best.fromOffset);
            if (result.belongsTo(offset) || (isCloser && result.fromOffset <= offset && offset < result.endOffset)) {
                best = result;
            }
        }
        if (best != null) {
            best.readNs = nowNs;
            results.remove(best);
            results.add(best);
        }
        return best;
    }

    /** Follows a result's reader, and drops the result once that reader has passed all its transactions. */
    void onRead(Result result, long offset, long nextOffset) {
        if (result.belongsTo(offset)) {
            result.readOffset = offset;
            result.nextOffset = nextOffset;
            if (nextOffset >= result.endOffset) {
                remove(result);
            }
        }
    }

    /** Returns how many spans the search for a read from an offset may keep. */
    int share(ServedPartition partition, long offset, long nowNs) {
        int readers = 1;
        long otherSpans = 0;
        for (Result result : results) {
            boolean isReplaced = result.history.equals(partition.history()) && result.belongsTo(offset);
            if (nowNs - result.readNs < IN_USE_NS && !isReplaced) {
                readers++;
                otherSpans += OVERHEAD_SPANS + result.spans.size();
            }
        }
        long capacity = capacity(partition);
        long even = capacity / Math.max(2, readers) - OVERHEAD_SPANS;
        // Many readers with few transactions leave room for one with many.
        return (int) Math.max(SHARE_MIN, Math.max(even, (capacity - otherSpans) / 2));
    }

    void add(ServedPartition partition, Result result, @Nullable Result previous, long nowNs) {
        if (previous != null && previous.belongsTo(result.fromOffset)) {
            remove(previous);
        }
        result.readNs = nowNs;
        results.add(result);
        usedSpans += OVERHEAD_SPANS + result.spans.size();
        byHistory.computeIfAbsent(result.history, key -> new ArrayList<>(1)).add(result);
        if (usedSpans > capacity(partition)) {
            makeRoom(capacity(partition), nowNs);
        }
    }

    /** Shrinks results in use instead of evicting them: readers that take turns would each evict the next one's. */
    private void makeRoom(long capacity, long nowNs) {
        for (Result result : List.copyOf(results)) {
            if (nowNs - result.readNs >= IN_USE_NS || results.size() > capacity / (OVERHEAD_SPANS + SHARE_MIN)) {
                remove(result);
            }
        }
        int even = (int) (capacity / results.size()) - OVERHEAD_SPANS;
        for (Result result : results) {
            if (usedSpans > capacity && result.spans.size() > even) {
                usedSpans -= result.spans.size();
                result.shrink(even);
                usedSpans += result.spans.size();
            }
        }
    }

    private void remove(Result result) {
        if (results.remove(result)) {
            usedSpans -= OVERHEAD_SPANS + result.spans.size();
        }
        byHistory.computeIfPresent(result.history, (key, list) -> list.remove(result) && list.isEmpty() ? null : list);
    }

    private static long capacity(ServedPartition partition) {
        return Math.max(CAPACITY_MIN, SPANS_PER_OPEN_TRANSACTION * partition.openTransactionsMax());
    }
}
