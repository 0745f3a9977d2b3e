package io.tidemark.log;

import static io.tidemark.testing.TestDeadline.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.io.StalledFileSystem;
import io.tidemark.log.io.fake.FaultyFileSystem;
import io.tidemark.log.io.fake.FaultyFileSystem.Call;
import io.tidemark.testing.MemoryDisk;
import io.tidemark.testing.TestSeed;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The scrubber finds corruption in closed segments and in all of a replica, without false positives. */
@Tag("windows")
class StoreScrubberTest {
    private static final Duration INTERVAL = Duration.ofDays(1);
    private static final int STEPS = 100;
    private static final UUID TOPIC = new UUID(3, 3);
    private static final TopicPartition ORDERS = new TopicPartition("orders", 0);
    private static final LogConfig SMALL = Unflushed.builder()
            .segmentBytes(4096)
            .batchBytesMax(1024)
            .retentionAge(LogConfig.FOREVER)
            .build();
    private static final String FIRST = "00000000000000000000.log";

    @TempDir(factory = MemoryDisk.class)
    Path directory;

    private final TestTime time = new TestTime();
    private final FaultyFileSystem disk = new FaultyFileSystem();

    /** Fixes the time, which determines where scrubbing starts. */
    private LogStore open(Path data, Duration interval) {
        final LogStore store = openWithoutListener(data, interval);
        store.onCorruption((log, corruption) -> true);
        return store;
    }

    private LogStore openWithoutListener(Path data, Duration interval) {
        return LogStore.open(
                data,
                LogStoreConfig.builder().scrubInterval(interval).build(),
                disk,
                () -> time.nanoClock().nanoTime() / 1_000_000,
                time.nanoClock());
    }

    private static void fill(Log log, int batches) {
        for (int i = 0; i < batches; i++) {
            TestBatches.append(log, 5, "value-" + i + "-" + "v".repeat(300));
        }
    }

    private void maintain(LogStore store) {
        time.pass(INTERVAL.dividedBy(STEPS));
        while (store.maintain() > 0) {
            Thread.onSpinWait();
        }
    }

    /** Runs long enough to scrub every segment from any starting point. */
    private void maintainForAnInterval(LogStore store) {
        for (int i = 0; i < STEPS + 10; i++) {
            maintain(store);
        }
    }

    private static void flip(Path file, long position) throws IOException {
        try (RandomAccessFile open = new RandomAccessFile(file.toFile(), "rw")) {
            open.seek(position);
            final int before = open.read();
            open.seek(position);
            open.write(before ^ 0x10);
        }
    }

    // D-03, D-04: covers every batch field, including those outside the checksum. The error gives the field and
    // position.
    @Test
    @Tag("slow")
    void shouldFailALogWhenAByteOfAClosedSegmentIsFlipped() throws IOException {
        final Path whole = directory.resolve("whole");
        final int size = TestBatches.batch("value-3-" + "v".repeat(300)).capacity();
        try (LogStore store = open(whole, Duration.ZERO)) {
            fill(store.openLog(ORDERS, TOPIC, SMALL), 60);
        }
        for (final int at : new int[] {0, 7, 8, 11, 12, 15, 16, 17, 20, 22, 26, 34, 42, 50, 52, 56, 60, 61, size - 1}) {
            final Path data = directory.resolve("flipped-" + at);
            Directories.copy(whole, data);
            final Path file = data.resolve(ORDERS.toString()).resolve(FIRST);
            try (LogStore store = open(data, INTERVAL)) {
                final Log log = store.openLog(ORDERS, TOPIC, SMALL);
                flip(file, 3 * size + at);
                for (int i = 0; i < 2 * STEPS && !log.isFailed(); i++) {
                    maintain(store);
                }
                final StorageException rejected =
                        assertThrows(StorageException.class, () -> fill(log, 1), "byte " + at);
                final Throwable failed = assertInstanceOf(CorruptLogException.class, rejected.getCause());
                final Throwable corruption = assertInstanceOf(CorruptLogException.class, failed.getCause());
                final String text = String.valueOf(corruption.getMessage());
                // A wrong offset or epoch may be detected only at the next batch.
                assertTrue(
                        text.contains("file=" + file + ", position=" + 3 * size + ", offset=3, ")
                                || (at < 16 && text.contains("file=" + file + ", position=" + 4 * size + ", ")),
                        text);
                assertTrue(text.contains(", field="), text);
                assertEquals(0, log.logStartOffset());
            }
            Directories.deleteAll(data);
        }
    }

