package io.tidemark.pipeline;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.fetch.FetchConfig;
import io.tidemark.fetch.ReplicationThrottle;
import io.tidemark.log.Log;
import io.tidemark.log.LogConfig;
import io.tidemark.log.replica.shared.FileNames;
import io.tidemark.metadata.image.BrokerRegistration;
import io.tidemark.metadata.image.ClusterImage;
import io.tidemark.partition.Durability;
import io.tidemark.partition.LagLimit;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.PartitionState;
import io.tidemark.partition.ProducerTable;
import io.tidemark.partition.Replica;
import io.tidemark.pipeline.connection.ConnectionHandoff;
import io.tidemark.pipeline.context.LaneConfig;
import io.tidemark.pipeline.context.LaneContext;
import io.tidemark.pipeline.context.LaneCounters;
import io.tidemark.pipeline.context.LaneLimits;
import io.tidemark.pipeline.context.LeaseRule;
import io.tidemark.pipeline.event.AcksCode;
import io.tidemark.pipeline.event.PartitionAssignment;
import io.tidemark.pipeline.state.LogHandle;
import io.tidemark.pipeline.state.PartitionGauge;
import io.tidemark.security.internal.BrokerSecurity;
import io.tidemark.testing.TestSeed;
import io.tidemark.transport.NettyTransport;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.FrameDescriptor;
import io.tidemark.wire.Schema;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.agrona.concurrent.Agent;
import org.agrona.concurrent.AgentRunner;
import org.agrona.concurrent.BackoffIdleStrategy;
import org.agrona.concurrent.IdleStrategy;
import org.agrona.concurrent.SystemNanoClock;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Races data, timeouts and disconnects against parked fetches, with real threads and sockets. The writer waits until
 * all readers have caught up, so a later record cannot hide a lost wake-up.
 */
@Tag("c2")
@Tag("slow")
class ParkedFetchRaceTest {
    private static final int READERS = 4;
    private static final int FETCHES_MAX = 3;
    private static final int RECORDS_MAX = 3;
    private static final long HAMMER_NS = TimeUnit.MILLISECONDS.toNanos(900);
    private static final int ROUNDS_MIN = 20;
    /** Longer than the test waits for anything. */
    private static final int FOREVER_MS = 60_000;
    /** Shorter than a parked fetch, whose timer would hide a lost wake-up. A lane grants no longer wait. */
    private static final long LOST_NS = TimeUnit.MILLISECONDS.toNanos(FOREVER_MS * 3 / 4);

    private static final int SHORT_MS = 3;
    private static final int PAUSE_MAX_NS = 300_000;
    private static final PartitionId ID = new PartitionId(new UUID(1, 2), 0);

    @TempDir
    Path directory;

    private final long seed = TestSeed.get();
    private final Semaphore read = new Semaphore(0);
    private volatile boolean isOver;

    /** A lane with its log, both agents on threads of their own. */
    private final class Node implements AutoCloseable {
        private final Replica self;
        private final Log log;
        private final LaneAgent lane;
        private final AgentRunner laneRunner;
        private final AgentRunner syncRunner;

        private Node(int id) {
            self = new Replica(id, 1);
            log = Log.openSingleWriter(directory.resolve("log-" + id), LogConfig.defaults());
            lane = new LaneAgent(new LaneContext(
                    new LaneConfig(
                            id,
                            0,
                            "127.0.0.1",
                            0,
                            new LagLimit(TimeUnit.MILLISECONDS.toNanos(FOREVER_MS), LagLimit.NO_LIMIT),
                            limits(),
                            fetches(),
                            1 << 20),
                    name -> new NettyTransport(name, FrameDescriptor.FRAME_LENGTH_MAX_DEFAULT),
                    SystemNanoClock.INSTANCE,
                    new FakeConductor(),
                    () -> ClusterImage.empty(LaneCluster.CLUSTER_ID),
                    new LeaseRule(incarnation -> true, incarnation -> false, () -> false, false),
                    new LaneCounters(),
                    new ConnectionHandoff(1),
                    new ReplicationThrottle(ReplicationThrottle.UNLIMITED),
                    () -> 0,
                    LaneNode.GROUPS,
                    BrokerSecurity.none()));
            syncRunner = runner(lane.sync().agents().get(0), new BackoffIdleStrategy(0, 0, 1_000_000, 1_000_000));
            lane.sync().wakeUp(number -> {
                LockSupport.unpark(syncRunner.thread());
                return number == 0;
            });
            laneRunner = runner(lane, new LaneIdle(lane));
            AgentRunner.startOnThread(syncRunner);
            AgentRunner.startOnThread(laneRunner);
            lane.address().join();
            assertTrue(lane.proxy().registered(self, LaneCluster.CLUSTER_ID));
        }

