package io.tidemark.broker;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.Admin;
import io.tidemark.client.Client;
import io.tidemark.client.ClientConfig;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerConfig;
import io.tidemark.client.TopicDescription;
import io.tidemark.client.internal.SteppedClient;
import io.tidemark.transport.NettyTransport;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.GroupOffset;
import io.tidemark.wire.GroupReply;
import io.tidemark.wire.GroupRequest;
import io.tidemark.wire.GroupRequest.Membership;
import io.tidemark.wire.GroupsTopic;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Group requests against real brokers. */
class GroupCoordinationTest {
    private static final UUID TOPIC_ID = new UUID(1, 2);

    private Cluster cluster;
    private SteppedClient client;
    private Broker first;

    @BeforeEach
    void start(@TempDir Path root) {
        cluster = new Cluster(root);
        cluster.lanes(2);
        cluster.sessionTtl(Duration.ofSeconds(10));
        first = cluster.start(1, config -> config.batchBytesMax(2048));
        client = new SteppedClient(
                first.address(),
                ClientConfig.builder().build(),
                NettyTransport.factory(),
                System::nanoTime,
                System::currentTimeMillis);
        client.agent().onStart();
    }

    @AfterEach
    void stop() {
        client.agent().onClose();
        cluster.close();
    }

    @Test
    @Tag("slow")
    void shouldAddReplicasAndKeepMembersAndOffsetsWhenTheFirstBrokerDies() {
        String id = ask(join("")).memberId();
        Membership member = new Membership(id, "", ok(join(id)).group().generation());
        ok(new GroupRequest.Sync("g", member, List.of(new GroupRequest.Entry(id, new byte[] {7}))));
        ok(new GroupRequest.Commit("g", member, offsets(3)));

        cluster.start(2);
        cluster.start(3);
        Cluster.await(
                "three replicas",
                () -> cluster.states("__groups").values().stream()
                        .allMatch(state ->
                                state.assignment().size() == 3 && state.isr().size() == 3));
        client.follow("__groups");
        stepUntil(() -> client.partitions("__groups") != null);
        cluster.abort(1);

        assertNotEquals(
                1, ok(new GroupRequest.Heartbeat("g", member)).coordinator().brokerId());
        assertArrayEquals(
                new byte[] {7},
                ok(new GroupRequest.Sync("g", member, List.of())).assignment());
        assertEquals(offsets(3), ok(new GroupRequest.FetchOffsets("g")).offsets());
        ok(new GroupRequest.Commit("g", member, offsets(4)));
    }

    @Test
    void shouldCompleteTheFirstJoinOnlyAfterTheInitialDelay() {
        Duration delay = Duration.ofMillis(300);
        cluster.close(1);
        cluster.start(1, config -> config.groupInitialRebalanceDelay(delay));
        String id = ask(join("")).memberId();

        long startNs = System.nanoTime();
        assertEquals(1, ok(join(id)).group().generation());
        // The coordinator counts whole milliseconds.
        assertTrue(System.nanoTime() - startNs >= delay.minusMillis(1).toNanos());
    }

    @Test
    @Tag("slow")
    void shouldSplitALargeCommitAndLoadItInSlicesAfterARestart() {
        ok(new GroupRequest.Commit("g", Membership.NONE, offsets(20_000)));
        cluster.close(1);
        cluster.start(1);

        var loaded = ok(new GroupRequest.FetchOffsets("g")).offsets();
        assertEquals(20_000, loaded.size());
        assertEquals(Set.copyOf(offsets(20_000)), Set.copyOf(loaded));
        assertEquals(
                "g",
                ok(new GroupRequest.ListGroups(GroupsTopic.partitionOf("g")))
                        .group()
                        .group());
    }

