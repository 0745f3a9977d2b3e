package io.tidemark.pipeline;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.LogConfig;
import io.tidemark.log.LogStore;
import io.tidemark.log.LogStoreConfig;
import io.tidemark.log.TopicPartition;
import io.tidemark.log.io.fake.FaultyFileSystem;
import io.tidemark.partition.Durability;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.PartitionState;
import io.tidemark.partition.ProducerTable;
import io.tidemark.partition.Replica;
import io.tidemark.wire.ErrorCode;
import java.io.IOException;
import java.util.List;
import java.util.UUID;
import org.agrona.concurrent.SystemEpochClock;
import org.agrona.concurrent.SystemNanoClock;
import org.junit.jupiter.api.Test;

/** Topics whose records count when they are forced: who waits for whose disk, and what a slow or a bad disk does. */
class LaneSyncTest extends LaneFixture {
    private PartitionId forced(int number) {
        PartitionId pid = cluster.create(number, 2, Durability.FSYNCED, 1, 2, 3);
        cluster.advanceMs(1000);
        return pid;
    }

    private void syncs(boolean are) {
        for (LaneNode node : cluster.nodes) {
            node.syncs = are;
        }
    }

    private long flushedOffset(int broker, PartitionId pid) {
        return cluster.node(broker).log(pid).flushedOffset();
    }

    // R=3, all live: what is acknowledged is on three disks, and nobody needs a later append or time for that.
    @Test
    void shouldAcknowledgeWhenAllOfTheIsrHaveForcedTheBatch() {
        PartitionId pid = forced(0);
        long first = client.produce(pid, 0, ALL, "a", "b");
        cluster.run();
        assertEquals(ErrorCode.NONE, client.reply(first).code());
        assertEquals(2, cluster.node(1).gauge(pid).highWatermark());
        byte[] expected = LaneCluster.bytesOf(cluster.node(1).log(pid), 2);
        for (int id = 1; id <= 3; id++) {
            assertEquals(2, flushedOffset(id, pid));
            assertArrayEquals(expected, LaneCluster.bytesOf(cluster.node(id).log(pid), 2));
        }
    }

    // The followers have forced, the leader has not.
    @Test
    void shouldNotAcknowledgeBeforeTheLeaderHasForced() {
        PartitionId pid = forced(0);
        cluster.node(1).syncs = false;
        long all = client.produce(pid, 0, ALL, "a");
        cluster.run();
        assertEquals(1, flushedOffset(2, pid));
        assertEquals(1, flushedOffset(3, pid));
        assertEquals(0, flushedOffset(1, pid));
        assertFalse(client.isReplied(all));
        assertEquals(0, cluster.node(1).gauge(pid).highWatermark());

        cluster.node(1).syncs = true;
        cluster.run();

        assertEquals(ErrorCode.NONE, client.reply(all).code());
    }

    // One follower has the batch and has not forced it; acks LEADER do not wait for any disk.
    @Test
    void shouldNotAcknowledgeBeforeEachFollowerOfTheIsrHasForced() {
        PartitionId pid = forced(0);
        cluster.node(3).syncs = false;
        long all = client.produce(pid, 0, ALL, "a");
        long leader = client.produce(pid, 0, LEADER, "b");
        cluster.run();
        assertEquals(ErrorCode.NONE, client.reply(leader).code());
        assertTrue(cluster.node(3).log(pid).logEndOffset() > 0);
        assertEquals(0, flushedOffset(3, pid));
        assertFalse(client.isReplied(all));
        assertEquals(0, cluster.node(1).gauge(pid).highWatermark());

        cluster.node(3).syncs = true;
        cluster.run();

        assertEquals(ErrorCode.NONE, client.reply(all).code());
        assertEquals(2, cluster.node(1).gauge(pid).highWatermark());
    }

