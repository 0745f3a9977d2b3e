package io.tidemark.kafka;

import static io.tidemark.kafka.AdminAssertions.assertFails;
import static io.tidemark.kafka.KafkaFixture.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.broker.Broker;
import io.tidemark.wire.GroupsTopic;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ConsumerGroupDescription;
import org.apache.kafka.clients.admin.ListConsumerGroupOffsetsSpec;
import org.apache.kafka.clients.admin.ListGroupsOptions;
import org.apache.kafka.clients.admin.MemberToRemove;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.RemoveMembersFromConsumerGroupOptions;
import org.apache.kafka.clients.consumer.CooperativeStickyAssignor;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.GroupState;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.FencedInstanceIdException;
import org.apache.kafka.common.errors.ThrottlingQuotaExceededException;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData.JoinGroupRequestProtocol;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestGroup;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.message.SyncGroupResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Kafka's consumer and admin client against the native coordinator. */
@Tag("slow")
class ConsumerGroupsTest {
    private static final Duration POLL = Duration.ofMillis(10);
    private static final TopicPartition FIRST = new TopicPartition("t", 0);
    private static final TopicPartition SECOND = new TopicPartition("t", 1);

    private static KafkaFixture cluster;
    private static Admin admin;

    @BeforeAll
    static void start(@TempDir Path root) throws Exception {
        cluster = KafkaFixture.start(root, 1);
        admin = Admin.create(cluster.properties("retry.backoff.ms", 10));
        admin.createTopics(List.of(new NewTopic("t", 4, (short) 1))).all().get();
    }

    @AfterAll
    static void stop() {
        admin.close();
        cluster.close();
    }

