package io.tidemark.log;

import static io.tidemark.testing.TestDeadline.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import io.tidemark.log.io.FileHandle;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.FileSystem.OpenMode;
import io.tidemark.log.io.ForwardingFileHandle;
import io.tidemark.log.io.ForwardingFileSystem;
import io.tidemark.log.io.StalledFileSystem;
import io.tidemark.log.io.SystemFileSystem;
import io.tidemark.log.io.fake.FaultyFileSystem;
import io.tidemark.log.io.fake.FaultyFileSystem.Call;
import io.tidemark.log.layout.LogFile;
import io.tidemark.testing.MemoryDisk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Flushing by unflushed bytes, and what continues while its fsync is in flight. */
@Tag("windows")
class BackgroundFlushTest {
    private static final TopicPartition ORDERS = new TopicPartition("orders", 0);
    private static final UUID TOPIC = new UUID(5, 5);
    private static final int FLUSH_BYTES = 10_000;
    private static final LogConfig LARGE =
            Unflushed.builder().segmentBytes(1 << 20).build();
    private static final LogConfig SMALL =
            Unflushed.builder().segmentBytes(4096).batchBytesMax(4096).build();

    @TempDir(factory = MemoryDisk.class)
    Path root;

    private final TestTime time = new TestTime();
    private final FaultyFileSystem disk = new FaultyFileSystem();
    private final AtomicBoolean stallsNext = new AtomicBoolean();
    private final StalledFileSystem stalled = new StalledFileSystem(
            disk, StalledFileSystem.Call.FORCE, file -> isSegment(file) && stallsNext.getAndSet(false));

    private static boolean isSegment(Path file) {
        return file.toString().endsWith(".log");
    }

    private LogStore open(String name, FileSystem files, long flushBytes) {
        final LogStoreConfig config =
                LogStoreConfig.builder().flushBytes(flushBytes).build();
        return LogStore.open(root.resolve(name), config, files, time.epochClock(), time.nanoClock());
    }

    /** Appends batches of exactly 1,000 bytes. */
    private static void append(Log log, int batches) {
        for (int i = 0; i < batches; i++) {
            TestBatches.append(log, 1, "%0930d".formatted(log.logEndOffset()));
        }
    }

    private void maintainForASecond(LogStore store) {
        store.maintain();
        time.pass(Duration.ofSeconds(1));
        store.maintain();
    }

    /** Returns a thread that is blocked in the fsync of a background flush. */
    private Thread stallFlush(LogStore store) throws InterruptedException {
        final List<Runnable> tasks = new ArrayList<>();
        store.replicas().flushOn(tasks::add);
        maintainForASecond(store);
        assertEquals(1, tasks.size());
        stallsNext.set(true);
        final Thread thread = new Thread(tasks.get(0));
        thread.start();
        stalled.awaitStall();
        store.replicas().flushOn(Runnable::run);
        return thread;
    }

    private void finish(Thread flush) throws InterruptedException {
        stalled.release();
        flush.join();
    }

    private List<String> afterPowerFailure(LogConfig config) throws IOException {
        final String name = "image-" + disk.calls();
        PowerFailures.writeDurableImage(disk, root.resolve("data"), root.resolve(name));
        return afterReboot(name, config);
    }

    private List<String> afterReboot(String name, LogConfig config) {
        final FaultyFileSystem rebooted = new FaultyFileSystem();
        rebooted.reboot("after");
        try (LogStore store = open(name, rebooted, FLUSH_BYTES)) {
            final Log log = store.openLog(ORDERS, TOPIC, config);
            return TestBatches.records(log, log.logStartOffset());
        }
    }

    /** Opens a replica whose segments take two batches of {@link #appendLarge}, and whose flushes never run. */
    private static Log openWithLateFlushes(LogStore store) {
        store.replicas().flushOn(never -> {});
        return store.openLog(
                ORDERS, TOPIC, Unflushed.builder().segmentBytes(1_500_000).build());
    }

