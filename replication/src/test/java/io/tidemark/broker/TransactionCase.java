package io.tidemark.broker;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.tidemark.client.Client;
import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerConfig;
import io.tidemark.client.IsolationLevel;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerConfig;
import io.tidemark.client.TidemarkException;
import io.tidemark.log.TopicPartition;
import io.tidemark.wire.ErrorCode;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;

/** Native transactional clients of a cluster, for strings. */
abstract class TransactionCase {
    Cluster cluster;
    Client client;

    @BeforeEach
    void createCluster(@TempDir Path root) {
        cluster = new Cluster(root);
    }

    @AfterEach
    void closeCluster() {
        if (client != null) {
            client.close();
        }
        cluster.close();
    }

    /** One broker is used embedded, and several over TCP. The topics are "in" and "out". */
    void start(int brokers) {
        cluster.lanes(2);
        cluster.startAll(brokers);
        client = brokers == 1 ? cluster.broker(1).client() : Client.connect(cluster.addresses());
        client.admin().createTopic("in", 1, brokers);
        client.admin().createTopic("out", 2, brokers);
        cluster.awaitSettled("in");
        cluster.awaitSettled("out");
    }

    Producer producer(String id) {
        return client.producer(ProducerConfig.builder().transactionalId(id).build());
    }

    static ConsumerConfig.Builder committed() {
        return ConsumerConfig.builder();
    }

    static ConsumerConfig uncommitted() {
        return ConsumerConfig.builder()
                .isolationLevel(IsolationLevel.READ_UNCOMMITTED)
                .build();
    }

    /** Sends each value to the partition, and waits until all are stored. */
    static void send(Producer producer, String topic, int partition, String... values) {
        Stream.of(values)
                .map(value -> producer.send(topic, partition, null, value.getBytes(UTF_8)))
                .toList()
                .forEach(CompletableFuture::join);
    }

    static void commit(Producer producer, String topic, int partition, String... values) {
        producer.beginTransaction();
        send(producer, topic, partition, values);
        producer.commitTransaction();
    }

    static void abort(Producer producer, String topic, int partition, String... values) {
        producer.beginTransaction();
        send(producer, topic, partition, values);
        producer.abortTransaction();
    }

    /** Waits until no transaction lacks markers, and returns what is committed in the partition. */
    List<String> read(String topic, int partition) {
        awaitMarkers();
        return read(committed().build(), topic, partition);
    }

    void awaitMarkers() {
        Cluster.await(
                "the markers",
                () -> client.admin().listTransactions().stream()
                        .noneMatch(each -> each.state().startsWith("Prepare")));
    }

    List<String> read(ConsumerConfig config, String topic, int partition) {
        List<String> values = new ArrayList<>();
        TopicPartition name = new TopicPartition(topic, partition);
        try (Consumer consumer = client.consumer(config)) {
            consumer.assign(List.of(name));
            consumer.seekToBeginning();
            long end = consumer.endOffsets(List.of(name)).get(name);
            Cluster.await("offset " + end, () -> {
                consumer.poll(Duration.ofMillis(5))
                        .forEach(record ->
                                values.add(record.value() == null ? null : new String(record.value(), UTF_8)));
                return consumer.position(name) >= end;
            });
        }
        return values;
    }

    static ErrorCode reasonOf(Runnable call) {
        return assertThrows(TidemarkException.class, call::run).reason();
    }
}