    @Test
    void shouldOnlyLogAnErrorUnlessAListenerAsksForTheFailure() throws IOException {
        try (LogStore store = openWithoutListener(directory, INTERVAL);
                Warnings warnings = new Warnings()) {
            final Log log = store.openLog(ORDERS, TOPIC, SMALL);
            fill(log, 60);
            flip(directory.resolve(ORDERS.toString()).resolve(FIRST), 1000);
            maintainForAnInterval(store);
            assertTrue(warnings.count("log=orders-0", "Log.salvage", "tidemark log salvage") > 0);
            fill(log, 1);
            log.flush();
        }
    }

    @Test
    void shouldIgnoreCorruptionOnlyBelowTheLogStart() throws IOException {
        final int size = TestBatches.batch("value-3-" + "v".repeat(300)).capacity();
        try (LogStore store = open(directory, INTERVAL)) {
            final Log log = store.openLog(ORDERS, TOPIC, SMALL);
            fill(log, 60);
            log.deleteRecordsBefore(4);
            final Path file = directory.resolve(ORDERS.toString()).resolve(FIRST);
            flip(file, size + 15);
            flip(file, 3 * size + 100);
            maintainForAnInterval(store);
            assertFalse(log.isFailed());
            flip(file, 4 * size + 100);
            maintainForAnInterval(store);
            assertTrue(log.isFailed());
        }
    }

    private static Log openReplica(LogStore store) {
        return store.openLog(ORDERS, TOPIC, SMALL, () -> 0);
    }

    @ParameterizedTest
    @ValueSource(ints = {7, 11, 15, 100})
    void shouldCheckTheActiveSegmentOnlyOfAReplica(int at) throws IOException {
        try (LogStore store = open(directory, INTERVAL)) {
            final Log replica = openReplica(store);
            final Log other = store.openLog(new TopicPartition("other", 0), TOPIC, SMALL);
            for (final Log log : List.of(replica, other)) {
                // The raised offset of the first batch is that of the last one.
                for (int i = 0; i < 17; i++) {
                    TestBatches.append(log, 5, "v".repeat(50));
                }
                flip(directory.resolve(log.partition().toString()).resolve(FIRST), at);
            }
            maintainForAnInterval(store);
            assertTrue(replica.isFailed());
            assertFalse(other.isFailed());
        }
    }

    // A follower often truncates right after its start, which replaces the segment that is being read.
    @ParameterizedTest
    @ValueSource(ints = {5, 8})
    void shouldCheckTheActiveSegmentOfAReplicaOnceAfterItsOpen(int endOffset) throws IOException {
        try (LogStore store = open(directory, INTERVAL)) {
            fill(openReplica(store), 8);
        }
        for (final boolean isCorrupt : List.of(false, true)) {
            try (LogStore store = open(directory, INTERVAL)) {
                final Log log = openReplica(store);
                store.maintain();
                if (isCorrupt) {
                    flip(directory.resolve(ORDERS.toString()).resolve(FIRST), 100);
                    log.truncateTo(endOffset);
                }
                for (int i = 0; i < 5; i++) {
                    time.pass(Duration.ofSeconds(1));
                    store.maintain();
                }
                assertEquals(isCorrupt, log.isFailed());
                assertTrue(isCorrupt || store.scrubbedBytes() == log.sizeBytes());
            }
        }
    }

    @Test
    void shouldLeaveALogThatGrowsFasterThanItIsRead() throws IOException {
        try (LogStore store = open(directory, INTERVAL)) {
            final Log busy = store.openLog(new TopicPartition("busy", 0), TOPIC, SMALL);
            fill(busy, 30);
            maintain(store);
            final Log quiet = openReplica(store);
            fill(quiet, 2);
            flip(directory.resolve(ORDERS.toString()).resolve(FIRST), 100);
            for (int i = 0; i < STEPS && !quiet.isFailed(); i++) {
                fill(busy, 10);
                maintain(store);
            }
            assertTrue(quiet.isFailed());
        }
    }

    @Test
    @Tag("slow")
    void shouldNotFailAReplicaThatIsWrittenConcurrently() {
        final SplittableRandom random = new SplittableRandom(TestSeed.get());
        try (LogStore store = open(directory, Duration.ofMillis(1))) {
            final AtomicBoolean isDone = new AtomicBoolean();
            final CompletableFuture<Void> maintenance = CompletableFuture.runAsync(() -> {
                while (!isDone.get()) {
                    time.pass(Duration.ofMillis(1));
                    store.maintain();
                }
            });
            final Log log = openReplica(store);
            try {
                for (int i = 0; !maintenance.isDone() && (i < 5000 || store.scrubbedBytes() < 1 << 20); i++) {
                    TestBatches.append(log, i / 7, "v".repeat(random.nextInt(100)));
                    if (random.nextInt(50) == 0) {
                        log.truncateTo(random.nextLong(log.logEndOffset()));
                    }
                }
            } finally {
                isDone.set(true);
                maintenance.join();
            }
            assertFalse(log.isFailed());
        }
    }