    private static KafkaConsumer<String, String> member(KafkaFixture brokers, String group, Object... pairs) {
        Map<String, Object> config = brokers.properties(pairs);
        config.putAll(Map.of(
                "group.id",
                group,
                "heartbeat.interval.ms",
                20,
                "retry.backoff.ms",
                10,
                "fetch.max.wait.ms",
                20,
                "enable.auto.commit",
                false));
        var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer());
        consumer.subscribe(List.of("t"));
        return consumer;
    }

    @Test
    void shouldFsyncCommitsFromTheFirstFsyncedTopicOn(@TempDir Path root) throws Exception {
        try (KafkaFixture own = KafkaFixture.start(root, 1);
                Admin client = Admin.create(own.properties("retry.backoff.ms", 10))) {
            client.listConsumerGroupOffsets("g").all().get();
            NewTopic topic = new NewTopic("t", 1, (short) 1).configs(Map.of("flush.messages", "1"));
            client.createTopics(List.of(topic)).all().get();
            client.alterConsumerGroupOffsets("g", Map.of(FIRST, new OffsetAndMetadata(0)))
                    .all()
                    .get();
            var partitions =
                    own.client().admin().describeInternalTopics().get(0).partitions();
            assertEquals(
                    io.tidemark.client.NewTopic.Durability.FSYNCED,
                    partitions.get(GroupsTopic.partitionOf("g")).durability());
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"classic", "consumer"})
    void shouldKeepRecordsUntilEveryGroupHasCommittedThem(String protocol) throws Exception {
        String topic = "consumed-" + protocol;
        TopicPartition partition = new TopicPartition(topic, 0);
        NewTopic created = new NewTopic(topic, 1, (short) 1).configs(Map.of("retention.consumed.ms", "0"));
        admin.createTopics(List.of(created)).all().get();
        try (var producer = cluster.client().producer()) {
            IntStream.range(0, 10)
                    .forEach(i -> producer.send(topic, 0, null, new byte[1]).join());
        }
        Map<String, Object> config = cluster.properties(
                "group.id",
                topic,
                "group.protocol",
                protocol,
                "enable.auto.commit",
                false,
                "auto.offset.reset",
                "earliest",
                "fetch.max.wait.ms",
                20);
        try (var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
            consumer.subscribe(List.of(topic));
            await("a record", () -> !consumer.poll(POLL).isEmpty());
        }
        assertEquals(Map.of(), offsets(topic));
        assertEquals(
                10,
                cluster.client().admin().consumerGroupLags().groups().stream()
                        .filter(group -> group.groupId().equals(topic))
                        .findAny()
                        .orElseThrow()
                        .lag());
        admin.alterConsumerGroupOffsets(topic + "-fast", Map.of(partition, new OffsetAndMetadata(10)))
                .all()
                .get();

        try (var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
            consumer.subscribe(List.of(topic));
            await("a record", () -> !consumer.poll(POLL).isEmpty());
            consumer.commitSync(Map.of(partition, new OffsetAndMetadata(6)));
            await(
                    "the deletion",
                    () -> consumer.beginningOffsets(List.of(partition)).equals(Map.of(partition, 6L)));
        }
    }

    private static void awaitShares(KafkaConsumer<?, ?>... consumers) {
        await("equal assignments", () -> {
            Stream.of(consumers).forEach(consumer -> consumer.poll(POLL));
            return Stream.of(consumers)
                    .allMatch(consumer -> consumer.assignment().size() == 4 / consumers.length);
        });
    }

    private static Map<TopicPartition, OffsetAndMetadata> offsets(String group) throws Exception {
        return admin.listConsumerGroupOffsets(group)
                .partitionsToOffsetAndMetadata()
                .get();
    }

    private static ConsumerGroupDescription describe(String group) throws Exception {
        return admin.describeConsumerGroups(List.of(group)).all().get().get(group);
    }

    @Test
    void aFullCoordinatorRejectsCommitsAndLetsMembersWaitForRoom(@TempDir Path root) throws Exception {
        try (KafkaFixture small = KafkaFixture.start(root, 1, config -> config.groupMemoryBytes(1 << 20));
                Admin operator = Admin.create(small.properties("retry.backoff.ms", 10))) {
            operator.createTopics(List.of(new NewTopic("t", 4, (short) 1)))
                    .all()
                    .get();
            var offsets = Map.of(FIRST, new OffsetAndMetadata(0, "x".repeat(4096)));
            ExecutionException full = assertThrows(ExecutionException.class, () -> {
                for (int i = 0; i < 1000; i++) {
                    // These ids all have the coordinator of "g9999".
                    String group = "g" + i;
                    if (GroupsTopic.partitionOf(group) == GroupsTopic.partitionOf("g9999")) {
                        operator.alterConsumerGroupOffsets(group, offsets)
                                .partitionResult(FIRST)
                                .get();
                    }
                }
            });
            assertEquals(ThrottlingQuotaExceededException.class, full.getCause().getClass());

            // An id with another pattern is not part of the flood.
            String other = Stream.of("klmnopqr".split(""))
                    .filter(id -> GroupsTopic.partitionOf(id) == GroupsTopic.partitionOf("g9999"))
                    .findFirst()
                    .orElseThrow();
            operator.alterConsumerGroupOffsets(other, Map.of(FIRST, new OffsetAndMetadata(0)))
                    .all()
                    .get();

            try (var consumer = member(small, "g9999")) {
                await(
                        "repeated joins",
                        () -> consumer.poll(POLL).isEmpty() && KafkaFixture.rejections(small.broker(1), "groups") > 3);
                operator.deleteConsumerGroups(small.client().admin().listConsumerGroups())
                        .all()
                        .get();
                awaitShares(consumer);
            }
        }
    }

    @Test
    void nativeAndKafkaMembersShareAGroupUnderEitherLeader() throws Exception {
        var config = io.tidemark.client.ConsumerConfig.builder()
                .groupId("mixed")
                .heartbeatInterval(POLL.multipliedBy(2))
                .build();
        try (var own = cluster.client().consumer(config)) {
            // The first Kafka member leads. When it has left, the native member does.
            for (int round = 0; round < 2; round++) {
                try (var kafka = member(cluster, "mixed")) {
                    if (round == 0) {
                        awaitShares(kafka);
                        own.subscribe(List.of("t"));
                    }
                    await("two halves", () -> {
                        kafka.poll(POLL);
                        own.poll(POLL);
                        Set<Integer> all = new HashSet<>();
                        kafka.assignment().forEach(each -> all.add(each.partition()));
                        own.assignment().forEach(each -> all.add(each.partition()));
                        return kafka.assignment().size() == 2
                                && own.assignment().size() == 2
                                && all.size() == 4;
                    });
                    assertEquals(
                            List.of(2, 2),
                            describe("mixed").members().stream()
                                    .map(each ->
                                            each.assignment().topicPartitions().size())
                                    .toList());
                    kafka.commitSync(Map.of(FIRST, new OffsetAndMetadata(0, "round " + round)));
                    assertEquals(
                            "round " + round,
                            cluster.client()
                                    .admin()
                                    .listConsumerGroupOffsets("mixed")
                                    .get(new io.tidemark.log.TopicPartition("t", 0))
                                    .metadata());
                }
            }
        }
    }

    @Test
    void cooperativeMembersKeepPartitionsDuringARebalance() throws Exception {
        Object[] cooperative = {"partition.assignment.strategy", CooperativeStickyAssignor.class.getName()};
        try (var first = member(cluster, "cooperative", cooperative);
                var second = member(cluster, "cooperative", cooperative)) {
            awaitShares(first);
            await("the handover", () -> {
                first.poll(POLL);
                second.poll(POLL);
                assertTrue(first.assignment().size() >= 2);
                return second.assignment().size() == 2;
            });
            assertTrue(Collections.disjoint(first.assignment(), second.assignment()));
            assertEquals("cooperative-sticky", describe("cooperative").partitionAssignor());
        }
    }

    @Test
    void aStaticMemberIsReplacedWithoutARebalance() throws Exception {
        try (var old = member(cluster, "static", "group.instance.id", "a");
                var next = member(cluster, "static", "group.instance.id", "a", "client.id", "x".repeat(300))) {
            awaitShares(old);
            awaitShares(next);
            assertEquals(
                    old.groupMetadata().generationId(), next.groupMetadata().generationId());
            assertThrows(
                    FencedInstanceIdException.class,
                    () -> await("fencing", () -> !old.poll(POLL).isEmpty()));
        }
        var unknown = new MemberToRemove("b");
        var removal = admin.removeMembersFromConsumerGroup(
                "static", new RemoveMembersFromConsumerGroupOptions(List.of(new MemberToRemove("a"), unknown)));
        assertFails(Errors.UNKNOWN_MEMBER_ID, removal.memberResult(unknown));
        assertEquals(GroupState.EMPTY, describe("static").groupState());
    }

    @Test
    void aRestartedStaticLeaderGetsPartitionsThatWereAddedWhileItWasDown() throws Exception {
        admin.createTopics(List.of(new NewTopic("growing", 1, (short) 1))).all().get();
        for (int count = 1; count <= 2; count++) {
            int expected = count;
            try (var consumer = member(cluster, "growing", "group.instance.id", "a")) {
                consumer.subscribe(List.of("growing"));
                await(
                        "all partitions",
                        () -> consumer.poll(POLL).isEmpty()
                                && consumer.assignment().size() == expected);
            }
            admin.createPartitions(Map.of("growing", NewPartitions.increaseTo(count + 1)))
                    .all()
                    .get();
        }
    }

    @Test
    void aRestartedStaticLeaderLearnsThatItLeadsOnlyIfItCanSkipTheAssignment() {
        var join = new JoinGroupRequestData()
                .setGroupId("skipping")
                .setGroupInstanceId("a")
                .setSessionTimeoutMs(60_000)
                .setProtocolType("other");
        join.protocols().add(new JoinGroupRequestProtocol().setName("p"));
        cluster.client().admin().listConsumerGroupOffsets("skipping");
        try (KafkaSocket socket = cluster.connect(1)) {
            var first = socket.call(join, 9, JoinGroupResponseData.class);
            assertFalse(first.skipAssignment());
            var sync = new SyncGroupRequestData()
                    .setGroupId("skipping")
                    .setMemberId(first.memberId())
                    .setGenerationId(first.generationId());
            assertEquals(0, socket.call(sync, 5, SyncGroupResponseData.class).errorCode());

            var older = socket.call(join, 8, JoinGroupResponseData.class);
            assertEquals(first.memberId(), older.leader());
            assertEquals(List.of(), older.members());

            var newer = socket.call(join, 9, JoinGroupResponseData.class);
            assertTrue(newer.skipAssignment());
            assertEquals(newer.memberId(), newer.leader());
            assertEquals(newer.memberId(), newer.members().get(0).memberId());
            assertEquals(first.generationId(), newer.generationId());
        }
    }

    @Test
    void aLiveGroupLosesOnlyOffsetsOfTopicsThatItDoesNotRead() throws Exception {
        var unread = new TopicPartition("unread", 0);
        admin.createTopics(List.of(new NewTopic("unread", 1, (short) 1))).all().get();
        try (var consumer = member(cluster, "live")) {
            awaitShares(consumer);
            consumer.commitSync(Map.of(FIRST, new OffsetAndMetadata(0), unread, new OffsetAndMetadata(0)));
            var deletion = admin.deleteConsumerGroupOffsets("live", Set.of(FIRST, SECOND, unread));
            deletion.partitionResult(unread).get();
            assertFails(Errors.GROUP_SUBSCRIBED_TO_TOPIC, deletion.partitionResult(FIRST));
            assertFails(Errors.GROUP_SUBSCRIBED_TO_TOPIC, deletion.partitionResult(SECOND));
            assertEquals(Set.of(FIRST), offsets("live").keySet());
        }
    }

    @Test
    void oneRequestFindsSeveralCoordinators() {
        try (KafkaSocket socket = cluster.connect(1)) {
            var find = new FindCoordinatorRequestData().setCoordinatorKeys(List.of("a", "b", "a"));
            await(
                    "two coordinators",
                    () -> socket.call(find, 4, FindCoordinatorResponseData.class).coordinators().stream()
                            .map(each -> each.key() + each.nodeId())
                            .toList()
                            .equals(List.of("a1", "b1")));
            for (int version = 4; version <= 6; version++) {
                var rejected = socket.call(find.setKeyType((byte) 2), version, FindCoordinatorResponseData.class);
                assertEquals(
                        Errors.INVALID_REQUEST.code(),
                        rejected.coordinators().get(1).errorCode());
            }
            var none = socket.call(new FindCoordinatorRequestData(), 4, FindCoordinatorResponseData.class);
            assertEquals(List.of(), none.coordinators());
        }
    }

    @Test
    void metadataAboveKafkasLimitIsReturnedAsEmpty() throws Exception {
        var stored = new io.tidemark.client.OffsetAndMetadata(5, "x".repeat(65_535));
        cluster.client()
                .admin()
                .alterConsumerGroupOffsets("long", Map.of(new io.tidemark.log.TopicPartition("t", 0), stored));

        OffsetAndMetadata read = admin.listConsumerGroupOffsets("long")
                .partitionsToOffsetAndMetadata()
                .get()
                .get(FIRST);
        assertEquals(5, read.offset());
        assertEquals("", read.metadata());
    }

    @Test
    void offsetsOfManyGroupsArriveInRepliesOfBoundedSize() throws Exception {
        var offset = new OffsetAndMetadata(5, "x".repeat(4096));
        var offsets = Map.of(FIRST, offset, SECOND, offset, new TopicPartition("t", 2), offset);
        Map<String, ListConsumerGroupOffsetsSpec> specs = new HashMap<>();
        var fetch = new OffsetFetchRequestData();
        fetch.groups().add(new OffsetFetchRequestGroup().setGroupId(""));
        for (int i = 0; i < 200; i++) {
            admin.alterConsumerGroupOffsets("many" + i, offsets).all().get();
            specs.put("many" + i, new ListConsumerGroupOffsetsSpec());
            fetch.groups()
                    .add(new OffsetFetchRequestGroup().setGroupId("many" + i).setTopics(null));
        }
        fetch.groups().add(fetch.groups().get(1));
        try (KafkaSocket socket = cluster.connect(1)) {
            var groups = socket.call(fetch, 8, OffsetFetchResponseData.class).groups();
            assertEquals(201, groups.size());
            assertEquals(Errors.INVALID_GROUP_ID.code(), groups.get(0).errorCode());
            assertEquals(3, groups.get(1).topics().get(0).partitions().size());
            assertEquals(
                    Errors.COORDINATOR_LOAD_IN_PROGRESS.code(), groups.get(200).errorCode());
        }
        var all = admin.listConsumerGroupOffsets(specs).all().get();
        assertEquals(specs.keySet(), all.keySet());
        all.values().forEach(each -> assertEquals(offsets, each));
    }

    @Test
    void onlyAnEmptyGroupCanBeResetOrDeleted() throws Exception {
        var reset = Map.of(FIRST, new OffsetAndMetadata(7, Optional.of(3), "é"), SECOND, new OffsetAndMetadata(8));
        try (var consumer = member(cluster, "managed")) {
            awaitShares(consumer);
            assertTrue(isListed("managed", GroupState.STABLE));
            assertFalse(isListed("managed", GroupState.EMPTY));
            assertFails(
                    Errors.UNKNOWN_MEMBER_ID,
                    admin.alterConsumerGroupOffsets("managed", reset).all());
            assertFails(
                    Errors.NON_EMPTY_GROUP,
                    admin.deleteConsumerGroups(List.of("managed")).all());
        }
        await(
                "the member's departure",
                () -> cluster.client()
                        .admin()
                        .describeConsumerGroup("managed")
                        .members()
                        .isEmpty());
        admin.alterConsumerGroupOffsets("managed", reset).all().get();
        assertEquals(reset, offsets("managed"));
        admin.deleteConsumerGroupOffsets("managed", Set.of(FIRST)).all().get();
        assertEquals(Set.of(SECOND), offsets("managed").keySet());
        var deleted = admin.deleteConsumerGroups(List.of("managed", "absent")).deletedGroups();
        deleted.get("managed").get();
        assertFails(Errors.GROUP_ID_NOT_FOUND, deleted.get("absent"));
        assertEquals(GroupState.DEAD, describe("managed").groupState());
    }

    private static boolean isListed(String group, GroupState state) throws Exception {
        return admin.listGroups(ListGroupsOptions.forConsumerGroups().inGroupStates(Set.of(state))).all().get().stream()
                .anyMatch(each -> each.groupId().equals(group));
    }

    @Test
    void aRecreatedTopicHasNoOffsets() throws Exception {
        var topic = List.of(new NewTopic("again", 1, (short) 1));
        var partition = new TopicPartition("again", 0);
        admin.createTopics(topic).all().get();
        admin.alterConsumerGroupOffsets("again", Map.of(partition, new OffsetAndMetadata(5)))
                .all()
                .get();
        admin.deleteTopics(List.of("again")).all().get();
        admin.createTopics(topic).all().get();
        assertEquals(Map.of(), offsets("again"));
        var spec = new ListConsumerGroupOffsetsSpec().topicPartitions(List.of(partition));
        assertNull(admin.listConsumerGroupOffsets(Map.of("again", spec))
                .partitionsToOffsetAndMetadata()
                .get()
                .get(partition));
    }

    @Test
    void membersAndOffsetsSurviveTheCoordinator(@TempDir Path root) {
        try (KafkaFixture three = KafkaFixture.start(root, 3)) {
            three.client().admin().createTopic("t", 4, 3);
            int other = three.client().admin().describeCluster().controller() % 3 + 1;
            try (KafkaSocket socket = three.connect(other)) {
                var find = new FindCoordinatorRequestData().setKey("g");
                await(
                        "the groups topic",
                        () -> socket.call(find, 3, FindCoordinatorResponseData.class)
                                        .errorCode()
                                == 0);
            }
            try (var consumer = member(three, "g")) {
                awaitShares(consumer);
                var committed = Map.of(FIRST, new OffsetAndMetadata(0, "before"));
                consumer.commitSync(committed);
                int generation = consumer.groupMetadata().generationId();

                three.stop(three.client().admin().describeConsumerGroup("g").coordinator(), Broker::abort);

                assertEquals(committed, consumer.committed(Set.of(FIRST)));
                consumer.commitSync(Map.of(FIRST, new OffsetAndMetadata(0, "after")));
                awaitShares(consumer);
                assertEquals(generation, consumer.groupMetadata().generationId());
            }
        }
    }
}
