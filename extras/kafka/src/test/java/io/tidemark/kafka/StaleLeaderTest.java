package io.tidemark.kafka;

import static io.tidemark.kafka.KafkaFixture.await;
import static io.tidemark.kafka.RecordRequests.WAIT_MS;
import static io.tidemark.kafka.RecordRequests.assertError;
import static io.tidemark.kafka.RecordRequests.batch;
import static io.tidemark.kafka.RecordRequests.consumer;
import static io.tidemark.kafka.RecordRequests.createTopic;
import static io.tidemark.kafka.RecordRequests.deleteRecords;
import static io.tidemark.kafka.RecordRequests.endOfEpoch;
import static io.tidemark.kafka.RecordRequests.fetch;
import static io.tidemark.kafka.RecordRequests.first;
import static io.tidemark.kafka.RecordRequests.listOffset;
import static io.tidemark.kafka.RecordRequests.partitions;
import static io.tidemark.kafka.RecordRequests.poll;
import static io.tidemark.kafka.RecordRequests.produce;
import static io.tidemark.kafka.RecordRequests.send;
import static io.tidemark.kafka.RecordRequests.values;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.tidemark.broker.Broker;
import io.tidemark.client.Client;
import io.tidemark.client.ConsumedRecord;
import io.tidemark.client.Consumer;
import io.tidemark.client.NewTopic;
import io.tidemark.client.OffsetAndMetadata;
import io.tidemark.client.PartitionDescription;
import io.tidemark.client.RecordsLostException;
import io.tidemark.coordination.local.LocalStore;
import io.tidemark.log.TopicPartition;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.agrona.CloseHelper;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.LogTruncationException;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** What a leader below min ISR tells readers (R17a). No consumer here resets, so a final answer makes it throw. */
@Tag("slow")
class StaleLeaderTest {
    private static final String TOPIC = "orders";
    private static final TopicPartition ORDERS = new TopicPartition(TOPIC, 0);
    private static final Duration POLL = Duration.ofMillis(20);
    private static final Logger LOGGER = (Logger) LoggerFactory.getLogger("io.tidemark.broker.ConnectionWarnings");

    @TempDir
    Path root;

    private final ListAppender<ILoggingEvent> warnings = new ListAppender<>();
    private final List<AutoCloseable> resources = new ArrayList<>();
    private KafkaFixture cluster;

    @BeforeEach
    void start() {
        warnings.list = new CopyOnWriteArrayList<>();
        warnings.start();
        LOGGER.addAppender(warnings);
        LOGGER.setLevel(Level.WARN);
        cluster = KafkaFixture.start(root, 3, config -> {}, LocalStore.open(root.resolve("store")));
    }

    @AfterEach
    void stop() {
        CloseHelper.closeAll(resources);
        cluster.close();
        LOGGER.setLevel(null);
        LOGGER.detachAppender(warnings);
    }

    @Test
    void readersKeepTheirPositionsAtAStaleFormerFollowerUntilTheRepair() throws IOException {
        createOrders(2, 3, 1);
        KafkaConsumer<String, String> kafka = kafkaConsumer();
        OffsetAndMetadata position = readOnWithoutBroker1(kafka);
        restoreAndStartBroker1();
        Client remote = closing(Client.connect(cluster.broker(1).address()));
        Consumer overNetwork = consumerAt(remote, position);

        assertWaits(remote, overNetwork);
        assertWaits(cluster.client(), consumerAt(cluster.client(), position));
        assertWaits(kafka);
        KafkaSocket stale = closing(cluster.connect(1));
        FetchRequestData diverging = fetch(TOPIC, 4);
        first(diverging).setLastFetchedEpoch(0);
        assertError(Errors.NOT_LEADER_OR_FOLLOWER, send(stale, diverging).errorCode());
        assertEquals(-1, send(stale, diverging).divergingEpoch().epoch());
        assertError(
                Errors.NOT_LEADER_OR_FOLLOWER, endOfEpoch(stale, TOPIC, 0, 3).errorCode());
        assertEquals("a", poll(kafkaConsumer(), 1).get(0).value());

        CompletableFuture<Void> second = CompletableFuture.runAsync(() -> cluster.restart(root, 2));
        cluster.restart(root, 3);
        second.join();
        closing(remote.producer()).send(TOPIC, 0, null, new byte[1]).join();

        assertEquals(4, poll(kafka, 1).get(0).offset());
        assertEquals(4, next(overNetwork).offset());
    }

