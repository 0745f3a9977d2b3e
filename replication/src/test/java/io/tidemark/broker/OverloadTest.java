package io.tidemark.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.BackPressureException;
import io.tidemark.client.Client;
import io.tidemark.client.DeliveryTimeoutException;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerConfig;
import io.tidemark.coordination.fixture.Processes;
import java.io.BufferedReader;
import java.io.BufferedWriter;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Producers push much more than a small process can take. */
@Tag("slow")
@Tag("long")
class OverloadTest {
    private static final String TOPIC = "orders";
    private static final int CLIENTS = 12;
    private static final int VALUE_BYTES = 100_000;
    private static final int RECORDS = 300;
    private static final Set<Class<?>> RETRIABLE = Set.of(BackPressureException.class, DeliveryTimeoutException.class);

    @TempDir
    Path root;

    private final AtomicLong stored = new AtomicLong();
    private final AtomicLong rejected = new AtomicLong();
    private final Set<String> other = ConcurrentHashMap.newKeySet();

    private static Process start(Path directory) throws IOException {
        return Processes.java(
                        List.of(
                                "-Xmx64m",
                                "-XX:MaxDirectMemorySize=64m",
                                "-XX:+UseSerialGC",
                                "-XX:+ExitOnOutOfMemoryError"),
                        SmallBrokerMain.class.getName(),
                        directory.toString())
                .redirectErrorStream(true)
                .start();
    }

    private static String lineWith(BufferedReader output, String beginning) throws IOException {
        List<String> passed = new ArrayList<>();
        for (String line = output.readLine(); line != null; line = output.readLine()) {
            if (line.startsWith(beginning)) {
                return line.substring(beginning.length());
            }
            passed.add(line);
        }
        throw new AssertionError("the process ended without a line '" + beginning + "': " + passed);
    }

    private void note(Throwable failure) {
        Throwable cause =
                failure instanceof CompletionException && failure.getCause() != null ? failure.getCause() : failure;
        if (RETRIABLE.contains(cause.getClass())) {
            rejected.incrementAndGet();
        } else {
            other.add(cause.toString());
        }
    }

    /** Sends at full speed without waiting for replies. */
    private void push(String address) {
        ProducerConfig config = ProducerConfig.builder()
                .batchBytes(1_000_000)
                .bufferBytes(16 << 20)
                .blockTimeout(Duration.ofMillis(20))
                .deliveryTimeout(Duration.ofSeconds(5))
                .build();
        List<CompletableFuture<?>> sent = new ArrayList<>();
        try (Client client = Client.connect(address);
                Producer producer = client.producer(config)) {
            for (int i = 0; i < RECORDS; i++) {
                try {
                    sent.add(
                            producer.send(TOPIC, 0, null, new byte[VALUE_BYTES]).handle((position, failure) -> {
                                if (failure == null) {
                                    stored.incrementAndGet();
                                } else {
                                    note(failure);
                                }
                                return position;
                            }));
                } catch (BackPressureException e) {
                    rejected.incrementAndGet();
                }
            }
            sent.forEach(CompletableFuture::join);
        }
    }

    // PL-06: 12 clients with 16 MiB in flight each overload a broker with 64 MiB of heap and of direct memory. It
    // returns only retriable errors, keeps its leaderships, and recovers.
    @Test
    void shouldServeNormallyAfterAnOverload() throws IOException {
        Process process = start(root.resolve("broker"));
        try (BufferedReader output = process.inputReader();
                BufferedWriter input = process.outputWriter()) {
            String address = lineWith(output, "address ");
            try (Client client = Client.connect(address)) {
                client.admin().createTopic(TOPIC, 1, 1);
            }
            List<CompletableFuture<Void>> pushing = new ArrayList<>();
            for (int i = 0; i < CLIENTS; i++) {
                pushing.add(CompletableFuture.runAsync(() -> push(address), task -> new Thread(task).start()));
            }
            pushing.forEach(CompletableFuture::join);
            System.out.println("OverloadTest: stored=" + stored + ", rejected=" + rejected);
            assertEquals(Set.of(), other);
            assertTrue(stored.get() > 0);
            assertTrue(process.isAlive());

            ProducerConfig hasty = ProducerConfig.builder()
                    .deliveryTimeout(Duration.ofSeconds(5))
                    .build();
            try (Client client = Client.connect(address);
                    Producer producer = client.producer(hasty)) {
                for (int i = 0; i < 100; i++) {
                    producer.send(TOPIC, 0, null, new byte[100]).join();
                }
            }
            input.write("leader.epochs\n");
            input.flush();
            assertEquals("1", lineWith(output, "counter "));
        } finally {
            process.destroyForcibly();
        }
    }
}
