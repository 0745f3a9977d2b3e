package io.tidemark.kafkatests;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.coordination.fixture.Processes;
import io.tidemark.junit.TidemarkCluster;
import io.tidemark.tools.system.ChildProcess;
import io.tidemark.tools.system.ChildProcesses;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Follows "Moving from Kafka" with an Apache Kafka broker, MirrorMaker 2 and three Tidemark brokers. */
@Tag("slow")
@Tag("long")
class MovingFromKafkaIT {
    /** The build copies it here. */
    private static final Path MIRROR_MAKER_CLIENTS = Path.of("target/mirror-maker/kafka-clients.jar");

    private static final String GROUP = "billing";
    private static final TopicPartition FINISHED = new TopicPartition("orders", 0);
    private static final TopicPartition LAGGING = new TopicPartition("orders", 1);
    private static final TopicPartition EMPTY = new TopicPartition("orders", 2);
    private static final TopicPartition PRICES = new TopicPartition("prices", 0);
    private static final TopicPartition AUDIT = new TopicPartition("audit", 0);
    private static final int ORDERS = 500;
    private static final int UNREAD = 120;
    private static final List<NewTopic> TOPICS = List.of(
            topic("orders", 3, "retention.ms=-1", "retention.bytes=1073741824", "compression.type=zstd"),
            topic("prices", 2, "cleanup.policy=compact", "delete.retention.ms=172800000", "min.insync.replicas=1"),
            topic(
                    "audit",
                    1,
                    "message.timestamp.type=LogAppendTime",
                    "max.message.bytes=5242880",
                    "unclean.leader.election.enable=true",
                    "segment.index.bytes=1048576"));

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    Path directory;

    private final ChildProcesses children = new ChildProcesses();
    private final long monthAgoMs =
            System.currentTimeMillis() - Duration.ofDays(30).toMillis();
    private String kafka;
    private String tidemark;
    private MovingGuide guide;

    @AfterEach
    void killProcesses() {
        children.destroy();
    }

    @Test
    void topicsArriveUnchangedAndTheGroupResumesWithoutSkippingARecord() throws Exception {
        Properties settings = MovingGuide.brokerSettings();
        KafkaBroker broker = KafkaBroker.configure(directory, settings);
        children.start("Kafka", () -> ChildProcess.start(broker.command()));
        kafka = broker.address();
        var builder = TidemarkCluster.builder().brokers(3);
        settings.forEach((key, value) -> builder.setting((String) key, (String) value));
        try (TidemarkCluster cluster = builder.build()) {
            cluster.start();
            tidemark = cluster.kafkaAddresses();
            guide = new MovingGuide(kafka, tidemark);
            try (Admin source = Admin.create(client(kafka));
                    Admin target = Admin.create(client(tidemark))) {
                move(source, target);
            }
        }
    }

    private void move(Admin source, Admin target) throws Exception {
        writeHistory(source);
        consumeOnKafka();
        guide.expect("kafka-transactions.sh", List.of("checkout"));
        guide.expect("kafka-groups.sh", List.of(GROUP + " Classic"));

        ChildProcess mirrorMaker = startMirrorMaker();
        Clients.await("MirrorMaker's first commit", () -> {
            assertTrue(mirrorMaker.isAlive(), mirrorMaker::tail);
            assertNothingRejected();
            return !target.listConsumerGroupOffsets(GROUP)
                    .partitionsToOffsetAndMetadata()
                    .toCompletionStage()
                    .toCompletableFuture()
                    .join()
                    .isEmpty();
        });
        send(kafka, orders(ORDERS / 2, ORDERS));
        consumeOnKafka();
        Map<TopicPartition, List<ConsumerRecord<String, String>>> originals = readAll(kafka);

        awaitCatchUp(originals);
        assertNothingRejected();
        mirrorMaker.kill();
        assertTrue(mirrorMaker.awaitEnd(Clients.WAIT));
        guide.expect("kafka-configs.sh", List.of(" retention.ms=31536000000 ", "type=LogAppendTime"));
        guide.expect("kafka-configs.sh", List.of(" retention.ms=31536000000 ", "type=CreateTime"));
        guide.expect("kafka-configs.sh", List.of("Completed updating"));
        assertEquals(List.of(), guide.remainingCommands());

        var copies = readAll(tidemark);
        assertEquals(originals.keySet(), copies.keySet());
        originals.forEach((partition, records) ->
                assertEquals(contents(records), contents(copies.get(partition)), partition.toString()));
        assertSameSettings(source, target);
        assertEquals(
                Set.of("orders", "prices", "audit"), source.listTopics().names().get());
        assertGroupResumes();
    }