    // A follower whose disk stands still leaves the ISR by the lag rule, and joins again when its disk goes on.
    @Test
    void shouldDropAFollowerWhoseDiskStandsStillAndTakeItBack() {
        PartitionId pid = forced(0);
        cluster.node(3).syncs = false;
        long all = client.produce(pid, 0, ALL, "a");
        cluster.advanceMs(LaneCluster.LAG_NS / 1_000_000 + 1000);
        assertEquals(2, cluster.state(pid).isr().size());
        assertEquals(ErrorCode.NONE, client.reply(all).code());

        cluster.node(3).syncs = true;
        cluster.advanceMs(1000);

        assertEquals(3, cluster.state(pid).isr().size());
    }

    // A steady writer and a disk that forces once in a second: nobody leaves the ISR over twice the lag time.
    @Test
    void shouldKeepFollowersInSyncWhoseDisksAreSlow() {
        PartitionId pid = forced(0);
        int ticks = (int) (2 * LaneCluster.LAG_NS / 100_000_000L);
        for (int tick = 0; tick < ticks; tick++) {
            syncs(tick % 10 == 0);
            client.produce(pid, 0, ALL, "r" + tick);
            cluster.advanceMs(100);
            assertEquals(3, cluster.state(pid).isr().size(), "tick=" + tick);
        }
        syncs(true);
        cluster.run();
        assertEquals(ticks, cluster.node(1).gauge(pid).highWatermark());
    }

    // What is appended while a force has not begun goes with it: many batches of many partitions, one force for each.
    @Test
    void shouldForceEachLogOnceForAllThatWasAppendedMeanwhile() {
        PartitionId one = forced(0);
        PartitionId two = forced(1);
        syncs(false);
        for (int i = 0; i < 10; i++) {
            client.produce(one, 0, ALL, "a" + i);
            client.produce(two, 0, ALL, "b" + i);
        }
        cluster.run();
        assertEquals(2, cluster.node(1).agent().sync().doWork());
        assertEquals(10, flushedOffset(1, one));
        assertEquals(10, flushedOffset(1, two));
        assertEquals(0, cluster.node(1).agent().sync().doWork());
        assertFalse(cluster.node(1).agent().sync().isAwaited());
    }

    // Somebody else, as maintenance, forces a log while its follower is held back: the follower asks all the same.
    @Test
    void shouldGoOnWhenSomebodyElseForcedTheLog() {
        PartitionId pid = forced(0);
        syncs(false);
        long all = client.produce(pid, 0, ALL, "a");
        cluster.run();
        assertFalse(client.isReplied(all));
        for (int id = 1; id <= 3; id++) {
            cluster.node(id).log(pid).flush();
        }
        syncs(true);
        cluster.run();
        assertEquals(ErrorCode.NONE, client.reply(all).code());
    }

    // A leader steps down while the followers' forces are under way; both forces still find their place.
    @Test
    void shouldAcknowledgeInTheNextEpochWhenTheLeaderChangesDuringAForce() {
        PartitionId pid = forced(0);
        syncs(false);
        client.produce(pid, 0, LEADER, "a", "b");
        cluster.run();
        cluster.elect(pid, 2, 1, 2, 3);
        assertEquals(0, cluster.node(2).gauge(pid).highWatermark());

        syncs(true);
        cluster.run();

        assertEquals(2, cluster.node(2).gauge(pid).highWatermark());
        LaneClient other = connect(2);
        long all = other.produce(pid, cluster.state(pid).leaderEpoch(), ALL, "c");
        cluster.run();
        assertEquals(ErrorCode.NONE, other.reply(all).code());
        assertEquals(3, flushedOffset(1, pid));
    }

    // One replica: it commits by itself, once it has forced.
    @Test
    void shouldCommitAloneOnlyWhenItHasForced() {
        PartitionId pid = cluster.create(5, 1, Durability.FSYNCED, 1);
        cluster.node(1).syncs = false;
        long all = client.produce(pid, 0, ALL, "a");
        cluster.run();
        assertFalse(client.isReplied(all));
        cluster.node(1).syncs = true;
        cluster.run();
        assertEquals(ErrorCode.NONE, client.reply(all).code());
    }