    // No later batch in the segment shows that the epoch is too high.
    @Test
    void shouldFindAWrongEpochInTheLastBatchOfASegment() throws IOException {
        final int size = TestBatches.batch("value-3-" + "v".repeat(300)).capacity();
        try (LogStore store = open(directory, INTERVAL)) {
            final Log log = store.openLog(ORDERS, TOPIC, SMALL);
            fill(log, 60);
            flip(directory.resolve(ORDERS.toString()).resolve(FIRST), (4096 / size - 1) * size + 15);
            maintainForAnInterval(store);
            assertTrue(log.isFailed());
        }
    }

    // Truncated files, deleted files and read errors.
    @Test
    void shouldFailALogWhoseClosedSegmentCannotBeRead() throws IOException {
        final Path data = directory.resolve("data");
        final Path file = data.resolve(ORDERS.toString()).resolve(FIRST);
        final List<String> problems =
                List.of("the file ends at 1000 instead of ", "the file is missing", "the disk cannot read it");
        for (final String problem : problems) {
            try (LogStore store = open(data, INTERVAL)) {
                final Log log = store.openLog(ORDERS, TOPIC, SMALL);
                fill(log, 60);
                maintain(store);
                switch (problems.indexOf(problem)) {
                    case 0 -> {
                        try (RandomAccessFile open = new RandomAccessFile(file.toFile(), "rw")) {
                            open.setLength(1000);
                        }
                    }
                    case 1 -> Files.delete(file);
                    default -> disk.failAll(Call.READ, file::equals, new IOException("Input/output error"));
                }
                maintainForAnInterval(store);
                final StorageException rejected = assertThrows(StorageException.class, log::flush, problem);
                final Throwable failed = assertInstanceOf(CorruptLogException.class, rejected.getCause());
                assertTrue(String.valueOf(failed.getCause()).contains(problem), () -> "" + failed.getCause());
                disk.heal();
            }
            Directories.deleteAll(data);
        }
    }

    // Transient read and open errors are not corruption.
    @Test
    void shouldNotFailALogForATransientError() throws IOException {
        try (LogStore store = open(directory, INTERVAL)) {
            final Log log = store.openLog(ORDERS, TOPIC, SMALL);
            fill(log, 60);
            maintain(store);
            final Path file = directory.resolve(ORDERS.toString()).resolve(FIRST);
            for (int i = 0; i < 3; i++) {
                disk.failNth(Call.READ, file::equals, 1, new IOException("Input/output error"));
                maintainForAnInterval(store);
            }
            final long before = disk.calls(Call.OPEN);
            disk.failAll(Call.OPEN, file::equals, new IOException("Too many open files"));
            maintainForAnInterval(store);
            assertTrue(disk.calls(Call.OPEN) > before);
            assertFalse(log.isFailed());
            disk.heal();
            flip(file, 1000);
            maintainForAnInterval(store);
            assertTrue(log.isFailed());
        }
    }

    // Reads are spread evenly over the interval, and stop when scrubbing is disabled.
    @Test
    @Tag("slow")
    void shouldReadNoFasterThanTheIntervalAsks() {
        try (LogStore store = open(directory, INTERVAL)) {
            final Log log = store.openLog(ORDERS, TOPIC, SMALL);
            fill(log, 1200);
            maintain(store);
            final long closed = log.sizeBytes();
            final long before = disk.readBytes();
            final long scrubbed = store.scrubbedBytes();
            for (int i = 1; i <= 2 * STEPS; i++) {
                maintain(store);
                final long read = disk.readBytes() - before;
                final long asked = closed * i / STEPS;
                assertTrue(read <= asked + 4096 && read >= asked - 3 * 4096, "step=" + i + ", read=" + read);
                assertEquals(read, store.scrubbedBytes() - scrubbed);
            }
            // There is no catch-up burst after a long pause.
            time.pass(INTERVAL.multipliedBy(3));
            final long paused = disk.readBytes();
            while (store.maintain() > 0) {
                Thread.onSpinWait();
            }
            assertTrue(disk.readBytes() - paused <= 128 * 1024, () -> "read=" + (disk.readBytes() - paused));
        }
        try (LogStore store = open(directory, Duration.ZERO)) {
            store.openLog(ORDERS, TOPIC, SMALL);
            maintain(store);
            final long before = disk.readBytes();
            maintainForAnInterval(store);
            assertEquals(before, disk.readBytes());
            assertEquals(0, store.scrubbedBytes());
        }
    }

