package io.tidemark.statemachine;

import static io.tidemark.testing.TestDeadline.BEYOND_DEADLINE;
import static io.tidemark.testing.VirtualThreads.await;
import static io.tidemark.testing.VirtualThreads.get;
import static io.tidemark.testing.VirtualThreads.repeatAndCancel;
import static io.tidemark.testing.VirtualThreads.run;
import static io.tidemark.testing.VirtualThreads.startInterrupted;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.broker.Broker;
import io.tidemark.broker.BrokerConfig;
import io.tidemark.testing.VirtualThreads;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A host whose callers are virtual threads that share one carrier, and that are interrupted in their calls. */
@Tag("slow")
@Tag("long")
class MachineVirtualThreadsTest {
    @Test
    void runScenarios(@TempDir Path directory) throws Exception {
        VirtualThreads.runScenarios(Scenarios.class, directory);
    }

    static final class Scenarios {
        static void shouldApplyEachAcceptedCommandOnceWhenCallsAreCancelled(Path directory) {
            final Broker broker = get(() -> Broker.start(BrokerConfig.builder()
                    .brokerId(1)
                    .port(0)
                    .dataDirectory(directory)
                    .coordination("local:")
                    .build()));
            final Supplier<Replicated.Builder> builder =
                    () -> Replicated.builder("sum", broker).replicas(1).timeout(BEYOND_DEADLINE);
            final Counter counter = new Counter();
            final Replicated<Long, Long> host = get(() -> counter.start(builder.get()));
            await(host.ready());
            final AtomicLong applied = new AtomicLong();

            repeatAndCancel(
                    () -> count(host.submit(1L), applied).get(),
                    () -> count(host.submit(host.newRequestId(), 1L), applied).join(),
                    () -> {
                        final long before = applied.get();
                        assertTrue(host.read(counter::sum).get() >= before);
                    },
                    host::status);
            await(startInterrupted(() -> host.snapshot().join()));
            await(startInterrupted(host::close));

            final Counter fresh = new Counter();
            final Replicated<Long, Long> next = get(() -> fresh.start(builder.get()));
            assertTrue(applied.get() >= 40);
            assertEquals(applied.get(), await(get(() -> next.read(fresh::sum))));
            run(next::close);
            run(broker::close);
        }

        /** Counts a command also if its caller has stopped waiting. */
        private static CompletableFuture<Long> count(CompletableFuture<Long> result, AtomicLong applied) {
            return result.thenApply(sum -> applied.incrementAndGet());
        }
    }
}
