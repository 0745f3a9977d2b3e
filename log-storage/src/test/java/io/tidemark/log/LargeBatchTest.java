package io.tidemark.log;

import static io.tidemark.log.TestBatches.append;
import static io.tidemark.log.TestBatches.records;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.io.NoSpaceException;
import io.tidemark.log.io.fake.FaultyFileSystem;
import io.tidemark.log.io.fake.FaultyFileSystem.Call;
import io.tidemark.log.memory.Buffers;
import io.tidemark.testing.MemoryDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.UUID;
import org.agrona.MutableDirectBuffer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Batches that are written with little or no preallocation. */
@Tag("windows")
class LargeBatchTest {
    private static final String LARGE = "x".repeat(100_000);
    private static final long RESERVE = 1 << 20;

    @TempDir(factory = MemoryDisk.class)
    Path directory;

    private final TestTime time = new TestTime();
    private final FaultyFileSystem disk = new FaultyFileSystem(1);

    private LogStore open(String name) {
        final LogStoreConfig config =
                LogStoreConfig.builder().reserveBytes(RESERVE).build();
        return LogStore.open(directory.resolve(name), config, disk, time.epochClock(), time.nanoClock());
    }

    private static Log logOf(LogStore store) {
        return store.openLog(
                new TopicPartition("orders", 0),
                new UUID(4, 2),
                Unflushed.builder().segmentBytes(2 << 20).build());
    }

    private List<String> recordsAfterKill(String name) throws IOException {
        Directories.copy(directory.resolve("live"), directory.resolve(name));
        try (LogStore store = open(name)) {
            return records(logOf(store), 0);
        }
    }

    @Test
    void shouldWriteEachByteOnceAndLeaveTheReserve() {
        try (LogStore store = open("live")) {
            final Log log = logOf(store);
            disk.usableBytes(RESERVE + 1_050_000);
            for (int i = 0; i < 10; i++) {
                append(log, 0, LARGE);
                store.maintain();
            }
            assertTrue(disk.writtenBytes() < log.sizeBytes() + 10_000, "writtenBytes=" + disk.writtenBytes());
            assertThrows(DiskFullException.class, () -> append(log, 0, LARGE));
        }
    }

    @Test
    void shouldKeepFewZerosAheadOfMediumBatches() {
        try (LogStore store = open("live")) {
            final Log log = store.openLog(new TopicPartition("orders", 0), new UUID(4, 2), Unflushed.CONFIG);
            long aheadMax = 0;
            while (log.sizeBytes() < 20 << 20) {
                append(log, 0, "x".repeat(16_000));
                store.maintain();
                // Each byte of the log was first written as a zero.
                aheadMax = Math.max(aheadMax, disk.writtenBytes() - 2 * log.sizeBytes());
            }
            assertTrue(aheadMax > 2 << 20 && aheadMax < 5 << 20, "aheadMax=" + aheadMax);
        }
    }

    @Test
    void shouldResumeAfterFullDiskWithoutTheRejectedBatch() throws IOException {
        try (LogStore store = open("live")) {
            final Log log = logOf(store);
            append(log, 0, LARGE);
            disk.fillDisk();
            // The part that is not written would read correctly from a sparse file.
            assertThrows(DiskFullException.class, () -> append(log, 0, "\0".repeat(100_000)));
            assertFalse(log.replica().retryAllocation());
            disk.heal();
            assertEquals(1, recordsAfterKill("rejected").size());
            assertTrue(log.replica().retryAllocation());
            assertEquals(1, append(log, 0, "a"));
            assertEquals(2, append(log, 0, LARGE));
            assertEquals(records(log, 0), recordsAfterKill("resumed"));
        }
    }

    // D-11: the preallocated zeros complete a batch if its write stops within its own last zeros.
    @Test
    void shouldRecoverAPartlyWrittenBatchOnlyIfItWasAccepted() throws IOException {
        try (LogStore store = open("live")) {
            final Log log = logOf(store);
            final int attempts = 30;
            int rejected = 0;
            for (int i = 0; i < attempts; i++) {
                append(log, 0, "a");
                // The next batch is then written with a system call.
                log.flush();
                disk.fillDisk();
                try {
                    append(log, 0, "\0".repeat(70));
                } catch (final DiskFullException e) {
                    rejected++;
                }
                disk.heal();
                assertEquals(records(log, 0), recordsAfterKill("killed-" + i));
            }
            assertTrue(rejected > attempts * 3 / 4, "rejected=" + rejected);
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {100, 10_000, 65_536, 100_000})
    void shouldNotRecoverBatchInsideTheValueOfRejectedOne(int nextBytes) throws IOException {
        final int overhead = TestBatches.batch("y".repeat(nextBytes)).capacity() - nextBytes;
        final int valueStart = TestBatches.batch(LARGE).capacity() - LARGE.length() - 1;
        final byte[] inner = TestBatches.replicated(1, 0, "inner").byteArray();
        final byte[] value =
                ByteBuffer.allocate(200_000).put(nextBytes - valueStart, inner).array();
        try (LogStore store = open("live")) {
            final Log log = logOf(store);
            disk.failNth(Call.WRITE, 2, new NoSpaceException("full"));
            assertThrows(DiskFullException.class, () -> log.append(value));
            append(log, 0, "y".repeat(nextBytes - overhead));
            assertEquals(1, recordsAfterKill("killed").size());
        }
    }

    @ParameterizedTest
    @EnumSource(TimestampType.class)
    void shouldKeepMixedSizesWhileMaintenancePreallocates(TimestampType type) {
        final SplittableRandom random = new SplittableRandom(1);
        final LogConfig config =
                Unflushed.builder().segmentBytes(4 << 20).timestampType(type).build();
        final List<MutableDirectBuffer> sources = List.of(
                Buffers.wrap(new byte[1 << 20], 7, 600_000),
                Buffers.wrap(ByteBuffer.allocateDirect(1 << 20), 9, 600_000));
        final List<String> expected = new ArrayList<>();
        try (Log log = Log.openShared(directory, config)) {
            for (int i = 0; i < 600; i++) {
                final String value = (1000 + i + ",").repeat(random.nextInt(1 << random.nextInt(i % 9 == 0 ? 17 : 14)));
                final MutableDirectBuffer batch = TestBatches.batch(value);
                final MutableDirectBuffer source = sources.get(random.nextInt(2));
                source.putBytes(i, batch.byteArray());
                log.replica().append(source, i, batch.capacity(), 3);
                assertEquals(batch, Buffers.wrap(source, i, batch.capacity()));
                expected.add(i + "@3=" + value);
            }
        }
        try (Log log = Log.openSingleWriter(directory, config)) {
            assertTrue(expected.equals(records(log, 0)), "seed=1");
        }
    }
}
