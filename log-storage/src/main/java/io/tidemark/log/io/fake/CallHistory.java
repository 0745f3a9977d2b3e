package io.tidemark.log.io.fake;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Counts the calls to a file system by their kind, and lists them on request. Guarded by its owner. */
final class CallHistory<K> {
    long writtenBytes;
    long readBytes;
    long rangeForces;

    private final Map<K, Long> counts = new HashMap<>();
    private final List<String> trace = new ArrayList<>();
    private boolean isTracing;

    void add(long number, K kind, Path path) {
        counts.merge(kind, 1L, Long::sum);
        if (isTracing) {
            trace.add(number + " " + kind + " " + path.getFileName());
        }
    }

    long count(K kind) {
        return counts.getOrDefault(kind, 0L);
    }

    void startTrace() {
        isTracing = true;
    }

    List<String> trace() {
        return List.copyOf(trace);
    }
}
