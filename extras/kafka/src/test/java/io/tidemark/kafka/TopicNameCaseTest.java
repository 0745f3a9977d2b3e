package io.tidemark.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.CreateTopicsOptions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.errors.InvalidTopicException;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Topic names in a cluster in which only broker 2 reports a case-insensitive disk. */
@Tag("slow")
class TopicNameCaseTest {
    private static NewTopic topic(String name) {
        return new NewTopic(name, 1, (short) 1);
    }

    private static String rejection(Future<?> result) {
        return assertInstanceOf(
                        InvalidTopicException.class,
                        assertThrows(ExecutionException.class, result::get).getCause())
                .getMessage();
    }

    @Test
    void everyWayToCreateATopicRejectsAnotherSpelling(@TempDir Path root) throws Exception {
        // A store takes its disk to be case-insensitive if its lock file also exists in upper case.
        Files.createFile(Files.createDirectories(root.resolve("broker-2")).resolve(".LOCK"));
        try (KafkaFixture cluster = KafkaFixture.start(root, 2, config -> config.autoCreateTopics(true));
                Admin admin = Admin.create(cluster.properties());
                KafkaProducer<String, String> producer = new KafkaProducer<>(
                        cluster.properties("enable.idempotence", false),
                        new StringSerializer(),
                        new StringSerializer())) {
            String existing = "";
            for (boolean validateOnly : List.of(true, false)) {
                var results = admin.createTopics(
                                List.of(topic("orders"), topic("ORDERS")),
                                new CreateTopicsOptions().validateOnly(validateOnly))
                        .values();
                var failed = results.values().stream()
                        .filter(result -> result.toCompletionStage()
                                .handle((done, failure) -> failure != null)
                                .toCompletableFuture()
                                .join())
                        .toList();
                assertEquals(1, failed.size());
                assertTrue(rejection(failed.get(0)).contains("differs in case only"));
                existing = failed.contains(results.get("orders")) ? "ORDERS" : "orders";
            }

            String reason =
                    rejection(admin.createTopics(List.of(topic("Orders"))).all());
            assertTrue(reason.contains("topic=Orders, existing=" + existing), reason);
            rejection(producer.send(new ProducerRecord<>("oRders", "value")));
            var ifMissing =
                    io.tidemark.client.NewTopic.builder("Orders").ifNotExists().build();
            assertTrue(assertThrows(
                            RuntimeException.class,
                            () -> cluster.client().admin().createTopic(ifMissing))
                    .getMessage()
                    .contains(reason));

            cluster.client().admin().deleteTopic(existing);
            assertTrue(cluster.client().admin().createTopic(ifMissing));
            assertEquals(
                    0,
                    producer.send(new ProducerRecord<>("Orders", "value")).get().offset());
        }
    }
}
