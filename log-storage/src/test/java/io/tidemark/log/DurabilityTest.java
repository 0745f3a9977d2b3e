package io.tidemark.log;

import static io.tidemark.log.TestBatches.append;
import static io.tidemark.log.TestBatches.records;
import static io.tidemark.testing.TestDeadline.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.ForwardingFileSystem;
import io.tidemark.log.io.NoSpaceException;
import io.tidemark.log.io.StalledFileSystem;
import io.tidemark.log.io.fake.FaultyFileSystem;
import io.tidemark.log.io.fake.FaultyFileSystem.Call;
import io.tidemark.testing.MemoryDisk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Queue;
import java.util.UUID;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** When batches are on the disk, by either of the two ways to write them, and what happens when they cannot be. */
@Tag("windows")
class DurabilityTest {
    private static final TopicPartition ORDERS = new TopicPartition("orders", 0);
    private static final UUID TOPIC = new UUID(4, 2);

    @TempDir(factory = MemoryDisk.class)
    Path root;

    private final TestTime time = new TestTime();
    private FaultyFileSystem fileSystem = new FaultyFileSystem();

    private boolean flushesMappings = true;

    private FileSystem platformOf(FileSystem disk) {
        return new ForwardingFileSystem(disk) {
            @Override
            public boolean flushesMappings() {
                return flushesMappings;
            }
        };
    }

    private LogStore open(Path directory) {
        return LogStore.open(
                directory, LogStoreConfig.defaults(), platformOf(fileSystem), time.epochClock(), time.nanoClock());
    }

    private static LogConfig.Builder small() {
        return Unflushed.builder().segmentBytes(4096).batchBytesMax(2048).indexIntervalBytes(200);
    }

    private static List<String> lines(int from, int to) {
        final List<String> lines = new ArrayList<>();
        for (int i = from; i < to; i++) {
            lines.add(i + "@0=" + value(i));
        }
        return lines;
    }

    private static String value(int i) {
        return "value-" + i + "-" + "x".repeat(100);
    }

    // Both ways give the same log: visible at once, found by every offset, over rolls, truncations and restarts.
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldWriteTheSameLogOnEitherPath(boolean isMapped) {
        flushesMappings = isMapped;
        final LogConfig config = small().build();
        try (LogStore store = open(root)) {
            final Log log = store.openLog(ORDERS, TOPIC, config);
            for (int i = 0; i < 120; i++) {
                assertEquals(i, append(log, 0, value(i)));
                assertEquals(i + 1, log.logEndOffset());
                assertEquals(lines(i, i + 1), records(log, i));
                if (i % 7 == 0) {
                    store.maintain();
                }
            }
            assertEquals(100, log.truncateTo(100));
            for (int i = 100; i < 140; i++) {
                append(log, 0, value(i));
            }
            assertEquals(lines(0, 140), records(log, 0));
        }
        try (LogStore store = open(root)) {
            final Log log = store.openLog(ORDERS, TOPIC, config);
            assertFalse(log.recoveryReport().scanned());
            assertEquals(lines(0, 140), records(log, 0));
            assertEquals(140, append(log, 0, value(140)));
            assertEquals(lines(0, 141), records(log, 0));
        }
    }

    @Test
    void shouldWriteEveryBatchWithACallIfFsyncsMaySkipMappings() {
        flushesMappings = false;
        try (LogStore store = open(root)) {
            final Log log = store.openLog(ORDERS, TOPIC, Unflushed.CONFIG);
            for (int i = 0; i < 100; i++) {
                final long writes = fileSystem.calls(Call.WRITE);
                log.append(new byte[i % 10 == 0 ? 40_000 : 10]);
                assertTrue(fileSystem.calls(Call.WRITE) > writes, "record=" + i);
                store.maintain();
            }
            assertEquals(100, log.read(0, 1000).size());
        }
    }