        /** A tight limit, so that leaked parked fetches exhaust it. */
        private static LaneLimits limits() {
            LaneLimits usual = LaneLimits.defaults();
            return new LaneLimits(
                    usual.ringSize(),
                    usual.ringBatchMax(),
                    usual.pendingPerConnectionMax(),
                    usual.pendingMax(),
                    2 * READERS * FETCHES_MAX);
        }

        /** A follower's fetch that is not woken stays parked for longer than the test waits. */
        private static FetchConfig fetches() {
            FetchConfig usual = FetchConfig.defaults();
            return new FetchConfig(
                    FOREVER_MS,
                    usual.maxBytes(),
                    usual.connectTimeoutNs(),
                    usual.replyTimeoutNs(),
                    usual.backOffMinNs(),
                    usual.backOffMaxNs(),
                    usual.partitionBackOffNs());
        }

        private static AgentRunner runner(Agent agent, IdleStrategy idle) {
            return new AgentRunner(
                    idle,
                    error -> {
                        throw new AssertionError(error);
                    },
                    null,
                    agent);
        }

        private int port() {
            return lane.address().join().getPort();
        }

        private BrokerRegistration registration() {
            return new BrokerRegistration(
                    self.broker(),
                    1,
                    0,
                    0,
                    "127.0.0.1",
                    port(),
                    1,
                    "",
                    "",
                    BrokerRegistration.Status.RUNNING,
                    Schema.VERSION,
                    null,
                    0,
                    0,
                    FileNames.CASE_SENSITIVE,
                    /* knowsLostEntries= */ false,
                    "",
                    null);
        }

        private void begin(List<BrokerRegistration> brokers, PartitionState state) {
            assertTrue(lane.proxy().brokers(brokers));
            LogHandle handle = new LogHandle(log, new ProducerTable(), -1, new PartitionGauge());
            assertTrue(lane.proxy().applyState(new PartitionAssignment(ID, state, handle, self)));
        }

        @Override
        public void close() {
            lane.proxy().stop();
            laneRunner.close();
            syncRunner.close();
            log.close();
        }
    }

    /** A connection to the leader; owned by one thread. */
    private class Visitor implements AutoCloseable {
        final Random random;
        final LaneClient client;
        private final int port;

        private Visitor(int number, int port) {
            this.random = new Random(seed + number);
            this.port = port;
            this.client =
                    new LaneClient(new NettyTransport("visitor-" + number, FrameDescriptor.FRAME_LENGTH_MAX_DEFAULT));
        }

        final void connect() {
            client.connect("127.0.0.1", port);
            await("handshake", () -> client.helloCode != null);
            assertEquals(ErrorCode.NONE, client.helloCode);
        }

        final void pause() {
            client.transport.park(random.nextInt(PAUSE_MAX_NS));
        }

        final void await(String what, BooleanSupplier condition) {
            long untilNs = System.nanoTime() + LOST_NS;
            while (!condition.getAsBoolean()) {
                assertFalse(client.closed, "the lane, or an unexpected reply, closed the connection");
                assertTrue(System.nanoTime() - untilNs < 0, () -> "did not happen: " + what);
                client.transport.park(TimeUnit.MILLISECONDS.toNanos(5));
            }
        }

        @Override
        public void close() {
            client.transport.close();
        }
    }

    /** How the fetches of a reader ended. */
    private static final class Ends {
        private int byData;
        private int byTime;
        private int byDisconnect;
    }

    /** Parks several fetches at once and occasionally disconnects. */
    private final class Reader extends Visitor {
        private final List<Node> replicas;
        private final boolean requiresFsync;
        private final Map<Long, Integer> asked = new HashMap<>();
        private final Set<Long> left = new HashSet<>();
        private final Ends ends = new Ends();
        private long position;

        private Reader(int number, List<Node> replicas, Durability durability) {
            super(number, replicas.get(0).port());
            this.replicas = replicas;
            this.requiresFsync = durability.requiresFsync();
        }

        private Ends readUntilOver() {
            connect();
            while (!isOver) {
                for (int i = random.nextInt(FETCHES_MAX); i >= 0; i--) {
                    int waitMs = random.nextInt(3) == 0 ? random.nextInt(SHORT_MS) : FOREVER_MS;
                    asked.put(client.consume(ID, position, waitMs), waitMs);
                }
                if (random.nextInt(4) == 0) {
                    leave();
                } else {
                    await(
                            "a reply to each of " + asked,
                            () -> asked.keySet().stream().allMatch(client::isReplied));
                    asked.forEach((id, waitMs) -> take(client.reply(id), waitMs));
                    asked.clear();
                }
            }
            assertTrue(left.stream().noneMatch(client::isReplied), "replied on another connection");
            return ends;
        }