    // All segments are scrubbed even if each process runs for only a tenth of the interval.
    @Test
    void shouldGetToTheLastSegmentAlthoughNoProcessRunsForAnInterval() throws IOException {
        final Path corrupt =
                directory.resolve(new TopicPartition("t", 3).toString()).resolve(FIRST);
        try (LogStore store = open(directory, Duration.ZERO)) {
            for (int i = 0; i < 5; i++) {
                fill(store.openLog(new TopicPartition("t", i), TOPIC, SMALL), 60);
            }
        }
        flip(corrupt, 1000);
        boolean isFound = false;
        for (int run = 0; run < 100 && !isFound; run++) {
            try (LogStore store = open(directory, INTERVAL)) {
                final List<Log> logs = new ArrayList<>();
                for (int i = 0; i < 5; i++) {
                    logs.add(store.openLog(new TopicPartition("t", i), TOPIC, SMALL));
                }
                for (int i = 0; i < STEPS / 10; i++) {
                    maintain(store);
                }
                isFound = logs.get(3).isFailed();
                assertEquals(
                        isFound ? 1 : 0, logs.stream().filter(Log::isFailed).count());
            }
        }
        assertTrue(isFound);
    }

    // Truncation deletes files before it updates the log's view.
    @Test
    void shouldNotFailALogWhileItIsTruncated() throws InterruptedException {
        final AtomicBoolean isTruncating = new AtomicBoolean();
        final StalledFileSystem stalled = new StalledFileSystem(
                disk,
                StalledFileSystem.Call.CREATE,
                path -> isTruncating.get() && path.toString().endsWith(".log"));
        try (LogStore store = LogStore.open(
                directory,
                LogStoreConfig.builder().scrubInterval(INTERVAL).build(),
                stalled.fileSystem(),
                time.epochClock(),
                time.nanoClock())) {
            store.onCorruption((corrupt, cause) -> true);
            final Log log = store.openLog(ORDERS, TOPIC, SMALL);
            fill(log, 60);
            maintain(store);
            isTruncating.set(true);
            final Thread maintenance = new Thread(() -> maintainForAnInterval(store));
            final Thread watcher = new Thread(() -> {
                await(
                        "maintenance blocks",
                        () -> !maintenance.isAlive() || maintenance.getState() == Thread.State.BLOCKED);
                stalled.release();
            });
            final Thread starter = new Thread(() -> {
                try {
                    stalled.awaitStall();
                } catch (final InterruptedException e) {
                    return;
                }
                maintenance.start();
                watcher.start();
            });
            starter.start();
            assertEquals(1, log.truncateTo(1));
            starter.join();
            stalled.awaitStall();
            watcher.join();
            maintenance.join();
            assertFalse(log.isFailed());
            fill(log, 1);
        }
    }

    // Segments that are removed during a scrub are not reported as corrupt.
    @Test
    @Tag("slow")
    void shouldNeverFailAHealthyLog() {
        for (long seed = 1; seed <= 3; seed++) {
            final SplittableRandom random = new SplittableRandom(seed);
            final Path data = directory.resolve("seed-" + seed);
            try (LogStore store = open(data, INTERVAL)) {
                for (int step = 0; step < 600; step++) {
                    final TopicPartition partition = new TopicPartition("t", random.nextInt(3));
                    Log log = logOf(store, partition);
                    change(store, log, random);
                    maintain(store);
                    log = logOf(store, partition);
                    assertFalse(log.isFailed(), "seed=" + seed + ", step=" + step + ", log=" + log);
                }
                assertTrue(store.scrubbedBytes() > 30_000, "read=" + store.scrubbedBytes());
            }
        }
    }

    private final Log[] open = new Log[3];

    private Log logOf(LogStore store, TopicPartition partition) {
        final Log known = open[partition.partition()];
        if (known != null && store.existing().contains(partition)) {
            try {
                known.flush();
                return known;
            } catch (final IllegalStateException closed) {
                assertFalse(known.isFailed());
            }
        }
        final Log opened = store.openLog(partition, TOPIC, SMALL, () -> Long.MAX_VALUE - partition.partition());
        open[partition.partition()] = opened;
        return opened;
    }

    private static void change(LogStore store, Log log, SplittableRandom random) {
        final long offset = log.logStartOffset() + random.nextLong(log.logEndOffset() - log.logStartOffset() + 1);
        switch (random.nextInt(20)) {
            case 0, 1 -> log.truncateTo(offset);
            case 2 -> log.truncateFullyAndStartAt(offset);
            case 3, 4 -> log.deleteRecordsBefore(offset);
            case 5 -> store.changeRetention(log.partition(), Duration.ofDays(7), random.nextInt(40_000));
            case 6 -> log.close();
            case 7 -> store.delete(log.partition(), TOPIC);
            default -> fill(log, random.nextInt(20));
        }
    }
}
