package io.tidemark.kafka;

import static io.tidemark.kafka.KafkaFixture.await;
import static io.tidemark.kafka.RecordRequests.batch;
import static io.tidemark.kafka.RecordRequests.consumer;
import static io.tidemark.kafka.RecordRequests.createTopic;
import static io.tidemark.kafka.RecordRequests.poll;
import static io.tidemark.kafka.RecordRequests.produce;
import static io.tidemark.kafka.RecordRequests.producer;
import static io.tidemark.kafka.RecordRequests.send;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.NewTopic;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Broker 2 is the first leader. */
@Tag("slow")
class FencedBrokerTest {
    private static final String TOPIC = "events";

    @TempDir
    Path root;

    private static MetadataResponseData metadata(KafkaSocket socket) {
        return socket.call(MetadataApiTest.request(TOPIC), 12, MetadataResponseData.class);
    }

    private static int leader(MetadataResponseData reply) {
        return reply.topics().find(TOPIC).partitions().get(0).leaderId();
    }

    @Test
    void shouldKeepClientsDuringAnOutageAndSendThemAwayOnceOthersContinue() throws Exception {
        try (KafkaFixture cluster =
                KafkaFixture.start(root, 3, config -> config.lanes(1).sessionTtl(Duration.ofSeconds(6)))) {
            createTopic(cluster, NewTopic.builder(TOPIC).assignment(List.of(List.of(2, 3, 1))));
            String address = cluster.broker(2).kafkaAddress().orElseThrow();
            try (var producer = producer(cluster, "bootstrap.servers", address);
                    var consumer = consumer(cluster, TOPIC, 1, "bootstrap.servers", address);
                    KafkaSocket old = cluster.connect(2)) {
                producer.send(new ProducerRecord<>(TOPIC, "before")).get();
                poll(consumer, 1);

                cluster.fence(1, 2, 3);
                assertEquals(1, send(old, produce(TOPIC, batch("during"))).baseOffset());
                assertEquals("during", poll(consumer, 1).get(0).value());
                assertEquals(2, leader(metadata(old)));

                cluster.heal(1, 3);
                assertTrue(old.isClosedByBroker());
                producer.send(new ProducerRecord<>(TOPIC, "after")).get();
                assertEquals("after", poll(consumer, 1).get(0).value());
            }
            try (KafkaSocket rejected = cluster.connect(2)) {
                rejected.send(new ApiVersionsRequestData(), 0);
                assertTrue(rejected.isClosedByBroker());
            }

            cluster.heal(2);
            try (KafkaSocket recovered = cluster.connect(2)) {
                await("a leader", () -> leader(metadata(recovered)) > 0);
            }
        }
    }
}
