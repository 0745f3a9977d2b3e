package io.tidemark.broker;

import static io.tidemark.broker.Cluster.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.Admin;
import io.tidemark.client.Client;
import io.tidemark.client.ClientConfig;
import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerConfig;
import io.tidemark.client.GroupPositions;
import io.tidemark.client.Listener;
import io.tidemark.client.NewTopic;
import io.tidemark.client.OffsetAndMetadata;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerConfig;
import io.tidemark.client.Topic;
import io.tidemark.client.ValueCodec;
import io.tidemark.coordination.Secret;
import io.tidemark.log.TopicPartition;
import io.tidemark.security.Principal;
import io.tidemark.security.ScramCredentialsFile;
import io.tidemark.security.SecurityConfig;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Topics with {@code retention.consumed.ms} on real brokers. */
@Tag("slow")
@SuppressWarnings("try") // Some tests use their broker only through its client.
class ConsumedTopicTest {
    private static final String KEY = "retention.consumed.ms";
    private static final Duration POLL = Duration.ofMillis(10);

    @TempDir
    Path root;

    private Client client;
    private Admin admin;

    private Broker start(BrokerConfig.Builder config) {
        Broker broker = Broker.start(config.build());
        client = broker.client();
        admin = client.admin();
        return broker;
    }

    private void create(String topic, int partitions, String age) {
        admin.createTopic(
                NewTopic.builder(topic).partitions(partitions).setting(KEY, age).build());
    }

    private void send(String topic, int partition, int count) {
        try (Producer producer = client.producer()) {
            for (int i = 0; i < count; i++) {
                byte[] text = Integer.toString(i).getBytes(StandardCharsets.UTF_8);
                var unused = producer.send(topic, partition, text, text);
            }
        }
    }

    private void commit(String group, String topic, int partition, long offset) {
        admin.alterConsumerGroupOffsets(
                group, Map.of(new TopicPartition(topic, partition), new OffsetAndMetadata(offset)));
    }

    private List<Long> starts(String topic) {
        return admin.topicUsage(List.of(topic)).get(0).partitions().stream()
                .map(partition -> partition.startOffset())
                .toList();
    }

    /** The lane deletes from a new topic only after samples that have also covered all others. */
    private void awaitSamples() {
        String probe = "probe" + admin.listTopics().size();
        create(probe, 1, "0");
        send(probe, 0, 1);
        commit("probes", probe, 0, 1);
        await("a deletion", () -> starts(probe).equals(List.of(1L)));
    }

    @Test
    void shouldDeleteNothingInDoubt() {
        try (Broker unused = start(SingleBroker.config(root))) {
            List<String> kept = List.of("alone", "young", "subscribed", "pending", "beyond", "recreated", "off");
            kept.forEach(topic -> create(topic, 1, topic.equals("young") ? "1d" : "0"));
            commit("old", "recreated", 0, 5);
            admin.deleteTopic("recreated");
            create("recreated", 1, "0");
            admin.alterTopic("off", Map.of(KEY, "-1"));
            kept.forEach(topic -> send(topic, 0, 10));

            ConsumerConfig manual = ConsumerConfig.builder()
                    .groupId("late")
                    .enableAutoCommit(false)
                    .build();
            try (Consumer consumer = client.consumer(manual)) {
                consumer.subscribe("subscribed");
                await("a record", () -> !consumer.poll(POLL).isEmpty());
            }
            try (Producer producer = client.producer(
                    ProducerConfig.builder().transactionalId("id").build())) {
                TopicPartition pending = new TopicPartition("pending", 0);
                producer.beginTransaction();
                producer.sendOffsets(new GroupPositions(
                        "open",
                        "",
                        "",
                        -1,
                        Map.of(pending, new OffsetAndMetadata(10)),
                        Map.of(pending, admin.describeTopic("pending").topicId())));
                List.of("young", "subscribed", "pending", "off").forEach(topic -> commit("done", topic, 0, 10));
                commit("done", "beyond", 0, 11);
                awaitSamples();
                kept.forEach(topic -> assertEquals(List.of(0L), starts(topic), topic));

                producer.commitTransaction();
            }
            admin.deleteConsumerGroup("late");
            admin.alterTopic("young", Map.of(KEY, "100"));
            for (String topic : List.of("young", "subscribed", "pending")) {
                await(topic, () -> starts(topic).equals(List.of(10L)));
            }
        }
    }

    @Test
    void shouldKeepAnAddedPartitionForAGroupThatHasNotSeenIt() {
        try (Broker unused = start(SingleBroker.config(root))) {
            create("jobs", 1, "0");
            send("jobs", 0, 10);
            commit("slow", "jobs", 0, 4);
            admin.addPartitionsAllowingReordering("jobs", 2, List.of());
            send("jobs", 1, 10);
            commit("fast", "jobs", 0, 10);
            commit("fast", "jobs", 1, 10);
            awaitSamples();

            await("the deletion", () -> starts("jobs").equals(List.of(4L, 0L)));
        }
    }