    /** Deleted, aborted and compacted records make Kafka's offsets differ from those of the copy. */
    private void writeHistory(Admin source) throws Exception {
        source.createTopics(TOPICS).all().get();
        try (var producer = producer(kafka, "transactional.id=checkout")) {
            producer.initTransactions();
            producer.beginTransaction();
            producer.send(record(FINISHED, 0, "deleted", "deleted")).get();
            producer.commitTransaction();
            producer.beginTransaction();
            producer.send(record(FINISHED, 0, "aborted", "aborted")).get();
            producer.send(record(LAGGING, 0, "aborted", "aborted")).get();
            producer.abortTransaction();
        }
        source.deleteRecords(Map.of(FINISHED, RecordsToDelete.beforeOffset(1)))
                .all()
                .get();
        send(kafka, orders(0, ORDERS / 2));

        byte[] large = new byte[2 << 20];
        new Random(1).nextBytes(large);
        send(
                kafka,
                List.of(
                        record(PRICES, 0, "fig", "1"),
                        record(PRICES, 1, "pear", "2"),
                        record(PRICES, 2, "fig", "3"),
                        record(PRICES, 3, "pear", null),
                        record(AUDIT, 0, null, ""),
                        record(AUDIT, 1, "scan", Base64.getEncoder().encodeToString(large))));
        // A timestamp beyond segment.ms makes Kafka roll the segment, and then compact it.
        send(kafka, List.of(record(PRICES, Duration.ofDays(8).toMillis(), "plum", "4")));
        Clients.await(
                "Kafka's compaction",
                () -> read(kafka, List.of(PRICES)).get(PRICES).size() == 3);

        // The records that the topic already has are older than this limit.
        var limit = new AlterConfigOp(
                new ConfigEntry("message.timestamp.before.max.ms", "3600000"), AlterConfigOp.OpType.SET);
        source.incrementalAlterConfigs(Map.of(resource("prices"), List.of(limit)))
                .all()
                .get();
    }

    /** Commits the end of two partitions, and leaves records unread in the third. */
    private void consumeOnKafka() {
        try (var consumer = consumer(client(kafka, "group.id=" + GROUP, "enable.auto.commit=false"))) {
            consumer.subscribe(List.of("orders"));
            Map<TopicPartition, Long> ends = consumer.endOffsets(List.of(FINISHED, LAGGING, EMPTY));
            pollTo(consumer, ends);
            Map<TopicPartition, OffsetAndMetadata> offsets = new HashMap<>();
            ends.forEach((partition, end) ->
                    offsets.put(partition, new OffsetAndMetadata(partition.equals(LAGGING) ? end - UNREAD : end)));
            consumer.commitSync(offsets);
        }
    }

    private ChildProcess startMirrorMaker() throws IOException {
        Path file = directory.resolve(String.join(" ", guide.next("connect-mirror-maker.sh")));
        Files.writeString(file, guide.mirrorMakerFile());
        assertTrue(Files.exists(MIRROR_MAKER_CLIENTS), "run this test through Maven: missing=" + MIRROR_MAKER_CLIENTS);
        List<String> options = new ArrayList<>(KafkaBroker.JVM_OPTIONS);
        String classPath = MIRROR_MAKER_CLIENTS + File.pathSeparator + System.getProperty("java.class.path");
        options.addAll(List.of("-XX:TieredStopAtLevel=1", "-cp", classPath));
        List<String> line = Processes.java(options, "org.apache.kafka.connect.mirror.MirrorMaker", file.toString())
                .command();
        var program = new ChildProcess.Program("MirrorMaker", line, directory.resolve("mirror-maker.log"));
        return children.start(program.name(), () -> ChildProcess.start(program));
    }

    private void awaitCatchUp(Map<TopicPartition, List<ConsumerRecord<String, String>>> originals) {
        List<String> ends = new ArrayList<>();
        List<String> copied = new ArrayList<>();
        originals.forEach((partition, records) -> {
            if (!records.isEmpty()) {
                long last = records.get(records.size() - 1).offset();
                ends.add("%s:%d:%d ".formatted(partition.topic(), partition.partition(), last + 1));
                copied.add("\"partition\":%d,\"topic\":\"%s\"}] {\"offset\":%d}"
                        .formatted(partition.partition(), partition.topic(), last));
            }
        });
        guide.expect("kafka-get-offsets.sh", ends);
        guide.expect("kafka-console-consumer.sh", copied);
        guide.expect("kafka-consumer-groups.sh", List.of("orders 0 504 504 0 ", "orders 1 382 502 " + UNREAD));
        guide.expect("kafka-consumer-groups.sh", List.of("orders 0 500 500 0 ", "orders 1 "));
    }

    /** Looks for the messages that the page tells the reader to watch for. */
    private void assertNothingRejected() {
        String log = assertDoesNotThrow(() -> Files.readString(directory.resolve("mirror-maker.log")));
        for (String message : List.of("Could not create", "Could not alter", "unrecoverable exception")) {
            assertFalse(log.contains(message), log);
        }
    }

    private static void assertSameSettings(Admin source, Admin target) throws Exception {
        for (NewTopic topic : TOPICS) {
            var resources = List.of(resource(topic.name()));
            var original = source.describeConfigs(resources).all().get().get(resources.get(0));
            var copy = target.describeConfigs(resources).all().get().get(resources.get(0));
            List<String> keys = new ArrayList<>(topic.configs().keySet());
            keys.addAll(List.of("cleanup.policy", "retention.ms", "retention.bytes", "delete.retention.ms"));
            for (String key : keys) {
                assertEquals(original.get(key).value(), copy.get(key).value(), topic.name() + " " + key);
            }
        }
    }