    // ST-07, D-05: after half a write nothing is taken any more, nothing of it is seen, and the next start has what was
    // good.
    @Test
    void shouldStopPermanentlyWhenAWriteFails() throws IOException {
        flushesMappings = false;
        final LogConfig config = small().build();
        try (LogStore store = open(root)) {
            final Log log = store.openLog(ORDERS, TOPIC, config);
            for (int i = 0; i < 4; i++) {
                append(log, 0, value(i));
            }
            log.flush();
            fileSystem.failNth(Call.WRITE, 1, new IOException("injected"));
            assertThrows(StorageException.class, () -> append(log, 0, value(4)));
            for (int i = 5; i < 10; i++) {
                final StorageException error = assertThrows(StorageException.class, () -> append(log, 0, "later"));
                assertTrue(String.valueOf(error.getMessage()).contains("rejects writes"), error.getMessage());
            }
            assertTrue(log.isFailed());
            assertThrows(StorageException.class, log::flush);
            assertThrows(StorageException.class, () -> log.truncateTo(1));
            assertThrows(StorageException.class, () -> log.deleteRecordsBefore(1));
            assertEquals(lines(0, 4), records(log, 0));
            assertEquals(4, log.logEndOffset());
            log.close();
            // After a recovery in the same process, the log is usable again.
            final Log again = store.openLog(ORDERS, TOPIC, config);
            assertEquals(lines(0, 4), records(again, 0));
            assertEquals(4, append(again, 0, value(4)));
        }
        try (LogStore store = open(root)) {
            assertFalse(store.wasCleanlyStopped());
            assertEquals(lines(0, 5), records(store.openLog(ORDERS, TOPIC, config), 0));
        }
    }

    /** A thread that appends one record, and stores the outcome. */
    private static Thread startAppender(Log log, int i, Queue<String> outcomes) {
        final Thread thread = new Thread(() -> {
            try {
                outcomes.add("appended at " + append(log, 0, value(i)));
            } catch (final StorageException e) {
                outcomes.add("rejected");
            }
        });
        thread.start();
        return thread;
    }

    private static void join(List<Thread> threads) throws InterruptedException {
        for (final Thread thread : threads) {
            thread.join();
        }
    }

    // ST-07: one write fails halfway while other threads wait to append. All waiting and later appends are rejected;
    // readers see only the earlier valid data.
    @Test
    void shouldFailAllWaitingCallsWhenAWriteFails() throws InterruptedException {
        final AtomicBoolean isStalling = new AtomicBoolean();
        final StalledFileSystem stalled = new StalledFileSystem(
                fileSystem,
                StalledFileSystem.Call.WRITE,
                path -> isStalling.get() && path.toString().endsWith(".log"));
        flushesMappings = false;
        final LogConfig config = small().build();
        try (LogStore store = LogStore.open(
                root,
                LogStoreConfig.defaults(),
                platformOf(stalled.fileSystem()),
                time.epochClock(),
                time.nanoClock())) {
            final Log log = store.openShared("orders", config);
            // Preallocation could meet the stall or the failure first.
            store.cycles().stopBackground();
            for (int i = 0; i < 4; i++) {
                append(log, 0, value(i));
            }
            log.flush();
            fileSystem.failNth(Call.WRITE, 1, new IOException("injected"));
            isStalling.set(true);
            final Queue<String> outcomes = new ConcurrentLinkedQueue<>();
            final List<Thread> appenders = new ArrayList<>();
            appenders.add(startAppender(log, 4, outcomes));
            stalled.awaitStall();
            for (int i = 5; i < 10; i++) {
                appenders.add(startAppender(log, i, outcomes));
            }
            for (final Thread appender : appenders) {
                await(
                        "the appender waits",
                        () -> !appender.isAlive()
                                || appender.getState() == Thread.State.WAITING
                                || appender.getState() == Thread.State.TIMED_WAITING);
            }
            assertEquals(List.of(), List.copyOf(outcomes));
            assertEquals(lines(0, 4), records(log, 0));
            stalled.release();
            for (int i = 10; i < 15; i++) {
                appenders.add(startAppender(log, i, outcomes));
                assertEquals(lines(0, 4), records(log, 0));
            }
            join(appenders);
            assertEquals(Collections.nCopies(11, "rejected"), List.copyOf(outcomes));
            assertTrue(log.isFailed());
            assertEquals(4, log.logEndOffset());
            assertEquals(lines(0, 4), records(log, 0));
            log.close();
            final Log again = store.openShared("orders", config);
            assertEquals(lines(0, 4), records(again, 0));
            for (int i = 4; i < 10; i++) {
                assertEquals(i, append(again, 0, value(i)));
            }
            assertEquals(lines(0, 10), records(again, 0));
        }
    }

