package io.tidemark.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.broker.Broker;
import io.tidemark.broker.BrokerConfig;
import io.tidemark.client.Client;
import io.tidemark.client.Producer;
import io.tidemark.log.format.LostBatch;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LostRecordsTest {
    @Test
    void aConsumerReadsPastASalvagedRange(@TempDir Path root) throws IOException {
        BrokerConfig config = KafkaFixture.config(root, 1)
                .coordination("local:" + root.resolve("coordination"))
                .segmentBytes(1 << 20)
                .build();
        try (Broker broker = Broker.start(config);
                Client client = broker.client();
                Producer producer = client.producer()) {
            client.admin().createTopic("t", 1, 1);
            for (int i = 0; i < 3; i++) {
                // Each record fills a segment.
                producer.send("t", 0, null, new byte[600_000]).join();
            }
        }
        Files.write(root.resolve("broker-1/t-0/00000000000000000001.log"), LostBatch.encode(1, 2, 0));
        try (var files = Files.walk(root.resolve("broker-1"))) {
            for (Path file : files.toList()) {
                if (file.getFileName().toString().matches("0*1\\.(index|timeindex|summary)|.*clean.*")) {
                    Files.delete(file);
                }
            }
        }

        try (Broker broker = Broker.start(config);
                KafkaConsumer<String, String> consumer = new KafkaConsumer<>(
                        Map.of(
                                "bootstrap.servers",
                                broker.kafkaAddress().orElseThrow(),
                                "auto.offset.reset",
                                "earliest"),
                        new StringDeserializer(),
                        new StringDeserializer())) {
            consumer.assign(List.of(new TopicPartition("t", 0)));
            assertEquals(
                    List.of(0L, 2L),
                    RecordRequests.poll(consumer, 2).stream()
                            .map(ConsumerRecord::offset)
                            .toList());
        }
    }
}
