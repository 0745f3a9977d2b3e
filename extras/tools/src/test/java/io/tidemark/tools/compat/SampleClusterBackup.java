package io.tidemark.tools.compat;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.backup.Backup;
import io.tidemark.backup.BackupDescription;
import io.tidemark.backup.Restore;
import io.tidemark.broker.Broker;
import io.tidemark.client.Admin;
import io.tidemark.client.Client;
import io.tidemark.client.ConsumedRecord;
import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerConfig;
import io.tidemark.client.IsolationLevel;
import io.tidemark.client.NewTopic;
import io.tidemark.client.OffsetAndMetadata;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerConfig;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.TopicDescription;
import io.tidemark.coordination.Await;
import io.tidemark.log.Compression;
import io.tidemark.log.TopicPartition;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CancellationException;

/**
 * {@code cluster-backup.zip}: A broker, its backup with three restore points, and a second broker with one finished and
 * one interrupted restore. The file {@code point-N.txt} has the time of a point, and then what the first broker had at
 * that time. Since 0.9 each point has an addition, with the last batch of each copy.
 */
final class SampleClusterBackup {
    static final int POINTS = 3;
    static final String SOURCE = "source";
    static final String TARGET = "target";
    static final String ORDERS = "orders";

    /** Only the first point has this topic. */
    static final String DELETED = "drafts";

    /** The second broker's name for the transactional topic of its finished restore. */
    static final String COPY = "copy";

    /** An empty topic of the second broker, for the batch with gaps in {@code exchange.txt}. */
    static final String EMPTY = "empty";

    private static final String EXCLUDED = "metrics";
    private static final String SCANS = "scans";
    private static final int SCAN_COUNT = 24;

    private SampleClusterBackup() {}

    static void write(Path directory, Path scratch) throws IOException, InterruptedException {
        Files.createDirectories(Path.of(location(directory)));
        try (Broker broker = SampleBroker.start(directory.resolve(SOURCE))) {
            Client client = broker.client();
            writeFirst(client);
            addPoint(client, directory, scratch, 1);

            SampleTable.write(client, 1);
            client.admin().deleteTopic(DELETED);
            client.admin().addPartitionsAllowingReordering(ORDERS, 2, List.of());
            client.admin().alterTopic(ORDERS, Map.of("retention.bytes", "2000000"));
            // The first two of these orders are deleted before the backup has them.
            sendOrders(client);
            client.admin().deleteRecords(ORDERS, 0, Compression.values().length + 2);
            commit(client, "billing", ORDERS, Compression.values().length + 3);
            addPoint(client, directory, scratch, 2);

            writeScans(client);
            writeInvoices(client);
            commit(client, "audit", SampleTransactions.TOPIC, 5);
            addPoint(client, directory, scratch, 3);
        }
        Files.write(directory.resolve("description.txt"), describeBackup(directory));
        try (Broker broker = SampleBroker.start(directory.resolve(TARGET))) {
            writeRestores(broker, directory);
        }
    }

    static String location(Path directory) {
        return directory.resolve("backup").toString();
    }

    static Backup.Builder backup(Path directory, Path scratch) {
        return Backup.builder(location(directory)).exclude(EXCLUDED + ".*").workDirectory(scratch);
    }

    private static void writeFirst(Client client) {
        Admin admin = client.admin();
        admin.createTopic(NewTopic.builder(ORDERS)
                .partitions(1)
                .replicationFactor(1)
                .durability(NewTopic.Durability.FSYNCED)
                .setting("retention.ms", "-1")
                .build());
        sendOrders(client);
        admin.createTopic(SampleTransactions.TOPIC, 2, 1);
        writeInvoices(client);
        for (String topic : List.of(DELETED, EXCLUDED)) {
            admin.createTopic(topic, 1, 1);
            SampleCluster.send(client, topic, "a", "b");
        }
        commit(client, "billing", ORDERS, 2);
    }

    /** Sends a record with each codec. */
    private static void sendOrders(Client client) {
        for (Compression codec : Compression.values()) {
            try (Producer producer =
                    client.producer(ProducerConfig.builder().compression(codec).build())) {
                byte[] key = codec == Compression.NONE ? null : codec.name().getBytes(UTF_8);
                byte[] value = codec.name().repeat(20).getBytes(UTF_8);
                Await.value(producer.send(new ProducerRecord(ORDERS, 0, key, value).withHeader("trace", key)));
            }
        }
    }

    /** Commits a transaction, aborts one and commits another. */
    private static void writeInvoices(Client client) {
        try (Producer producer = SampleTransactions.producer(client, "billing-1")) {
            SampleTransactions.begin(producer, "committed");
            producer.commitTransaction();
            SampleTransactions.begin(producer, "aborted");
            producer.abortTransaction();
            SampleTransactions.begin(producer, "committed");
            producer.commitTransaction();
        }
        Await.until(
                () -> "all markers",
                () -> client.admin().listTransactions().stream()
                        .noneMatch(each -> each.state().startsWith("Prepare")));
    }

