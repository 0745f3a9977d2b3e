package io.tidemark.log;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.NoSpaceException;
import io.tidemark.log.io.SystemFileSystem;
import io.tidemark.log.io.fake.FaultyFileSystem;
import io.tidemark.log.io.fake.MemoryFileSystem;
import io.tidemark.log.layout.LogFile;
import io.tidemark.testing.MemoryDisk;
import io.tidemark.testing.TestDeadline;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The active segment's file and mapping grow with its records. */
@DisabledOnOs(OS.WINDOWS)
class SegmentGrowthTest {
    private static final int MIB = 1 << 20;
    private static final int SEGMENT_BYTES = 20 * MIB;
    private static final Duration WAIT = TestDeadline.DEADLINE;

    @TempDir(factory = MemoryDisk.class)
    Path root;

    private static Log open(Path directory, FileSystem disk, LogConfig config) {
        return StandaloneLogs.open(
                LogStore.open(directory, LogStoreConfig.defaults(), disk, () -> 0, () -> 0), config, false);
    }

    private static byte[] value(long offset, int length) {
        final byte[] value = new byte[length];
        Arrays.fill(value, (byte) (offset % 100 + 1));
        return value;
    }

    private static void appendUpTo(Log log, long sizeBytes, int length) {
        while (log.sizeBytes() < sizeBytes) {
            log.append(value(log.logEndOffset(), length));
        }
    }

    private static void assertRecords(Log log, long count, int length) {
        assertEquals(count, log.logEndOffset());
        try (LogTail tail = log.tail(0)) {
            for (long offset = 0; offset < count; offset++) {
                assertTrue(tail.advance());
                assertArrayEquals(value(offset, length), tail.record().value());
            }
        }
    }

    private long fileBytes(long baseOffset) throws IOException {
        return Files.size(root.resolve("log-0").resolve(LogFile.SEGMENT.nameAt(baseOffset)));
    }

