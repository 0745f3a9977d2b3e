package io.tidemark.broker;

import static io.tidemark.broker.ConsumerFixture.P0;
import static io.tidemark.broker.ConsumerFixture.P1;
import static io.tidemark.broker.ConsumerFixture.read;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.tidemark.client.Client;
import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerConfig;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerConfig;
import io.tidemark.client.ProducerRecord;
import io.tidemark.log.TopicPartition;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A restarted broker with a named pipe in place of an index file, so that opening it blocks like a stuck disk. */
@DisabledOnOs(OS.WINDOWS)
class BlockedDiskTest {
    private static final int RECORDS = 8;
    /** The base offset of the second segment. Opening the log reads the first. */
    private static final int FIRST = 2;

    @TempDir
    Path root;

    private Cluster cluster;
    private Path index;

    @BeforeEach
    void start(TestInfo test) throws IOException, InterruptedException {
        cluster = new Cluster(root);
        try (Client client = startBroker().client()) {
            client.admin().createTopic("t", 2, 1);
            produce(client, P0);
        }
        cluster.close(1);
        cluster.closeTimeout(Duration.ofSeconds(1));
        if (test.getTags().contains("shortSession")) {
            cluster.sessionTtl(Cluster.SHORT_TTL);
        }
        startBroker();
        index = cluster.directory(1).resolve("t-0").resolve("00000000000000000002.index");
        Files.delete(index);
        assertEquals(0, new ProcessBuilder("mkfifo", index.toString()).start().waitFor());
    }

    @AfterEach
    void stop() throws IOException {
        unblock();
        cluster.close();
    }

    private Broker startBroker() {
        return cluster.start(1, config -> config.segmentBytes(4096).batchBytesMax(4096));
    }

    private static void produce(Client client, TopicPartition to) {
        try (Producer producer = client.producer(ProducerConfig.builder().build())) {
            for (int i = 0; i < RECORDS; i++) {
                producer.send(new ProducerRecord(to.topic(), to.partition(), null, new byte[1500]))
                        .join();
            }
        }
    }

    private static Consumer consumer(Client client, TopicPartition partition) {
        Consumer consumer = client.consumer(
                ConsumerConfig.builder().fetchMaxWait(Duration.ZERO).build());
        consumer.assign(List.of(partition));
        consumer.seek(partition, FIRST);
        return consumer;
    }

    private static void awaitBlocked(Consumer consumer) {
        ConsumerFixture.pollUntil(
                () -> Thread.getAllStackTraces().entrySet().stream()
                        .anyMatch(thread -> thread.getKey().getName().startsWith("tidemark-1-loader")
                                && Arrays.stream(thread.getValue())
                                        .anyMatch(frame -> frame.getMethodName().equals("readIndex"))),
                consumer);
    }

    /** The reader finds the index empty, and rebuilds it. */
    private void unblock() throws IOException {
        if (Files.exists(index) && !Files.isRegularFile(index)) {
            Path pipe = Files.move(index, root.resolve("pipe"));
            new RandomAccessFile(pipe.toFile(), "rw").close();
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldServeOtherRequestsAndThenTheBlockedRead(boolean isEmbedded) throws IOException {
        Broker broker = cluster.broker(1);
        try (Client client = isEmbedded ? broker.client() : Client.connect(broker.address());
                Consumer cold = consumer(client, P0)) {
            awaitBlocked(cold);
            produce(client, P0);
            produce(client, P1);
            try (Consumer warm = consumer(client, P1)) {
                // The active segment. A closed one would be loaded after this connection's blocked read.
                warm.seek(P1, RECORDS - 2);
                read(warm, 2);
            }

            unblock();
            assertEquals(FIRST, read(cold, 2 * RECORDS - FIRST).get(0).offset());
        }
    }

    @Test
    @Tag("shortSession")
    @Tag("slow")
    void shouldResignUntilTheBlockedReadEnds() throws IOException {
        Broker broker = cluster.broker(1);
        try (Client client = Client.connect(broker.address());
                Consumer cold = consumer(client, P0)) {
            awaitBlocked(cold);

            Cluster.await("the stall", () -> broker.state().reason().contains("a read from the disk"));
            Cluster.await(
                    "no registration", () -> cluster.registrations().entries().isEmpty());
            assertFalse(broker.state().isRunning());

            unblock();
            assertEquals(FIRST, read(cold, RECORDS - FIRST).get(0).offset());
        }
    }

    @Test
    @Tag("slow")
    void shouldCloseWithoutTheBlockedReadAndReleaseTheFilesAfterIt() throws IOException {
        Broker broker = cluster.broker(1);
        try (Client client = Client.connect(broker.address());
                Consumer cold = consumer(client, P0)) {
            awaitBlocked(cold);
        }
        cluster.close(1);
        assertFalse(broker.state().isRunning());

        unblock();
        Cluster.await(
                "the end of the threads",
                () -> Leftovers.threads().isEmpty() && Leftovers.files(root).isEmpty());
    }
}
