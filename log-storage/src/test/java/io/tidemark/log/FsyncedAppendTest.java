package io.tidemark.log;

import static io.tidemark.testing.TestDeadline.BEYOND_DEADLINE;
import static io.tidemark.testing.TestDeadline.await;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.NoDescriptorException;
import io.tidemark.log.io.StalledFileSystem;
import io.tidemark.log.io.fake.FaultyFileSystem;
import io.tidemark.log.io.fake.FaultyFileSystem.Call;
import io.tidemark.testing.MemoryDisk;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** With the default settings, an append returns only when its records are on disk. */
class FsyncedAppendTest {
    private static final byte[] VALUE = {1, 2, 3};
    private static final int THREADS = 8;

    @TempDir(factory = MemoryDisk.class)
    Path root;

    private final FaultyFileSystem disk = new FaultyFileSystem();
    private final TestTime time = new TestTime();
    private LogStore store;

    private static boolean isSegment(Path file) {
        return file.toString().endsWith(".log");
    }

    /** Opens a log that any thread may append to, and that nothing else flushes. */
    private Log open(FileSystem files) {
        store = LogStore.open(
                root.resolve("data"), LogStoreConfig.defaults(), files, time.epochClock(), time.nanoClock());
        final Log log = StandaloneLogs.open(store, LogConfig.defaults(), true);
        store.cycles().stopBackground();
        return log;
    }

    private List<LogRecord> recordsAfterPowerFailure() throws IOException {
        final Path image = root.resolve("image-" + disk.calls());
        PowerFailures.writeDurableImage(disk, root.resolve("data"), image);
        try (Log log = Log.open(image)) {
            return log.read(0, Integer.MAX_VALUE);
        }
    }

    private static BatchBuilder batchOf(int records) {
        final BatchBuilder batch = new BatchBuilder(4096);
        for (int i = 0; i < records; i++) {
            batch.append(0, null, VALUE);
        }
        return batch;
    }

    private static <T> Future<T> start(Callable<T> call) {
        final FutureTask<T> task = new FutureTask<>(call);
        new Thread(task, "appender").start();
        return task;
    }

    @Test
    void shouldKeepThePageCacheModeWhenOnlyTheRetentionIsChanged() {
        store = LogStore.open(
                root.resolve("data"), LogStoreConfig.defaults(), disk, time.epochClock(), time.nanoClock());
        try (LogStore logs = store) {
            final Log log = logs.openShared(
                    "t",
                    LogConfig.builder().durability(LogDurability.PAGE_CACHE).build());
            logs.reconfigure(
                    log.partition(), LogConfig.builder().retentionBytes(1 << 30).build());
            assertEquals(LogDurability.PAGE_CACHE, log.config().durability());
        }
    }

    @Test
    void shouldKeepEveryKindOfAppendThroughAPowerFailureWithOneFsyncEach() throws Exception {
        try (Log log = open(disk)) {
            log.append(VALUE);
            assertEquals(1, recordsAfterPowerFailure().size());
            final List<Callable<Long>> appends = List.of(
                    () -> log.append(VALUE, VALUE),
                    () -> log.append(batchOf(50)),
                    () -> log.appendIf(log.logEndOffset(), VALUE, VALUE),
                    () -> log.appendIf(log.logEndOffset(), batchOf(50)),
                    () -> log.appendWaiting(VALUE, VALUE, Duration.ZERO),
                    () -> log.appendWaiting(batchOf(50), Duration.ZERO));
            for (final Callable<Long> append : appends) {
                final long fsyncs = disk.calls(Call.FORCE);
                assertEquals(log.logEndOffset(), append.call());
                assertEquals(fsyncs + 1, disk.calls(Call.FORCE));
                assertEquals(log.logEndOffset(), recordsAfterPowerFailure().size());
            }
        }
    }