    @Test
    void aLowerMinIsrEndsTheWaitAtAStaleFormerLeader() throws IOException {
        createOrders(1, 2, 3);
        KafkaConsumer<String, String> kafka = kafkaConsumer();
        readOnWithoutBroker1(kafka);
        restoreAndStartBroker1();
        Consumer embedded = consumerAt(cluster.client(), new OffsetAndMetadata(4, 0, ""));
        assertWaits(cluster.client(), embedded);
        assertWaits(kafka);

        cluster.client().admin().alterTopic(TOPIC, Map.of("min.isr", "1"));

        assertEquals(
                2,
                assertThrows(RecordsLostException.class, () -> next(embedded)).fromOffset());
        var truncation = assertThrows(LogTruncationException.class, () -> poll(kafka, 1));
        assertEquals(2, truncation.divergentOffsets().values().iterator().next().offset());
    }

    @Test
    void aLeaderThatHasOnlyLostItsFollowersServesItsRecordsToConsumersThatCheckTheirPositions() {
        createOrders(2, 1, 3);
        createTopic(cluster, NewTopic.builder("single").assignment(List.of(List.of(1))));
        cluster.stop(2, Broker::close);
        KafkaSocket leader = closing(cluster.connect(1));
        await("the next leader", () -> listOffset(leader, TOPIC, -1, 6).offset() == 2);
        assertError(Errors.OFFSET_OUT_OF_RANGE, send(leader, fetch(TOPIC, 3)).errorCode());
        assertError(Errors.NONE, deleteRecords(leader, TOPIC, 1, 2).errorCode());
        cluster.stop(3, Broker::close);
        await("a retry", () -> send(leader, fetch(TOPIC, 3)).errorCode() == Errors.NOT_LEADER_OR_FOLLOWER.code());

        assertError(Errors.OFFSET_OUT_OF_RANGE, send(leader, fetch(TOPIC, 0)).errorCode());
        assertError(Errors.OFFSET_OUT_OF_RANGE, send(leader, fetch("single", 1)).errorCode());
        assertEquals("b", poll(kafkaConsumerAfterEpoch0(1), 1).get(0).value());
        assertWaits(kafkaConsumerAfterEpoch0(3));

        // The error does not end the Fetch, which the Java consumer would repeat at once. Records of others do.
        FetchRequestData both = fetch(TOPIC, 3).setMaxWaitMs(WAIT_MS);
        both.setTopics(List.of(both.topics().get(0), fetch("single", 0).topics().get(0)));
        leader.send(both, 12);
        send(closing(cluster.connect(1)), produce("single", batch("x")));
        FetchResponseData reply = leader.receive(FetchResponseData.class);
        assertError(Errors.NOT_LEADER_OR_FOLLOWER, partitions(reply).get(0).errorCode());
        assertEquals(List.of("x"), values(reply.responses().get(1).partitions().get(0)));
    }

    private void createOrders(Integer... replicas) {
        createTopic(
                cluster,
                NewTopic.builder(TOPIC).assignment(List.of(List.of(replicas))).minIsr(2));
        append(replicas[0], "a");
        append(replicas[0], "b");
    }

    private void append(int leader, String value) {
        try (KafkaSocket socket = cluster.connect(leader)) {
            await("a leader", () -> listOffset(socket, TOPIC, -1, 6).errorCode() == 0);
            assertError(Errors.NONE, send(socket, produce(TOPIC, batch(value))).errorCode());
        }
    }

