package io.tidemark.log;

import static io.tidemark.log.TestBatches.append;
import static io.tidemark.log.TestBatches.records;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.format.BatchDescriptor;
import io.tidemark.log.io.fake.FaultyFileSystem;
import io.tidemark.log.memory.Buffers;
import java.nio.file.Path;
import java.util.UUID;
import org.agrona.MutableDirectBuffer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Appends stop before the disk is full, and nothing else does. */
@Tag("windows")
class LowSpaceTest {
    private static final TopicPartition ORDERS = new TopicPartition("orders", 0);
    private static final UUID TOPIC = new UUID(4, 2);
    private static final long RESERVE = 1_000_000;
    /** The fake file system reads the whole file on each fsync. */
    private static final LogConfig SMALL =
            Unflushed.builder().segmentBytes(1 << 20).build();

    @TempDir
    Path directory;

    private final TestTime time = new TestTime();
    private final FaultyFileSystem fileSystem = new FaultyFileSystem();

    private LogStore open(long reserveBytes) {
        return LogStore.open(
                directory,
                LogStoreConfig.builder().reserveBytes(reserveBytes).build(),
                fileSystem,
                time.epochClock(),
                time.nanoClock());
    }

    /** Appends until an append is rejected. */
    private static DiskFullException fill(Log log) {
        for (int i = 0; i < 1000; i++) {
            try {
                append(log, 0, "x".repeat(10_000));
            } catch (final DiskFullException e) {
                return e;
            }
        }
        throw new AssertionError("no append was rejected");
    }

    // The reserve stays free and the error gives the free space. Reads, flushes and deletions continue. Appends resume
    // without a gap once there is space, with no operator action.
    @Test
    void shouldRejectAppendsBeforeTheDiskIsFullAndRecoverByItself() {
        try (LogStore store = open(RESERVE)) {
            final Log log = store.openLog(
                    ORDERS, TOPIC, Unflushed.builder().segmentBytes(1 << 20).build());
            fileSystem.usableBytes(RESERVE + 200_000);
            final DiskFullException error = fill(log);
            final String message = String.valueOf(error.getMessage());
            assertTrue(message.contains("usableBytes="), message);
            assertTrue(message.contains("reserveBytes=" + RESERVE), message);
            assertTrue(store.isLowOnSpace());
            assertFalse(log.isFailed());
            final long end = log.logEndOffset();
            assertTrue(end > 5 && end < 21, "end=" + end);
            assertEquals(end, records(log, 0).size());
            log.flush();
            store.maintain();
            assertEquals(end, log.flushedOffset());
            assertEquals(3, log.deleteRecordsBefore(3));
            // Appends do not resume for space that would last only a moment.
            fileSystem.usableBytes(RESERVE + RESERVE / 8);
            assertThrows(DiskFullException.class, () -> append(log, 0, "x".repeat(60_000)));
            fileSystem.usableBytes(10 * RESERVE);
            store.maintain();
            assertFalse(store.isLowOnSpace());
            assertEquals(end, append(log, 0, "x".repeat(60_000)));
        }
    }

    @Test
    void shouldAcceptTombstonesUpToTheirPartOfTheReserve() {
        try (LogStore store = open(RESERVE)) {
            final Log log = store.openLog(
                    ORDERS,
                    TOPIC,
                    SMALL.toBuilder().cleanupPolicy(CleanupPolicy.COMPACT).build());
            final byte[] key = new byte[1000];
            fileSystem.usableBytes(RESERVE);
            assertThrows(DiskFullException.class, () -> log.append(key, new byte[0]));
            assertThrows(DiskFullException.class, () -> {
                for (int i = 0; i < 1000; i++) {
                    log.append(key, null);
                }
            });
            assertEquals(RESERVE / 4.0, (double) log.sizeBytes(), 10_000);
            assertTrue(store.isLowOnSpace());
        }
    }

    // Without a call of the maintenance the append itself notices that there is space again.
    @Test
    void shouldNoticeFreedSpaceWithTheNextAppend() {
        try (LogStore store = open(RESERVE)) {
            fileSystem.usableBytes(RESERVE);
            final Log log = store.openLog(ORDERS, TOPIC, SMALL);
            assertThrows(DiskFullException.class, () -> append(log, 0, "a"));
            fileSystem.usableBytes(2 * RESERVE);
            assertEquals(0, append(log, 0, "a"));
        }
    }

    // Preallocation never takes space that an append could use, and never causes one to be rejected.
    @Test
    void shouldNotPreallocateAheadWhenThereIsLittleSpace() {
        try (LogStore store = open(RESERVE)) {
            final Log log = store.openLog(ORDERS, TOPIC, SMALL);
            fileSystem.usableBytes(RESERVE + 300_000);
            for (int i = 0; i < 6; i++) {
                append(log, 0, "x".repeat(10_000));
                store.maintain();
                assertFalse(store.isLowOnSpace());
            }
            assertEquals(1, log.preallocationStalls());
            fill(log);
            assertTrue(log.logEndOffset() >= 20, "end=" + log.logEndOffset());
        }
    }

    // A roll that finds no space changes nothing: the next append finds the log as it was.
    @Test
    void shouldKeepTheLogWholeWhenARollIsRejected() {
        try (LogStore store = open(RESERVE)) {
            final Log log = store.openLog(
                    ORDERS,
                    TOPIC,
                    Unflushed.builder()
                            .segmentBytes(65_536)
                            .batchBytesMax(65_536)
                            .build());
            fileSystem.usableBytes(RESERVE + 65_536);
            fill(log);
            final long end = log.logEndOffset();
            assertEquals(6, end);
            fileSystem.usableBytes(10 * RESERVE);
            assertEquals(end, append(log, 0, "y"));
            assertEquals(end + 1, records(log, 0).size());
        }
    }

    // A reserve of nothing leaves it to the disk to say that it is full.
    @Test
    void shouldNotReserveAnythingWhenToldSo() {
        fileSystem.usableBytes(65_536);
        try (LogStore store = open(0)) {
            final Log log = store.openLog(ORDERS, TOPIC, SMALL);
            assertEquals(0, append(log, 0, "a"));
        }
    }

    @Test
    void shouldRetryTheAllocationAndThenStoreAReplicatedBatchAboveTheSegmentSize() {
        final LogConfig tiny =
                Unflushed.builder().segmentBytes(4096).batchBytesMax(1024).build();
        final BatchBuilder batch = new BatchBuilder(200_000);
        batch.append(1, null, new byte[100_000]);
        final int length = batch.build(-1, (short) -1, -1);
        final MutableDirectBuffer replicated = Buffers.wrap(new byte[length]);
        replicated.putBytes(0, batch.buffer(), 0, length);
        replicated.putInt(BatchDescriptor.LEADER_EPOCH, 0);
        try (LogStore store = open(RESERVE)) {
            final Log log = store.openLog(ORDERS, TOPIC, tiny);
            fileSystem.usableBytes(RESERVE);
            assertThrows(DiskFullException.class, () -> append(log, 0, "x"));
            assertFalse(log.replica().retryAllocation());
            fileSystem.usableBytes(10 * RESERVE);
            store.maintain();
            assertTrue(log.replica().retryAllocation());
            assertEquals(1, log.replica().appendReplicated(replicated, 0, length, 0));
            assertEquals(1, append(log, 0, "x"));
        }
        try (LogStore store = open(RESERVE)) {
            assertEquals(2, records(store.openLog(ORDERS, TOPIC, tiny), 0).size());
        }
    }
}
