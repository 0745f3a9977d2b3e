package io.tidemark.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.AppendCondition;
import io.tidemark.client.Client;
import io.tidemark.client.Consumer;
import io.tidemark.client.NewTopic;
import io.tidemark.client.OffsetAndMetadata;
import io.tidemark.client.PartitionMove;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerRecord;
import io.tidemark.log.TopicPartition;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The exact metrics of real brokers. */
class BrokerMetricsTest {
    /** A batch header of 61 bytes, and one record with 7 bytes around a value of 10. */
    private static final long BATCH_BYTES = 78;

    @TempDir
    Path root;

    @Test
    void shouldCountTrafficAndForgetDeletedTopics() {
        Series metrics;
        try (Broker broker = Broker.start(SingleBroker.config(root).lanes(2).build())) {
            metrics = new Series(broker::metrics);
            try (Client client = Client.connect(broker.address())) {
                client.admin()
                        .createTopic(NewTopic.builder("t")
                                .partitions(4)
                                .replicationFactor(1)
                                .durability(NewTopic.Durability.FSYNCED)
                                .build());
                for (int partition = 0; partition < 4; partition++) {
                    send(client, partition, 2);
                }
                assertEquals(8, readUntil(client, 8));
                for (String prefix : List.of("", "topic.")) {
                    for (String direction : List.of("in", "out")) {
                        metrics.await(8, prefix + "records." + direction);
                        metrics.await(8 * BATCH_BYTES, prefix + "bytes." + direction);
                    }
                }
                metrics.await(8 * BATCH_BYTES, "topic.size.bytes", "topic", "t");
                metrics.await(8, "commit.latency.seconds");
                metrics.await(8, "fsync.latency.seconds");
                metrics.await(2, "partition.high.watermark", "partition", "3");
                metrics.await(4, "partitions.led");
                metrics.await(2, "connections.open");
                metrics.await(1, "controller.active");
                metrics.await(root.toFile().getTotalSpace(), "disk.capacity.bytes");
                assertTrue(metrics.value("disk.free.bytes") > 0);

                client.admin().deleteTopic("t");
                metrics.awaitNoneWith("topic", "t");
                metrics.await(0, "replicas.hosted");
                client.admin().createTopic("t", 1, 1);
                metrics.await(0, "topic.records.in", "topic", "t");
            }
            metrics.await(0, "connections.open");
        }
        assertEquals(8, metrics.value("records.in"));
        assertEquals(0, metrics.value("broker.running"));
        assertEquals(0, metrics.value("connections.open"));
        metrics.awaitNoneWith("partition", "0");
    }

    @Test
    @Tag("slow")
    void shouldReportReplicaLagAndUnavailablePartitions() {
        try (Cluster cluster = start(2);
                Client client = cluster.broker(1).client()) {
            client.admin().createTopic(topic("t", 1, 2).minIsr(1).build());
            client.admin().createTopic(topic("strict", 1, 2).minIsr(2).build());
            client.admin().createTopic(topic("single", 2).build());
            List.of("t", "strict", "single").forEach(cluster::awaitSettled);
            Series leader = new Series(cluster.broker(1)::metrics);
            Series follower = new Series(cluster.broker(2)::metrics);
            send(client, 0, 3);
            leader.await(0, "replica.lag.records", "topic", "t", "replica", "2");
            leader.await(3 * BATCH_BYTES, "replication.bytes.out");
            follower.await(3 * BATCH_BYTES, "replication.bytes.in");
            follower.await(0, "records.in");
            assertEquals(Optional.empty(), follower.find("partition.high.watermark", "topic", "t"));

            Thread.getAllStackTraces().keySet().stream()
                    .filter(thread -> thread.getName().equals("tidemark-2-maintenance"))
                    .forEach(Thread::interrupt);
            follower.await(1, "broker.failed");
            follower.await(0, "partitions.led");
            follower.awaitNoneWith("partition", "0");
            leader.await(2, "partitions.under.replicated");
            leader.await(1, "partitions.under.min.isr");
            leader.await(1, "partitions.offline");
            cluster.close(2);
            send(client, 0, 5);
            leader.await(5, "replica.lag.records", "topic", "t", "replica", "2");
            leader.await(5, "replica.lag.max.records");

            cluster.start(2);
            leader.await(0, "replica.lag.max.records");
            leader.await(0, "partitions.under.replicated");
            leader.await(0, "partitions.offline");
            assertEquals(
                    1,
                    client.admin()
                            .reassign(List.of(new PartitionMove("t", 0, List.of(2))))
                            .size());
            new Series(cluster.broker(2)::metrics).await(8, "partition.high.watermark", "topic", "t");
            Cluster.await(
                    "the lost leadership",
                    () -> leader.find("partition.high.watermark", "topic", "t").isEmpty());
            leader.await(8, "topic.records.in", "topic", "t");
        }
    }

