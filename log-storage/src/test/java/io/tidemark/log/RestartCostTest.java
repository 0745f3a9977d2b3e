package io.tidemark.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.format.BatchDescriptor;
import io.tidemark.log.io.CountingFileSystem;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.ForwardingFileSystem;
import io.tidemark.log.io.SystemFileSystem;
import io.tidemark.log.io.fake.FaultyFileSystem;
import io.tidemark.log.layout.LogFile;
import io.tidemark.log.segment.DeferredFileCleanup;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A restart after a kill and a truncation read a bounded part of a large segment, and still get the right state. */
@Tag("slow")
class RestartCostTest {
    private static final int MIB = 1 << 20;
    private static final int BATCH_BYTES = 2048;
    private static final int PER_MIB = MIB / BATCH_BYTES;
    private static final int PER_EPOCH = 700;

    @TempDir
    Path root;

    private final TestTime time = new TestTime();
    private final CountingFileSystem counted = new CountingFileSystem();
    private final Random random = new Random(1);
    private final List<Long> timestamps = new ArrayList<>();
    private ProducerTable producers = new ProducerTable();
    private String bootId = "first";
    private FileSystem disk = new ForwardingFileSystem(new SystemFileSystem()) {
        @Override
        public String bootId() {
            return bootId;
        }
    };
    private String name = "data";
    private LogStore store;
    private Log log;

    @BeforeEach
    void open() {
        store = LogStore.open(
                root.resolve(name), LogStoreConfig.defaults(), counted.wrap(disk), time.epochClock(), time.nanoClock());
        log = store.openLog(new TopicPartition("t", 0), new UUID(1, 2), Unflushed.CONFIG);
    }

    @AfterEach
    void kill() {
        store.abandon();
    }

    private Path file(LogFile kind) {
        return root.resolve(name).resolve("t-0").resolve(kind.nameAt(0));
    }

    /** Appends batches of one record, whose timestamps rise unevenly. */
    private void append(int batches) {
        final BatchBuilder batch = new BatchBuilder(2 * BATCH_BYTES);
        for (int i = 0; i < batches; i++) {
            final int offset = timestamps.size();
            timestamps.add(time.epochClock().time() + offset + random.nextInt(10));
            batch.reset();
            batch.append(timestamps.get(offset), null, new byte[BATCH_BYTES - 70]);
            assertEquals(BATCH_BYTES, batch.build(offset % 3, (short) 0, offset / 3));
            log.replica().append(batch.buffer(), 0, BATCH_BYTES, offset / PER_EPOCH);
            if (log.replica().producers().isWantedAt(offset)) {
                producers.leave(log, offset);
            }
            learn(producers, offset);
        }
    }

    private void learn(ProducerTable table, int offset) {
        table.onBatch(offset % 3, (short) 0, offset / 3, offset, offset + 1L, timestamps.get(offset));
    }

    private void appendFlushed(int mib) {
        for (int i = 0; i < mib; i++) {
            append(PER_MIB + 10);
            log.flush();
            store.maintain();
        }
    }

    /** Compares the producers, epochs and times with what was appended, and returns the bytes replayed. */
    private long check() {
        final int end = timestamps.size();
        assertEquals(end, log.logEndOffset());
        final ProducerTable expected = new ProducerTable();
        long greatest = -1;
        for (int offset = 0; offset < end; offset++) {
            learn(expected, offset);
            if (timestamps.get(offset) > greatest) {
                greatest = timestamps.get(offset);
                assertEquals(offset, log.offsetForTimestamp(greatest));
            }
        }
        assertEquals(greatest, log.maxTimestamp());
        for (int epoch = 0; epoch * PER_EPOCH < end; epoch++) {
            assertEquals(
                    Math.min(end, (epoch + 1) * PER_EPOCH),
                    log.replica().endOffsetForEpoch(epoch).endOffset());
        }
        producers = new ProducerTable();
        final long from = log.replica().producers().replay(producers);
        assertEquals(expected.lines(), producers.lines());
        return (end - from) * BATCH_BYTES;
    }

    private static void assertAtMost(long limit, long actual) {
        assertTrue(actual <= limit, "actual=" + actual + ", limit=" + limit);
    }

    private void assertOpensWithFullScan() {
        open();
        assertEquals(log.sizeBytes(), log.recoveryReport().scannedBytes());
        check();
    }

    private void flip(LogFile kind, long position) throws IOException {
        try (RandomAccessFile bytes = new RandomAccessFile(file(kind).toFile(), "rw")) {
            bytes.seek(position);
            final int before = bytes.read();
            bytes.seek(position);
            bytes.write(before ^ 1);
        }
    }

    @Test
    void shouldReadOnlyTheUnflushedTailAfterEachKill() {
        for (int round = 0; round < 2; round++) {
            appendFlushed(4);
            append(20);
            kill();
            final long before = counted.segmentBytesRead();
            open();
            assertAtMost(23 * BATCH_BYTES, log.recoveryReport().scannedBytes());
            assertAtMost(2 * MIB, counted.segmentBytesRead() - before);
            assertAtMost(MIB, check());
        }
    }

    @Test
    void shouldSkipWhatMaintenanceHasFlushed() {
        append(17 * PER_MIB);
        store.maintain();
        time.pass(Duration.ofSeconds(1));
        store.maintain();
        kill();
        open();
        assertAtMost(3 * BATCH_BYTES, log.recoveryReport().scannedBytes());
    }

    @Test
    void shouldScanAllOnceAfterAPowerFailure() throws IOException {
        appendFlushed(2);
        kill();
        bootId = "second";
        Files.write(file(LogFile.INDEX), new byte[0]);
        assertOpensWithFullScan();
        appendFlushed(1);
        kill();
        open();
        assertAtMost(3 * BATCH_BYTES, log.recoveryReport().scannedBytes());
    }