    private void assertGroupResumes() throws Exception {
        List<TopicPartition> partitions = List.of(FINISHED, LAGGING, EMPTY);
        String added = Integer.toString(ORDERS);
        send(
                tidemark,
                partitions.stream().map(to -> record(to, ORDERS, added, added)).toList());
        Properties settings = guide.consumerSettings();
        settings.setProperty("group.id", GROUP);
        try (var consumer = consumer(settings)) {
            consumer.subscribe(List.of("orders"));
            var records = pollTo(consumer, consumer.endOffsets(partitions));

            assertEquals(List.of(added), values(records.get(FINISHED)));
            assertEquals(List.of(added), values(records.get(EMPTY)));
            List<String> resumed = values(records.get(LAGGING));
            assertFalse(resumed.isEmpty());
            int first = Integer.parseInt(resumed.get(0));
            assertTrue(first > 0 && first <= ORDERS - UNREAD, "resumed at " + first);
            assertEquals(
                    IntStream.rangeClosed(first, ORDERS)
                            .mapToObj(Integer::toString)
                            .toList(),
                    resumed);
        }
    }

    private List<ProducerRecord<String, String>> orders(int from, int to) {
        List<ProducerRecord<String, String>> records = new ArrayList<>();
        for (int i = from; i < to; i++) {
            records.add(record(FINISHED, i, "a" + i, Integer.toString(i)));
            records.add(record(LAGGING, i, "b" + i, Integer.toString(i)));
        }
        return records;
    }

    private ProducerRecord<String, String> record(TopicPartition to, long timeMs, String key, String value) {
        var record = new ProducerRecord<>(to.topic(), to.partition(), monthAgoMs + timeMs, key, value);
        record.headers().add("trace", ("t" + timeMs).getBytes(UTF_8)).add("trace", null);
        return record;
    }

    private static void send(String address, List<ProducerRecord<String, String>> records) throws Exception {
        try (var producer = producer(address, "max.request.size=5242880")) {
            for (Future<?> result : records.stream().map(producer::send).toList()) {
                result.get();
            }
        }
    }

    private static Map<TopicPartition, List<ConsumerRecord<String, String>>> readAll(String address) {
        try (var consumer = consumer(client(address))) {
            return read(
                    address,
                    TOPICS.stream()
                            .flatMap(topic -> consumer.partitionsFor(topic.name()).stream())
                            .map(info -> new TopicPartition(info.topic(), info.partition()))
                            .toList());
        }
    }

    private static Map<TopicPartition, List<ConsumerRecord<String, String>>> read(
            String address, List<TopicPartition> partitions) {
        try (var consumer = consumer(client(address, "isolation.level=read_committed"))) {
            consumer.assign(partitions);
            return pollTo(consumer, consumer.endOffsets(partitions));
        }
    }

    private static Map<TopicPartition, List<ConsumerRecord<String, String>>> pollTo(
            KafkaConsumer<String, String> consumer, Map<TopicPartition, Long> ends) {
        Map<TopicPartition, List<ConsumerRecord<String, String>>> records = new HashMap<>();
        ends.keySet().forEach(partition -> records.put(partition, new ArrayList<>()));
        Clients.await("the offsets " + ends, () -> {
            var polled = consumer.poll(Clients.POLL);
            records.forEach((partition, list) -> list.addAll(polled.records(partition)));
            return consumer.assignment().equals(ends.keySet())
                    && ends.entrySet().stream().allMatch(end -> consumer.position(end.getKey()) >= end.getValue());
        });
        return records;
    }

    private record Content(String key, String value, long timestamp, Object headers) {}

    private static List<Content> contents(List<ConsumerRecord<String, String>> records) {
        return records.stream()
                .map(record -> new Content(
                        record.key(),
                        record.value(),
                        record.timestamp(),
                        List.of(record.headers().toArray())))
                .toList();
    }

    private static List<String> values(List<ConsumerRecord<String, String>> records) {
        return records.stream().map(ConsumerRecord::value).toList();
    }

    private static NewTopic topic(String name, int partitions, String... settings) {
        Map<String, String> configs = new TreeMap<>();
        for (String setting : settings) {
            String[] parts = setting.split("=", 2);
            configs.put(parts[0], parts[1]);
        }
        return new NewTopic(name, partitions, (short) 1).configs(configs);
    }

    private static ConfigResource resource(String topic) {
        return new ConfigResource(ConfigResource.Type.TOPIC, topic);
    }

    /** The first request waits for Kafka to start. */
    private static Properties client(String address, String... settings) {
        Properties properties = Clients.properties(address, settings);
        properties.setProperty("default.api.timeout.ms", Long.toString(Clients.WAIT.toMillis()));
        properties.setProperty("reconnect.backoff.max.ms", "200");
        return properties;
    }

    private static KafkaProducer<String, String> producer(String address, String setting) {
        return new KafkaProducer<>(client(address, setting), new StringSerializer(), new StringSerializer());
    }

    private static KafkaConsumer<String, String> consumer(Properties settings) {
        return new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
    }
}