    private static void appendLarge(Log log) {
        log.append(new byte[600_000]);
    }

    @Test
    void shouldRollAReplicaWithoutAnFsyncWhileFlushesAreLate() throws IOException {
        try (LogStore store = open("data", disk, FLUSH_BYTES)) {
            final Log log = openWithLateFlushes(store);
            appendLarge(log);
            for (int i = 0; i < 4; i++) {
                store.maintain();
                final long fsyncs = disk.calls(Call.SYNC_DIRECTORY) + disk.calls(Call.FORCE);
                appendLarge(log);
                assertEquals(fsyncs, disk.calls(Call.SYNC_DIRECTORY) + disk.calls(Call.FORCE));
            }
            assertEquals(
                    3,
                    disk.list(root.resolve("data/orders-0")).stream()
                            .filter(BackgroundFlushTest::isSegment)
                            .count());
        }
    }

    @Test
    void shouldRollWithoutMaintenanceOrFsyncsAndKeepAPrefixInAPowerFailure() throws IOException {
        try (LogStore store = open("data", disk, FLUSH_BYTES)) {
            final Log log = store.openLog(ORDERS, TOPIC, SMALL);
            append(log, 4);
            log.flush();
            final long fsyncs = disk.calls(Call.SYNC_DIRECTORY) + disk.calls(Call.FORCE);
            append(log, 16);
            assertEquals(fsyncs, disk.calls(Call.SYNC_DIRECTORY) + disk.calls(Call.FORCE));

            final List<String> all = TestBatches.records(log, 0);
            for (int seed = 0; seed < 40; seed++) {
                PowerFailures.writeImage(disk, root.resolve("data"), root.resolve("image-" + seed), seed);
                final List<String> kept = afterReboot("image-" + seed, SMALL);
                assertEquals(all.subList(0, Math.max(4, kept.size())), kept, "seed=" + seed);
            }
        }
    }

    @Test
    void shouldMakeItsSuccessorDurableBeforeASegmentIsDeleted() throws IOException {
        final LogStore store = open("data", disk, FLUSH_BYTES);
        store.replicas().flushOn(never -> {});
        final Log log = store.openLog(
                ORDERS, TOPIC, SMALL.toBuilder().retentionBytes(8_000).build());
        append(log, 13);
        disk.failNth(
                Call.RENAME,
                path -> path.getParent().endsWith("orders-0") && path.toString().contains(".log"),
                1,
                new IOException("injected"));
        store.maintain();
        store.abandon();

        assertEquals(1, disk.failures());
        PowerFailures.writeDurableImage(disk, root.resolve("data"), root.resolve("image"));
        assertTrue(Files.exists(root.resolve("image/orders-0").resolve(LogFile.SEGMENT.nameAt(4))));
    }

    @Test
    void shouldCloseTheFileOfARecoveredLogAfterItsFlush() {
        final LogStore killed = open("data", disk, FLUSH_BYTES);
        append(killed.openLog(ORDERS, TOPIC, LARGE), 20);
        killed.abandon();
        final AtomicInteger openFiles = new AtomicInteger();
        final FileSystem counting = new ForwardingFileSystem(disk) {
            @Override
            public FileHandle open(Path path, OpenMode mode) throws IOException {
                final FileHandle file = super.open(path, mode);
                openFiles.incrementAndGet();
                return new ForwardingFileHandle(file) {
                    @Override
                    public void close() throws IOException {
                        openFiles.decrementAndGet();
                        super.close();
                    }
                };
            }
        };

        try (LogStore store = open("data", counting, FLUSH_BYTES)) {
            final Log log = store.openLog(ORDERS, TOPIC, LARGE);
            final int before = openFiles.get();
            maintainForASecond(store);
            assertEquals(20, log.flushedOffset());
            assertEquals(before, openFiles.get());
        }
    }

