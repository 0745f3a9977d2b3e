package io.tidemark.kafka;

import static io.tidemark.kafka.KafkaFixture.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.security.SecurityConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.GroupListing;
import org.apache.kafka.clients.admin.ListGroupsOptions;
import org.apache.kafka.clients.consumer.CommitFailedException;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.consumer.SubscriptionPattern;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.GroupState;
import org.apache.kafka.common.GroupType;
import org.apache.kafka.common.errors.InvalidRegularExpression;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.errors.UnreleasedInstanceIdException;
import org.apache.kafka.common.errors.UnsupportedAssignorException;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Kafka's consumer with {@code group.protocol=consumer}. */
class ConsumerProtocolTest {
    private static final String RULES =
            "ANONYMOUS read group *\nANONYMOUS write transaction *\nANONYMOUS read topic t*\n";

    private static Path rules;
    private static KafkaFixture cluster;
    private static Admin admin;

    @BeforeAll
    static void start(@TempDir Path root) throws IOException {
        rules = Files.writeString(root.resolve("rules"), RULES);
        SecurityConfig security = SecurityConfig.builder()
                .rulesFile(rules)
                .reloadInterval(Duration.ofMillis(10))
                .build();
        cluster = KafkaFixture.start(
                root, 1, config -> config.security(security).groupConsumerHeartbeatInterval(Duration.ofMillis(50)));
        cluster.client().admin().createTopic("t", 4, 1);
        admin = Admin.create(cluster.properties("retry.backoff.ms", 10));
    }

    @AfterAll
    static void stop() {
        admin.close();
        cluster.close();
    }

    @Test
    void shouldShareATopicWithAClassicMemberAndShowTheGroup() throws Exception {
        try (var classic = member("mixed", "group.protocol", "classic", "heartbeat.interval.ms", 20)) {
            awaitShares(4, classic);
            try (var next = member("mixed", "client.rack", "east")) {
                awaitShares(2, classic, next);
                var group = admin.describeConsumerGroups(List.of("mixed"))
                        .all()
                        .get()
                        .get("mixed");
                assertEquals(GroupType.CONSUMER, group.type());
                assertEquals(GroupState.STABLE, group.groupState());
                for (var member : group.members()) {
                    boolean isNew = member.upgraded().orElseThrow();
                    assertEquals(
                            (isNew ? next : classic).assignment(),
                            member.assignment().topicPartitions());
                    assertEquals(member.assignment(), member.targetAssignment().orElseThrow());
                }
                assertTrue(listed(GroupType.CONSUMER).contains("mixed"));
                assertEquals(
                        2,
                        cluster.client()
                                .admin()
                                .describeConsumerGroup("mixed")
                                .members()
                                .size());
            }
            awaitShares(4, classic);
            assertEquals(List.of("mixed"), listed(GroupType.CLASSIC));
        }
    }

    @Test
    void shouldMatchOnlyVisibleTopicsAsTheyComeAndGo() throws IOException {
        var topics = cluster.client().admin();
        topics.createTopic("t1-log", 1, 1);
        topics.createTopic("hidden-log", 4, 1);
        try (var consumer = consumer("pattern")) {
            consumer.subscribe(new SubscriptionPattern(".*-log"));
            awaitShares(1, consumer);
            topics.createTopic("t2-log", 2, 1);
            awaitShares(3, consumer);
            topics.deleteTopic("t1-log");
            awaitShares(2, consumer);
            Files.writeString(rules, "ANONYMOUS read topic hidden-log\n", StandardOpenOption.APPEND);
            awaitShares(6, consumer);
        }
    }

    @Test
    @Tag("slow")
    void shouldLetATransactionCommitOnlyThePartitionsThatItsMemberHasKept() {
        try (var first = member("copy");
                var second = consumer("copy");
                var producer = new KafkaProducer<>(
                        cluster.properties("transactional.id", "copy"),
                        new StringSerializer(),
                        new StringSerializer())) {
            awaitShares(4, first);
            var early = first.groupMetadata();
            second.subscribe(List.of("t"));
            awaitShares(2, first, second);
            var kept = Map.of(first.assignment().iterator().next(), new OffsetAndMetadata(0));
            var moved = Map.of(second.assignment().iterator().next(), new OffsetAndMetadata(0));
            producer.initTransactions();
            producer.beginTransaction();
            assertThrows(CommitFailedException.class, () -> producer.sendOffsetsToTransaction(moved, early));
            producer.abortTransaction();
            producer.beginTransaction();
            producer.sendOffsetsToTransaction(kept, early);
            producer.commitTransaction();
            assertEquals(kept, first.committed(kept.keySet()));
        }
    }

    @Test
    @Tag("slow")
    void shouldFailThePollOfAMemberThatCannotJoin() {
        try (var running = member("errors", "group.instance.id", "host")) {
            awaitShares(4, running);
            assertFails(UnreleasedInstanceIdException.class, member("errors", "group.instance.id", "host"));
            assertFails(UnsupportedAssignorException.class, member("errors", "group.remote.assignor", "mine"));
            var invalid = consumer("errors");
            invalid.subscribe(new SubscriptionPattern("("));
            assertFails(InvalidRegularExpression.class, invalid);
            var denied = consumer("errors");
            denied.subscribe(List.of("secret"));
            assertFails(TopicAuthorizationException.class, denied);
        }
    }

    private static void assertFails(Class<? extends Exception> type, KafkaConsumer<?, ?> consumer) {
        try (consumer) {
            assertThrows(type, () -> awaitShares(1, consumer));
        }
    }

    private static List<String> listed(GroupType type) throws Exception {
        return admin.listGroups(new ListGroupsOptions().withTypes(Set.of(type))).all().get().stream()
                .map(GroupListing::groupId)
                .toList();
    }

    private static KafkaConsumer<String, String> member(String group, Object... pairs) {
        var consumer = consumer(group, pairs);
        consumer.subscribe(List.of("t"));
        return consumer;
    }

    private static KafkaConsumer<String, String> consumer(String group, Object... pairs) {
        Map<String, Object> config = cluster.properties(pairs);
        config.putIfAbsent("group.protocol", "consumer");
        config.putAll(Map.of(
                "group.id", group, "retry.backoff.ms", 10, "fetch.max.wait.ms", 20, "enable.auto.commit", false));
        return new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer());
    }

    private static void awaitShares(int partitions, KafkaConsumer<?, ?>... consumers) {
        await("assignments of " + partitions, () -> {
            Stream.of(consumers).forEach(consumer -> consumer.poll(Duration.ofMillis(10)));
            return Stream.of(consumers)
                    .allMatch(consumer -> consumer.assignment().size() == partitions);
        });
    }
}