    /** A quarter of the file is unused, so that a copy ends with zeros although the log grows during it. */
    private static void assertProportional(long recordBytes, long fileBytes) {
        assertTrue(
                fileBytes <= 4 * Math.max(MIB, recordBytes) && recordBytes <= fileBytes - fileBytes / 4,
                () -> "recordBytes=" + recordBytes + ", fileBytes=" + fileBytes);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldKeepTheLengthOfTheFileProportionalToItsRecords(boolean isStandalone) throws IOException {
        for (int run = 1; run <= 2; run++) {
            final LogStore store =
                    LogStore.open(root, LogStoreConfig.defaults(), new SystemFileSystem(), () -> 0, () -> 0);
            try {
                final Log log = isStandalone
                        ? StandaloneLogs.open(store, Unflushed.CONFIG, false)
                        : store.openLog(new TopicPartition("log", 0), new UUID(1, 1), Unflushed.CONFIG);
                while (log.sizeBytes() < run * 5L * MIB) {
                    TestBatches.append(log, 0, "v".repeat(run * 20_000));
                    store.maintain();
                    assertProportional(log.sizeBytes(), fileBytes(0));
                }
                if (run == 2) {
                    log.truncateTo(10);
                    TestBatches.append(log, 0, "v");
                    store.maintain();
                    assertTrue(fileBytes(0) < log.sizeBytes());
                    assertEquals(isStandalone ? MIB : MIB / 4, fileBytes(10));
                }
            } finally {
                store.abandon();
            }
        }
    }

    @Test
    void shouldLetMaintenanceMapAheadAndUnmap() throws IOException {
        final MemoryFileSystem disk = new MemoryFileSystem(4 * MIB);
        final Path data = Path.of("/data");
        final Path file = data.resolve("log-0").resolve(LogFile.SEGMENT.nameAt(0));
        try (Log log =
                open(data, disk, Unflushed.builder().segmentBytes(4 * MIB).build())) {
            appendUntilTheFileHas(2 * MIB, log, disk, file);
            assertEquals(2, disk.mappings());
            appendUpTo(log, 3 * MIB / 4 + 1, 10_000);
            assertEquals(2, disk.mappings());
            maintainUntilIdle(log);
            assertEquals(1, disk.mappings());

            appendUntilTheFileHas(4 * MIB, log, disk, file);
            assertEquals(2, disk.mappings());
            assertRecords(log, log.logEndOffset(), 10_000);
        }
        assertEquals(0, disk.mappings());
    }

    private static void maintainUntilIdle(Log log) {
        while (log.maintain() > 0) {
            Thread.onSpinWait();
        }
    }

    private static void appendUntilTheFileHas(int bytes, Log log, FileSystem disk, Path file) throws IOException {
        while (disk.sizeOf(file) < bytes) {
            log.append(value(log.logEndOffset(), 10_000));
            assertTrue(disk.sizeOf(file) < bytes, "an append has mapped the file");
            log.maintain();
        }
    }

    // One size for each way to write: through the mapping, into preallocated blocks, and beyond them.
    @ParameterizedTest
    @ValueSource(ints = {1000, 10_000, 900_000})
    void shouldGrowInStepsWhileSlicesStayValid(int length) throws IOException {
        try (Log log = open(
                        root,
                        new SystemFileSystem(),
                        Unflushed.builder().segmentBytes(SEGMENT_BYTES).build());
                LogSlice first = new LogSlice()) {
            appendUpTo(log, 1, length);
            assertEquals(length > 3 * MIB / 4 ? 2 * MIB : MIB, fileBytes(0));
            assertTrue(log.read(0, 1, Long.MAX_VALUE, first));
            final List<String> before = TestBatches.records(first);

            appendUpTo(log, MIB + 1, length);
            log.maintain();
            assertProportional(log.sizeBytes(), fileBytes(0));
            appendUpTo(log, 4 * MIB + 1, length);
            assertEquals(8 * MIB, fileBytes(0));
            assertRecords(log, log.logEndOffset(), length);

            // The file must not be cut below the oldest of its mappings.
            log.truncateTo(0);
            log.maintain();
            assertEquals(before, TestBatches.records(first));
        }
    }

    @Test
    void shouldMapTheNextSegmentOfALargeLogAtOnceAndReleaseEachStep() throws IOException {
        final MemoryFileSystem disk = new MemoryFileSystem(3 * MIB);
        final Path data = Path.of("/data");
        try (Log log =
                open(data, disk, Unflushed.builder().segmentBytes(3 * MIB).build())) {
            appendUpTo(log, 2 * MIB, 500_000);
            maintainUntilIdle(log);
            assertEquals(1, disk.mappings());
            appendUpTo(log, 3 * MIB + 1, 500_000);
            assertEquals(3 * MIB, disk.sizeOf(data.resolve("log-0").resolve(LogFile.SEGMENT.nameAt(6))));
        }
        assertEquals(0, disk.mappings());
    }

    @Test
    void shouldServeReadersWhileTheFileGrows() throws Exception {
        final int count = 9000;
        final ExecutorService threads = Executors.newCachedThreadPool();
        try (Log log = Log.openShared(root, Unflushed.CONFIG);
                ReadOnlyLog other = Log.openReadOnly(root)) {
            final Callable<?> inPlace = () -> {
                try (LogTail tail = log.tail(0).inPlace()) {
                    for (int offset = 0; offset < count; offset++) {
                        assertTrue(tail.advance(WAIT));
                        assertArrayEquals(value(offset, 2000), tail.record().value());
                    }
                }
                return true;
            };
            final Callable<?> fromFiles = () -> {
                try (ReadOnlyTail tail = other.tail(0)) {
                    for (int offset = 0; offset < count; offset++) {
                        assertTrue(tail.advance(WAIT));
                        assertArrayEquals(value(offset, 2000), tail.record().value());
                    }
                }
                return true;
            };
            final List<Future<?>> readers =
                    List.of(threads.submit(inPlace), threads.submit(inPlace), threads.submit(fromFiles));
            for (int offset = 0; offset < count; offset++) {
                log.append(value(offset, 2000));
            }
            for (final Future<?> reader : readers) {
                assertEquals(true, reader.get());
            }
        } finally {
            threads.shutdownNow();
        }
    }

    @Test
    void shouldKeepFlushedRecordsWhenThePowerFailsAfterAStep() throws IOException {
        final FaultyFileSystem disk = new FaultyFileSystem(1);
        final Path data = root.resolve("data");
        try (Log log = open(data, disk, Unflushed.CONFIG)) {
            appendUpTo(log, MIB - 20_000, 3000);
            log.flush();
            for (int seed = 0; seed < 8; seed++) {
                appendUpTo(log, log.sizeBytes() + 10_000, 3000);
                if (seed == 5) {
                    log.flush();
                }
                final Path image = root.resolve("image-" + seed);
                PowerFailures.writeImage(disk, data, image, seed);
                final FaultyFileSystem rebooted = new FaultyFileSystem();
                rebooted.reboot("after");
                try (Log recovered = open(image, rebooted, Unflushed.CONFIG)) {
                    assertTrue(recovered.logEndOffset() >= log.flushedOffset(), "seed=" + seed);
                    appendUpTo(recovered, recovered.sizeBytes() + 30_000, 3000);
                    assertRecords(recovered, recovered.logEndOffset(), 3000);
                }
            }
        }
    }

    @Test
    void shouldRejectOnlyTheBatchForWhichTheMappingCannotGrow() {
        final FaultyFileSystem disk = new FaultyFileSystem(1);
        assumeTrue(disk.canMap(root), "files are not mapped on Windows");
        try (Log log = open(root, disk, Unflushed.CONFIG)) {
            log.append(value(0, 900_000));
            disk.failAll(FaultyFileSystem.Call.MAP, path -> true, new NoSpaceException("injected"));
            assertThrows(DiskFullException.class, () -> log.append(value(1, 900_000)));
            assertFalse(log.replica().retryAllocation());
            assertRecords(log, 1, 900_000);

            disk.heal();
            log.append(value(1, 900_000));
            assertRecords(log, 2, 900_000);
        }
    }

    @Test
    @Tag("slow")
    void shouldUseMostOfAFileSizeLimitAndThenNameIt() throws Exception {
        assumeTrue(Files.isExecutable(Path.of("/usr/bin/prlimit")), "prlimit is missing; Debian has it in util-linux");
        final List<String> limit = List.of("/usr/bin/prlimit", "--fsize=" + 10 * MIB);
        try (ForkedJvm child = ForkedJvm.start(
                limit, root, Filler.class, List.of(root.resolve("data").toString()))) {
            final String output = child.awaitSuccess();
            assertTrue(output.contains("MiB=8,") || output.contains("MiB=9,"), output);
            // Other languages have another text for EFBIG.
            assumeTrue(output.contains("File too large"), "the system reports its errors in another language");
            assertTrue(output.contains("raise ulimit -f or lower segmentBytes"), output);
            assertFalse(output.contains("free some space"), output);
        }
        try (Log log = Log.open(root.resolve("data"))) {
            assertRecords(log, log.logEndOffset(), 100_000);
        }
    }

    /** Appends until a batch is rejected. */
    static final class Filler {
        private Filler() {}

        public static void main(String[] arguments) {
            try (Log log = Unflushed.open(Path.of(arguments[0]))) {
                final DiskFullException rejected =
                        assertThrows(DiskFullException.class, () -> appendUpTo(log, 20 * MIB, 100_000));
                System.out.println("MiB=" + log.sizeBytes() / MIB + ", " + rejected.getMessage());
                assertFalse(log.isFailed());
            }
        }
    }
}
