package io.tidemark.pipeline;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.fetch.FetchConfig;
import io.tidemark.log.memory.Buffers;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.PartitionState;
import io.tidemark.pipeline.context.LaneLimits;
import io.tidemark.pipeline.event.AcksCode;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.MessageReader;
import io.tidemark.wire.sbe.FetchReplyDecoder;
import io.tidemark.wire.sbe.FetchRequestDecoder;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.agrona.MutableDirectBuffer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Fetch sessions: the content of a round trip, fairness, and requests that replace parked ones. */
@Tag("slow")
class LaneFetchTest {
    private static final int ALL = AcksCode.ALL;
    private static final int PARTITIONS = 20;

    @TempDir
    Path directory;

    private LaneCluster cluster;
    private final List<Integer> mentioned = new ArrayList<>();
    private final List<Set<Integer>> replied = new ArrayList<>();

    @BeforeEach
    void start() {
        FetchConfig defaults = FetchConfig.defaults();
        FetchConfig small = new FetchConfig(
                defaults.maxWaitMs(),
                1,
                defaults.connectTimeoutNs(),
                defaults.replyTimeoutNs(),
                defaults.backOffMinNs(),
                defaults.backOffMaxNs(),
                defaults.partitionBackOffNs());
        cluster = new LaneCluster(directory, 2, new LaneNode.Settings(LaneLimits.defaults(), small, false));
        cluster.network.intercept(this::watch);
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    private FakeNetwork.Sent watch(FakeNetwork.Sent sent) {
        MessageReader reader = new MessageReader();
        MutableDirectBuffer header = Buffers.wrap(sent.header());
        if (sent.templateId() == FetchRequestDecoder.TEMPLATE_ID) {
            mentioned.add(reader.fetchRequest(header, 0, header.capacity())
                    .partitions()
                    .count());
        } else if (sent.templateId() == FetchReplyDecoder.TEMPLATE_ID && sent.payload().length > 0) {
            Set<Integer> partitions = new HashSet<>();
            for (FetchReplyDecoder.PartitionsDecoder p :
                    reader.fetchReply(header, 0, header.capacity()).partitions()) {
                if (p.payloadLength() > 0) {
                    partitions.add(p.partition());
                }
            }
            replied.add(partitions);
        }
        return sent;
    }

    private List<PartitionId> createAll() {
        List<PartitionId> pids = new ArrayList<>();
        for (int i = 0; i < PARTITIONS; i++) {
            pids.add(cluster.create(i, 1, 1, 2));
        }
        cluster.advanceMs(1200);
        mentioned.clear();
        replied.clear();
        return pids;
    }

    private LaneClient connect() {
        LaneClient client = cluster.client();
        client.connect("node1", cluster.node(1).transport().port());
        cluster.run();
        return client;
    }

    // 20 partitions, 1 with traffic: a round trip mentions the one that changed, an idle one nothing.
    @Test
    void shouldMentionOnlyPartitionsThatChanged() {
        List<PartitionId> pids = createAll();
        LaneClient client = connect();
        for (int i = 0; i < 10; i++) {
            client.produce(pids.get(3), 0, ALL, "v" + i);
            cluster.run();
        }
        assertEquals(10, mentioned.size());
        for (int count : mentioned) {
            assertEquals(1, count);
        }
        cluster.advanceMs(2000);
        mentioned.clear();
        cluster.advanceMs(2000);
        assertTrue(mentioned.size() <= 5, "requests of two idle seconds: " + mentioned.size());
        for (int count : mentioned) {
            assertEquals(0, count);
        }
    }

    // The follower learns of each epoch before its leader does. The clock is simulated, in steps of 1 ms.
    @Test
    void shouldRetryARejectedFetchSoonAndThenBackOff() {
        PartitionId pid = createAll().get(0);
        for (int epoch = 0; epoch < 2; epoch++) {
            PartitionState next = cluster.electing(pid, 1, 1, 2);
            cluster.node(2).apply(pid, next);
            cluster.run();
            List<Integer> pausesMs = new ArrayList<>();
            for (int pausedMs = 1; pausesMs.size() < 8 && pausedMs < 1000; pausedMs++) {
                mentioned.clear();
                cluster.advanceMs(1);
                if (mentioned.contains(1)) {
                    pausesMs.add(pausedMs);
                    pausedMs = 0;
                }
            }
            assertEquals(List.of(4, 7, 13, 25, 50, 100, 100, 100), pausesMs);
            cluster.publish(pid, next);
            cluster.advanceMs(200);
        }
    }

    // A reply has room for one batch: all partitions with data take turns, though the first always has more.
    @Test
    void shouldServePartitionsInTurns() {
        List<PartitionId> pids = createAll();
        LaneClient client = connect();
        cluster.node(2).transport().frozen = true;
        List<Long> ids = new ArrayList<>();
        for (int round = 0; round < 3; round++) {
            for (PartitionId pid : pids) {
                ids.add(client.produce(pid, 0, ALL, "v" + round));
            }
        }
        cluster.run();
        replied.clear();
        cluster.node(2).transport().frozen = false;
        cluster.run();
        for (long id : ids) {
            assertEquals(ErrorCode.NONE, client.reply(id).code());
        }
        Set<Integer> inFirstRound = new HashSet<>();
        for (int i = 0; i < PARTITIONS - 1; i++) {
            assertEquals(1, replied.get(i).size());
            inFirstRound.addAll(replied.get(i));
        }
        assertEquals(PARTITIONS - 1, inFirstRound.size(), "each other partition came once before any came twice");
    }

    // A fetch is parked for half a second; a new epoch of one partition does not wait for its end.
    @Test
    void shouldFetchInANewEpochWhileAFetchIsParked() {
        List<PartitionId> pids = createAll();
        PartitionId pid = pids.get(7);
        cluster.elect(pid, 1, 1, 2);
        LaneClient client = connect();
        long id = client.produce(pid, 1, ALL, "v");
        cluster.run();
        assertEquals(ErrorCode.NONE, client.reply(id).code());
    }

    // The leader moves to the follower and back: each side's session forgets what it does not follow any more.
    @Test
    void shouldMoveAPartitionBetweenSessions() {
        List<PartitionId> pids = createAll();
        PartitionId pid = pids.get(0);
        LaneClient first = connect();
        LaneClient second = cluster.client();
        second.connect("node2", cluster.node(2).transport().port());
        cluster.run();
        for (int epoch = 1; epoch <= 6; epoch++) {
            int leader = epoch % 2 == 0 ? 1 : 2;
            cluster.elect(pid, leader, 1, 2);
            LaneClient client = leader == 1 ? first : second;
            cluster.advanceMs(100);
            long id = client.produce(pid, epoch, ALL, "e" + epoch);
            cluster.run();
            assertEquals(ErrorCode.NONE, client.reply(id).code(), "epoch=" + epoch);
        }
        assertEquals(6, cluster.node(1).log(pid).logEndOffset());
        assertEquals(6, cluster.node(2).log(pid).logEndOffset());
        PartitionState state = cluster.state(pid);
        assertEquals(2, state.isr().size());
    }

    private FakeNetwork.FakeConnection connectionOfFollower() {
        return cluster.network.connections.stream()
                .filter(each -> each.open && each.owner == cluster.node(2).transport())
                .findFirst()
                .orElseThrow();
    }

    // RP-23, DLedger #331: the follower must continue from its actual log end.
    @Test
    void shouldContinueWhenAReplyComesAfterItsTimeOutAndAfterNewerOnes() {
        PartitionId pid = createAll().get(0);
        LaneClient client = connect();
        FakeNetwork.FakeConnection slow = connectionOfFollower();
        slow.setReading(false);
        long first = client.produce(pid, 0, ALL, "v0");
        cluster.advanceMs(5000);
        assertFalse(client.isReplied(first));
        cluster.advanceMs(1000);
        assertEquals(ErrorCode.NONE, client.reply(first).code());
        assertNotSame(slow, connectionOfFollower());
        long newer = client.produce(pid, 0, ALL, "v1");
        cluster.run();
        assertEquals(ErrorCode.NONE, client.reply(newer).code());
        slow.setReading(true);
        cluster.run();
        long last = client.produce(pid, 0, ALL, "v2");
        cluster.run();
        assertEquals(ErrorCode.NONE, client.reply(last).code());
        assertEquals(3, cluster.node(2).log(pid).logEndOffset());
        assertArrayEquals(
                LaneCluster.bytesOf(cluster.node(1).log(pid), 3),
                LaneCluster.bytesOf(cluster.node(2).log(pid), 3));
    }

    // The connection breaks again and again; the follower comes back after a pause and misses nothing.
    @Test
    void shouldReconnectAfterABrokenConnection() {
        List<PartitionId> pids = createAll();
        LaneClient client = connect();
        for (int i = 0; i < 10; i++) {
            cluster.network.cut(cluster.node(2).transport(), cluster.node(1).transport());
            long id = client.produce(pids.get(i), 0, ALL, "v" + i);
            cluster.run();
            assertFalse(client.isReplied(id));
            cluster.advanceMs(100);
            assertEquals(ErrorCode.NONE, client.reply(id).code());
        }
        assertTrue(cluster.node(1).conductor.lost.contains("2@1"));
        assertTrue(cluster.node(2).conductor.lost.contains("1@1"));
    }
}
