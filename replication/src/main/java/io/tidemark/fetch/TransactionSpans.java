package io.tidemark.fetch;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A lane's cache of what {@link MarkerSearch} has found, so that each long transaction is searched once. It has a fixed
 * size of about 150 KiB. Owned by the lane.
 */
final class TransactionSpans {
    private static final int PRODUCERS_MAX = 512;

    /** For readers at different positions. */
    private static final int SPANS_PER_PRODUCER_MAX = 4;

    /** How the transaction of a span ended. */
    enum Outcome {
        COMMITTED,
        ABORTED,
        /** No marker lies in the span, and the search continues at its end. */
        UNKNOWN
    }

    /** The outcome of a producer's batches between two offsets. */
    record Span(long producerId, long fromOffset, long endOffset, Outcome outcome) {
        boolean contains(long offset) {
            return offset >= fromOffset && offset < endOffset;
        }
    }

    private record Key(Object history, long producerId) {}

    private final Map<Key, List<Span>> spans = new LinkedHashMap<>(16, 0.75f, true);

    @Nullable
    Span find(Object history, long producerId, long offset) {
        for (Span span : spans.getOrDefault(new Key(history, producerId), List.of())) {
            if (span.contains(offset)) {
                return span;
            }
        }
        return null;
    }

    void add(Object history, Span span) {
        List<Span> known = spans.computeIfAbsent(new Key(history, span.producerId), key -> new ArrayList<>(1));
        known.removeIf(earlier -> span.contains(earlier.fromOffset));
        known.add(0, span);
        if (known.size() > SPANS_PER_PRODUCER_MAX) {
            known.remove(SPANS_PER_PRODUCER_MAX);
        }
        if (spans.size() > PRODUCERS_MAX) {
            spans.remove(spans.keySet().iterator().next());
        }
    }
}
