package io.tidemark.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.tidemark.client.AppendCondition;
import io.tidemark.client.Client;
import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerConfig;
import io.tidemark.client.NewTopic;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerConfig;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.TidemarkException;
import io.tidemark.testing.TestDeadline;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The exact metrics of clients of a real broker. */
class ClientMetricsTest {
    private static final Duration WAIT = TestDeadline.DEADLINE;

    @TempDir
    Path root;

    @Test
    void shouldCountRecordsBuffersAndLag() {
        try (Broker broker = Broker.start(SingleBroker.config(root).build())) {
            Client client = broker.client();
            Series metrics = new Series(client::metrics);
            client.admin().createTopic("t", 1, 1);
            Producer producer = client.producer(ProducerConfig.builder()
                    .batchBytes(1024)
                    .bufferBytes(4096)
                    .linger(Duration.ofMinutes(5))
                    .deliveryTimeout(Duration.ofMinutes(20))
                    .build());
            for (int i = 0; i < 10; i++) {
                producer.send(new ProducerRecord("t", new byte[10]).withTimestamp(1), (position, failure) -> {});
            }
            metrics.await(1024, "producer.buffer.used.bytes");
            metrics.await(4096, "producer.buffer.capacity.bytes");
            producer.flush();
            long bytes = 61 + 10 * 17;
            assertEquals(10, metrics.value("producer.records.sent"));
            assertEquals(bytes, metrics.value("producer.bytes.sent"));
            assertEquals(1, metrics.value("producer.latency.seconds"));
            assertEquals(0, metrics.value("producer.buffer.used.bytes"));

            Consumer consumer =
                    client.consumer(ConsumerConfig.builder().maxPollRecords(6).build());
            consumer.assign("t");
            metrics.await(10, "consumer.lag.records", "group", "", "topic", "t", "partition", "0");
            metrics.await(bytes, "consumer.buffer.used.bytes");
            assertEquals(6, consumer.poll(WAIT).size());
            assertEquals(4, metrics.value("consumer.lag.records"));
            assertEquals(4, consumer.poll(WAIT).size());
            assertEquals(0, metrics.value("consumer.lag.records"));
            assertEquals(0, metrics.value("consumer.buffer.used.bytes"));
            assertEquals(bytes, metrics.value("consumer.bytes.fetched"));
            assertEquals(1, metrics.value("consumer.fetch.latency.seconds"));
            consumer.seek("t", 0, 3);
            metrics.await(7, "consumer.lag.records");
            consumer.close();
            metrics.awaitNoneWith("topic", "t");

            client.close();
            assertEquals(10, metrics.value("consumer.records.consumed"));
            assertEquals(0, metrics.value("producer.buffer.capacity.bytes"));
        }
    }

    @Test
    void shouldCountErrorsAndRetries() {
        try (Cluster cluster = new Cluster(root)) {
            cluster.startAll(2);
            Series broker = new Series(cluster.broker(1)::metrics);
            Client client = cluster.broker(1).client();
            Series metrics = new Series(client::metrics);
            client.admin()
                    .createTopic(NewTopic.builder("t")
                            .assignment(List.of(List.of(1, 2)))
                            .minIsr(2)
                            .build());
            cluster.awaitSettled("t");
            List<ProducerRecord> two = Collections.nCopies(2, new ProducerRecord("t", new byte[1]));
            Producer patient = client.producer();
            patient.appendIf("t", 0, AppendCondition.atOffset(0), two).join();
            long beforeRaces = broker.value("produce.errors");
            assertThrows(CompletionException.class, patient.appendIf("t", 0, AppendCondition.atOffset(0), two)::join);
            assertThrows(CompletionException.class, patient.appendIf("t", 0, AppendCondition.atOffset(9), two)::join);
            assertEquals(0, metrics.value("producer.errors"));
            assertEquals(beforeRaces, broker.value("produce.errors"));
            var oversized = Collections.nCopies(2, new ProducerRecord("t", new byte[600_000]));
            assertThrows(CompletionException.class, patient.appendIf("t", 0, 2, oversized)::join);
            assertEquals(2, metrics.value("producer.records.sent"));
            assertEquals(2, metrics.value("producer.errors"));
            assertEquals(1, broker.value("commit.latency.seconds"));

            Consumer consumer = client.consumer();
            consumer.assign("t");
            consumer.seek("t", 0, 99);
            assertThrows(TidemarkException.class, () -> consumer.poll(WAIT));
            assertEquals(1, metrics.value("consumer.errors"));

            cluster.close(2);
            broker.await(1, "isr.shrinks");
            long retries = metrics.value("producer.retries");
            long rejections = broker.value("produce.errors");
            Producer limited =
                    client.producer(ProducerConfig.builder().retries(2).build());
            assertThrows(CompletionException.class, limited.send("t", null, new byte[1])::join);
            assertEquals(3, metrics.value("producer.errors"));
            assertEquals(retries + 2, metrics.value("producer.retries"));
            assertEquals(rejections + 3, broker.value("produce.errors"));

            consumer.seek("t", 0, 0);
            assertEquals(2, consumer.poll(WAIT).size());
            client.admin().deleteTopic("t");
            Cluster.await("a retried fetch", () -> metrics.value("consumer.retries") > 0);
        }
    }
}
