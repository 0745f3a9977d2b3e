package io.tidemark.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.Client;
import io.tidemark.client.Producer;
import io.tidemark.client.RecordPosition;
import java.nio.file.Path;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A broker without threads for its lanes: the host's own loop runs it. */
class InvokedBrokerTest {
    private static final int RECORDS = 200;

    @TempDir
    Path root;

    private BrokerConfig config(int lanes) {
        return BrokerConfig.builder()
                .brokerId(41)
                .dataDirectory(root.resolve("data"))
                .coordination("local:" + root.resolve("coordination"))
                .segmentBytes(1 << 20)
                .lanes(lanes)
                .threading(ThreadingMode.INVOKER)
                .build();
    }

    /** Invokes the broker until the future completes. */
    private static <T> T invokeUntil(Broker broker, CompletableFuture<T> future) {
        Cluster.await("the host's broker replies", () -> {
            broker.invoke();
            return future.isDone();
        });
        return future.join();
    }

    // The host thread runs three lanes and the conductor; only disk I/O has its own threads.
    @Test
    void shouldServeWhileItsHostInvokesIt() {
        try (Broker broker = Broker.start(config(3))) {
            Set<String> threads = Thread.getAllStackTraces().keySet().stream()
                    .map(Thread::getName)
                    .filter(name -> name.startsWith("tidemark-41-"))
                    .collect(Collectors.toSet());
            assertEquals(
                    Set.of("tidemark-41-maintenance", "tidemark-41-sync-0", "tidemark-41-sync-1", "tidemark-41-sync-2"),
                    threads.stream()
                            .filter(name -> !name.contains("coordination") && !name.matches(".*-sync-\\d-\\d+"))
                            .collect(Collectors.toSet()));
            CompletableFuture<Long> last = CompletableFuture.supplyAsync(() -> {
                try (Client client = Client.connect(broker.address())) {
                    client.admin().createTopic("orders", 6, 1);
                    try (Producer producer = client.producer()) {
                        CompletableFuture<RecordPosition> sent = new CompletableFuture<>();
                        for (int i = 0; i < RECORDS; i++) {
                            sent = producer.send("orders", i % 6, null, new byte[] {1});
                            sent.join();
                        }
                        return sent.join().offset();
                    }
                }
            });
            assertEquals((RECORDS - 1) / 6, invokeUntil(broker, last));
            assertEquals(RECORDS, broker.counters().get("records.appended"));
        }
    }

    // The broker ignores the interrupt and preserves the flag.
    @Test
    void shouldKeepServingWhenItsHostIsInterrupted() {
        try (Broker broker = Broker.start(config(1))) {
            Thread.currentThread().interrupt();
            broker.invoke();
            broker.invoke();
            assertTrue(Thread.interrupted());
            CompletableFuture<Integer> created = CompletableFuture.supplyAsync(() -> {
                try (Client client = Client.connect(broker.address())) {
                    client.admin().createTopic("orders", 1, 1);
                    return client.admin().describeTopics().size();
                }
            });
            assertEquals(1, invokeUntil(broker, created));
        }
    }

    // the coordination client would keep the broker registered for ever, and the cluster would wait for it.
    @Test
    @Tag("slow")
    void shouldLeaveTheClusterWhileItsHostDoesNotInvokeIt() {
        try (Broker broker = Broker.start(config(1))) {
            Cluster.await("the broker has left", () -> broker.counters().getOrDefault("conductor.stalls", 0L) == 1);
            CompletableFuture<Integer> created = CompletableFuture.supplyAsync(() -> {
                try (Client client = Client.connect(broker.address())) {
                    client.admin().createTopic("orders", 1, 1);
                    return client.admin().describeTopics().size();
                }
            });
            assertEquals(1, invokeUntil(broker, created));
        }
    }

    // The shutdown is clean: the next broker on this directory finds the records.
    @Test
    void shouldCloseCleanlyOnTheThreadThatStartedIt() {
        Broker broker = Broker.start(config(1));
        IllegalStateException rejected = CompletableFuture.supplyAsync(
                        () -> assertThrows(IllegalStateException.class, broker::close))
                .join();
        assertTrue(String.valueOf(rejected.getMessage()).contains("started, invoked and closed by one thread"));
        broker.close();
        assertEquals(0, broker.invoke());
        try (Broker again = Broker.start(config(1))) {
            assertEquals(0, again.counters().get("partitions.failed"));
        }
    }

    @Test
    void shouldRejectInvokeOnABrokerWithThreads() {
        BrokerConfig dedicated = BrokerConfig.builder()
                .brokerId(42)
                .dataDirectory(root.resolve("data"))
                .coordination("local:")
                .build();
        try (Broker broker = Broker.start(dedicated)) {
            IllegalStateException rejected = assertThrows(IllegalStateException.class, broker::invoke);
            assertTrue(String.valueOf(rejected.getMessage()).contains("set threading to INVOKER"));
        }
    }
}
