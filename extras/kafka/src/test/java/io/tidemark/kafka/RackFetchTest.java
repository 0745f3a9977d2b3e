package io.tidemark.kafka;

import static io.tidemark.kafka.RecordRequests.WAIT_MS;
import static io.tidemark.kafka.RecordRequests.assertError;
import static io.tidemark.kafka.RecordRequests.batch;
import static io.tidemark.kafka.RecordRequests.consumer;
import static io.tidemark.kafka.RecordRequests.createTopic;
import static io.tidemark.kafka.RecordRequests.deleteRecords;
import static io.tidemark.kafka.RecordRequests.fetch;
import static io.tidemark.kafka.RecordRequests.listOffset;
import static io.tidemark.kafka.RecordRequests.poll;
import static io.tidemark.kafka.RecordRequests.produce;
import static io.tidemark.kafka.RecordRequests.producer;
import static io.tidemark.kafka.RecordRequests.send;
import static io.tidemark.kafka.RecordRequests.values;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.broker.Broker;
import io.tidemark.broker.BrokerConfig;
import io.tidemark.client.NewTopic;
import io.tidemark.metrics.Metric;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/** Broker N is in rack "rN". Broker 2 leads first, and broker 3 has no replica selector. */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class RackFetchTest {
    private static KafkaFixture cluster;

    private int written;

    @BeforeAll
    static void start(@TempDir Path root) {
        AtomicInteger id = new AtomicInteger();
        cluster = KafkaFixture.start(
                root,
                3,
                config -> config.rack("r" + id.incrementAndGet())
                        .replicaSelectorClass(id.get() == 3 ? "" : BrokerConfig.RACK_AWARE_REPLICA_SELECTOR));
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    private static void create(String topic) {
        createTopic(
                cluster,
                NewTopic.builder(topic).assignment(List.of(List.of(2, 1, 3))).minIsr(1));
        try (KafkaSocket leader = cluster.connect(2)) {
            assertEquals(0, send(leader, produce(topic, batch("a", "b"))).baseOffset());
        }
    }

    private static PartitionData read(KafkaSocket socket, String topic, long offset, String rack) {
        return send(socket, fetch(topic, offset).setRackId(rack));
    }

    @Test
    void aLeaderRedirectsAtOnceAndServesAConsumerThatReturns() {
        create("redirect");
        try (KafkaSocket leader = cluster.connect(2)) {
            for (String rack : List.of("", "r2", "unknown")) {
                assertEquals(List.of("a", "b"), values(read(leader, "redirect", 0, rack)));
            }
            PartitionData redirect =
                    send(leader, fetch("redirect", 2).setRackId("r3").setMaxWaitMs(2 * WAIT_MS));
            assertEquals(3, redirect.preferredReadReplica());
            assertEquals(2, redirect.highWatermark());

            PartitionData again = read(leader, "redirect", 0, "r3");
            assertEquals(-1, again.preferredReadReplica());
            assertEquals(List.of("a", "b"), values(again));
        }
        try (KafkaSocket leader = cluster.connect(2)) {
            assertError(
                    Errors.OFFSET_OUT_OF_RANGE,
                    read(leader, "redirect", 3, "r3").errorCode());
        }
    }

    @Test
    void aLeaderServesClientsThatMightNotReturn() {
        create("old");
        try (KafkaSocket leader = cluster.connect(2)) {
            var reply = leader.call(fetch("old", 0).setRackId("r3"), 11, FetchResponseData.class);
            assertEquals(
                    List.of("a", "b"), values(RecordRequests.partitions(reply).get(0)));
        }
    }

    @Test
    void aLeaderWithoutASelectorServesEveryRack() {
        createTopic(cluster, NewTopic.builder("plain").assignment(List.of(List.of(3, 1, 2))));
        try (KafkaSocket leader = cluster.connect(3)) {
            assertEquals(0, send(leader, produce("plain", batch("a"))).baseOffset());
            assertEquals(List.of("a"), values(read(leader, "plain", 0, "r1")));
        }
    }

    @Test
    void aFollowerServesOnlyItsRackAndNeverResetsAConsumer() {
        create("follow");
        try (KafkaSocket follower = cluster.connect(3);
                KafkaSocket leader = cluster.connect(2)) {
            for (String rack : List.of("", "r1")) {
                assertError(
                        Errors.NOT_LEADER_OR_FOLLOWER,
                        read(follower, "follow", 0, rack).errorCode());
            }
            assertError(
                    Errors.NOT_LEADER_OR_FOLLOWER,
                    listOffset(follower, "follow", -1, 6).errorCode());

            KafkaFixture.await("a read", () -> read(follower, "follow", 0, "r3").errorCode() == 0);
            assertEquals(2, listOffset(follower, "follow", -1, 6).offset());

            assertEquals(1, deleteRecords(leader, "follow", 1, 2).lowWatermark());
            for (long outside : new long[] {0, 3}) {
                assertError(
                        Errors.NOT_LEADER_OR_FOLLOWER,
                        read(follower, "follow", outside, "r3").errorCode());
            }
        }
    }

    /** Last, because it stops brokers. */
    @Test
    @Order(Integer.MAX_VALUE)
    void theJavaConsumerReadsInItsRackThroughAFailover() {
        create("failover");
        try (var consumer = consumer(cluster, "failover", 1, "client.rack", "r3");
                var producer = producer(cluster, "linger.ms", 0)) {
            written = poll(consumer, 2).size();
            exchangeUntilServedBy(3, producer, consumer);

            cluster.stop(2, Broker::close);
            KafkaFixture.await(
                    "the next leader",
                    () -> cluster.client()
                                    .admin()
                                    .describeTopic("failover")
                                    .partitions()
                                    .get(0)
                                    .leader()
                            == 1);
            exchangeUntilServedBy(3, producer, consumer);

            cluster.stop(3, Broker::close);
            exchangeUntilServedBy(1, producer, consumer);
        }
    }

    private void exchangeUntilServedBy(
            int broker, KafkaProducer<String, String> producer, KafkaConsumer<String, String> consumer) {
        long before = recordsOut(broker);
        KafkaFixture.await("a read from broker " + broker, () -> {
            var unused = producer.send(new ProducerRecord<>("failover", "v" + written));
            assertEquals(
                    List.of("v" + written++),
                    poll(consumer, 1).stream().map(record -> record.value()).toList());
            return recordsOut(broker) > before;
        });
    }

    private static long recordsOut(int broker) {
        return cluster.broker(broker).metrics().stream()
                .filter(metric -> metric.name().equals("records.out"))
                .mapToLong(Metric::value)
                .sum();
    }
}
