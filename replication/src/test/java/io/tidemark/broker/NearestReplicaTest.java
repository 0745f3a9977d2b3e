package io.tidemark.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.Client;
import io.tidemark.client.ConsumedRecord;
import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerConfig;
import io.tidemark.client.NewTopic;
import io.tidemark.client.OffsetOutOfRangeException;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerConfig;
import io.tidemark.client.ReadFrom;
import java.nio.file.Path;
import java.util.List;
import java.util.Properties;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Broker N is in rack "rN", and broker 1 leads. */
class NearestReplicaTest {
    private static final ConsumerConfig NEAREST =
            ConsumerConfig.builder().readFrom(ReadFrom.NEAREST).build();

    private static Cluster cluster;
    private static Client remote;
    private static Producer producer;

    @BeforeAll
    static void start(@TempDir Path root) {
        cluster = new Cluster(root);
        cluster.lanes(2);
        List.of(1, 2, 3).forEach(NearestReplicaTest::startBroker);
        remote = Client.connect(cluster.addresses());
        producer = remote.producer(ProducerConfig.builder().build());
    }

    private static void startBroker(int id) {
        cluster.start(id, config -> config.rack("r" + id));
    }

    @AfterAll
    static void stop() {
        remote.close();
        cluster.close();
    }

    private static void create(String topic, Integer... replicas) {
        remote.admin()
                .createTopic(NewTopic.builder(topic)
                        .assignment(List.of(List.of(replicas)))
                        .minIsr(1)
                        .build());
    }

    /** Writes and reads single records until the broker has served one. */
    private static void exchangeUntilServedBy(int broker, String topic, Consumer consumer) {
        Series metrics = new Series(cluster.broker(broker)::metrics);
        long before = metrics.value("records.out");
        Cluster.await("a read from broker " + broker, () -> {
            long offset = producer.send(topic, 0, null, new byte[1]).join().offset();
            List<ConsumedRecord> records = ConsumerFixture.read(consumer, 1);
            assertEquals(offset, records.get(0).offset());
            return metrics.value("records.out") > before;
        });
    }

    @Test
    void anEmbeddedConsumerPrefersItsOwnReplicaToItsRack() {
        create("own", 1, 2, 3);
        ConsumerConfig config = NEAREST.toBuilder()
                .clientRack("r3")
                .readInPlace(true)
                .groupId("g")
                .build();
        try (Client embedded = cluster.broker(2).client();
                Consumer consumer = embedded.consumer(config)) {
            consumer.assign("own");
            exchangeUntilServedBy(2, "own", consumer);

            consumer.seek("own", 0, 1_000_000);
            assertThrows(OffsetOutOfRangeException.class, () -> consumer.poll(ConsumerFixture.WAIT));
        }
    }

    @Test
    void theLeaderServesByDefaultAndWhenNoReplicaIsNear() {
        for (ConsumerConfig config :
                List.of(ConsumerConfig.builder().clientRack("r2").build(), NEAREST)) {
            String topic = config.readFrom().name();
            create(topic, 1, 2);
            try (Client embedded = cluster.broker(3).client();
                    Consumer consumer = embedded.consumer(config)) {
                consumer.assign(topic);
                exchangeUntilServedBy(1, topic, consumer);
            }
        }
    }

    @Test
    void aRemoteConsumerReadsInItsRackUntilThatBrokerStops() {
        create("rack", 1, 2, 3);
        try (Consumer consumer =
                remote.consumer(NEAREST.toBuilder().clientRack("r3").build())) {
            consumer.assign("rack");
            exchangeUntilServedBy(3, "rack", consumer);
            cluster.close(3);
            exchangeUntilServedBy(1, "rack", consumer);
        } finally {
            startBroker(3);
        }
    }

    @Test
    void propertiesSelectTheReplica() {
        Properties properties = new Properties();
        properties.put("client.rack", "");
        assertNull(ConsumerConfig.from(properties).clientRack());
        assertEquals(ReadFrom.LEADER, ConsumerConfig.from(properties).readFrom());

        properties.put("client.rack", "r1");
        properties.put("read.from", "Nearest");
        assertEquals(NEAREST.toBuilder().clientRack("r1").build(), ConsumerConfig.from(properties));

        properties.put("read.from", "follower");
        String message = assertThrows(IllegalArgumentException.class, () -> ConsumerConfig.from(properties))
                .getMessage();
        assertTrue(message.contains("read.from=follower, allowed: leader, nearest"), message);
    }
}