    @Test
    void shouldParkANewReplicaWithOneFsyncAndFlushItLater() throws IOException {
        try (LogStore store = open("data", disk, FLUSH_BYTES)) {
            final Log log = store.openReplica(ORDERS, TOPIC, LARGE, () -> Log.NO_OFFSET);
            append(log, 2);
            final long fsyncs = disk.calls(Call.FORCE) + disk.calls(Call.SYNC_DIRECTORY);

            log.core().park();

            assertFalse(log.core().active().isWriting());
            assertEquals(fsyncs + 1, disk.calls(Call.FORCE) + disk.calls(Call.SYNC_DIRECTORY));
            assertEquals(0, log.flushedOffset());
            log.flush();
            disk.writeDurableImage(root.resolve("data"), root.resolve("image"));
        }
        try (LogStore store = open("image", new SystemFileSystem(), FLUSH_BYTES)) {
            assertEquals(
                    2,
                    store.openReplica(ORDERS, TOPIC, LARGE, () -> Log.NO_OFFSET).logEndOffset());
        }
    }

    @Test
    void shouldFailANewReplicaIfTheFsyncOfItsParkingFails() {
        final LogStore store = open("data", disk, FLUSH_BYTES);
        final Log log = store.openReplica(ORDERS, TOPIC, LARGE, () -> Log.NO_OFFSET);
        append(log, 2);
        disk.failNth(Call.FORCE, BackgroundFlushTest::isSegment, 1, new IOException("injected"));

        log.core().park();

        assertTrue(log.isFailed());
        store.abandon();
    }

    @Test
    void shouldStartFlushesWhileMaintenanceIsLate() {
        try (LogStore store = open("data", disk, FLUSH_BYTES)) {
            final Log log = store.openLog(ORDERS, TOPIC, SMALL);
            store.maintain();
            append(log, 5);
            assertEquals(0, store.replicas().startLateFlushes());

            time.pass(Duration.ofMillis(100));
            assertEquals(1, store.replicas().startLateFlushes());
            assertEquals(4, log.flushedOffset());
        }
    }

    @Test
    void shouldFailAReplicaWhoseRollCannotBePrepared() {
        final LogStore store = open("data", disk, FLUSH_BYTES);
        final Log log = openWithLateFlushes(store);
        appendLarge(log);
        maintainForASecond(store);
        // A new directory's sync begins with this file. Windows has no fsync of the directory itself.
        disk.failNth(Call.FORCE, path -> path.endsWith("partition.metadata"), 1, new IOException("injected"));
        store.maintain();
        assertFalse(log.isFailed(), "a small log needs no fsync");

        appendLarge(log);
        store.maintain();
        assertTrue(log.isFailed());
        store.abandon();
    }

    @Test
    void shouldFlushOnlyAtTheLimitAndAfterTheDelay() {
        try (LogStore store = open("data", disk, FLUSH_BYTES)) {
            final Log log = store.openLog(ORDERS, TOPIC, LARGE);
            append(log, 10);
            store.maintain();
            assertEquals(0, log.flushedOffset());
            maintainForASecond(store);
            assertEquals(10, log.flushedOffset());

            append(log, 9);
            time.pass(Duration.ofHours(1));
            maintainForASecond(store);
            assertEquals(10, log.flushedOffset());

            store.closeLog(ORDERS);
            final Log reopened = store.openLog(ORDERS, TOPIC, LARGE);
            append(reopened, 9);
            maintainForASecond(store);
            assertEquals(19, reopened.flushedOffset());
        }
    }

    @Test
    @Tag("slow")
    void shouldAbsorbABurstForFiveSecondsAndThenFlushRegularly(@TempDir Path large) {
        final byte[] value = new byte[1_000_000];
        final LogStoreConfig config =
                LogStoreConfig.builder().flushBytes(8 << 20).build();
        try (LogStore store =
                LogStore.open(large, config, new SystemFileSystem(), time.epochClock(), time.nanoClock())) {
            final Log log = store.openLog(ORDERS, TOPIC, Unflushed.CONFIG);
            final List<Integer> flushedAtMs = new ArrayList<>();
            // 80 MB/s.
            for (int ms = 0; ms <= 5_750; ms += 250) {
                for (int i = 0; i < (ms == 0 ? 40 : 20); i++) {
                    log.append(value);
                }
                store.maintain();
                if (log.flushedOffset() == log.logEndOffset()) {
                    flushedAtMs.add(ms);
                }
                time.pass(Duration.ofMillis(250));
            }
            assertEquals(List.of(5_000, 5_500), flushedAtMs);
        }
    }

