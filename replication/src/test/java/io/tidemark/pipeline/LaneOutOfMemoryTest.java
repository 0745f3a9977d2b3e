package io.tidemark.pipeline;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.fetch.FetchConfig;
import io.tidemark.log.LogConfig;
import io.tidemark.log.LogStore;
import io.tidemark.log.LogStoreConfig;
import io.tidemark.log.TopicPartition;
import io.tidemark.log.io.fake.FaultyFileSystem;
import io.tidemark.partition.PartitionId;
import io.tidemark.pipeline.context.LaneLimits;
import io.tidemark.wire.ErrorCode;
import java.util.List;
import java.util.UUID;
import org.agrona.concurrent.SystemEpochClock;
import org.agrona.concurrent.SystemNanoClock;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A failed allocation ends a request, a connection or the lane's roles, but never the lane or a log. */
class LaneOutOfMemoryTest extends LaneFixture {
    private final OutOfMemoryError failure = new OutOfMemoryError("injected");

    @AfterEach
    void assertNothingFailedForGood() {
        for (LaneNode node : cluster.nodes) {
            assertNull(node.conductor.laneFailure);
            assertEquals(List.of(), node.conductor.failedPartitions);
        }
    }

    private void failNextLeaseCheck(Throwable cause) {
        cluster.node(1).throwOnLease = cause;
        cluster.node(1).throwAtLeaseCall = cluster.node(1).leaseCalls;
    }

    private void registerAgain(LaneNode node) {
        node.incarnation++;
        node.proxy().fence();
        node.proxy().registered(node.self(), LaneCluster.CLUSTER_ID);
        cluster.publishBrokers();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldFailOnlyTheProduceRequestThatAppendedNothing(boolean isMemory) {
        PartitionId pid = three();
        failNextLeaseCheck(isMemory ? failure : new StackOverflowError("injected"));
        long failing = client.produce(pid, 0, ALL, "a");
        long next = client.produce(pid, 0, ALL, "b");
        cluster.run();
        assertEquals(
                isMemory ? ErrorCode.BACK_PRESSURE : ErrorCode.INTERNAL,
                client.reply(failing).code());
        assertEquals(0, client.reply(next).first());
        assertEquals(List.of(), cluster.node(1).conductor.resets);
    }

    @ParameterizedTest
    @ValueSource(strings = {"offsets", "admin"})
    void shouldCloseOnlyTheConnectionOfAnotherRequest(String kind) {
        // In this mode an offsets request checks the lease.
        cluster.close();
        cluster = new LaneCluster(
                directory, 3, new LaneNode.Settings(LaneLimits.defaults(), FetchConfig.defaults(), true));
        client = connect(1);
        PartitionId pid = three();
        LaneClient other = connect(1);
        long parked = other.consume(pid, 0, 60_000);
        if (kind.equals("offsets")) {
            failNextLeaseCheck(new IllegalStateException("injected"));
            client.offsets(pid);
        } else {
            cluster.node(1).conductor.throwOnForward = failure;
            client.createTopic("t");
        }
        cluster.run();
        assertTrue(client.closed);
        other.produce(pid, 0, ALL, "a");
        cluster.run();
        assertEquals(List.of("a"), other.reply(parked).values());
        assertEquals(List.of(), cluster.node(1).conductor.resets);
    }

    @ParameterizedTest
    @ValueSource(strings = {"completion", "progress"})
    void shouldTakeNoRoleUntilTheNextIncarnationAfterAnInterruptedChange(String stage) {
        PartitionId pid = three();
        LaneNode node = cluster.node(1);
        cluster.node(3).transport().frozen = true;
        byte[] batch = client.batch(7, 0, 0, "a");
        long pending = client.produce(pid, 0, ALL, 30_000, batch);
        cluster.run();
        if (stage.equals("completion")) {
            failNextLeaseCheck(failure);
        } else {
            node.conductor.throwOnPropose = failure;
            node.proxy().peerDead(3, 1);
        }
        cluster.node(3).transport().frozen = false;
        cluster.run();
        node.conductor.throwOnPropose = null;
        assertEquals(List.of(failure), node.conductor.resets);
        assertTrue(client.closed);
        assertFalse(client.isReplied(pending));

        node.apply(pid, cluster.state(pid));
        LaneClient again = connect(1);
        long early = again.produce(pid, -1, LEADER, "early");
        cluster.run();
        assertEquals(ErrorCode.NOT_LEADER, again.reply(early).code());

        registerAgain(node);
        cluster.elect(pid, 1, 1, 2, 3);
        long retry = again.produce(pid, -1, ALL, 30_000, batch);
        long next = again.produce(pid, -1, ALL, "b");
        cluster.advanceMs(2000);
        assertEquals(0, again.reply(retry).first());
        assertEquals(1, again.reply(next).first());
    }

    @Test
    void shouldKnowTheProducersOfBatchesThatWereAppendedBeforeTheFailure() {
        FaultyFileSystem disk = new FaultyFileSystem();
        LaneNode follower = cluster.node(2);
        try (LogStore store = LogStore.open(
                directory.resolve("faulty"),
                LogStoreConfig.defaults(),
                disk,
                SystemEpochClock.INSTANCE,
                SystemNanoClock.INSTANCE)) {
            LogConfig config = LogConfig.builder()
                    .segmentBytes(1 << 16)
                    .batchBytesMax(1 << 15)
                    .build();
            follower.opener = path -> store.openLog(new TopicPartition("t", 0), new UUID(1, 1), config);
            PartitionId pid = cluster.create(0, 1, 1, 2);
            client.produce(pid, 0, ALL, "first");
            cluster.advanceMs(1000);
            // Only the large batch needs a write call.
            byte[] small = client.batch(7, 0, 0, "small");
            disk.failNth(FaultyFileSystem.Call.WRITE, file -> true, 1, failure);
            client.produce(pid, 0, ALL, 30_000, small);
            client.produce(pid, 0, ALL, "x".repeat(10_000));
            cluster.run();
            assertEquals(List.of(failure), follower.conductor.resets);
            assertEquals(2, follower.log(pid).logEndOffset());

            registerAgain(follower);
            cluster.elect(pid, 2, 2);
            LaneClient again = connect(2);
            long retry = again.produce(pid, -1, ALL, 30_000, small);
            cluster.run();
            assertEquals(1, again.reply(retry).first());
            follower.stop();
        }
    }
}