    @Test
    void shouldWaitHoweverAnExistingLogIsOpened() {
        final Path directory = root.resolve("log");
        Unflushed.open(directory).close();
        try (LogStore named = LogStore.open(root.resolve("store"), LogStoreConfig.defaults())) {
            final List<Supplier<Log>> opens = List.of(
                    () -> Log.open(directory),
                    () -> Log.openShared(directory, LogConfig.defaults()),
                    () -> Log.openSingleWriter(directory, LogConfig.defaults()),
                    () -> named.openShared("orders", LogConfig.defaults()));
            for (final Supplier<Log> open : opens) {
                try (Log log = open.get()) {
                    assertEquals(log.append(VALUE) + 1, log.flushedOffset());
                }
            }
        }
    }

    @Test
    void shouldFlushAPageCacheLogWithinASecondUnasked() {
        final LogConfig config =
                LogConfig.builder().durability(LogDurability.PAGE_CACHE).build();
        store = LogStore.open(root, LogStoreConfig.defaults(), disk, time.epochClock(), time.nanoClock());
        try (Log log = StandaloneLogs.open(store, config, false)) {
            log.append(VALUE);
            log.maintain();
            assertEquals(0, log.flushedOffset());
            time.pass(Duration.ofMillis(900));
            log.maintain();
            assertEquals(1, log.flushedOffset());
        }
        try (Log log = Log.openShared(root, config)) {
            log.append(VALUE);
            await("maintenance flushes", () -> log.flushedOffset() == 2);
        }
    }

    @Test
    void shouldSkipTheTimedFlushWhileOthersKeepUp() {
        store = LogStore.open(root, LogStoreConfig.defaults(), disk, time.epochClock(), time.nanoClock());
        try (Log log = StandaloneLogs.open(
                store, LogConfig.builder().durability(LogDurability.PAGE_CACHE).build(), false)) {
            for (int i = 0; i < 20; i++) {
                log.flush();
                log.append(VALUE);
                time.pass(Duration.ofMillis(100));
                log.maintain();
                assertEquals(i, log.flushedOffset());
            }
            time.pass(Duration.ofMillis(400));
            log.maintain();
            assertEquals(20, log.flushedOffset());
        }
    }

    @Test
    void shouldShareOneFsyncAmongTheAppendsThatArriveDuringAnother() throws Exception {
        final AtomicBoolean isSlow = new AtomicBoolean();
        final StalledFileSystem slow = new StalledFileSystem(disk, StalledFileSystem.Call.FORCE, file -> isSlow.get());
        try (Log log = open(slow.fileSystem())) {
            log.append(VALUE);
            final long fsyncs = disk.calls(Call.FORCE);
            isSlow.set(true);
            final Future<Long> first = start(() -> log.append(VALUE));
            slow.awaitStall();
            final List<Future<Long>> appends = startAppends(log);
            assertFalse(first.isDone() || appends.stream().anyMatch(Future::isDone));
            slow.release();
            for (final Future<Long> append : appends) {
                assertTrue(append.get() < log.flushedOffset());
            }
            assertEquals(fsyncs + 2, disk.calls(Call.FORCE));
        }
    }

    /** Returns when the records are stored. */
    private static List<Future<Long>> startAppends(Log log) {
        final long end = log.logEndOffset();
        final List<Future<Long>> appends = new ArrayList<>();
        for (int i = 0; i < THREADS; i++) {
            appends.add(start(() -> log.append(VALUE)));
        }
        await("the records are stored", () -> log.logEndOffset() == end + THREADS);
        return appends;
    }

    /** Runs a step after some appends have stored their records, and before they can flush. */
    private static List<Future<Long>> overtakeAppends(Log log, Runnable step) {
        synchronized (log.core().owners().status().flushLock()) {
            final List<Future<Long>> appends = startAppends(log);
            step.run();
            return appends;
        }
    }