    @Test
    @Tag("slow")
    void shouldFlushSoonAfterABurstHasEnded(@TempDir Path large) {
        try (LogStore store = LogStore.open(
                large, LogStoreConfig.defaults(), new SystemFileSystem(), time.epochClock(), time.nanoClock())) {
            final Log log = store.openLog(ORDERS, TOPIC, Unflushed.CONFIG);
            store.maintain();
            time.pass(Duration.ofMillis(250));
            for (int i = 0; i < 40; i++) {
                log.append(new byte[1_000_000]);
            }
            final List<Long> flushed = new ArrayList<>();
            for (int window = 0; window < 3; window++) {
                store.maintain();
                flushed.add(log.flushedOffset());
                time.pass(Duration.ofMillis(250));
            }
            assertEquals(List.of(0L, 0L, 40L), flushed);
        }
    }

    @Test
    void shouldFlushOnlyRolledSegmentsWithoutALimit() {
        try (LogStore store = open("data", disk, LogConfig.UNLIMITED)) {
            final Log log = store.openLog(ORDERS, TOPIC, SMALL);
            store.replicas().flushOn(task -> {
                throw new RejectedExecutionException();
            });
            append(log, 11);
            maintainForASecond(store);
            assertEquals(8, log.flushedOffset());
        }
    }

    @Test
    void shouldBoundWhatAPowerFailureLosesAndRecoveryRewrites() throws IOException {
        final LogStore store = open("data", disk, FLUSH_BYTES);
        final Log log = store.openLog(ORDERS, TOPIC, LARGE);
        for (int i = 0; i < 101; i++) {
            append(log, 3);
            maintainForASecond(store);
            assertTrue(log.logEndOffset() - log.flushedOffset() < 10);
        }
        assertEquals(
                TestBatches.records(log, 0).subList(0, 300),
                afterPowerFailure(LARGE).subList(0, 300));

        time.pass(LogStoreConfig.defaults().checkpointInterval());
        store.maintain();
        store.abandon();
        disk.restartProcess();
        try (LogStore restarted = open("data", disk, FLUSH_BYTES)) {
            final long before = disk.writtenBytes();
            final Log recovered = restarted.openLog(ORDERS, TOPIC, LARGE);
            assertEquals(300, recovered.flushedOffset());
            recovered.flush();
            assertEquals(303, recovered.flushedOffset());
            assertTrue(disk.writtenBytes() - before < FLUSH_BYTES);
        }
    }

    @Test
    @Tag("slow")
    void shouldBoundTheTotalOfManySmallLogsAndLeaveQuietOnesAlone() {
        try (LogStore store = open("data", disk, FLUSH_BYTES)) {
            final Log quiet = store.openLog(ORDERS, TOPIC, LARGE);
            append(quiet, 1);
            final List<Log> logs = new ArrayList<>();
            for (int i = 0; i < 70; i++) {
                logs.add(store.openLog(new TopicPartition("wide", i), TOPIC, LARGE));
            }
            for (int round = 0; round < 9; round++) {
                logs.forEach(log -> append(log, 1));
                store.maintain();
                final long unflushed = logs.stream()
                        .mapToLong(log -> 1000 * (log.logEndOffset() - log.flushedOffset()))
                        .sum();
                assertTrue(unflushed <= 16 * FLUSH_BYTES, "unflushed=" + unflushed);
            }
            assertEquals(0, quiet.flushedOffset());
        }
    }