    // ST-08: after a failed fsync, no later fsync counts for the same bytes. The next open, in this process or another,
    // rewrites them before reporting them durable.
    @Test
    void shouldWriteAgainWhatAFailedFsyncMayHaveDropped() throws IOException {
        final LogConfig config = small().build();
        LogStore store = open(root);
        Log log = store.openLog(ORDERS, TOPIC, config);
        for (int i = 0; i < 100; i++) {
            append(log, 0, value(i));
        }
        fileSystem.failNth(Call.FORCE, 1, new IOException("injected"));
        assertThrows(StorageException.class, log::flush);
        assertEquals(0, log.flushedOffset());
        store.maintain();
        final Path mark = root.resolve(ORDERS.toString()).resolve("tidemark.failed");
        assertTrue(Files.exists(mark));
        store.abandon();
        final long written = fileSystem.writtenBytes();
        store = open(root);
        log = store.openLog(ORDERS, TOPIC, config);
        assertTrue(
                fileSystem.writtenBytes() - written >= log.sizeBytes(),
                "written=" + (fileSystem.writtenBytes() - written));
        assertFalse(Files.exists(mark));
        assertEquals(lines(0, 100), records(log, 0));
        log.flush();
        final Path image = root.resolveSibling(root.getFileName() + "-image");
        PowerFailures.writeDurableImage(fileSystem, root, image);
        store.close();
        try (LogStore after = open(image)) {
            assertEquals(lines(0, 100), records(after.openLog(ORDERS, TOPIC, config), 0));
        }
    }

    // After a fully flushed log rolls, the next flush must also fsync the trimming of the old segment. Otherwise
    // recovery treats it as torn and drops the later segments.
    @Test
    void shouldFsyncTheTrimmingOfASegmentWithWhatFollowsIt() throws IOException {
        final LogConfig config = small().build();
        final Path image = root.resolveSibling(root.getFileName() + "-image");
        try (LogStore store = open(root)) {
            final Log log = store.openLog(ORDERS, TOPIC, config);
            for (int i = 0; i < 100; i++) {
                append(log, 0, value(i));
                log.flush();
            }
            final String files = Directories.describe(root.resolve(ORDERS.toString()));
            assertTrue(files.split("\\.log", -1).length > 3, files);
            PowerFailures.writeDurableImage(fileSystem, root, image);
        }
        fileSystem = new FaultyFileSystem();
        fileSystem.reboot("boot-2");
        try (LogStore after = open(image)) {
            assertEquals(lines(0, 100), records(after.openLog(ORDERS, TOPIC, config), 0));
        }
    }

    // Maintenance flushes by record count and by time, but never flushes an idle log.
    @Test
    void shouldFlushByRecordsAndByTime() {
        final LogConfig config = small().segmentBytes(1 << 20)
                .flushRecords(10)
                .flushInterval(Duration.ofSeconds(3))
                .build();
        try (LogStore store = open(root)) {
            final Log log = store.openLog(ORDERS, TOPIC, config);
            for (int i = 0; i < 9; i++) {
                append(log, 0, value(i));
            }
            store.maintain();
            assertEquals(0, log.flushedOffset());
            append(log, 0, value(9));
            store.maintain();
            assertEquals(10, log.flushedOffset());
            append(log, 0, value(10));
            store.maintain();
            time.pass(Duration.ofSeconds(2));
            store.maintain();
            assertEquals(10, log.flushedOffset());
            time.pass(Duration.ofSeconds(1));
            store.maintain();
            assertEquals(11, log.flushedOffset());
            fileSystem.failNth(Call.FORCE, 1, new IOException("what is forced was forced again"));
            log.flush(11);
            append(log, 0, value(11));
            assertThrows(StorageException.class, () -> log.flush(12));
        }
    }