    // Topics of both kinds on one connection: the one that waits for a disk holds up nothing of the other.
    @Test
    void shouldNotHoldUpTopicsThatDoNotWaitForTheDisk() {
        PartitionId forced = forced(0);
        PartitionId copied = cluster.create(1, 2, 1, 2, 3);
        cluster.advanceMs(1000);
        syncs(false);
        long waits = client.produce(forced, 0, ALL, "a");
        long first = client.produce(copied, 0, ALL, "b");
        cluster.run();
        long second = client.produce(copied, 0, ALL, "c");
        cluster.run();
        assertEquals(ErrorCode.NONE, client.reply(first).code());
        assertEquals(ErrorCode.NONE, client.reply(second).code());
        assertFalse(client.isReplied(waits));
        assertEquals(0, flushedOffset(1, copied));
    }

    // More logs than the agent has room for: the rest waits in the lane, and all are forced.
    @Test
    void shouldForceMoreLogsThanTheAgentHasRoomFor() {
        LaneProxy closed = new LaneProxy(new LaneRing(8, new LaneWaker()));
        SyncAgent agent = new SyncAgent("sync", closed);
        PartitionId pid = forced(0);
        LaneNode node = cluster.node(1);
        LogHandle handle = new LogHandle(node.log(pid), new ProducerTable(), -1, new PartitionGauge());
        LanePartition partition = new LanePartition(pid, handle);
        for (int i = 0; i < SyncAgent.QUEUE_MAX; i++) {
            assertTrue(agent.offer(partition), "offer " + i);
        }
        SyncRequests requests = new SyncRequests(agent);
        requests.add(partition);
        requests.send();
        assertFalse(agent.offer(partition));
        // The ring has eight slots: eight answers, one more that waits, and nothing more is forced.
        assertEquals(9, agent.doWork());
        assertEquals(0, agent.doWork());
        // Who watches the disk sees how far it came, and that more is to come.
        assertEquals(8, agent.replies());
        assertTrue(agent.isAwaited());
        requests.send();
        for (int i = 0; i < 8; i++) {
            assertTrue(agent.offer(partition), "offer " + i);
        }
        assertFalse(agent.offer(partition));
    }

    // Disk: the force fails once; that replica serves no more, and nothing of its log is promised.
    @Test
    void shouldFenceThePartitionWhenTheLeaderCannotForce() throws IOException {
        assertFencedAfterFailedForce(1);
    }

    // Disk: the force fails once on a follower: it leaves the ISR by lag, and the leader goes on without it.
    @Test
    void shouldFenceThePartitionWhenAFollowerCannotForce() throws IOException {
        assertFencedAfterFailedForce(3);
    }

    private void assertFencedAfterFailedForce(int broker) throws IOException {
        FaultyFileSystem disk = new FaultyFileSystem();
        LaneNode node = cluster.node(broker);
        try (LogStore store = LogStore.open(
                directory.resolve("faulty"),
                LogStoreConfig.defaults(),
                disk,
                SystemEpochClock.INSTANCE,
                SystemNanoClock.INSTANCE)) {
            LogConfig config = LogConfig.builder()
                    .segmentBytes(64 * 1024)
                    .batchBytesMax(4096)
                    .build();
            node.opener = folder -> store.openLog(new TopicPartition("t", 0), new UUID(1, 1), config);
            PartitionId pid = forced(0);
            PartitionState before = cluster.state(pid);
            disk.failNth(FaultyFileSystem.Call.FORCE, 1, new IOException("the disk is gone"));
            long all = client.produce(pid, 0, ALL, "a");
            cluster.run();
            assertEquals(List.of(pid), node.conductor.failedPartitions);
            assertEquals(PartitionRole.NONE, node.gauge(pid).role());
            assertEquals(0, flushedOffset(broker, pid));
            if (broker == 1) {
                assertEquals(ErrorCode.STORAGE_ERROR, client.reply(all).code());
            } else {
                assertFalse(client.isReplied(all));
                cluster.advanceMs(LaneCluster.LAG_NS / 1_000_000 + 1000);
                assertEquals(ErrorCode.NONE, client.reply(all).code());
                List<Replica> isr = cluster.state(pid).isr();
                assertEquals(before.isr().subList(0, 2), isr);
            }
            node.stop();
        }
    }
}
