package io.tidemark.tools.demo;

import io.tidemark.tools.system.Machine;
import io.tidemark.tools.system.Worker;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.IntConsumer;
import java.util.function.Supplier;

/**
 * Keeps records flowing while the demo changes the coordination store.
 *
 * @param sendUpTo continues the load, as {@link Workload#sendUpTo} does
 */
record PacedLoad(SendLedger sent, IntConsumer sendUpTo, Supplier<String> diagnostics) {
    static final Duration TIMEOUT = Duration.ofMinutes(3);

    /** A step uses half of its share of the records in this time. */
    private static final long HALF_SHARE_NS = TimeUnit.SECONDS.toNanos(10);

    /** Sends a tenth of the records, because the first ones wait for connections and a producer id. */
    int warmUp() {
        int count = sent.total() / 10;
        Machine.await(
                "the acknowledgement of the first records",
                Workload.ACKNOWLEDGE_TIMEOUT,
                () -> {
                    sendUpTo.accept(count);
                    return sent.sent() == count && sent.inFlight() == 0;
                },
                diagnostics);
        return count;
    }

    /** Sends less than a fifth of the records. Returns the longest wait for an acknowledgement, in milliseconds. */
    long during(String what, Runnable step) {
        int sentBefore = sent.sent();
        int share = sent.total() / 5;
        long startNs = Machine.nanoTime();
        sent.takeRecentGapNs(startNs);
        try (Worker worker = Worker.named("demo-step")) {
            Worker.Task<?> task = worker.run(step);
            Machine.await(
                    what,
                    TIMEOUT,
                    () -> {
                        // The rate falls, so that the share lasts however long the step takes.
                        double elapsedNs = (double) (Machine.nanoTime() - startNs);
                        sendUpTo.accept(sentBefore + (int) (share * elapsedNs / (elapsedNs + HALF_SHARE_NS)));
                        return task.isDone();
                    },
                    diagnostics);
            task.await(Duration.ZERO);
        }
        return TimeUnit.NANOSECONDS.toMillis(sent.takeRecentGapNs(Machine.nanoTime()));
    }
}
