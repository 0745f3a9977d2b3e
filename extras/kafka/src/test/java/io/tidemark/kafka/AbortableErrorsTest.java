package io.tidemark.kafka;

import static io.tidemark.kafka.RecordRequests.createTopic;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.tidemark.client.NewTopic;
import io.tidemark.testing.Sampled;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.ProducerFencedException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Kafka's Java producer after its transaction has failed. An operator's abort takes the path of a timeout. */
@Tag("slow")
final class AbortableErrorsTest {
    private static final String ID = "writer";
    private static final String TOPIC = "t";
    private static final List<String> STEPS = List.of("same partition", "new partition", "offsets", "commit");

    @TempDir
    Path root;

    private KafkaFixture cluster;
    private KafkaProducer<String, String> producer;
    private ConsumerGroupMetadata group;

    @BeforeEach
    void start() {
        cluster = KafkaFixture.start(root, 1);
        createTopic(cluster, NewTopic.builder(TOPIC).partitions(2).replicationFactor(1));
        try (KafkaConsumer<String, String> consumer =
                RecordRequests.consumer(cluster, TOPIC, 1, "group.id", "g", "enable.auto.commit", false)) {
            group = consumer.groupMetadata();
        }
    }

    @AfterEach
    void stop() {
        producer.close(Duration.ZERO);
        cluster.close();
    }

    @Test
    void theProducerContinuesWhicheverCallMeetsTheAbort() {
        producer = newProducer("plain");
        for (String step : STEPS) {
            beginAndHaveAborted();
            assertThrows(KafkaException.class, () -> commitAfter(step), step);
            producer.abortTransaction();
            commit(step);
        }

        assertEquals(STEPS, committed());
        assertEquals(Map.of(), cluster.client().admin().listConsumerGroupOffsets("g"));
    }

    @Test
    void theNextTransactionSucceedsIfTheProducerAbortsWithoutAnError() {
        producer = newProducer("plain");
        beginAndHaveAborted();

        producer.abortTransaction();
        commit("next");

        assertEquals(List.of("next"), committed());
    }

    @Test
    void aNewerProducerStillFences() {
        producer = newProducer("plain");
        beginAndHaveAborted();
        newProducer("newer").close();

        assertThrows(ProducerFencedException.class, producer::abortTransaction);
    }

    @Test
    void streamsGetsTheErrorAfterWhichItReplacesItsProducer() {
        producer = newProducer("app-1-StreamThread-1-producer");
        beginAndHaveAborted();

        assertThrows(ProducerFencedException.class, () -> commitAfter("offsets"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"idle", "same partition", "new partition", "offsets", "commit"})
    @Sampled
    void theProducerContinuesAfterARestore(String step) throws IOException {
        producer = newProducer("plain");
        commit("before");
        producer.beginTransaction();
        if (!step.equals("idle")) {
            send(0, "aborted");
            producer.flush();
        }
        restore();

        assertThrows(KafkaException.class, () -> commitAfter(step.equals("idle") ? "same partition" : step));
        producer.abortTransaction();
        commit("after");

        assertEquals(List.of("before", "after"), committed());
    }

    /** A meta.properties that was written again shows a restored copy, so every partition declares a loss. */
    private void restore() throws IOException {
        cluster.broker(1).abort();
        Path file = root.resolve("broker-1/meta.properties");
        Files.move(Files.copy(file, root.resolve("copy")), file, StandardCopyOption.REPLACE_EXISTING);
        cluster.restart(root, 1);
    }

    private KafkaProducer<String, String> newProducer(String clientId) {
        var created = RecordRequests.producer(
                cluster, "transactional.id", ID, "transaction.timeout.ms", 900_000, "client.id", clientId);
        created.initTransactions();
        return created;
    }

    private void beginAndHaveAborted() {
        producer.beginTransaction();
        send(0, "aborted");
        producer.flush();
        cluster.client().admin().abortTransaction(ID);
    }

    private void commitAfter(String step) {
        if (step.equals("offsets")) {
            producer.sendOffsetsToTransaction(Map.of(new TopicPartition(TOPIC, 0), new OffsetAndMetadata(1)), group);
        } else if (step.endsWith("partition")) {
            send(step.startsWith("same") ? 0 : 1, "rejected");
        }
        producer.commitTransaction();
    }

    private void commit(String value) {
        producer.beginTransaction();
        send(0, value);
        producer.commitTransaction();
    }

    private void send(int partition, String value) {
        var unused = producer.send(new ProducerRecord<>(TOPIC, partition, null, value));
    }

    private List<String> committed() {
        KafkaFixture.await(
                "the markers",
                () -> cluster.client().admin().describeTransaction(ID).state().equals("CompleteCommit"));
        return RecordRequests.committed(cluster, TOPIC, 2);
    }
}