    @Test
    void shouldScanAllOfACopy() throws IOException {
        appendFlushed(2);
        Directories.copy(root.resolve(name), root.resolve("copy"));
        kill();
        name = "copy";
        assertOpensWithFullScan();
    }

    @ParameterizedTest
    @EnumSource(names = {"INDEX", "TIME_INDEX", "SUMMARY"})
    void shouldScanAllIfADerivedFileIsCorrupt(LogFile kind) throws IOException {
        appendFlushed(1);
        kill();
        flip(kind, 16);
        assertOpensWithFullScan();
    }

    @Test
    void shouldReportACorruptFlushedRecordWhenItIsRead() throws IOException {
        appendFlushed(1);
        kill();
        flip(LogFile.SEGMENT, 100L * BATCH_BYTES + 500);
        open();
        assertEquals(timestamps.size(), log.logEndOffset());
        assertThrows(CorruptLogException.class, () -> log.read(100, 1));
        assertEquals(1, log.read(101, 1).size());
    }

    @Test
    void shouldRejectACorruptEpochThatRecoveryWouldRelyOn() throws IOException {
        appendFlushed(1);
        kill();
        flip(LogFile.SEGMENT, BatchDescriptor.MAGIC - 1);
        assertThrows(CorruptLogException.class, this::open);
    }

    @Test
    @Tag("long")
    void shouldSurviveAKillAtEachCallOfAFlush() {
        int fullScans = 0;
        boolean hasCrashed = true;
        for (int call = 1; hasCrashed; call++) {
            kill();
            final FaultyFileSystem faulty = new FaultyFileSystem(call);
            disk = faulty;
            name = "kill" + call;
            timestamps.clear();
            producers = new ProducerTable();
            open();
            appendFlushed(2);
            append(PER_MIB + 10);
            faulty.crashAt(call);
            try {
                log.flush();
            } catch (final StorageException e) {
                assertTrue(faulty.hasCrashed());
            }
            hasCrashed = faulty.hasCrashed();
            assertTrue(hasCrashed || call > 10);
            faulty.withoutFaults(this::kill);
            faulty.restartProcess();
            open();
            fullScans += log.recoveryReport().scannedBytes() > 2 * MIB ? 1 : 0;
            // Only a torn summary costs one.
            assertAtMost(1, fullScans);
            check();
        }
    }

    @Test
    void shouldReplayABoundedPartAfterEachTruncation() throws IOException {
        appendFlushed(3);
        // Maintenance is late, so these snapshots are still in memory at the first truncation.
        append(37 * PER_MIB);
        for (final int removed : new int[] {1, 4 * PER_MIB, 11 * PER_MIB}) {
            final long before = counted.segmentBytesRead();
            timestamps.subList(timestamps.size() - removed, timestamps.size()).clear();
            log.truncateTo(timestamps.size());
            assertAtMost((removed == 1 ? 4L : 20L) * MIB, check());
            store.maintain();
            assertAtMost(MIB, counted.segmentBytesRead() - before);
            try (Stream<Path> files = Files.list(root.resolve(name).resolve("t-0"))) {
                assertAtMost(
                        3,
                        files.filter(path -> path.toString().endsWith(".snapshot"))
                                .count());
            }
        }
    }

    @Test
    void shouldWriteNoFurtherSnapshotBeforeAFlush() {
        for (int i = 0; i < 4; i++) {
            append(PER_MIB + 10);
            store.maintain();
        }
        assertTrue(Files.exists(file(LogFile.SEGMENT).resolveSibling(LogFile.SNAPSHOT.nameAt(PER_MIB - 1))));

        log.flush();
        store.maintain();
        kill();
        open();

        assertAtMost(MIB, check());
    }

    @Test
    void shouldWriteALargeSnapshotWithoutAFlush() {
        append(PER_MIB + 10);
        store.maintain();
        for (int producerId = 3; producerId < 200; producerId++) {
            producers.onBatch(producerId, (short) 0, 0, producerId, producerId + 1L, timestamps.get(producerId));
        }

        append(PER_MIB);
        store.maintain();

        assertEquals(0, log.flushedOffset());
        assertTrue(Files.exists(file(LogFile.SEGMENT).resolveSibling(LogFile.SNAPSHOT.nameAt(2 * PER_MIB - 1))));
    }

    @Test
    void shouldKeepABoundedNumberOfSnapshots() throws IOException {
        append(100);
        for (int offset = 1; offset < 100; offset++) {
            Files.createFile(file(LogFile.SEGMENT).resolveSibling(LogFile.SNAPSHOT.nameAt(offset)));
        }
        producers.leave(log, 100);
        store.maintain();
        try (Stream<Path> files = Files.list(root.resolve(name).resolve("t-0"))) {
            assertEquals(
                    64,
                    files.filter(path -> path.toString().endsWith(".snapshot")).count());
        }
    }

    @Test
    void shouldNotWaitWhileAnotherFileIsTrimmed() throws IOException {
        final DeferredFileCleanup cleanup = new DeferredFileCleanup();
        final Runnable truncation = () -> cleanup.add(root.resolve("b"), List.of(), isLeased -> {});
        cleanup.add(
                root.resolve("a"),
                List.of(),
                isLeased -> CompletableFuture.runAsync(truncation)
                        .orTimeout(60, TimeUnit.SECONDS)
                        .join());
        assertEquals(1, cleanup.run(root));
        assertTrue(cleanup.isPending(root.resolve("b")));
    }
}