    @Test
    void shouldAppendRollDeleteAndFlushOtherLogsDuringTheFsync() throws Exception {
        try (LogStore store = open("data", stalled.fileSystem(), FLUSH_BYTES)) {
            final Log log = store.openLog(
                    ORDERS, TOPIC, SMALL.toBuilder().retentionBytes(8000).build());
            final Log other = store.openLog(new TopicPartition("users", 0), TOPIC, LARGE);
            append(log, 5);
            final Thread flush = stallFlush(store);

            append(log, 20);
            append(other, 1);
            other.flush();
            maintainForASecond(store);
            assertEquals(16, log.logStartOffset());
            assertEquals(0, log.flushedOffset());
            assertEquals(List.of(), afterPowerFailure(SMALL));

            finish(flush);
            maintainForASecond(store);
            assertEquals(24, log.flushedOffset());
            assertEquals(
                    TestBatches.records(log, 16).subList(0, 8),
                    afterPowerFailure(SMALL).subList(0, 8));
        }
    }

    @Test
    void shouldNotCreditTheFsyncToRecordsThatReplaceTruncatedOnes() throws Exception {
        try (LogStore store = open("data", stalled.fileSystem(), FLUSH_BYTES)) {
            final Log log = store.openLog(ORDERS, TOPIC, LARGE);
            append(log, 12);
            final Thread flush = stallFlush(store);

            log.truncateTo(5);
            append(log, 9);
            finish(flush);
            assertEquals(0, log.flushedOffset());

            log.flush();
            assertEquals(TestBatches.records(log, 0), afterPowerFailure(LARGE));
        }
    }

    @Test
    void shouldDeleteALogDuringTheFsync() throws Exception {
        assumeFalse(disk.isWindows(), "Windows cannot rename a directory while a file in it is being flushed");
        try (LogStore store = open("data", stalled.fileSystem(), FLUSH_BYTES)) {
            final Log log = store.openLog(ORDERS, TOPIC, LARGE);
            append(log, 12);
            final Thread flush = stallFlush(store);
            assertTrue(store.delete(ORDERS, TOPIC));
            store.maintain();
            finish(flush);
            assertFalse(log.isFailed());
        }
    }

    // D-05: the system reports the error once, and the fsync that waited for the failed one would succeed.
    @Test
    void shouldFailTheLogAndAConcurrentFlushIfTheFsyncFails() throws Exception {
        final LogStore store = open("data", stalled.fileSystem(), FLUSH_BYTES);
        final Log log = store.openLog(ORDERS, TOPIC, LARGE);
        append(log, 12);
        final Thread flush = stallFlush(store);
        disk.failNth(Call.FORCE, BackgroundFlushTest::isSegment, 1, new IOException("injected"));
        final AtomicBoolean isRejected = new AtomicBoolean();
        final Thread caller = new Thread(() -> {
            assertThrows(StorageException.class, log::flush);
            isRejected.set(true);
        });
        caller.start();
        await("the caller blocks", () -> !caller.isAlive() || caller.getState() == Thread.State.BLOCKED);
        finish(flush);
        caller.join();

        assertTrue(isRejected.get());
        assertEquals(0, log.flushedOffset());
        assertThrows(StorageException.class, () -> append(log, 1));
        store.abandon();
    }

    @Test
    void shouldFailTheLogIfNoCallerSeesTheError() {
        final LogStore store = open("data", disk, FLUSH_BYTES);
        final Log log = store.openLog(ORDERS, TOPIC, LARGE);
        append(log, 12);
        disk.failNth(Call.FORCE, BackgroundFlushTest::isSegment, 1, new IOException("injected"));
        maintainForASecond(store);
        assertTrue(log.isFailed());
        assertEquals(0, log.flushedOffset());
        store.abandon();
    }

    /** Flushes once in whole, and appends until the next flush, which is one of a range, is due. */
    private Log logWithRangeDue(LogStore store, LogConfig config) {
        assumeFalse(disk.isWindows(), "files are not mapped on Windows");
        final Log log = store.openLog(ORDERS, TOPIC, config);
        append(log, 20);
        maintainForASecond(store);
        assertEquals(0, disk.rangeForces());
        append(log, 20);
        return log;
    }

