package io.tidemark.kafka;

import static io.tidemark.kafka.RecordRequests.WAIT_MS;
import static io.tidemark.kafka.RecordRequests.assertError;
import static io.tidemark.kafka.RecordRequests.batch;
import static io.tidemark.kafka.RecordRequests.createTopic;
import static io.tidemark.kafka.RecordRequests.fetch;
import static io.tidemark.kafka.RecordRequests.partitions;
import static io.tidemark.kafka.RecordRequests.produce;
import static io.tidemark.kafka.RecordRequests.send;
import static io.tidemark.kafka.RecordRequests.values;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.client.NewTopic;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Fetches from closed segments that are not mapped. */
class ColdFetchTest {
    private static final String LARGE = "x".repeat(3000);

    @TempDir
    static Path root;

    private static KafkaFixture cluster;

    @BeforeAll
    static void start() {
        cluster =
                KafkaFixture.start(root, 1, config -> config.segmentBytes(4096).batchBytesMax(4096));
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    /** Gives partition 0 a closed segment, which it returns, and partition 1 two small records. */
    private static Path create(KafkaSocket socket, String topic) {
        createTopic(cluster, NewTopic.builder(topic).assignment(Collections.nCopies(2, List.of(1))));
        for (String value : List.of("a", "b")) {
            partitions(socket.call(produce(topic, batch(LARGE), batch(value)), 9, ProduceResponseData.class))
                    .forEach(partition -> assertError(Errors.NONE, partition.errorCode()));
        }
        Path log = root.resolve("broker-1").resolve(topic + "-0");
        // Sealing reads the segment after it has written the indexes, and writes the summary last.
        KafkaFixture.await("a sealed segment", () -> Files.exists(log.resolve("00000000000000000000.summary")));
        return log.resolve("00000000000000000000.log");
    }

    @Test
    void returnsColdRecordsToAFetchWithoutAWait() {
        try (KafkaSocket socket = cluster.connect(1)) {
            create(socket, "no-wait");
            assertEquals(List.of(LARGE), values(send(socket, fetch("no-wait", 0))));
        }
    }

    @Test
    void endsALongPollWhenColdRecordsAreLoaded() {
        try (KafkaSocket socket = cluster.connect(1)) {
            create(socket, "poll");
            assertEquals(List.of(LARGE), values(send(socket, fetch("poll", 0, 2).setMaxWaitMs(WAIT_MS))));
        }
    }

    @Test
    @DisabledOnOs(OS.WINDOWS)
    void servesWarmPartitionsWhileAnotherWaitsForTheDisk() throws IOException, InterruptedException {
        try (KafkaSocket socket = cluster.connect(1)) {
            Path segment = create(socket, "stuck");
            // Opening a named pipe blocks until it has a writer.
            Files.delete(segment);
            assertEquals(
                    0, new ProcessBuilder("mkfifo", segment.toString()).start().waitFor());
            try {
                for (int i = 0; i < 2; i++) {
                    List<PartitionData> reply = partitions(
                            socket.call(fetch("stuck", 0, 0).setMaxWaitMs(WAIT_MS), 12, FetchResponseData.class));
                    assertEquals(List.of("a", "b"), values(reply.get(1)));
                    assertEquals(List.of(), values(reply.get(0)));
                    assertEquals(2, reply.get(0).highWatermark());
                }
                assertEquals(List.of(), values(send(socket, fetch("stuck", 0))));
            } finally {
                new RandomAccessFile(Files.move(segment, root.resolve("pipe")).toFile(), "rw").close();
            }
        }
    }
}
