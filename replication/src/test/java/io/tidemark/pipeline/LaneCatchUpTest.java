package io.tidemark.pipeline;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.tidemark.fetch.FetchConfig;
import io.tidemark.log.Log;
import io.tidemark.log.memory.Buffers;
import io.tidemark.partition.Durability;
import io.tidemark.partition.PartitionId;
import io.tidemark.pipeline.context.LaneLimits;
import io.tidemark.pipeline.event.AcksCode;
import io.tidemark.wire.MessageReader;
import io.tidemark.wire.sbe.FetchRequestDecoder;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Broker 3 catches up, and fetches ahead. A batch has one record, and a reply has room for two batches. */
@Tag("slow")
class LaneCatchUpTest {
    private static final int FETCH_BYTES = 2500;
    private static final String VALUE = "v".repeat(1000);

    @TempDir
    Path directory;

    private LaneCluster cluster;
    private final List<PartitionId> pids = new ArrayList<>();
    /** Each has the fetch offset of partition 0, and after {@code >} a read offset that differs from it. */
    private final List<String> fetches = new ArrayList<>();

    private UnaryOperator<FakeNetwork.Sent> onData = UnaryOperator.identity();
    private Runnable onFetchAhead = () -> {};
    private String value = VALUE;

    @BeforeEach
    void start() {
        FetchConfig usual = FetchConfig.defaults();
        FetchConfig small = new FetchConfig(
                usual.maxWaitMs(),
                FETCH_BYTES,
                usual.connectTimeoutNs(),
                usual.replyTimeoutNs(),
                usual.backOffMinNs(),
                usual.backOffMaxNs(),
                usual.partitionBackOffNs());
        cluster = new LaneCluster(directory, 3, new LaneNode.Settings(LaneLimits.defaults(), small, false));
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    @Test
    void shouldRequestTheNextBatchesBeforeItAppends() {
        fallBehind(Durability.REPLICATED, 10);
        assertEquals("0 2 2>4 4>6 6>8 10", catchUp());
        assertCaughtUp();
    }

    @Test
    void shouldFetchAheadForSeveralPartitionsOfOneReply() {
        fallBehind(Durability.REPLICATED, 10);
        fallBehind(Durability.REPLICATED, 20);
        fallBehind(Durability.REPLICATED, 3);
        catchUp();
        assertEquals(3, fetches.stream().filter(fetch -> !fetch.contains(">")).count(), fetches::toString);
        assertCaughtUp();
    }

    @Test
    void shouldNotDelayAnAcknowledgementThatACommitNeeds() {
        PartitionId pid = cluster.create(0, 1, 1, 2, 3);
        pids.add(pid);
        cluster.node(3).transport().frozen = true;
        produce(pid, 7);
        assertEquals("1 3 5 7", catchUp());
        assertCaughtUp();
    }

    @Test
    void shouldCopyBesideItsFsyncsAndJoinOnlyAfterThem() {
        PartitionId pid = fallBehind(Durability.FSYNCED, 10);
        cluster.node(3).syncs = false;
        assertEquals("0 2 2>4 4>6 6>8", catchUp());
        assertEquals(10, cluster.node(3).log(pid).logEndOffset());
        assertEquals(2, cluster.state(pid).isr().size());
        cluster.node(3).syncs = true;
        cluster.run();
        assertCaughtUp();
    }

    @Test
    void shouldWaitForADiskThatIsSlowerThanTheLink() {
        value = "v".repeat(60 << 10);
        PartitionId pid = fallBehind(Durability.FSYNCED, 100);
        cluster.node(3).syncs = false;
        catchUp();
        // 69 batches reach 4 MiB, and one more was requested before they did.
        assertEquals(70, cluster.node(3).log(pid).logEndOffset());
        cluster.node(3).syncs = true;
        cluster.run();
        assertCaughtUp();
    }

    @Test
    void shouldFsyncFourCatchUpsAtOnceAndACommitBesideThem() {
        for (int i = 0; i < 6; i++) {
            fallBehind(Durability.FSYNCED, 10);
        }
        LaneNode follower = cluster.node(3);
        follower.syncs = false;
        catchUp();
        cluster.network.intercept(sent -> sent);
        PartitionId inSync = cluster.create(pids.size(), 1, Durability.FSYNCED, 1, 3);
        produce(inSync, 1);

        assertEquals(4 + 1, follower.runSyncs(0));
        assertEquals(1, follower.log(inSync).flushedOffset());

        follower.syncs = true;
        cluster.run();
        assertCaughtUp();
    }

    @Test
    void shouldNotFetchAheadOfABatchThatItHoldsBack() {
        PartitionId pid = fallBehind(Durability.REPLICATED, 5);
        produceWithoutThird(pid, 5);
        assertEquals("0 2 2>4 5 7 7>9 10", catchUp());
        assertCaughtUp();
    }

    @Test
    void shouldDropTheNextReplyAndBackOffAfterAFailedAppend() {
        fallBehind(Durability.REPLICATED, 10);
        onData = reply -> {
            if (ByteBuffer.wrap(reply.payload()).getLong() == 4) {
                reply.payload()[VALUE.length()] = 0;
            }
            return reply;
        };
        assertEquals("0 2 2>4 4>6", catchUp());
        onData = UnaryOperator.identity();
        cluster.advanceMs(200);
        assertCaughtUp();
    }

    @Test
    void shouldMakeTheLeaderFindItsCorruptBatch() throws IOException {
        PartitionId pid = fallBehind(Durability.REPLICATED, 10);
        Log log = cluster.node(1).log(pid);
        Path segment;
        try (Stream<Path> files = Files.walk(cluster.node(1).directory)) {
            segment = files.filter(path -> path.toString().endsWith(".log"))
                    .findFirst()
                    .orElseThrow();
        }
        try (RandomAccessFile file = new RandomAccessFile(segment.toFile(), "rw")) {
            file.seek((long) LaneCluster.bytesOf(log, 4).length + VALUE.length());
            file.write(0);
        }
        catchUp();
        cluster.advanceMs(200);
        assertEquals(List.of(pid), cluster.node(1).conductor.failedPartitions, fetches::toString);
    }

    @Test
    void shouldKeepItsLogIfTheLeaderDeletesOnlyWhatItHasReceived() {
        PartitionId pid = fallBehind(Durability.REPLICATED, 10);
        onFetchAhead = () -> cluster.node(1).log(pid).deleteRecordsBefore(3);
        assertEquals("0 2 2>4 4 4>6 6>8 10", catchUp());
    }

    private PartitionId fallBehind(Durability durability, int records) {
        cluster.node(3).transport().frozen = true;
        PartitionId pid = cluster.create(pids.size(), 1, durability, 1, 2, 3);
        pids.add(pid);
        produceWithoutThird(pid, records);
        return pid;
    }

    private void produceWithoutThird(PartitionId pid, int records) {
        cluster.elect(pid, 1, 1, 2);
        produce(pid, records);
    }

    private void produce(PartitionId pid, int records) {
        LaneClient client = cluster.client();
        client.connect("node1", cluster.node(1).transport().port());
        cluster.run();
        for (int i = 0; i < records; i++) {
            client.produce(pid, cluster.state(pid).leaderEpoch(), AcksCode.ALL, value);
            cluster.run();
        }
    }

    private String catchUp() {
        cluster.network.intercept(this::watch);
        cluster.node(3).transport().frozen = false;
        cluster.run();
        assertNull(cluster.node(3).conductor.laneFailure);
        return String.join(" ", fetches);
    }

    private FakeNetwork.Sent watch(FakeNetwork.Sent sent) {
        if (sent.templateId() == FetchRequestDecoder.TEMPLATE_ID) {
            FetchRequestDecoder request =
                    new MessageReader().fetchRequest(Buffers.wrap(sent.header()), 0, sent.header().length);
            if (request.brokerId() == 3) {
                request.partitions().forEach(this::onFetch);
            }
        }
        return sent.payload().length > 0 ? onData.apply(sent) : sent;
    }

    private void onFetch(FetchRequestDecoder.PartitionsDecoder fetch) {
        PartitionId pid = pids.get(fetch.partition());
        Log log = cluster.node(3).log(pid);
        long end = log.logEndOffset();
        boolean isBehind = end < cluster.node(1).log(pid).logEndOffset();
        assertEquals(
                isBehind ? end : cluster.state(pid).durability().promised(end, log.flushedOffset()),
                fetch.fetchOffset());
        boolean isAhead = fetch.readOffset() != fetch.fetchOffset();
        if (fetch.partition() == 0) {
            fetches.add(fetch.fetchOffset() + (isAhead ? ">" + fetch.readOffset() : ""));
        }
        if (isAhead) {
            onFetchAhead.run();
        }
    }

    private void assertCaughtUp() {
        for (PartitionId pid : pids) {
            Log leader = cluster.node(1).log(pid);
            long end = leader.logEndOffset();
            assertArrayEquals(
                    LaneCluster.bytesOf(leader, end),
                    LaneCluster.bytesOf(cluster.node(3).log(pid), end));
            assertEquals(3, cluster.state(pid).isr().size());
        }
    }
}