    /** Broker 1 crashes after the store's backup, with two of four records. Returns the position after all four. */
    private OffsetAndMetadata readOnWithoutBroker1(KafkaConsumer<String, String> kafka) throws IOException {
        Path highWatermarks = root.resolve("broker-1/replication-offset-checkpoint");
        await(
                "both commits on the disk of broker 1",
                () -> Files.exists(highWatermarks)
                        && assertDoesNotThrow(() -> Files.readString(highWatermarks))
                                .contains("orders 0 2"));
        cluster.disconnect(1);
        Path backup = Files.createDirectory(root.resolve("backup"));
        try (Stream<Path> files = Files.list(root.resolve("store"))) {
            for (Path file : files.toList()) {
                Files.copy(file, backup.resolve(file.getFileName()));
            }
        }
        cluster.stop(1, Broker::abort);
        append(2, "c");
        append(2, "d");
        return new OffsetAndMetadata(4, poll(kafka, 4).get(3).leaderEpoch().orElseThrow(), "");
    }

    private void restoreAndStartBroker1() {
        cluster.stop(2, Broker::abort);
        cluster.stop(3, Broker::abort);
        cluster.replaceStore(LocalStore.open(root.resolve("backup")));
        cluster.restart(root, 1);
        await("broker 1 to lead alone", () -> {
            PartitionDescription state =
                    cluster.client().admin().describeTopic(TOPIC).partitions().get(0);
            return state.leader() == 1 && state.isBelowMinIsr();
        });
    }

    private static void assertWaits(Client client, Consumer consumer) {
        long position = consumer.position(ORDERS);
        await("retries", () -> {
            assertEquals(List.of(), consumer.poll(POLL));
            return client.metrics().stream()
                    .anyMatch(metric -> metric.name().equals("consumer.retries") && metric.value() >= 10);
        });
        assertEquals(position, consumer.position(ORDERS));
    }

    private void assertWaits(KafkaConsumer<String, String> consumer) {
        await("a warning", () -> {
            assertTrue(consumer.poll(POLL).isEmpty());
            return warnings.list.stream()
                    .map(ILoggingEvent::getFormattedMessage)
                    .anyMatch(text -> text.contains("lower the topic's min ISR") && text.contains("topic=orders"));
        });
        double responses = responsesTo(consumer);
        await("retries", () -> {
            assertTrue(consumer.poll(POLL).isEmpty());
            return responsesTo(consumer) >= responses + 6;
        });
    }

    private static double responsesTo(KafkaConsumer<String, String> consumer) {
        return consumer.metrics().entrySet().stream()
                .filter(metric -> metric.getKey().name().equals("response-total"))
                .mapToDouble(metric -> (Double) metric.getValue().metricValue())
                .max()
                .orElseThrow();
    }

    private static ConsumedRecord next(Consumer consumer) {
        List<ConsumedRecord> records = new ArrayList<>();
        await("a record", () -> records.addAll(consumer.poll(POLL)));
        return records.get(0);
    }

    private Consumer consumerAt(Client client, OffsetAndMetadata position) {
        Consumer consumer = closing(client.consumer());
        consumer.assign(List.of(ORDERS));
        consumer.seek(ORDERS, position);
        return consumer;
    }

    /** The retry backoff must stay below the reconnect backoff, or the consumer may never ask another broker. */
    private KafkaConsumer<String, String> kafkaConsumer() {
        return closing(consumer(cluster, TOPIC, 1, "retry.backoff.ms", 10, "retry.backoff.max.ms", 10));
    }

    private KafkaConsumer<String, String> kafkaConsumerAfterEpoch0(long offset) {
        KafkaConsumer<String, String> consumer = kafkaConsumer();
        consumer.seek(
                consumer.assignment().iterator().next(),
                new org.apache.kafka.clients.consumer.OffsetAndMetadata(offset, Optional.of(0), ""));
        return consumer;
    }

    private <T extends AutoCloseable> T closing(T resource) {
        resources.add(0, resource);
        return resource;
    }
}
