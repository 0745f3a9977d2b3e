package io.tidemark.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.Client;
import io.tidemark.client.ConsumedRecord;
import io.tidemark.client.Consumer;
import io.tidemark.client.NewTopic;
import io.tidemark.client.Producer;
import io.tidemark.client.TidemarkException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A segment in the middle of a log disappears while its broker is down after a kill. */
final class MissingSegmentTest {
    private static final int RECORDS = 4;

    @TempDir
    Path root;

    private Cluster cluster;
    private final List<Long> read = new ArrayList<>();

    @BeforeEach
    void open() {
        cluster = new Cluster(root);
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    @Test
    void shouldGiveTheConsumerAnErrorIfThereIsNoOtherReplica() throws IOException {
        fill(List.of(1));
        // Without this snapshot, the broker needs the missing segment for its producers, and cannot open the log.
        Path snapshot = cluster.directory(1).resolve("t-0/00000000000000000003.snapshot");
        Cluster.await("the producers' snapshot", () -> Files.exists(snapshot));
        removeSegment(1);
        cluster.start(1);

        String message = assertThrows(TidemarkException.class, this::readAll).getMessage();

        assertTrue(message.contains("a segment is missing") && read.size() <= 1, message + read);
        try (Client client = Client.connect(cluster.addresses());
                Producer producer = client.producer()) {
            assertEquals(
                    RECORDS, producer.send("t", 0, null, new byte[1]).join().offset());
        }
    }

    @Test
    @Tag("slow")
    void shouldFailOverAndFetchTheReplicaAgain() throws IOException {
        fill(List.of(1, 2, 3));
        Path removed = removeSegment(1);
        cluster.start(1);
        Cluster.await("all are in sync", () -> cluster.state("t", 0).isr().size() == 3);
        cluster.close(2);
        Cluster.await("it leads", () -> cluster.state("t", 0).leader().broker() == 1);

        readAll();

        assertEquals(LongStream.range(0, RECORDS).boxed().toList(), read);
        Cluster.await("the segment is fetched again", () -> Files.exists(removed));
    }

    /** Each record fills a segment. */
    private void fill(List<Integer> replicas) {
        cluster.startAll(replicas.size());
        try (Client client = Client.connect(cluster.addresses());
                Producer producer = client.producer()) {
            client.admin()
                    .createTopic(
                            NewTopic.builder("t").assignment(List.of(replicas)).build());
            cluster.awaitSettled("t");
            for (int i = 0; i < RECORDS; i++) {
                producer.send("t", 0, null, new byte[600_000]).join();
            }
        }
    }

    private Path removeSegment(int broker) throws IOException {
        cluster.abort(broker);
        cluster.expireSession(broker);
        Path segment = cluster.directory(broker).resolve("t-0/00000000000000000001.log");
        Files.delete(segment);
        return segment;
    }

    private void readAll() {
        try (Client client = Client.connect(cluster.addresses());
                Consumer consumer = client.consumer()) {
            consumer.assign("t", 0);
            Cluster.await("the last record is read", () -> {
                consumer.poll(Duration.ofMillis(100)).stream()
                        .map(ConsumedRecord::offset)
                        .forEach(read::add);
                return read.contains(RECORDS - 1L);
            });
        }
    }
}