    @Test
    void shouldFlushARangeOnlyWhileTheSizeOfTheFileIsDurable() throws IOException {
        final LogConfig config = Unflushed.builder().segmentBytes(2 << 20).build();
        try (LogStore store = open("data", disk, FLUSH_BYTES)) {
            final Log log = logWithRangeDue(store, config);
            maintainForASecond(store);
            assertEquals(1, disk.rangeForces());
            assertEquals(TestBatches.records(log, 0), afterPowerFailure(config));

            // Beyond the first mapping, so that the file grows.
            append(log, 1100);
            maintainForASecond(store);
            assertEquals(1, disk.rangeForces());
            assertEquals(TestBatches.records(log, 0), afterPowerFailure(config));

            append(log, 20);
            maintainForASecond(store);
            assertEquals(2, disk.rangeForces());
            assertEquals(log.logEndOffset(), log.flushedOffset());
            assertEquals(TestBatches.records(log, 0), afterPowerFailure(config));
        }
    }

    @Test
    void shouldLeaveThePreallocatedPagesOutOfATimedFlush() throws IOException {
        final LogConfig config = Unflushed.builder()
                .segmentBytes(1 << 20)
                .flushInterval(Duration.ofMillis(500))
                .build();
        try (LogStore store = open("data", disk, Long.MAX_VALUE)) {
            final Log log = logWithRangeDue(store, config);
            maintainForASecond(store);
            assertEquals(1, disk.rangeForces());
            assertEquals(log.logEndOffset(), log.flushedOffset());
            assertEquals(TestBatches.records(log, 0), afterPowerFailure(config));
        }
    }

    @Test
    void shouldFailTheLogIfTheFlushOfARangeFails() {
        final LogStore store = open("data", disk, FLUSH_BYTES);
        final Log log = logWithRangeDue(store, LARGE);
        disk.failNth(Call.FORCE, BackgroundFlushTest::isSegment, 1, new IOException("injected"));
        maintainForASecond(store);
        assertTrue(log.isFailed());
        assertEquals(20, log.flushedOffset());
        store.abandon();
    }

    @Test
    void shouldTruncateDuringTheFlushOfARange() throws Exception {
        try (LogStore store = open("data", stalled.fileSystem(), FLUSH_BYTES)) {
            final Log log = logWithRangeDue(store, LARGE);
            final Thread flush = stallFlush(store);

            log.truncateTo(25);
            append(log, 20);
            finish(flush);
            assertEquals(1, disk.rangeForces());
            assertTrue(log.flushedOffset() <= 25);

            log.flush();
            assertEquals(TestBatches.records(log, 0), afterPowerFailure(LARGE));
        }
    }

    @Test
    void shouldFlushRangesOfARealFile() {
        try (LogStore store = open("data", new SystemFileSystem(), FLUSH_BYTES)) {
            final Log log = store.openLog(ORDERS, TOPIC, LARGE);
            for (int round = 1; round <= 3; round++) {
                append(log, 20);
                maintainForASecond(store);
                assertEquals(20L * round, log.flushedOffset());
            }
        }
    }

    @Test
    void shouldFlushAStandaloneLogByDefault() {
        try (Log log = Unflushed.open(root.resolve("standalone"))) {
            final byte[] value = new byte[512 << 10];
            // Maintenance may flush the very first append by itself, which must not leave too few bytes.
            log.append(value);
            log.flush();
            final long limit = log.sizeBytes() + LogStoreConfig.defaults().flushBytes();
            while (log.sizeBytes() < limit) {
                log.append(value);
            }
            final long end = log.logEndOffset();
            await("a background flush", () -> {
                // An idle log would be flushed when it is parked.
                log.append(new byte[1]);
                return log.flushedOffset() >= end;
            });
        }
    }
}