    @Test
    void shouldAcknowledgeAppendsThatACloseHasFlushed() throws Exception {
        final Log log = open(disk);
        for (final Future<Long> append : overtakeAppends(log, log::close)) {
            assertTrue(append.get() < THREADS);
        }
        assertEquals(THREADS, recordsAfterPowerFailure().size());
    }

    @Test
    void shouldFailAppendsThatACloseCouldNotFlush() {
        final Log log = open(disk);
        disk.failNth(Call.FORCE, FsyncedAppendTest::isSegment, 1, new IOException("injected"));
        for (final Future<Long> append : overtakeAppends(log, () -> assertThrows(StorageException.class, log::close))) {
            assertInstanceOf(
                    StorageException.class,
                    assertThrows(ExecutionException.class, append::get).getCause());
        }
    }

    @Test
    void shouldEndAppendsThatATruncationOvertakes() throws Exception {
        try (Log log = open(disk)) {
            for (final Future<Long> append : overtakeAppends(log, () -> log.truncateTo(3))) {
                assertTrue(append.get() < THREADS);
            }
            assertEquals(3, recordsAfterPowerFailure().size());
            assertEquals(3, log.append(VALUE));
            assertEquals(4, recordsAfterPowerFailure().size());
        }
    }

    @Test
    void shouldNotClaimThatNothingWasStoredIfTheFlushFindsNoDescriptor() throws IOException {
        try (Log log = open(disk)) {
            log.append(VALUE);
            // The flush must open the directory for the new segment.
            log.core().writes().roll();
            disk.failNth(
                    Call.SYNC_DIRECTORY, 1, new NoDescriptorException("no descriptor", new IOException("injected")));
            final StorageException error = assertThrows(StorageException.class, () -> log.append(VALUE));
            assertEquals(StorageException.class, error.getClass());
            assertTrue(error.getMessage().contains("offset=1"), error.getMessage());
            log.flush();
            assertEquals(2, recordsAfterPowerFailure().size());
            assertEquals(2, log.append(VALUE));
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldReopenWithEveryAcknowledgedRecordAfterAFailedFsync(boolean isKilled) throws IOException {
        final byte[] large = new byte[3000];
        final Log failed = open(disk);
        for (int i = 0; i < 10; i++) {
            failed.append(VALUE, large);
        }
        disk.failNth(Call.FORCE, FsyncedAppendTest::isSegment, 1, new IOException("injected"));
        assertEquals(
                StorageException.class,
                assertThrows(StorageException.class, () -> failed.append(VALUE, large))
                        .getClass());
        assertThrows(StorageException.class, () -> failed.append(VALUE));
        assertEquals(10, failed.flushedOffset());
        assertTrue(recordsAfterPowerFailure().size() >= 10);
        if (isKilled) {
            store.abandon();
            disk.restartProcess();
        } else {
            failed.close();
        }

        try (Log log = open(disk)) {
            final long offset = log.append(VALUE, large);
            assertTrue(offset == 10 || offset == 11, "offset=" + offset);
            final List<LogRecord> records = recordsAfterPowerFailure();
            assertEquals(offset + 1, records.size());
            records.forEach(record -> assertArrayEquals(large, record.value()));
        }
    }

    @Test
    void shouldAppendFromCallbacksAndTails() throws Exception {
        try (Log log = Log.open(root);
                LogTail tail = log.tail(0).flushedOnly()) {
            final Future<Long> inCallback;
            synchronized (log.core().owners().status().flushLock()) {
                // As an application's logger does with a warning of this log.
                assertEquals(log.append(VALUE) + 1, log.flushedOffset());
                TestBatches.append(log, 0, "not flushed");
                inCallback = log.whenDurable(1).thenApply(done -> log.append(VALUE));
            }
            assertEquals(2, inCallback.get());
            assertEquals(
                    1,
                    tail.poll(record -> assertEquals(log.append(VALUE) + 1, log.flushedOffset()), 1, BEYOND_DEADLINE));
        }
    }
}
