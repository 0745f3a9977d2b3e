package io.tidemark.statemachine;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.NewTopic;
import io.tidemark.log.thread.Runner;
import io.tidemark.testing.Sampled;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** After an error on any thread, a host continues correctly or has visibly stopped, and completes every call. */
@Timeout(value = 300, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("slow")
class HostErrorsTest {
    private static final long SEED = Long.getLong("tidemark.seed", 1);

    private Cluster cluster;
    private int machines;

    private static final class Injection extends ThreadGroup implements Runner.Probe {
        final AtomicInteger steps = new AtomicInteger(Integer.MAX_VALUE);
        final AtomicInteger handlerErrors;
        final String thread;
        final Error error;

        Injection(String thread, Error error, int handlerErrors) {
            super("injection");
            this.thread = thread;
            this.error = error;
            this.handlerErrors = new AtomicInteger(handlerErrors);
        }

        @Override
        public void beforeStep(String name) {
            if (name.endsWith(thread) && steps.decrementAndGet() == 0) {
                throw error;
            }
        }

        @Override
        public void beforeCleanup(String name) {
            if (name.endsWith(thread) && steps.get() <= 0 && handlerErrors.getAndDecrement() > 0) {
                throw error;
            }
        }
    }

    @BeforeAll
    void start(@TempDir Path directory) {
        System.out.println("HostErrorsTest: -Dtidemark.seed=" + SEED);
        cluster = new Cluster(directory, 1);
    }

    @AfterAll
    void close() {
        cluster.close();
    }

    private Replicated.Builder builder(String name) {
        return Replicated.builder(name, cluster.broker(1)).replicas(1).durability(NewTopic.Durability.REPLICATED);
    }

    @ParameterizedTest
    @CsvSource({
        "apply, true, 0, false",
        "apply, false, 3, true",
        "timer, true, 0, false",
        "timer, false, 2, true",
        "timer, false, 3, true",
        "duties, true, 0, false",
        "duties, false, 1, true",
        "snapshot, true, 2, false",
        "snapshot, false, 1, false",
        "client, true, 0, false",
        "client, false, 1, true"
    })
    @Sampled(every = 3)
    void shouldCompleteEveryCall(String thread, boolean isShortage, int handlerErrors, boolean stops) throws Exception {
        final String name = "m" + machines++;
        final Error error = isShortage ? new OutOfMemoryError("injected") : new LinkageError("injected");
        final Injection injection = new Injection(thread, error, handlerErrors);
        // The duties thread has a step only when a term begins or ends.
        if (thread.equals("duties")) {
            injection.steps.set(1);
        }
        final Counter counter = new Counter();
        final FutureTask<Replicated<Long, Long>> start = new FutureTask<>(() -> counter.start(builder(name)));
        new Thread(injection, start).start();
        final List<CompletableFuture<Long>> submits = new ArrayList<>();
        final List<CompletableFuture<?>> calls = new ArrayList<>();
        final Replicated<Long, Long> node = start.get();
        try (node) {
            if (!thread.equals("duties")) {
                node.ready().join();
                injection.steps.set(1 + new Random(SEED).nextInt(5));
            }
            Cluster.await("the error", () -> {
                submits.add(node.submit(1L));
                calls.add(node.read(counter::sum));
                calls.add(node.snapshot());
                return injection.steps.get() <= 0;
            });
            if (stops) {
                Cluster.await("the stop", () -> {
                    calls.add(node.read(counter::sum));
                    return node.stopped().isDone();
                });
                Throwable cause = Cluster.failure(HostStoppedException.class, node.stopped());
                while (cause.getCause() != null) {
                    cause = cause.getCause();
                }
                assertSame(error, cause);
                assertFalse(node.isLeader());
            } else {
                assertEquals(submits.size() + 1, node.submit(1L).join());
                Cluster.await(
                        "a snapshot",
                        () -> node.snapshot().handle((offset, e) -> e == null).join());
                Cluster.await("leadership", node::isLeader);
            }
        }
        calls.addAll(submits);
        assertTrue(node.stopped().isDone() && calls.stream().allMatch(CompletableFuture::isDone));
        final Counter restarted = new Counter();
        try (Replicated<Long, Long> next = restarted.start(builder(name))) {
            assertTrue(next.read(restarted::sum).join()
                    >= submits.stream()
                            .filter(call -> !call.isCompletedExceptionally())
                            .count());
        }
    }
}
