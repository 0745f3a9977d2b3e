package io.tidemark.fetch;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.management.ThreadMXBean;
import io.tidemark.log.BatchBuilder;
import io.tidemark.log.CorruptLogException;
import io.tidemark.log.Log;
import io.tidemark.log.LogConfig;
import io.tidemark.log.LogSlice;
import io.tidemark.partition.Durability;
import io.tidemark.partition.LagLimit;
import io.tidemark.partition.LeaderDecisions;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.PartitionLeader;
import io.tidemark.partition.PartitionState;
import io.tidemark.partition.ProducerTable;
import io.tidemark.partition.Replica;
import io.tidemark.transport.Connection;
import io.tidemark.transport.ConnectionHandler;
import io.tidemark.transport.Frame;
import io.tidemark.transport.Transport;
import io.tidemark.wire.MessageReader;
import io.tidemark.wire.MessageWriter;
import io.tidemark.wire.sbe.FetchRequestEncoder;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import org.agrona.DirectBuffer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks that serving fetches allocates nothing in steady state. Only the connections are fakes. */
@Tag("c2")
@Tag("slow")
class FetchAllocationTest implements LeaderDecisions, PartitionFaults {
    private static final int ROUNDS = 50_000;
    /** Any object takes at least 16 bytes. The remainder is the occasional growth of the log's indexes. */
    private static final double BYTES_MAX = 8;

    private static final int FOLLOWER = 2;
    private static final PartitionId ID = new PartitionId(new UUID(1, 2), 0);

    @TempDir
    Path directory;

    private final ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    private final PartitionMap<ServedPartition> partitions = new PartitionMap<>();
    private final LoadScheduler loads = new LoadScheduler(Runnable::run, () -> {}, () -> 0, warning -> {});
    private final FetchService fetches = new FetchService(
            partitions, this, loads, new AtomicLong(), new ReplicationThrottle(ReplicationThrottle.UNLIMITED));
    private final ConsumeService consumes = new ConsumeService(partitions, this, loads, 10);
    private final MessageWriter writer = new MessageWriter();
    private final MessageReader reader = new MessageReader();
    private final Peer follower = new Peer();
    private final Peer consumer = new Peer();
    private final FetchSession session = fetches.open(follower, FOLLOWER, 1);
    private final BatchBuilder batch = new BatchBuilder(1000);
    private Log log;
    private ServedPartition partition;
    private int sequence;

    /** The other end of a connection. */
    private static final class Peer implements Connection, Requester {
        private long position;
        private int parked;

        @Override
        public void send(DirectBuffer header, int index, int length, LogSlice[] payloads, int count) {
            for (int i = 0; i < count; i++) {
                position = payloads[i].nextOffset();
                payloads[i].close();
            }
        }

        @Override
        public void send(DirectBuffer header, int index, int length) {
            throw new AssertionError("a reply without data");
        }

        @Override
        public void send(DirectBuffer header, int index, int length, DirectBuffer payload, int from, int size) {
            throw new AssertionError("a copied reply");
        }

        @Override
        public Connection connection() {
            return this;
        }

        @Override
        public void onReadParked() {
            parked++;
        }

        @Override
        public void onReadUnparked() {
            parked--;
        }

        @Override
        public void onSent() {
            // Nothing is flushed.
        }

        @Override
        public long id() {
            return 1;
        }

        @Override
        public String remoteAddress() {
            return "peer";
        }

        @Override
        public boolean isOpen() {
            return true;
        }

        @Override
        public boolean isWritable() {
            return true;
        }

        @Override
        public void flush() {
            // Everything is there at once.
        }

        @Override
        public void setReading(boolean on) {
            throw new UnsupportedOperationException();
        }

        @Override
        public void handOver(Frame frame, Transport target, Function<Connection, ConnectionHandler> acceptor) {
            throw new UnsupportedOperationException();
        }

        @Override
        public void close() {
            throw new UnsupportedOperationException();
        }
    }

    @BeforeEach
    void open() {
        log = Log.openSingleWriter(directory, LogConfig.defaults());
        partition = new ServedPartition(ID, log, new ProducerTable().transactions(), this);
        partitions.put(ID, partition);
    }

    @AfterEach
    void close() {
        log.close();
    }