    @Test
    @Tag("slow")
    void shouldReportGroupLagOnACoordinatorWithoutTheTopic() {
        try (Cluster cluster = start(2);
                Client client = cluster.broker(1).client()) {
            client.admin().createTopic("other", 1, 1);
            cluster.awaitSettled("other");
            commit(client, "other", 0);
            int coordinator = client.admin().describeConsumerGroup("g").coordinator();
            client.admin().createTopic(topic("t", 3 - coordinator).build());
            cluster.awaitSettled("t");
            send(client, 0, 7);
            commit(client, "t", 2);

            Series metrics = new Series(cluster.broker(coordinator)::metrics);
            metrics.await(5, "group.lag.records", "group", "g", "topic", "t", "partition", "0");
            metrics.await(2, "group.committed.offset", "topic", "t");
            metrics.await(0, "group.members");
            metrics.await(0, "records.in");
            send(client, 0, 4);
            metrics.await(9, "group.lag.records", "topic", "t");

            client.admin().deleteTopic("t");
            metrics.awaitNoneWith("topic", "t");
            metrics.await(0, "group.lag.records", "topic", "other");
            client.admin().deleteConsumerGroup("g");
            metrics.awaitNoneWith("group", "g");
        }
        assertFalse(Thread.getAllStackTraces().keySet().stream()
                .anyMatch(thread -> thread.getName().matches("tidemark-\\d-sampler")));
    }

    @Test
    void shouldShowTheRingOfALaneThatDoesNotRun() {
        try (Broker broker = Broker.start(
                SingleBroker.config(root).threading(ThreadingMode.INVOKER).build())) {
            Series metrics = new Series(broker::metrics);
            Client client = broker.client();
            Cluster.await(
                    "the client's handshake in the ring", () -> metrics.value("ring.used.slots", "lane", "0") > 0);
            client.close(Duration.ZERO);
            Cluster.await("an empty ring", () -> broker.invoke() == 0 && metrics.value("ring.used.slots") == 0);
        }
    }

    @Test
    void shouldNotCountTheGapsOfACompactedTopic() {
        try (Broker broker = Broker.start(SingleBroker.config(root).build());
                Client client = broker.client()) {
            client.admin()
                    .createTopic(topic("t", 1)
                            .setting("cleanup.policy", "compact")
                            .setting("segment.bytes", "4096")
                            .setting("min.cleanable.dirty.ratio", "0")
                            .build());
            Series metrics = new Series(broker::metrics);
            Producer producer = client.producer();
            ProducerRecord record = new ProducerRecord("t", new byte[1], new byte[1000]);
            producer.appendIf("t", 0, AppendCondition.atOffset(0), List.of(record, record, record))
                    .join();
            producer.send("t", new byte[2], new byte[2000]).join();
            Cluster.await("compaction", () -> metrics.value("topic.size.bytes") < 4000);

            assertEquals(2, readUntil(client, 2));
            metrics.await(4, "records.in");
            metrics.await(2, "records.out");
        }
    }

    private Cluster start(int brokers) {
        Cluster cluster = new Cluster(root);
        cluster.startAll(brokers);
        return cluster;
    }

    private static NewTopic.Builder topic(String name, Integer... replicas) {
        return NewTopic.builder(name).assignment(List.of(List.of(replicas)));
    }

    private static void commit(Client client, String topic, long offset) {
        client.admin()
                .alterConsumerGroupOffsets("g", Map.of(new TopicPartition(topic, 0), new OffsetAndMetadata(offset)));
    }

    private static void send(Client client, int partition, int batches) {
        try (Producer producer = client.producer()) {
            for (int i = 0; i < batches; i++) {
                producer.send("t", partition, null, new byte[10]).join();
            }
        }
    }

    private static long readUntil(Client client, int records) {
        AtomicLong read = new AtomicLong();
        try (Consumer consumer = client.consumer()) {
            consumer.assign("t");
            Cluster.await(
                    "the records",
                    () -> read.addAndGet(consumer.poll(Duration.ofMillis(100)).size()) >= records);
        }
        return read.get();
    }
}
