package io.tidemark.client.internal.producer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.Client;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerConfig;
import io.tidemark.client.internal.FakeCluster;
import io.tidemark.coordination.Await;
import io.tidemark.log.BatchBuilder;
import io.tidemark.log.Compression;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.junit.jupiter.api.Test;

class CompressorsTest {
    private final ArrayDeque<Runnable> tasks = new ArrayDeque<>();
    private final List<Compressors.Job> jobs = new ArrayList<>();
    private final Set<Compressors.Job> seen = new HashSet<>();
    private final List<Integer> order = new ArrayList<>();
    private final Compressors compressors = new Compressors(
            tasks::add,
            () -> jobs.stream()
                    .filter(job -> job.isDone() && seen.add(job))
                    .forEach(job -> order.add(jobs.indexOf(job))));

    private Compressors.Source source() {
        return Objects.requireNonNull(compressors.source(Compression.GZIP));
    }

    private static BatchBuilder batch() {
        BatchBuilder batch = new BatchBuilder(4096);
        batch.append(0, null, new byte[3000]);
        return batch;
    }

    @Test
    void shouldLetProducersTakeTurns() {
        Compressors.Source bulk = source();
        for (Compressors.Source source : List.of(bulk, bulk, bulk, source())) {
            jobs.add(source.submit(batch()));
        }
        assertEquals(1, tasks.size());
        tasks.removeFirst().run();
        assertEquals(List.of(0, 3, 1, 2), order);
    }

    @Test
    void shouldReportAFailureWithItsCauseAndContinue() {
        Compressors.Source source = source();
        BatchBuilder broken = batch();
        Compressors.Job failing = source.submit(broken);
        Compressors.Job next = source.submit(batch());
        broken.reset();
        tasks.removeFirst().run();
        assertInstanceOf(
                IllegalStateException.class,
                Objects.requireNonNull(failing.failure("t", 0)).getCause());
        assertTrue(next.isDone());
        assertNull(next.failure("t", 0));
    }

    private static Set<Thread> compressionThreads() {
        Set<Thread> threads = new HashSet<>(Thread.getAllStackTraces().keySet());
        threads.removeIf(thread -> !thread.getName().equals("tidemark-compression"));
        return threads;
    }

    @Test
    void shouldStartAThreadOnDemandAndEndItWithTheClient() {
        Set<Thread> before = compressionThreads();
        try (FakeCluster cluster = new FakeCluster(1)) {
            cluster.createTopic("t", 1);
            Client client = Client.connect(cluster.addresses());
            Producer producer = client.producer(
                    ProducerConfig.builder().compression(Compression.GZIP).build());
            producer.send("t", null, new byte[5000]).join();
            Set<Thread> started = compressionThreads();
            started.removeAll(before);
            assertFalse(started.isEmpty());

            // The close finds a batch in the middle of its compression, or just before or after it.
            var large = producer.send("t", null, new byte[8 << 20]).exceptionally(closed -> null);
            client.close(Duration.ZERO);
            Await.until(
                    () -> "the end of the thread",
                    () -> large.isDone() && started.stream().anyMatch(thread -> !thread.isAlive()));
        }
    }
}