    // A record wakes the follower's parked fetch, and the next one of the follower commits it: that wakes the parked
    // read of a consumer.
    @Test
    void shouldReplyToParkedFetchesWithoutGarbage() {
        Replica self = new Replica(1, 1);
        List<Replica> both = List.of(self, new Replica(FOLLOWER, 1));
        PartitionLeader leader =
                new PartitionLeader(ID, self, new LagLimit(Long.MAX_VALUE / 4, LagLimit.NO_LIMIT), this);
        leader.onBrokers(both, 0);
        PartitionState state = PartitionState.initial(List.of(1, FOLLOWER), both, 2, Durability.REPLICATED, 1);
        log.replica().startEpoch(state.leaderEpoch());
        leader.begin(state, 0, 0, 0, 0);
        partition.lead(leader, state.leaderEpoch());
        batch.append(1, null, new byte[100]);
        int length = batch.build(-1, (short) -1, -1);

        serve(leader, length);
        long before = threads.getThreadAllocatedBytes(Thread.currentThread().getId());
        serve(leader, length);
        double bytes = (threads.getThreadAllocatedBytes(Thread.currentThread().getId()) - before) / (double) ROUNDS;

        assertEquals(2 * ROUNDS, follower.position);
        assertEquals(2 * ROUNDS, consumer.position);
        assertTrue(bytes < BYTES_MAX, () -> "allocated for a record and its fetches: bytes=" + bytes);
    }

    private void serve(PartitionLeader leader, int length) {
        int epoch = partition.leaderEpoch();
        if (sequence == 0) {
            fetch(epoch);
        }
        for (int i = 0; i < ROUNDS; i++) {
            consume();
            assertEquals(1, consumer.parked);
            long end = log.replica().append(batch.buffer(), 0, length, epoch) + 1;
            leader.onLogEnd(end, 0, end);
            fetches.onAppended(partition);
            assertEquals(1, fetches.serve(end));
            fetch(epoch);
            assertEquals(1, consumes.serve());
        }
    }

    private void fetch(int epoch) {
        FetchRequestEncoder request = writer.fetchRequest()
                .correlationId(sequence)
                .brokerId(FOLLOWER)
                .incarnation(1)
                .sessionSequence(sequence++)
                .maxWaitMs(1000)
                .maxBytes(1 << 20);
        request.partitionsCount(1)
                .next()
                .topicIdHigh(ID.topicId().getMostSignificantBits())
                .topicIdLow(ID.topicId().getLeastSignificantBits())
                .partition(ID.partition())
                .leaderEpoch(epoch)
                .fetchOffset(follower.position)
                .readOffset(follower.position)
                .flushedOffset(0)
                .diskFull((short) 0)
                .cleanedOffset(0)
                .hasReaders((short) 0)
                .lastFetchedEpoch(follower.position == 0 ? -1 : epoch);
        request.forgottenCount(0);
        request.confirmedCount(0);
        fetches.onRequest(session, reader.fetchRequest(writer.buffer(), 0, writer.length()), follower.position);
        assertEquals(0, fetches.serve(follower.position));
    }

    private void consume() {
        writer.consumeRequest()
                .correlationId(1)
                .topicIdHigh(ID.topicId().getMostSignificantBits())
                .topicIdLow(ID.topicId().getLeastSignificantBits())
                .partition(ID.partition())
                .leaderEpoch(-1)
                .fetchOffset(consumer.position)
                .maxBytes(1 << 20)
                .maxWaitMs(1000)
                .lastFetchedEpoch(consumer.position == 0 ? -1 : partition.leaderEpoch());
        consumes.onRequest(consumer, reader.consumeRequest(writer.buffer(), 0, writer.length()), consumer.position);
    }

    @Override
    public boolean isIsrFrozen() {
        return false;
    }

    @Override
    public void proposeIsr(PartitionState proposed, Map<Integer, String> shrinkReasons) {
        throw new AssertionError("unexpected proposal: " + proposed);
    }

    @Override
    public void highWatermarkAdvanced(long highWatermark) {
        fetches.onOffsetUpdate(partition);
        consumes.onHighWatermark(partition);
    }

    @Override
    public void onFault(ServedPartition failed, Throwable cause) {
        throw new AssertionError(cause);
    }

    @Override
    public boolean onCorruption(ServedPartition corrupt, long lastOffset, CorruptLogException cause) {
        throw new AssertionError(cause);
    }

    @Override
    public void onTouch(ServedPartition touched) {
        // Only memory errors make this matter.
    }

    @Override
    public void onUnknownEpoch(PartitionId id, int leaderEpoch) {
        throw new AssertionError(id);
    }
}
