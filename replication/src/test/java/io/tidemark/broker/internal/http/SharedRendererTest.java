package io.tidemark.broker.internal.http;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.transport.http.HttpReply;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class SharedRendererTest {
    private final ScheduledExecutorService worker = Executors.newSingleThreadScheduledExecutor();
    private final AtomicInteger renderings = new AtomicInteger();

    @AfterEach
    void stop() {
        worker.shutdownNow();
    }

    @Test
    void shouldRenderOnceForAllWaitingRequestsAndAgainForALaterOne() {
        Semaphore gate = new Semaphore(0);
        worker.execute(gate::acquireUninterruptibly);
        SharedRenderer renderer = new SharedRenderer(
                worker,
                () -> 0,
                () -> true,
                () -> HttpReply.of(200, "text/plain", "reply " + renderings.incrementAndGet()));
        List<CompletableFuture<HttpReply>> waiting = Stream.generate(
                        () -> renderer.request().toCompletableFuture())
                .limit(SharedRenderer.WAITING_MAX)
                .toList();
        boolean isNextRejected = renderer.request().toCompletableFuture().isDone();
        gate.release();

        assertTrue(isNextRejected);
        waiting.forEach(CompletableFuture::join);
        assertEquals(1, renderings.get());
        assertNotSame(
                waiting.get(0).join(), renderer.request().toCompletableFuture().join());
    }

    @Test
    void shouldReplyAndContinueAfterAFailure() {
        HttpReply good = HttpReply.of(200, "text/plain", "");
        SharedRenderer renderer = new SharedRenderer(worker, () -> 0, () -> true, () -> {
            if (renderings.incrementAndGet() == 1) {
                throw new IllegalStateException("injected");
            }
            return good;
        });

        assertNotSame(good, renderer.request().toCompletableFuture().join());
        assertSame(good, renderer.request().toCompletableFuture().join());
    }

    @Test
    void shouldStartAgainAfterTheWorkerLostItsTask() {
        AtomicLong nowNs = new AtomicLong();
        Thread caller = Thread.currentThread();
        CompletableFuture<Boolean> failed = new CompletableFuture<>();
        HttpReply good = HttpReply.of(200, "text/plain", "");
        SharedRenderer renderer = new SharedRenderer(
                worker,
                () -> {
                    if (Thread.currentThread() != caller && failed.complete(true)) {
                        throw new OutOfMemoryError("injected");
                    }
                    return nowNs.get();
                },
                () -> true,
                () -> good);
        var first = renderer.request().toCompletableFuture();
        failed.join();

        nowNs.addAndGet(11_000_000_000L);

        assertSame(good, renderer.request().toCompletableFuture().join());
        assertSame(good, first.join());
    }

    @Test
    void shouldRenderEvenIfTheDataIsNeverReady() {
        AtomicLong nowNs = new AtomicLong();
        HttpReply partial = HttpReply.of(200, "text/plain", "");
        SharedRenderer renderer = new SharedRenderer(
                worker,
                nowNs::get,
                () -> {
                    nowNs.addAndGet(1_000_000_000L);
                    return false;
                },
                () -> partial);

        assertSame(partial, renderer.request().toCompletableFuture().join());
        assertEquals(2_000_000_000L, nowNs.get());
    }
}
