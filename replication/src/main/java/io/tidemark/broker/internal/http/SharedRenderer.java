package io.tidemark.broker.internal.http;

import io.tidemark.transport.http.HttpReply;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.agrona.concurrent.NanoClock;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Renders one reply for all waiting requests, with a pause between renderings. The cost is therefore independent of
 * the request rate, and unlike with a cache, no reply is older than its request. Thread-safe.
 */
final class SharedRenderer {
    static final int WAITING_MAX = 256;

    private static final Logger LOG = LoggerFactory.getLogger(SharedRenderer.class);
    private static final long PAUSE_MIN_NS = TimeUnit.MILLISECONDS.toNanos(50);
    private static final long PAUSE_MAX_NS = TimeUnit.SECONDS.toNanos(2);
    private static final int PAUSE_PER_RENDER_TIME = 9;
    private static final long READY_WAIT_NS = TimeUnit.SECONDS.toNanos(2);
    private static final long RESTART_NS = TimeUnit.SECONDS.toNanos(10);

    private final ScheduledExecutorService worker;
    private final NanoClock clock;
    private final BooleanSupplier isReady;
    private final Supplier<HttpReply> content;
    private CompletableFuture<HttpReply> next = new CompletableFuture<>();
    private int waiting;
    private long startedNs;

    // Used by the worker only.
    private long pauseEndNs;
    private long failures;

    /** A rendering waits a short time for {@code isReady}, and then proceeds with the data that there is. */
    SharedRenderer(
            ScheduledExecutorService worker, NanoClock clock, BooleanSupplier isReady, Supplier<HttpReply> content) {
        this.worker = worker;
        this.clock = clock;
        this.isReady = isReady;
        this.content = content;
        this.pauseEndNs = clock.nanoTime();
    }

    synchronized CompletionStage<HttpReply> request() {
        long nowNs = clock.nanoTime();
        // A failed allocation can lose the task, and a second task does no harm.
        if (waiting == 0 || nowNs - startedNs > RESTART_NS) {
            worker.execute(() -> renderAfter(pauseEndNs - clock.nanoTime(), nowNs + READY_WAIT_NS));
            startedNs = nowNs;
        }
        if (waiting == WAITING_MAX) {
            return CompletableFuture.completedStage(HttpReply.error(503, "too many requests are waiting; try again"));
        }
        waiting++;
        return next;
    }

    private synchronized CompletableFuture<HttpReply> takeWaiting() {
        CompletableFuture<HttpReply> taken = next;
        next = new CompletableFuture<>();
        waiting = 0;
        return taken;
    }

    private void renderAfter(long delayNs, long readyByNs) {
        var unused = worker.schedule(
                () -> {
                    boolean mustWait = false;
                    try {
                        mustWait = clock.nanoTime() - readyByNs < 0 && !isReady.getAsBoolean();
                    } catch (RuntimeException | Error e) {
                        report(e);
                    }
                    if (mustWait) {
                        renderAfter(PAUSE_MIN_NS, readyByNs);
                    } else {
                        render();
                    }
                },
                delayNs,
                TimeUnit.NANOSECONDS);
    }

    private void render() {
        CompletableFuture<HttpReply> reply = takeWaiting();
        long startNs = clock.nanoTime();
        try {
            reply.complete(content.get());
        } catch (RuntimeException | Error e) {
            reply.complete(HttpReply.error(500, "internal error; see the broker's log"));
            report(e);
        }
        long endNs = clock.nanoTime();
        pauseEndNs = endNs + Math.max(PAUSE_MIN_NS, Math.min(PAUSE_MAX_NS, (endNs - startNs) * PAUSE_PER_RENDER_TIME));
    }

    private void report(Throwable failure) {
        if (Long.bitCount(++failures) == 1) {
            LOG.warn("Cannot render an HTTP reply: times={}", failures, failure);
        }
    }
}
