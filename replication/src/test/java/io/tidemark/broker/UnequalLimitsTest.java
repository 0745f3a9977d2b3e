package io.tidemark.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.tidemark.client.Acks;
import io.tidemark.client.Client;
import io.tidemark.client.Consumer;
import io.tidemark.client.NewTopic;
import io.tidemark.client.OffsetOutOfRangeException;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerConfig;
import io.tidemark.log.TopicPartition;
import io.tidemark.partition.PartitionState;
import io.tidemark.wire.ErrorCode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

/** Real brokers, of which the first keeps fewer records than the second. */
@Tag("slow")
class UnequalLimitsTest {
    private static final TopicPartition EVENTS = new TopicPartition("events", 0);
    private static final int RECORDS = 100;
    private static final long LIMIT_BYTES = 300_000;

    private final Logger logger = (Logger) LoggerFactory.getLogger("io.tidemark.pipeline");
    private final ListAppender<ILoggingEvent> lines = new ListAppender<>();
    private Cluster cluster;

    @BeforeEach
    void open(@TempDir Path root) {
        logger.setLevel(Level.WARN);
        lines.list = new CopyOnWriteArrayList<>();
        lines.start();
        logger.addAppender(lines);
        cluster = new Cluster(root);
    }

    @AfterEach
    void close() {
        cluster.close();
        logger.detachAppender(lines);
        logger.setLevel(null);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldServeEveryRecordAndStillDeleteOnRequest(boolean isSizeLimit) {
        cluster.start(1, config -> isSizeLimit ? config.dataBytesMax(LIMIT_BYTES) : config.retentionBytes(LIMIT_BYTES));
        cluster.start(2);
        try (Client client = Client.connect(cluster.addresses());
                Consumer consumer = client.consumer()) {
            createTopic(client, 1, 2);
            write(client, RECORDS);
            Cluster.await("the other leader", () -> state().leader().broker() == 2);

            assertEquals(
                    ErrorCode.NO_CHANGE,
                    client.admin().electPreferred(List.of("events")).get(0).code());
            consumer.assign("events");
            consumer.seekToBeginning();
            List<Long> offsets = new ArrayList<>();
            Cluster.await("the last record", () -> {
                consumer.poll(Duration.ofMillis(100)).forEach(record -> offsets.add(record.offset()));
                return offsets.contains(RECORDS - 1L);
            });
            assertEquals(RECORDS, offsets.size());

            assertEquals(10, client.admin().deleteRecords("events", 0, 10));
            assertEquals(10, consumer.beginningOffsets(List.of(EVENTS)).get(EVENTS));
            assertEquals(2, state().isr().size());
            assertEquals(
                    List.of(isSizeLimit ? -1 : LIMIT_BYTES, -1L),
                    Stream.of(1, 2)
                            .map(id -> client.admin().brokerCounters(id).get("retention.bytes"))
                            .toList());
        }
    }

    @Test
    void shouldReportTheRecordsThatAReturningReplicaGivesUp() {
        cluster.start(1, config -> config.dataBytesMax(LIMIT_BYTES));
        cluster.start(2);
        try (Client client = Client.connect(cluster.addresses());
                Consumer consumer = client.consumer()) {
            createTopic(client, 1, 2);
            write(client, 5);
            Cluster.await(
                    "the commit", () -> consumer.endOffsets(List.of(EVENTS)).get(EVENTS) == 5);
            cluster.close(2);
            write(client, RECORDS);
            Cluster.await(
                    "the eviction",
                    () -> consumer.beginningOffsets(List.of(EVENTS)).get(EVENTS) > 5);

            cluster.start(2);
            Cluster.await("a full ISR", () -> state().isr().size() == 2);
            assertTrue(
                    lines.list.stream()
                            .anyMatch(line -> line.getFormattedMessage().contains("givenUpOffsets=[0, 5)")),
                    lines.list.toString());
            consumer.assign("events");
            consumer.seek(EVENTS, 0);
            assertThrows(
                    OffsetOutOfRangeException.class,
                    () -> Cluster.await(
                            "a record",
                            () -> !consumer.poll(Duration.ofMillis(100)).isEmpty()));
        }
    }

    @Test
    void shouldKeepAMembersLogUnderALeaderThatKnowsNoEvictedEpoch() throws IOException {
        cluster.startAll(3);
        try (Client client = Client.connect(cluster.addresses());
                Consumer consumer = client.consumer()) {
            createTopic(client, 1, 3, 2);
            write(client, 5);
            cluster.close(1);
            cluster.start(1, config -> config.retentionAge(Duration.ZERO));
            Path log = cluster.directory(1).resolve("events-0");
            Cluster.await("the eviction", () -> !Files.exists(log.resolve("00000000000000000000.log")));
            cluster.close(1);
            Files.writeString(log.resolve("tidemark.evicted"), "corrupt");
            cluster.start(1);
            cluster.awaitSettled("events");

            // The stopping leader hands the partition to the first replica.
            cluster.close(3);
            Cluster.await("the handover", () -> state().leader().broker() == 2);
            assertEquals(0, consumer.beginningOffsets(List.of(EVENTS)).get(EVENTS));
        }
    }

    private PartitionState state() {
        return cluster.state("events", 0);
    }

    private static void createTopic(Client client, Integer... replicas) {
        client.admin()
                .createTopic(NewTopic.builder("events")
                        .assignment(List.of(List.of(replicas)))
                        .minIsr(1)
                        .setting("segment.bytes", "65536")
                        .build());
    }

    private static void write(Client client, int records) {
        try (Producer producer =
                client.producer(ProducerConfig.builder().acks(Acks.LEADER).build())) {
            for (int i = 0; i < records; i++) {
                producer.send("events", null, new byte[10_000]).join();
            }
        }
    }
}
