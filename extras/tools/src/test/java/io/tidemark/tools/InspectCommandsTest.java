package io.tidemark.tools;

import static io.tidemark.testing.TestDeadline.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.Admin;
import io.tidemark.client.BrokerUsage;
import io.tidemark.client.Client;
import io.tidemark.client.ConsumerGroupLags;
import io.tidemark.client.NewTopic;
import io.tidemark.client.OffsetAndMetadata;
import io.tidemark.client.PartitionUsage;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerConfig;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.TopicUsage;
import io.tidemark.coordination.CoordinationConfig;
import io.tidemark.fixture.LocalBrokers;
import io.tidemark.log.TopicPartition;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The long forms of the commands for topics, groups and the cluster, and their admin calls, on three brokers. */
@Tag("slow")
final class InspectCommandsTest {
    private final Instant start = Instant.ofEpochMilli(System.currentTimeMillis());
    private LocalBrokers brokers;
    private Client client;
    private Admin admin;

    @BeforeEach
    void start(@TempDir Path directory) {
        brokers = new LocalBrokers(directory);
        for (int id = 1; id <= 3; id++) {
            brokers.start(brokers.config(id).retentionAge(Duration.ofDays(id)).build(), CoordinationConfig.builder());
        }
        client = brokers.broker(1).client();
        admin = client.admin();
    }

    @AfterEach
    void stop() {
        brokers.close();
    }

    @Test
    void shouldReportTheSizesOfTheFiles() throws IOException {
        admin.createTopic(NewTopic.builder("orders")
                .partitions(2)
                .replicationFactor(3)
                .setting("segment.bytes", "1024")
                .build());
        admin.createTopic(NewTopic.builder("users")
                .assignment(List.of(List.of(2)))
                .setting("cleanup.policy", "compact,delete")
                .setting("retention.bytes", "1048576")
                .build());
        try (Producer producer = client.producer()) {
            IntStream.range(0, 40).forEach(i -> send(producer, "orders", i % 4 / 3, hoursAgo(i < 39 ? 5 : 2)));
        }
        TopicUsage orders = admin.topicUsage(List.of("orders")).get(0);
        List<BrokerUsage> disks = admin.brokerUsage();

        List<String> rows = cells("topic list --long");
        assertEquals("topic|partitions|replicas|size|retention|latest record", rows.get(0));
        assertTrue(rows.get(1).matches("orders\\|2\\|3\\|\\d\\.\\d KiB\\|3d\\|2h(1m)? ago"), rows.get(1));
        assertEquals("users|1|1|0 bytes|compact, 2d, 1.0 MiB per partition|-", rows.get(2));
        assertEquals(List.of("orders", "users"), cells("topic list"));
        assertTrue(cells("topic describe orders --long").get(6).startsWith("0|0|30|"));
        assertEquals(
                cells("topic describe orders"),
                cells("topic describe orders -l").subList(0, 4));
        assertTrue(cells("topic list --long --json")
                .get(0)
                .startsWith("[{\"name\":\"orders\",\"partitions\":2,\"replicationFactor\":3,\"sizeBytes\":"
                        + orders.sizeBytes() + ",\"cleanupPolicy\":\"delete\",\"retentionMs\":259200000,"
                        + "\"retentionBytes\":-1,\"latestRecord\":\"" + hoursAgo(2) + "\""));
        assertTrue(cells("topic describe orders --long --json").get(0).contains("\"startOffset\":0,\"endOffset\":10,"));
        long capacity = Files.getFileStore(brokers.directory(1)).getTotalSpace();

        brokers.stopAll();
        for (BrokerUsage broker : disks) {
            Path data = brokers.directory(broker.id());
            assertEquals(logBytes(data), broker.logBytes());
            assertEquals(capacity, broker.capacityBytes());
            assertTrue(broker.usedBytes() > broker.logBytes() && broker.usedBytes() < capacity, broker.toString());
            assertTrue(broker.freeBytes() > 0 && broker.freeBytes() < capacity, broker.toString());
            for (PartitionUsage partition : orders.partitions()) {
                long files = logBytes(data.resolve("orders-" + partition.partition()));
                assertEquals(files, partition.replicaSizes().get(broker.id()));
                assertEquals(files, partition.sizeBytes());
            }
        }
    }

    @Test
    void shouldLeaveOnlyTheFiguresOfAStoppedBrokerUnknown() {
        admin.createTopic("orders", 3, 3);
        admin.createTopic(NewTopic.builder("single")
                .assignment(List.of(List.of(1), List.of(3)))
                .build());
        try (Producer producer = client.producer()) {
            send(producer, "orders", 2, hoursAgo(3));
            send(producer, "single", 0, hoursAgo(3));
        }
        commit("billing", "orders", 0);
        commit("cut-off", "single", 0);
        brokers.stop(3);
        await("the broker's absence", () -> admin.describeCluster().brokers().size() == 2);

        CommandRun topics = run("topic list --long");
        assertEquals(0, topics.exitCode(), topics.describe());
        assertTrue(topics.err().startsWith("note: ? is unknown"), topics.describe());
        assertEquals("single|2|1|?|1d|?", cells("topic list --long").get(2));
        assertFalse(cells("topic list --long").get(1).contains("?"));
        assertTrue(cells("topic describe single --long").contains("1|?|?|?|?"));
        List<String> groups = cells("group list --long");
        assertTrue(groups.get(1).matches("billing\\|Empty\\|0\\|1\\|3h(1m)? ago"), groups.get(1));
        assertEquals("cut-off|Empty|0|?|?", groups.get(2));
        assertTrue(cells("group describe cut-off").contains("single|1|-|-|-|-"));

        List<String> cluster = cells("cluster describe --long");
        assertEquals(cells("cluster describe"), cluster.subList(0, cluster.size() - 5));
        assertTrue(cluster.get(cluster.size() - 2).matches("2\\|up\\|[^?]*%\\|[^?]*\\|-"), cluster.toString());
        assertTrue(cluster.get(cluster.size() - 1).matches("3\\|down\\|\\d+(\\|\\?){6}"), cluster.toString());
        assertTrue(cells("cluster describe --long --json").get(0).contains("{\"id\":3,\"live\":false,"));
        assertFalse(cells("cluster describe --json").get(0).contains("storage"));

        CommandRun latest = run("consume single --last 5");
        assertEquals(List.of("value"), latest.outLines());
        assertEquals(1, latest.exitCode());
        assertTrue(latest.err().contains("have no leader: partitions=[single-1]"), latest.describe());
    }

