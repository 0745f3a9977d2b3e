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
import io.tidemark.partition.Replica;
import io.tidemark.pipeline.state.PartitionRole;
import io.tidemark.wire.ErrorCode;
import java.io.IOException;
import java.util.List;
import java.util.UUID;
import org.agrona.concurrent.SystemEpochClock;
import org.agrona.concurrent.SystemNanoClock;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** FSYNCED topics with healthy, slow and failing disks. */
class LaneSyncTest extends LaneFixture {
    private PartitionId fsynced(int number) {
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

    // R=3: the acknowledgement needs neither a later append nor a timer.
    @Test
    void shouldAcknowledgeWhenAllOfTheIsrHaveFsyncedTheBatch() {
        PartitionId pid = fsynced(0);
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

    @Test
    void shouldNotAcknowledgeBeforeTheLeaderHasFsynced() {
        PartitionId pid = fsynced(0);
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

    // Acks LEADER does not wait for any fsync.
    @Test
    void shouldNotAcknowledgeBeforeEachFollowerOfTheIsrHasFsynced() {
        PartitionId pid = fsynced(0);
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

    @Test
    void shouldRemoveAndReadmitAFollowerWhoseDiskStalls() {
        PartitionId pid = fsynced(0);
        cluster.node(3).syncs = false;
        long all = client.produce(pid, 0, ALL, "a");
        cluster.advanceMs(LaneCluster.LAG_NS / 1_000_000 + 1000);
        assertEquals(2, cluster.state(pid).isr().size());
        assertEquals(ErrorCode.NONE, client.reply(all).code());

        cluster.node(3).syncs = true;
        cluster.advanceMs(1000);

        assertEquals(3, cluster.state(pid).isr().size());
    }

    // One fsync per second under steady appends, for twice the lag time.
    @Test
    @Tag("slow")
    void shouldKeepFollowersInSyncWhoseDisksAreSlow() {
        PartitionId pid = fsynced(0);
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

    // Group commit: one fsync per partition covers many batches.
    @Test
    void shouldFsyncEachLogOnceForAllThatWasAppendedMeanwhile() {
        PartitionId one = fsynced(0);
        PartitionId two = fsynced(1);
        syncs(false);
        for (int i = 0; i < 10; i++) {
            client.produce(one, 0, ALL, "a" + i);
            client.produce(two, 0, ALL, "b" + i);
        }
        cluster.run();
        assertEquals(2, cluster.node(1).runSyncs(0));
        assertEquals(10, flushedOffset(1, one));
        assertEquals(10, flushedOffset(1, two));
        assertFalse(cluster.node(1).syncAgent(0).isAwaited());
    }

    // The first agent has taken the older request, and its fsync does not return.
    @Test
    void shouldAcknowledgeOtherPartitionsWhileOneFsyncHangs() {
        PartitionId hung = fsynced(0);
        PartitionId other = fsynced(1);
        LaneNode leader = cluster.node(1);
        leader.syncs = false;
        leader.agent().sync().wakeUp(number -> true);
        long older = client.produce(hung, 0, ALL, "a");
        cluster.run();
        leader.syncAgent(0).doWork();
        long newer = client.produce(other, 0, ALL, "b");
        cluster.run();

        assertEquals(1, leader.runSyncs(1));
        cluster.run();

        assertEquals(ErrorCode.NONE, client.reply(newer).code());
        assertFalse(client.isReplied(older));
        assertTrue(leader.syncAgent(0).isAwaited());
        assertEquals(1, leader.runSyncs(0));
        cluster.run();
        assertEquals(ErrorCode.NONE, client.reply(older).code());
    }

    // Maintenance flushes the log while the follower is paused.
    @Test
    void shouldContinueWhenAnotherThreadFsyncedTheLog() {
        PartitionId pid = fsynced(0);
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

    // The followers' fsyncs are in flight during the election.
    @Test
    void shouldAcknowledgeInTheNextEpochWhenTheLeaderChangesDuringAnFsync() {
        PartitionId pid = fsynced(0);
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

    @Test
    void shouldCommitAloneOnlyWhenItHasFsynced() {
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
    void shouldNotDelayTopicsThatNeedNoFsync() {
        PartitionId fsynced = fsynced(0);
        PartitionId copied = cluster.create(1, 2, 1, 2, 3);
        cluster.advanceMs(1000);
        syncs(false);
        long waits = client.produce(fsynced, 0, ALL, "a");
        long first = client.produce(copied, 0, ALL, "b");
        cluster.run();
        long second = client.produce(copied, 0, ALL, "c");
        cluster.run();
        assertEquals(ErrorCode.NONE, client.reply(first).code());
        assertEquals(ErrorCode.NONE, client.reply(second).code());
        assertFalse(client.isReplied(waits));
        assertEquals(0, flushedOffset(1, copied));
    }

    // A single failed fsync takes the replica offline.
    @Test
    void shouldFenceThePartitionWhenTheLeaderCannotFsync() throws IOException {
        assertFencedAfterFailedForce(1);
    }

    // The follower reports the failure and is removed at once, and the leader continues.
    @Test
    void shouldFenceThePartitionWhenAFollowerCannotFsync() throws IOException {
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
                    .flushInterval(LogConfig.FOREVER)
                    .build();
            node.opener = logDirectory -> store.openLog(new TopicPartition("t", 0), new UUID(1, 1), config);
            PartitionId pid = fsynced(0);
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
                assertEquals(ErrorCode.NONE, client.reply(all).code());
                List<Replica> isr = cluster.state(pid).isr();
                assertEquals(before.isr().subList(0, 2), isr);
            }
            node.stop();
        }
    }

    // A roll can wait for an fsync. The watchdog must not take many such appends in one duty cycle for a stall.
    @Test
    void shouldReportProgressForEachAppendOfOneDutyCycle() {
        PartitionId pid = three();
        LaneNode leader = cluster.node(1);
        for (int i = 0; i < 4; i++) {
            client.produce(pid, 0, LEADER, "a");
        }
        long before = leader.proxy().moves();

        leader.agent().doWork();

        assertEquals(4, leader.log(pid).logEndOffset());
        assertTrue(leader.proxy().moves() - before >= 4);
    }
}
