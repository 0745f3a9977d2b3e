package io.tidemark.fetch;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.Log;
import io.tidemark.log.LogConfig;
import io.tidemark.partition.Durability;
import io.tidemark.partition.LagLimit;
import io.tidemark.partition.LeaderDecisions;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.PartitionLeader;
import io.tidemark.partition.PartitionState;
import io.tidemark.partition.ProducerTable;
import io.tidemark.partition.Replica;
import io.tidemark.testing.TestSeed;
import io.tidemark.transport.Connection;
import io.tidemark.wire.MessageReader;
import io.tidemark.wire.MessageWriter;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Counts how often a lane tries the reads that wait on partitions without records. */
class QuietReadsTest {
    private static final int PARTITIONS = 1000;
    private static final long MILLISECOND_NS = 1_000_000;
    private static final UUID TOPIC = new UUID(1, 2);

    private final PartitionMap<ServedPartition> partitions = new PartitionMap<>();
    private final PartitionFaults faults = ignoring(PartitionFaults.class);
    private final Connection connection = ignoring(Connection.class);
    private final ConsumeService consumes = new ConsumeService(
            partitions, faults, new LoadScheduler(Runnable::run, () -> {}, () -> 0, warning -> {}), 10 * PARTITIONS);
    private final List<Read> reads = new ArrayList<>();
    private Log log;
    private long nowNs;
    private int wakeUps;

    /** One read, which is its own requester. The lane checks its right each time that it tries it again. */
    private final class Read implements Requester {
        private final long sentNs = nowNs;
        private final long waitNs;
        private int tries;
        private long waitedNs = -1;

        Read(int waitMs) {
            waitNs = waitMs * MILLISECOND_NS;
        }

        @Override
        public boolean readmitConsume(long correlationId, String topic) {
            tries++;
            return true;
        }

        @Override
        public Connection connection() {
            return connection;
        }

        @Override
        public void onReadParked() {
            reads.add(this);
        }

        @Override
        public void onReadUnparked() {
            // The reply is what counts.
        }

        @Override
        public void onSent() {
            waitedNs = nowNs - sentNs;
        }
    }

    private static <T> T ignoring(Class<T> type) {
        return type.cast(Proxy.newProxyInstance(
                type.getClassLoader(),
                new Class<?>[] {type},
                (proxy, method, arguments) -> method.getReturnType() == boolean.class ? false : null));
    }

    /** The partitions stay empty, so they can share a log. */
    @BeforeEach
    void lead(@TempDir Path directory) {
        log = Log.openSingleWriter(directory, LogConfig.defaults());
        List<Replica> replicas = List.of(new Replica(1, 1));
        PartitionState state = PartitionState.initial(List.of(1), replicas, 1, Durability.REPLICATED, 1);
        for (int i = 0; i < PARTITIONS; i++) {
            PartitionId id = new PartitionId(TOPIC, i);
            PartitionLeader leader = new PartitionLeader(
                    id,
                    replicas.get(0),
                    new LagLimit(Long.MAX_VALUE / 4, LagLimit.NO_LIMIT),
                    ignoring(LeaderDecisions.class));
            leader.onBrokers(replicas, 0);
            leader.begin(state, 0, 0, 0, 0);
            ServedPartition partition = new ServedPartition(id, log, new ProducerTable().transactions(), faults);
            partition.lead(leader, state.leaderEpoch());
            partitions.put(id, partition);
        }
    }

    @AfterEach
    void close() {
        log.close();
    }

    @Test
    void shouldTryEachReadOnceAndWakeOnceForMany() {
        for (int i = 0; i < PARTITIONS; i++) {
            read(i, 500);
            runUntil(nowNs + MILLISECOND_NS / 2);
        }
        runUntil(nowNs + 500 * MILLISECOND_NS);

        assertEndedInTime(PARTITIONS);
        assertTrue(wakeUps <= 16, "wakeUps=" + wakeUps);
    }

    @Test
    void shouldEndWaitsOfAnyLengthInTime() {
        long seed = TestSeed.get();
        System.out.println("seed=" + seed);
        Random random = new Random(seed);
        for (int i = 0; i < 5 * PARTITIONS; i++) {
            read(random.nextInt(PARTITIONS), 1 + random.nextInt(1 << random.nextInt(16)));
            runUntil(nowNs + random.nextInt(300_000));
        }
        runUntil(nowNs + ConsumeService.WAIT_MAX_MS * MILLISECOND_NS);

        assertEndedInTime(5 * PARTITIONS);
        assertEquals(Long.MAX_VALUE, consumes.deadlineNs());
    }

    @Test
    void shouldTryOnlyTheReadsOfThePartitionThatChanged() {
        for (int i = 0; i < PARTITIONS; i++) {
            read(i, 500);
        }

        consumes.onHighWatermark(partitions.get(new PartitionId(TOPIC, 7)));
        consumes.serve();

        assertEquals(1, reads.get(7).tries);
        assertEquals(1, reads.stream().mapToInt(read -> read.tries).sum());
    }

    private void assertEndedInTime(int count) {
        assertEquals(count, reads.size());
        for (Read read : reads) {
            long earlyNs = read.waitNs - read.waitedNs;
            assertEquals(1, read.tries);
            assertTrue(
                    earlyNs >= 0 && earlyNs <= Math.min(read.waitNs / 4, 100 * MILLISECOND_NS),
                    "waitNs=" + read.waitNs + ", waitedNs=" + read.waitedNs);
        }
    }

    private void runUntil(long endNs) {
        while (consumes.deadlineNs() <= endNs) {
            nowNs = consumes.deadlineNs();
            consumes.onTime(nowNs);
            wakeUps++;
        }
        nowNs = endNs;
    }

    private void read(int partition, int waitMs) {
        MessageWriter writer = new MessageWriter();
        writer.consumeRequest()
                .topicIdHigh(TOPIC.getMostSignificantBits())
                .topicIdLow(TOPIC.getLeastSignificantBits())
                .partition(partition)
                .leaderEpoch(-1)
                .fetchOffset(0)
                .maxBytes(1024)
                .maxWaitMs(waitMs)
                .lastFetchedEpoch(-1);
        consumes.onRequest(
                new Read(waitMs), new MessageReader().consumeRequest(writer.buffer(), 0, writer.length()), nowNs);
    }
}
