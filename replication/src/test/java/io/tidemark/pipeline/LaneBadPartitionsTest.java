package io.tidemark.pipeline;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.Log;
import io.tidemark.log.LogConfig;
import io.tidemark.log.LogStore;
import io.tidemark.log.LogStoreConfig;
import io.tidemark.log.TopicPartition;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.fake.FaultyFileSystem;
import io.tidemark.log.memory.Buffers;
import io.tidemark.partition.Durability;
import io.tidemark.partition.PartitionId;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.MessageReader;
import io.tidemark.wire.sbe.FetchReplyDecoder;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import org.agrona.concurrent.SystemEpochClock;
import org.agrona.concurrent.SystemNanoClock;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Isolation of failing partitions from others in the same fetch session. */
class LaneBadPartitionsTest extends LaneFixture {
    /** A position after the batch header. */
    private static final int IN_RECORDS = 65;

    private static final int PARTITIONS = 100;
    private static final int CORRUPT = 7;
    private static final int FAILED = 8;
    private static final int REMOVED = 9;
    private static final int ROUNDS = 12;

    private int corrupted;

    /** Changes a record in the first batch that a follower is sent of a partition. */
    private FakeNetwork.Sent corrupt(FakeNetwork.Sent sent, PartitionId bad) {
        if (sent.templateId() != FetchReplyDecoder.TEMPLATE_ID || sent.payload().length == 0) {
            return sent;
        }
        FetchReplyDecoder reply = new MessageReader().fetchReply(Buffers.wrap(sent.header()), 0, sent.header().length);
        byte[] payload = sent.payload().clone();
        int at = 0;
        for (FetchReplyDecoder.PartitionsDecoder p : reply.partitions()) {
            if (p.partition() == bad.partition() && p.payloadLength() > 0) {
                payload[at + IN_RECORDS] ^= 1;
                corrupted++;
            }
            at += p.payloadLength();
        }
        return new FakeNetwork.Sent(sent.header(), payload);
    }

    private LogStore store(String logDirectory, FileSystem disk) {
        return LogStore.open(
                directory.resolve(logDirectory),
                LogStoreConfig.defaults(),
                disk,
                SystemEpochClock.INSTANCE,
                SystemNanoClock.INSTANCE);
    }

    private void assertSameLog(PartitionId pid, long end) {
        Log leader = cluster.node(1).log(pid);
        Log follower = cluster.node(2).log(pid);
        assertEquals(end, leader.logEndOffset(), pid.toString());
        assertArrayEquals(LaneCluster.bytesOf(leader, end), LaneCluster.bytesOf(follower, end), pid.toString());
    }

    // RP-20: one partition's bytes are corrupt for a while. It backs off and recovers, while the others continue.
    @Test
    void shouldServeOtherPartitionsWhenOneIsCorrupt() {
        PartitionId bad = cluster.create(0, 1, 1, 2);
        PartitionId good = cluster.create(1, 1, 1, 2);
        cluster.advanceMs(1000);
        cluster.network.intercept(sent -> corrupt(sent, bad));
        long stuck = client.produce(bad, -1, ALL, "bad");
        for (int i = 0; i < 20; i++) {
            long id = client.produce(good, -1, ALL, "good-" + i);
            cluster.run();
            assertEquals(ErrorCode.NONE, client.reply(id).code());
            cluster.advanceMs(50);
        }
        assertFalse(client.isReplied(stuck));
        assertEquals(0, cluster.node(2).log(bad).logEndOffset());
        assertTrue(corrupted >= 5 && corrupted <= 15, "asked again after pauses only: " + corrupted);
        cluster.network.intercept(sent -> sent);
        cluster.advanceMs(200);
        assertEquals(ErrorCode.NONE, client.reply(stuck).code());
        assertSameLog(bad, 1);
        assertSameLog(good, 20);
    }

    // RP-20, KAFKA-4384, KAFKA-10371: of 100 partitions, 7 is corrupted in transit for a minute, 8 has a disk failure
    // and 9 is removed during a fetch. The other 97 keep their ISRs and commit promptly; 7 recovers.
    @Test
    @Tag("slow")
    @Tag("long")
    void shouldServeNinetySevenPartitionsBesideThreeBadOnes() throws IOException {
        FaultyFileSystem disk = new FaultyFileSystem();
        LogConfig small =
                LogConfig.builder().segmentBytes(64 * 1024).batchBytesMax(4096).build();
        LaneNode follower = cluster.node(2);
        try (LogStore leading = store("leading", new FaultyFileSystem());
                LogStore following = store("following", disk)) {
            List<PartitionId> all = new ArrayList<>();
            for (int i = 0; i < PARTITIONS; i++) {
                TopicPartition name = new TopicPartition("t", i);
                cluster.node(1).opener = logDirectory -> leading.openLog(name, new UUID(1, 1), small);
                follower.opener = logDirectory -> following.openLog(name, new UUID(1, 1), small);
                all.add(cluster.create(i, 1, i == FAILED ? Durability.FSYNCED : Durability.REPLICATED, 1, 2));
            }
            cluster.advanceMs(1000);
            cluster.network.intercept(sent -> corrupt(sent, all.get(CORRUPT)));
            disk.failAll(
                    FaultyFileSystem.Call.FORCE,
                    path -> path.startsWith(directory.resolve("following").resolve("t-" + FAILED)),
                    new IOException("the disk is gone"));

            for (int round = 0; round < ROUNDS; round++) {
                produceToAll(all, round);
                for (int i = 0; i < 50; i++) {
                    cluster.nowNs += 100_000_000L;
                    cluster.run();
                }
            }

            Set<Integer> bad = Set.of(CORRUPT, FAILED, REMOVED);
            for (int i = 0; i < PARTITIONS; i++) {
                PartitionId pid = all.get(i);
                assertEquals(bad.contains(i) ? 1 : 2, cluster.state(pid).isr().size(), pid.toString());
                if (!bad.contains(i)) {
                    assertSameLog(pid, ROUNDS);
                }
            }
            assertEquals(List.of(all.get(FAILED)), follower.conductor.failedPartitions);
            assertEquals(0, follower.log(all.get(CORRUPT)).logEndOffset());
            assertEquals(1, follower.log(all.get(REMOVED)).logEndOffset());

            cluster.network.intercept(sent -> sent);
            cluster.advanceMs(1000);
            assertSameLog(all.get(CORRUPT), ROUNDS);
            assertEquals(2, cluster.state(all.get(CORRUPT)).isr().size());
            cluster.node(1).stop();
            follower.stop();
            disk.heal();
        }
    }

    private void produceToAll(List<PartitionId> all, int round) {
        boolean isRemoving = round == 1;
        Map<Integer, Long> sent = new HashMap<>();
        cluster.node(2).transport().frozen = isRemoving;
        for (int i = 0; i < PARTITIONS; i++) {
            sent.put(i, client.produce(all.get(i), -1, ALL, "v" + round));
        }
        cluster.run();
        if (isRemoving) {
            // The reply with its records is in flight.
            cluster.node(2).proxy().release(all.get(REMOVED), () -> {});
            cluster.run();
            cluster.node(2).transport().frozen = false;
            cluster.run();
        }
        sent.keySet().removeAll(Set.of(CORRUPT, FAILED, REMOVED));
        sent.forEach((partition, id) ->
                assertEquals(ErrorCode.NONE, client.reply(id).code(), "partition=" + partition + ", round=" + round));
    }
}
