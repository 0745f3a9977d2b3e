package io.tidemark.log.io;

import static org.junit.jupiter.api.Assertions.fail;

import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/** Adds up the work of a repeated operation, and compares its average with limits. Not thread-safe. */
public final class Work {
    /** All calls to the file system and its open files. */
    public static final String FILE_CALLS = "file calls";
    /** The file calls that flush a file, a range or a directory. */
    public static final String FSYNCS = "fsyncs";

    public static final String WRITES = "file.write";
    public static final String MAPPINGS = "file.map";

    private final String operation;
    private final Map<String, Long> totals = new TreeMap<>();
    private long operations;

    /** Takes the name of the operation, for messages. */
    public Work(String operation) {
        this.operation = operation;
    }

    /** Returns a disk's counters: one for each method, {@link #FILE_CALLS} and {@link #FSYNCS}. */
    public static Map<String, Long> countersOf(CountingFileSystem disk) {
        final Map<String, Long> counters = new TreeMap<>();
        disk.calls().forEach((method, count) -> {
            counters.put("file." + method, count);
            counters.merge(FILE_CALLS, count, Long::sum);
            if (method.startsWith("force") || method.startsWith("sync")) {
                counters.merge(FSYNCS, count, Long::sum);
            }
        });
        return counters;
    }

    /** Runs an action that performs a number of operations, and adds how much the counters rise meanwhile. */
    public Work count(Supplier<Map<String, Long>> counters, int operationCount, Runnable action) {
        final Map<String, Long> before = counters.get();
        action.run();
        counters.get().forEach((kind, count) -> add(kind, count - before.getOrDefault(kind, 0L)));
        operations += operationCount;
        return this;
    }

    /** Adds work that belongs to the operations already counted. */
    public void add(String kind, long count) {
        totals.merge(kind, count, Long::sum);
    }

    /**
     * Fails if the average is above the limit. Also fails if the limit is 1 or more and nothing was counted, because
     * the counter may then have lost its connection to the product.
     */
    public Work assertAtMost(String kind, double limit) {
        if (totals.getOrDefault(kind, 0L) == 0 && limit >= 1) {
            fail(describe(kind, limit, "Nothing was counted. Repair the counter, or lower the limit to 0."));
        }
        return assertNoneOrAtMost(kind, limit);
    }

    /** Like {@link #assertAtMost}, for work that the optimizing compiler may remove, such as an allocation. */
    public Work assertNoneOrAtMost(String kind, double limit) {
        if (average(totals.getOrDefault(kind, 0L)) > limit) {
            fail(describe(kind, limit, "Remove the added work. Raise the limit only with a reason in the commit."));
        }
        return this;
    }

    private String describe(String kind, double limit, String advice) {
        return String.format(
                Locale.ROOT,
                "%s: %s=%.3f, limit=%s. %s%nAverages of %d operations:%n%s",
                operation,
                kind,
                average(totals.getOrDefault(kind, 0L)),
                limit,
                advice,
                operations,
                totals.entrySet().stream()
                        .filter(entry -> entry.getValue() != 0)
                        .map(entry ->
                                String.format(Locale.ROOT, "  %s=%.3f%n", entry.getKey(), average(entry.getValue())))
                        .collect(Collectors.joining()));
    }

    private double average(long total) {
        return (double) total / operations;
    }
}