        private void leave() {
            pause();
            client.connection().close();
            await("closed", () -> client.closed);
            for (long id : asked.keySet()) {
                if (!client.isReplied(id)) {
                    left.add(id);
                    ends.byDisconnect++;
                }
            }
            asked.clear();
            connect();
        }

        private void take(LaneClient.Reply reply, int waitMs) {
            assertEquals(ErrorCode.NONE, reply.code());
            if (reply.offsets().isEmpty()) {
                assertTrue(waitMs < FOREVER_MS, "empty reply before the deadline");
                ends.byTime++;
                return;
            }
            ends.byData++;
            assertTrue(reply.first() <= position, () -> "a gap: position=" + position + ", reply=" + reply);
            assertTrue(reply.next() <= reply.highWatermark(), () -> "at or above its own high watermark: " + reply);
            for (Node replica : replicas) {
                long held = requiresFsync ? replica.log.flushedOffset() : replica.log.logEndOffset();
                assertTrue(
                        reply.next() <= held,
                        () -> "not committed: " + reply + ", held=" + held + " by " + replica.self);
            }
            if (reply.next() > position) {
                read.release((int) (reply.next() - position));
                position = reply.next();
            }
        }
    }

    // R=2: each fetch gets one prompt reply with only committed records, or is dropped with its connection.
    @ParameterizedTest
    @EnumSource(names = {"REPLICATED", "FSYNCED"})
    void shouldReplyToEachParkedFetchOnceAndInTime(Durability durability) throws Exception {
        ExecutorService executor = Executors.newFixedThreadPool(READERS);
        try (Node leader = new Node(1);
                Node follower = new Node(2);
                Visitor writer = new Visitor(0, leader.port())) {
            List<BrokerRegistration> brokers = List.of(leader.registration(), follower.registration());
            PartitionState state =
                    PartitionState.initial(List.of(1, 2), List.of(leader.self, follower.self), 2, durability, 1);
            leader.begin(brokers, state);
            follower.begin(brokers, state);
            writer.connect();
            List<Future<Ends>> readers = new ArrayList<>();
            for (int i = 1; i <= READERS; i++) {
                int number = i;
                readers.add(executor.submit(() -> {
                    try (Reader reader = new Reader(number, List.of(leader, follower), durability)) {
                        return reader.readUntilOver();
                    }
                }));
            }

            int rounds = write(writer, state.leaderEpoch());

            // A final record wakes the parked readers so that they can exit.
            isOver = true;
            append(writer, state.leaderEpoch());
            Ends all = new Ends();
            for (Future<Ends> reader : readers) {
                Ends ends = reader.get();
                all.byData += ends.byData;
                all.byTime += ends.byTime;
                all.byDisconnect += ends.byDisconnect;
            }
            System.out.println("ParkedFetchRaceTest: " + durability + ", rounds=" + rounds + ": fetches ended by data="
                    + all.byData + ", by time=" + all.byTime + ", by their connection=" + all.byDisconnect);
            assertTrue(rounds >= ROUNDS_MIN, () -> "a reader did not catch up: rounds=" + rounds);
            assertTrue(all.byData > 0 && all.byTime > 0 && all.byDisconnect > 0, "each end is tried");
        } finally {
            executor.shutdownNow();
        }
    }

    /** Writes in rounds, each until all readers catch up, and returns the number of completed rounds. */
    private int write(Visitor writer, int leaderEpoch) throws InterruptedException {
        long beganNs = System.nanoTime();
        int rounds = 0;
        while (rounds < ROUNDS_MIN || System.nanoTime() - beganNs < HAMMER_NS) {
            int records = 1 + writer.random.nextInt(RECORDS_MAX);
            for (int i = 0; i < records; i++) {
                writer.pause();
                append(writer, leaderEpoch);
            }
            if (!read.tryAcquire(READERS * records, LOST_NS, TimeUnit.NANOSECONDS)) {
                break;
            }
            rounds++;
        }
        return rounds;
    }

    private static void append(Visitor writer, int leaderEpoch) {
        long id = writer.client.produce(ID, leaderEpoch, AcksCode.LEADER, "value");
        writer.await("appended", () -> writer.client.isReplied(id));
        assertEquals(ErrorCode.NONE, writer.client.reply(id).code());
    }
}