    // Callers that wait during an fsync share it or the next one.
    @Test
    void shouldServeManyFlushesByFewFsyncs() throws InterruptedException {
        try (LogStore store = open(root)) {
            final Log log =
                    store.openLog(ORDERS, TOPIC, small().segmentBytes(1 << 20).build());
            final long before = fileSystem.calls(Call.FORCE);
            for (int i = 0; i < 40; i++) {
                append(log, 0, value(i));
            }
            final CountDownLatch go = new CountDownLatch(1);
            final AtomicReference<Throwable> failure = new AtomicReference<>();
            final List<Thread> threads = new ArrayList<>();
            for (int i = 1; i <= 40; i++) {
                final long upTo = i;
                final Thread thread = new Thread(() -> {
                    try {
                        go.await();
                        log.flush(upTo);
                        assertTrue(log.flushedOffset() >= upTo);
                    } catch (final InterruptedException | RuntimeException | AssertionError e) {
                        failure.set(e);
                    }
                });
                thread.start();
                threads.add(thread);
            }
            go.countDown();
            for (final Thread thread : threads) {
                thread.join();
            }
            assertEquals(null, failure.get());
            // The log itself and, the first time, the directory's metadata. Windows syncs two directories through
            // files.
            assertTrue(
                    fileSystem.calls(Call.FORCE) - before <= (fileSystem.isWindows() ? 4 : 2),
                    "forces=" + fileSystem.calls(Call.FORCE));
        }
    }

    // D-01, D-05: with writes through the channel, a crash at any step leaves a prefix with all flushed records.
    @Test
    @Tag("slow")
    void shouldRecoverWrittenBatchesFromACrashAtEveryStep() throws IOException {
        flushesMappings = false;
        final LogConfig config = small().build();
        for (int step = 1; ; step += CrashWalk.STEPS) {
            final Path directory = root.resolve("step-" + step);
            fileSystem = new FaultyFileSystem();
            fileSystem.crashAt(step);
            int appended = 0;
            int written = 0;
            int flushed = 0;
            try (LogStore store = open(directory)) {
                final Log log = store.openLog(ORDERS, TOPIC, config);
                while (appended < 36) {
                    for (int i = 0; i < 6; i++) {
                        append(log, 0, value(appended++));
                        written = appended;
                    }
                    log.flush(written);
                    flushed = written;
                    store.maintain();
                }
            } catch (final StorageException e) {
                assertTrue(fileSystem.hasCrashed(), () -> "unexpected: " + e);
            }
            final boolean isDone = !fileSystem.hasCrashed();
            final Path image = root.resolve("image-" + step);
            PowerFailures.writeDurableImage(fileSystem, directory, image);
            for (final Path each : List.of(directory, image)) {
                fileSystem = new FaultyFileSystem();
                fileSystem.reboot(each == image ? "boot-2" : "boot-1");
                final int least = each == image ? flushed : written;
                try (LogStore store = open(each)) {
                    final Log log = store.openLog(ORDERS, TOPIC, config);
                    final int end = (int) log.logEndOffset();
                    assertTrue(end >= least && end <= appended, "step=" + step + ", end=" + end + ", least=" + least);
                    assertEquals(lines(0, end), records(log, 0), "step=" + step);
                    append(log, 0, value(end));
                    assertEquals(lines(0, end + 1), records(log, 0), "step=" + step);
                }
            }
            if (isDone) {
                assertTrue(step > 40, "steps=" + step);
                return;
            }
        }
    }

    // ST-09: a start on a full disk fails and leaves no marker of a clean stop; the one after it recovers everything.
    @Test
    void shouldNotStopCleanlyAfterAStartOnAFullDisk() throws IOException {
        final LogConfig config = small().build();
        final LogStore killed = open(root);
        final Log log = killed.openLog(ORDERS, TOPIC, config);
        for (int i = 0; i < 60; i++) {
            append(log, 0, value(i));
        }
        killed.abandon();
        final NoSpaceException full = new NoSpaceException("injected");
        for (int n = 1; n < 6; n++) {
            fileSystem = new FaultyFileSystem();
            fileSystem.failNth(Call.WRITE, n, full);
            try (LogStore store = open(root)) {
                fileSystem.failNth(Call.WRITE, 1, full);
                assertThrows(StorageException.class, () -> store.openLog(ORDERS, TOPIC, config));
            } catch (final StorageException e) {
                // The store may say so too, when it is opened or closed.
                assertTrue(String.valueOf(e.getMessage()).contains("directory="), e.getMessage());
            }
            assertFalse(Files.exists(root.resolve("tidemark.clean-stop")));
        }
        fileSystem = new FaultyFileSystem();
        try (LogStore store = open(root)) {
            assertFalse(store.wasCleanlyStopped());
            final Log recovered = store.openLog(ORDERS, TOPIC, config);
            assertTrue(recovered.recoveryReport().scanned());
            assertEquals(lines(0, 60), records(recovered, 0));
        }
    }
}