    @Test
    void shouldCountNoMarkersOrAbortedRecordsAfterTheLastRecord() {
        assertEquals(new ConsumerGroupLags(List.of(), true), admin.consumerGroupLags());
        assertEquals(List.of(), admin.describeInternalTopics());
        admin.createTopic("orders", 1, 3);
        try (Producer first = transactional("first");
                Producer second = transactional("second")) {
            first.beginTransaction();
            send(first, "orders", 0, hoursAgo(9));
            first.commitTransaction();
            first.beginTransaction();
            send(first, "orders", 0, hoursAgo(7));
            send(first, "orders", 0, hoursAgo(6));
            second.beginTransaction();
            send(second, "orders", 0, hoursAgo(1));
            second.abortTransaction();
            first.commitTransaction();
        }
        await("the markers", () -> partition("orders").endOffset() == 7);
        List<Long> offsets = List.of(0L, 1L, 3L, 4L, 7L);
        offsets.forEach(offset -> commit("at-" + offset, "orders", offset));

        assertEquals(hoursAgo(6), partition("orders").latestRecord());
        assertEquals(
                List.of(
                        new ConsumerGroupLags.Group("at-0", "Empty", 0, 4L, hoursAgo(9)),
                        new ConsumerGroupLags.Group("at-1", "Empty", 0, 3L, hoursAgo(7)),
                        new ConsumerGroupLags.Group("at-3", "Empty", 0, 1L, hoursAgo(6)),
                        new ConsumerGroupLags.Group("at-4", "Empty", 0, 0L, null),
                        new ConsumerGroupLags.Group("at-7", "Empty", 0, 0L, null)),
                admin.consumerGroupLags().groups());
        for (ConsumerGroupLags.Group group : admin.consumerGroupLags().groups()) {
            assertTrue(cells("group describe " + group.groupId()).get(0).endsWith(" lag=" + group.lag()));
        }
        assertEquals("at-4|Empty|0|0|-", cells("group list --long").get(4));
        assertTrue(cells("group list --long --json")
                .get(0)
                .startsWith("[{\"group\":\"at-0\",\"state\":\"Empty\",\"members\":0,\"lag\":4,\"oldestUnread\":\""
                        + hoursAgo(9) + "\"},"));

        admin.deleteRecords("orders", 0, 3);
        assertEquals(
                new ConsumerGroupLags.Group("at-0", "Empty", 0, 1L, hoursAgo(6)),
                admin.consumerGroupLags().groups().get(0));
    }

    @Test
    void shouldNotReadThroughALargeAbortedTransaction() {
        admin.createTopic("orders", 1, 1);
        try (Producer producer = transactional("large")) {
            producer.beginTransaction();
            IntStream.range(0, 20)
                    .forEach(i ->
                            producer.send("orders", null, new byte[500_000]).join());
            producer.abortTransaction();
        }
        await("the marker", () -> partition("orders").endOffset() == 21);

        assertFalse(partition("orders").isLatestRecordKnown());
        assertNull(partition("orders").latestRecord());
    }

    private Instant hoursAgo(int hours) {
        return start.minus(Duration.ofHours(hours));
    }

    private Producer transactional(String id) {
        return client.producer(ProducerConfig.builder().transactionalId(id).build());
    }

    private static void send(Producer producer, String topic, int partition, Instant time) {
        producer.send(new ProducerRecord(topic, "value".getBytes(UTF_8))
                        .withPartition(partition)
                        .withTimestamp(time.toEpochMilli()))
                .join();
    }

    private void commit(String group, String topic, long offset) {
        admin.alterConsumerGroupOffsets(group, Map.of(new TopicPartition(topic, 0), new OffsetAndMetadata(offset)));
    }

    private PartitionUsage partition(String topic) {
        return admin.topicUsage(List.of(topic)).get(0).partitions().get(0);
    }

    private static long logBytes(Path directory) throws IOException {
        try (Stream<Path> files = Files.walk(directory)) {
            return files.filter(file -> file.toString().endsWith(".log"))
                    .mapToLong(file -> file.toFile().length())
                    .sum();
        }
    }

    /** Returns the lines of a command that succeeds, with a bar between the cells of a table. */
    private List<String> cells(String command) {
        CommandRun run = run(command);
        assertEquals(0, run.exitCode(), run.describe());
        return run.outLines().stream()
                .map(line -> line.strip().replaceAll(" {2,}", "|"))
                .toList();
    }

    private CommandRun run(String command) {
        return CommandRun.of((command + " --brokers " + brokers.broker(1).address()).split(" ", -1));
    }
}