    @Test
    @Tag("slow")
    void shouldStoreAndReplicateAGroupThatExceedsTheSegmentSizeAndTheBatchLimit() {
        cluster.start(2, config -> config.segmentBytes(4096).batchBytesMax(1024));
        cluster.start(3, config -> config.segmentBytes(4096).batchBytesMax(1024));
        String id = ask(join("")).memberId();
        Membership member = new Membership(id, "", ok(join(id)).group().generation());
        try (Client user = Client.connect(first.address())) {
            user.admin().alterTopic(GroupsTopic.NAME, Map.of("segment.bytes", "1024", "segment.ms", "1"));
        }
        Cluster.await(
                "all replicas",
                () -> cluster.states(GroupsTopic.NAME).values().stream()
                        .allMatch(state -> state.isr().size() == 3 && !state.isReassigning()));

        GroupReply tooLarge =
                ask(new GroupRequest.Sync("g", member, List.of(new GroupRequest.Entry(id, new byte[1 << 20]))));
        assertEquals(ErrorCode.GROUP_MAX_SIZE_REACHED, tooLarge.code());
        assertTrue(tooLarge.message().contains("raise batch.bytes.max"), tooLarge.message());
        byte[] assignment = new byte[1_000_000];
        ok(new GroupRequest.Sync("g", member, List.of(new GroupRequest.Entry(id, assignment))));
        var offset = List.of(new GroupOffset("t", TOPIC_ID, 0, 1, -1, "x".repeat(4096)));
        ok(new GroupRequest.Commit("g", member, offset));
        cluster.close(cluster.state(GroupsTopic.NAME, GroupsTopic.partitionOf("g"))
                .leader()
                .broker());

        assertArrayEquals(
                assignment, ok(new GroupRequest.Sync("g", member, List.of())).assignment());
        assertEquals(offset, ok(new GroupRequest.FetchOffsets("g")).offsets());
        ok(new GroupRequest.Commit("g", member, offset));
    }

    @Test
    void shouldHideAndProtectTheInternalTopicBesideAUserTopicOfItsName() {
        try (Client user = Client.connect(first.address());
                Producer producer = user.producer(ProducerConfig.builder().build())) {
            Admin admin = user.admin();
            admin.createTopic("__groups", 1, 1);
            ok(new GroupRequest.Commit("g", Membership.NONE, offsets(1)));

            assertEquals(0, producer.send("__groups", null, new byte[1]).join().offset());
            assertEquals(List.of("__groups"), admin.listTopics());
            Cluster.await("the leadership", () -> !first.leaderships().isEmpty());
            assertEquals(
                    List.of("__groups"),
                    first.leaderships().stream().map(PartitionLeadership::topic).toList());
            TopicDescription internal = admin.describeInternalTopics().get(0);
            String name = internal.name();
            assertEquals("__groups.1", name);
            assertEquals("compact", internal.settings().get("cleanup.policy"));
            assertRejected(() -> admin.createTopic(name, 1, 1));
            assertRejected(() -> admin.deleteTopic(name));
            assertRejected(() -> admin.addPartitions(name, 9));
            assertRejected(() -> admin.alterTopic(name, Map.of("cleanup.policy", "delete")));
            assertRejected(() -> producer.send(name, new byte[1], new byte[1]).join());

            admin.alterTopic(name, Map.of("segment.ms", "60000"));
            admin.deleteTopic("__groups");
            assertEquals(offsets(1), ok(new GroupRequest.FetchOffsets("g")).offsets());
            ok(new GroupRequest.Commit("g", Membership.NONE, offsets(2)));
        }
    }

    private static void assertRejected(Runnable action) {
        String message =
                String.valueOf(assertThrows(RuntimeException.class, action::run).getMessage());
        assertTrue(message.contains("internal"), message);
    }

    private static GroupRequest join(String memberId) {
        return new GroupRequest.Join(
                "g",
                memberId,
                "",
                "c",
                600_000,
                600_000,
                "consumer",
                List.of(new GroupRequest.Entry("range", new byte[1])));
    }

    private static List<GroupOffset> offsets(int partitions) {
        return IntStream.range(0, partitions)
                .mapToObj(partition -> new GroupOffset("t", TOPIC_ID, partition, 10L + partition, 3, "é"))
                .toList();
    }

    private GroupReply ok(GroupRequest request) {
        GroupReply reply = ask(request);
        assertEquals(ErrorCode.NONE, reply.code(), reply.message());
        return reply;
    }

    private GroupReply ask(GroupRequest request) {
        CompletableFuture<GroupReply> reply = client.group(request);
        stepUntil(reply::isDone);
        return reply.join();
    }

    private void stepUntil(BooleanSupplier condition) {
        Cluster.await("a reply", () -> {
            assertDoesNotThrow(client.agent()::doWork);
            return condition.getAsBoolean();
        });
    }
}