    @Test
    void shouldKeepTheUnfinishedKeyOfAListener() {
        AtomicBoolean fails = new AtomicBoolean(true);
        AtomicInteger handled = new AtomicInteger();
        try (Broker unused = start(SingleBroker.config(root))) {
            create("jobs", 1, "0");
            send("jobs", 0, 10);
            try (Listener listener = client.listen(Topic.of("jobs", ValueCodec.utf8()), "g")
                    .orderedByKey()
                    .workers(2)
                    .backoff(POLL)
                    .start(message -> {
                        if (message.value().equals("3") && fails.get()) {
                            throw new IOException("not yet");
                        }
                        handled.incrementAndGet();
                    })) {
                await(
                        "the other keys",
                        () -> handled.get() == 9 && starts("jobs").equals(List.of(3L)));
                awaitSamples();
                assertEquals(List.of(3L), starts("jobs"), listener.status()::toString);

                fails.set(false);
                await("the last key", () -> starts("jobs").equals(List.of(10L)));
            }
        }
    }

    @Test
    void shouldRejectTheSettingWithAnotherCleanupPolicy() {
        try (Broker unused = start(SingleBroker.config(root))) {
            create("jobs", 1, "0");
            for (String policy : List.of("compact", "compact,delete", "none")) {
                NewTopic.Builder table = NewTopic.builder("table").setting("cleanup.policy", policy);
                assertRejected(() -> admin.createTopic(table.setting(KEY, "1d").build()));
                assertRejected(() -> admin.alterTopic("jobs", Map.of("cleanup.policy", policy)));
            }
            admin.alterTopic("jobs", Map.of("cleanup.policy", "none", KEY, ""));
            assertRejected(() -> admin.alterTopic("jobs", Map.of(KEY, "0")));
        }
    }

    private static void assertRejected(Runnable change) {
        String message = String.valueOf(assertThrows(RuntimeException.class, change::run));
        assertTrue(message.contains(KEY + " needs cleanup.policy=delete"), message);
    }

    @Test
    void shouldNameTheSlowestGroupOfAFullDiskOnlyToWhoMayDescribeIt() throws IOException {
        Path rules = Files.write(root.resolve("rules"), List.of("alice write topic jobs"));
        BrokerConfig.Builder config = SingleBroker.config(root.resolve("data"))
                .security(SecurityConfig.builder().rulesFile(rules).build());
        try (Broker unused = start(config)) {
            create("jobs", 1, "0");
            send("jobs", 0, 10);
            commit("billing", "jobs", 0, 2);
            commit("audit", "jobs", 0, 10);
        }
        try (Broker broker = start(config.reserveBytes(1L << 50));
                Client alice = broker.client(ClientConfig.builder().build(), new Principal("alice"))) {
            String advice = "group billing holds the most records of topic jobs; run its consumers";
            await("the advice", () -> broker.health().reason().contains("tidemark group delete billing --topic jobs"));
            await("the error", () -> errorOf(client).contains(advice));
            assertFalse(errorOf(alice).contains("billing"));

            admin.deleteConsumerGroup("audit");
            await(
                    "the advice for the last group",
                    () -> broker.health().reason().contains(advice + ". Otherwise"));
        }
    }

    private static String errorOf(Client of) {
        try (Producer producer = of.producer(ProducerConfig.builder().retries(1).build())) {
            return String.valueOf(producer.send("jobs", 0, null, new byte[300_000])
                    .handle((position, failure) -> failure)
                    .join());
        }
    }

    @Test
    void shouldDeleteInASecuredClusterAlsoAfterAFailover() throws IOException {
        Path users = root.resolve("users");
        ScramCredentialsFile.at(users).put("broker", "open-sesame".toCharArray());
        SecurityConfig security = SecurityConfig.builder()
                .credentialsFile(users)
                .login("broker", Secret.of("open-sesame"))
                .brokerUsers(List.of("broker"))
                .rulesFile(Files.write(root.resolve("rules"), List.of("alice read topic jobs")))
                .build();
        try (Cluster cluster = new Cluster(root)) {
            cluster.lanes(2);
            IntStream.rangeClosed(1, 3).forEach(id -> cluster.start(id, config -> config.security(security)));
            client = cluster.broker(1).client();
            admin = client.admin();
            create("jobs", 3, "0");
            for (int partition = 0; partition < 3; partition++) {
                send("jobs", partition, 10);
                commit("slow", "jobs", partition, 4 + partition);
                commit("fast", "jobs", partition, 10);
            }

            await("the deletion", () -> starts("jobs").equals(List.of(4L, 5L, 6L)));
            cluster.close(3);
            admin.deleteConsumerGroup("slow");
            await("the rest", () -> starts("jobs").equals(List.of(10L, 10L, 10L)));
        }
    }
}