    /** A restore reports its progress after each MiB, so it can be interrupted within this topic. */
    private static void writeScans(Client client) {
        client.admin()
                .createTopic(NewTopic.builder(SCANS)
                        .partitions(1)
                        .replicationFactor(1)
                        .setting("max.message.bytes", "200000")
                        .setting("segment.bytes", "4000000")
                        .build());
        for (int i = 0; i < SCAN_COUNT; i++) {
            SampleCluster.send(client, SCANS, i + "-".repeat(100_000));
        }
    }

    private static void commit(Client client, String group, String topic, long offset) {
        client.admin()
                .alterConsumerGroupOffsets(
                        group, Map.of(new TopicPartition(topic, 0), new OffsetAndMetadata(offset, -1, "gr\u00fcn")));
    }

    private static void addPoint(Client client, Path directory, Path scratch, int number)
            throws IOException, InterruptedException {
        // The points must not expire while later releases are tested.
        BackupDescription backup =
                backup(directory, scratch).keep(Duration.ofDays(36_500)).runOnce(client);
        List<String> lines = new ArrayList<>(List.of(backup.lastPoint().toString()));
        lines.addAll(content(client));
        Files.write(directory.resolve("point-" + number + ".txt"), lines);
    }

    private static void writeRestores(Broker broker, Path directory) throws IOException {
        Client client = broker.client();
        Admin admin = client.admin();
        Restore.builder(location(directory))
                .topic(SampleTransactions.TOPIC, COPY)
                .plan(client)
                .run();
        Files.write(directory.resolve("copy.txt"), records(client, new TopicPartition(COPY, 0)));
        admin.createTopic(EMPTY, 1, 1);
        SampleFrames.writeBatch(
                directory, broker.address(), admin.describeTopic(COPY).topicId());

        Restore restore = Restore.builder(location(directory))
                .onProgress((doneBytes, totalBytes) -> {
                    throw new CancellationException();
                })
                .plan(client);
        assertThrows(CancellationException.class, restore::run);
        int lines = records(client, new TopicPartition(SCANS, 0)).size();
        assertTrue(lines > 1 && lines < SCAN_COUNT, "a part of the records: " + lines);
    }

    /** Returns a line for each field of the backup's description, except for its location. */
    static List<String> describeBackup(Path directory) {
        List<String> lines = new ArrayList<>();
        for (BackupDescription backup : Backup.describe(location(directory))) {
            lines.add("cluster " + backup.clusterId() + " " + backup.sizeBytes() + " " + backup.isDamaged());
            lines.add("points " + backup.firstPoint() + " " + backup.lastPoint() + " " + backup.keep());
            lines.add(
                    "complete " + backup.completeUpTo() + " " + backup.behind().size());
            lines.add("topics " + backup.topics() + " " + backup.excluded());
            lines.add("groups " + backup.groups());
            backup.deleted().forEach(topic -> lines.add("deleted " + topic.name() + " " + topic.lastPoint()));
            backup.gaps()
                    .forEach(gap -> lines.add("gap " + gap.partition() + " " + gap.fromOffset() + " " + gap.toOffset()
                            + " " + gap.cause()));
        }
        return lines;
    }

    /** Returns the settings, the committed records and the groups' offsets that a restore must bring back. */
    static List<String> content(Client client) {
        List<String> lines = new ArrayList<>();
        for (String name : client.admin().listTopics().stream().sorted().toList()) {
            if (name.startsWith("__") || List.of(EXCLUDED, COPY, EMPTY).contains(name)) {
                continue;
            }
            TopicDescription topic = client.admin().describeTopic(name);
            lines.add(name + " " + new TreeMap<>(topic.settings()) + " "
                    + topic.partitions().get(0).durability());
            if (name.equals(SampleTable.TOPIC)) {
                lines.addAll(SampleTable.read(client));
            } else {
                topic.partitions()
                        .forEach(each -> lines.addAll(records(client, new TopicPartition(name, each.partition()))));
            }
        }
        for (String group : List.of("audit", "billing")) {
            client.admin()
                    .listConsumerGroupOffsets(group)
                    .forEach((partition, at) ->
                            lines.add(group + " " + partition + " " + at.offset() + " " + at.metadata()));
        }
        return lines;
    }

    /** Returns a line with the partition's range, and one for each committed record. */
    static List<String> records(Client client, TopicPartition partition) {
        try (Consumer consumer = client.consumer(ConsumerConfig.builder()
                .isolationLevel(IsolationLevel.READ_COMMITTED)
                .build())) {
            List<TopicPartition> only = List.of(partition);
            long start = consumer.beginningOffsets(only).get(partition);
            long end = consumer.endOffsets(only).get(partition);
            List<String> lines = new ArrayList<>(List.of(partition + " from " + start + " to " + end));
            consumer.assign(only);
            consumer.seek(partition, start);
            Await.until(() -> "the end of " + partition, () -> {
                consumer.poll(Duration.ofMillis(5)).forEach(record -> lines.add(line(record)));
                return consumer.position(partition) >= end;
            });
            return lines;
        }
    }

    private static String line(ConsumedRecord record) {
        String value = SampleCluster.text(record.value());
        return record.offset() + " " + record.timestamp() + " " + SampleCluster.text(record.key()) + " "
                + (value.length() > 1000 ? "hash=" + value.hashCode() : value) + " " + SampleCluster.headers(record);
    }
}
