package io.tidemark.log;

import static io.tidemark.testing.TestDeadline.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.StalledFileSystem;
import io.tidemark.log.io.SystemFileSystem;
import io.tidemark.log.io.fake.FaultyFileSystem;
import io.tidemark.log.io.fake.FaultyFileSystem.Call;
import io.tidemark.log.store.StoreBudgets;
import io.tidemark.testing.MemoryDisk;
import java.lang.management.BufferPoolMXBean;
import java.lang.management.ManagementFactory;
import java.lang.ref.WeakReference;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.agrona.concurrent.NanoClock;
import org.agrona.concurrent.SystemEpochClock;
import org.agrona.concurrent.SystemNanoClock;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** logs share their threads and memory, and their maintenance never stops silently. */
@Timeout(value = 300, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Tag("slow")
class LogRuntimeTest {
    private static final LogConfig FLUSHING =
            Unflushed.builder().flushInterval(Duration.ofMillis(1)).build();
    private static final LogConfig COMPACTED = Unflushed.builder()
            .segmentBytes(64 << 10)
            .batchBytesMax(64 << 10)
            .cleanupPolicy(CleanupPolicy.COMPACT)
            .build();

    @TempDir(factory = MemoryDisk.class)
    Path directory;

    private final LogRuntime runtime = new LogRuntime(LogStoreConfig.defaults());

    private LogStore store(String name, FileSystem disk, NanoClock clock) {
        final LogStoreConfig config = LogStoreConfig.defaults();
        return LogStore.open(
                directory.resolve(name),
                config,
                new LogStore.Host(disk, SystemEpochClock.INSTANCE, clock, runtime, new StoreBudgets(config)));
    }

    private Log open(String name, FileSystem disk, LogConfig config) {
        return StandaloneLogs.open(store(name, disk, SystemNanoClock.INSTANCE), config, true);
    }

    private static void appendValues(Log log, int count) {
        for (int i = 0; i < count; i++) {
            log.append(new byte[] {(byte) (i % 5)}, new byte[10_000]);
        }
    }

    private static List<Thread> threads() {
        return Thread.getAllStackTraces().keySet().stream()
                .filter(thread -> thread.getName().equals("tidemark-log-maintenance"))
                .toList();
    }

    // The host interrupts all threads. The maintenance thread must clear the flag to park again.
    @Test
    void shouldContinueAfterAnInterrupt() {
        final Set<Thread> others = Set.copyOf(threads());
        try (Log log = runtime.open(directory, Unflushed.CONFIG)) {
            final Thread own = threads().stream()
                    .filter(thread -> !others.contains(thread))
                    .findAny()
                    .orElseThrow();
            own.interrupt();
            await(
                    "the thread waits again",
                    () -> !own.isAlive() || (!own.isInterrupted() && own.getState() == Thread.State.TIMED_WAITING));
            log.append(new byte[10]);
            assertFalse(log.isFailed());
        }
        assertEquals(
                List.of(),
                threads().stream().filter(each -> !others.contains(each)).toList());
    }

    // The state is unknown after an Error other than a lack of memory, so all later appends fail.
    @Test
    void shouldFailTheLogAfterAnError() {
        final FaultyFileSystem disk = new FaultyFileSystem();
        final LogStore store = LogStore.open(
                directory,
                LogStoreConfig.builder().checkpointInterval(Duration.ZERO).build(),
                disk,
                SystemEpochClock.INSTANCE,
                SystemNanoClock.INSTANCE);
        final Log log = StandaloneLogs.open(
                store, Unflushed.builder().segmentBytes(1 << 20).build(), true);
        log.append(new byte[10]);
        disk.failAll(Call.OPEN, file -> file.toString().contains("recovery-points"), new LinkageError("injected"));
        try {
            // Makes another checkpoint due, in case the first has been written.
            log.flush();
        } catch (final StorageException e) {
            assertTrue(log.isFailed(), e::toString);
        }
        await("the log fails", log::isFailed);
        assertThrows(StorageException.class, () -> log.append(new byte[10]));
        disk.heal();
        log.close();
        try (Log again = Log.open(directory)) {
            assertEquals(1, again.logEndOffset());
        }
    }

    @Test
    void shouldApplyRetentionWhileSeveralThreadsAppend() throws InterruptedException {
        final LogConfig config = Unflushed.builder()
                .segmentBytes(4096)
                .batchBytesMax(4096)
                .retentionBytes(4096)
                .build();
        try (Log log = Log.openShared(
                directory,
                config,
                LogStoreConfig.builder().retentionInterval(Duration.ZERO).build())) {
            final Runnable appends = () -> IntStream.range(0, 50).forEach(i -> log.append(new byte[100]));
            final Thread other = new Thread(appends);
            other.start();
            appends.run();
            other.join();
            await("retention", () -> log.logStartOffset() > 0);
            assertEquals(100, log.logEndOffset());
        }
    }

    @Test
    void shouldMaintainOneDiskWhileAnotherIsStalled() throws InterruptedException {
        final AtomicBoolean isStalling = new AtomicBoolean();
        final StalledFileSystem stalled =
                new StalledFileSystem(new SystemFileSystem(), StalledFileSystem.Call.FORCE, file -> isStalling.get());
        final FileSystem disk = stalled.fileSystem();
        final List<Log> stuck = IntStream.range(0, 20)
                .mapToObj(i -> open("stuck" + i, disk, FLUSHING))
                .toList();
        try {
            isStalling.set(true);
            stuck.forEach(log -> log.append(new byte[10]));
            stalled.awaitStall();
            try (Log log = open("healthy", new SystemFileSystem(), COMPACTED)) {
                appendValues(log, 30);
                await("a compaction", () -> log.cleanedOffset() > 0);
            }
        } finally {
            stalled.release();
            stuck.forEach(Log::close);
        }
    }

    @Test
    void shouldMaintainLogsWhileListenersBlock() {
        final CompletableFuture<Void> released = new CompletableFuture<>();
        final AtomicInteger heard = new AtomicInteger();
        final List<Log> failed = IntStream.range(0, 10)
                .mapToObj(i -> runtime.open(directory.resolve("failed" + i), FLUSHING))
                .toList();
        try (Log log = runtime.open(directory.resolve("healthy"), FLUSHING)) {
            for (final Log each : failed) {
                each.onFailure(failure -> {
                    heard.incrementAndGet();
                    released.join();
                });
                each.replica().suspect(new InternalError("injected"));
            }
            await("eight failures", () -> heard.get() >= 8);
            log.append(new byte[10]);
            await("a flush", () -> log.flushedOffset() == 1);
            released.complete(null);
            await("ten failures", () -> heard.get() == 10);
        } finally {
            released.complete(null);
            failed.forEach(Log::close);
        }
    }

    @Test
    void shouldParkAnIdleLogAndWakeAtTheNextAppend() {
        final AtomicLong skippedNs = new AtomicLong();
        final LogStore store = store("idle", new SystemFileSystem(), () -> System.nanoTime() + skippedNs.get());
        try (Log log = StandaloneLogs.open(store, FLUSHING, true)) {
            for (int count = 1; count <= 2; count++) {
                final long end = log.append(new byte[10]) + 1;
                await("a flush", () -> log.flushedOffset() == end);
                skippedNs.addAndGet(TimeUnit.MINUTES.toNanos(1));
                await(
                        "an idle log closes its segment",
                        () -> !log.core().active().isWriting());
            }
            assertEquals(2, log.read(0, 10).size());
        }
    }

    @Test
    void shouldParkManyNewLogsSoon() {
        final AtomicLong nowNs = new AtomicLong();
        try (LogStore store = store("many", new SystemFileSystem(), nowNs::get)) {
            final List<Log> logs = IntStream.range(0, 20)
                    .mapToObj(i -> store.openShared("log" + i, Unflushed.CONFIG))
                    .toList();
            logs.forEach(log -> log.append(new byte[10]));
            store.maintain();
            nowNs.set(TimeUnit.SECONDS.toNanos(5));
            await(
                    "an idle log closes its segment",
                    () -> logs.stream().anyMatch(log -> !log.core().active().isWriting()));
        }
    }

    @Test
    void shouldCompactManyLogsAtOnce() throws InterruptedException {
        final List<Log> logs = IntStream.range(0, 20)
                .mapToObj(i -> runtime.open(directory.resolve("log" + i), COMPACTED))
                .toList();
        try {
            logs.forEach(log -> appendValues(log, 30));
            final List<Thread> callers =
                    logs.stream().limit(12).map(log -> new Thread(log::compact)).toList();
            callers.forEach(Thread::start);
            for (final Thread caller : callers) {
                caller.join();
            }
            logs.stream()
                    .limit(12)
                    .forEach(log -> assertEquals(5, log.read(0, 100).size()));
            await("all compactions", () -> logs.stream().allMatch(log -> log.cleanedOffset() > 0));
        } finally {
            logs.forEach(Log::close);
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {1 << 20, 1 << 30})
    void shouldCompactALogThatIsOnlyOpenBriefly(int segmentBytes) {
        final LogConfig config = Unflushed.builder()
                .segmentBytes(segmentBytes)
                .cleanupPolicy(CleanupPolicy.COMPACT)
                .build();
        for (int i = 0; i < 20; i++) {
            try (Log log = runtime.open(directory, config)) {
                assertTrue(log.sizeBytes() < 12 << 20, "sizeBytes=" + log.sizeBytes());
                appendValues(log, 100);
            }
        }
    }

    @Test
    void shouldKeepNamedLogsAndTheirPositionsInOneDirectory() {
        try (LogStore store = runtime.openStore(directory)) {
            final Log orders = store.openShared("orders", FLUSHING);
            final Log mails = store.openShared("mails", FLUSHING);
            assertThrows(IllegalStateException.class, () -> store.openShared("orders", FLUSHING));
            assertThrows(IllegalArgumentException.class, () -> store.openShared("../orders", FLUSHING));
            appendValues(orders, 3);
            CompletableFuture.runAsync(() -> appendValues(orders, 2)).join();
            appendValues(mails, 1);
            await("both flushes", () -> orders.flushedOffset() == 5 && mails.flushedOffset() == 1);
            orders.positions().commit("relay", 4);
            mails.positions().commit("relay", 1);
            mails.close();
            assertEquals(5, orders.append(new byte[1]));
        }
        try (LogStore store = LogStore.open(directory, LogStoreConfig.defaults())) {
            assertEquals(
                    Map.of("relay", 4L),
                    store.openShared("orders", FLUSHING).positions().all());
            assertEquals(
                    Map.of("relay", 1L),
                    store.openShared("mails", FLUSHING).positions().all());
            final TopicPartition mails = new TopicPartition("mails", 0);
            assertTrue(store.delete(mails, store.topicIdOf(mails).orElseThrow()));
            assertEquals(
                    Map.of(), store.openShared("mails", FLUSHING).positions().all());
        }
        assertEquals(List.of(), Log.verify(directory).problems());
    }

    @Test
    void shouldReleaseItsClassLoaderAfterTheLastClose() throws Exception {
        final WeakReference<ClassLoader> loader = useInOwnLoader();
        await("the class loader is collected", () -> {
            System.gc();
            return loader.get() == null;
        });
    }

    private WeakReference<ClassLoader> useInOwnLoader() throws Exception {
        final URL[] jars = Stream.of(Log.class, NanoClock.class)
                .map(type -> type.getProtectionDomain().getCodeSource().getLocation())
                .toArray(URL[]::new);
        try (URLClassLoader loader = new URLClassLoader(jars, ClassLoader.getPlatformClassLoader())) {
            final Class<?> type = loader.loadClass(Log.class.getName());
            try (AutoCloseable log =
                    (AutoCloseable) type.getMethod("open", Path.class).invoke(null, directory)) {
                assertEquals(0L, type.getMethod("append", byte[].class).invoke(log, (Object) new byte[100_000]));
            }
            return new WeakReference<>(loader);
        }
    }

    @ParameterizedTest
    @EnumSource
    void shouldKeepNoBufferForTheLargestRecordOfEachLog(LogDurability durability) {
        final LongSupplier direct = () -> ManagementFactory.getPlatformMXBeans(BufferPoolMXBean.class).stream()
                .filter(pool -> pool.getName().equals("direct"))
                .mapToLong(BufferPoolMXBean::getMemoryUsed)
                .sum();
        try (LogStore store = runtime.openStore(directory)) {
            final long before = direct.getAsLong();
            for (int i = 0; i < 20; i++) {
                store.openShared(
                                "log" + i,
                                Unflushed.builder().durability(durability).build())
                        .append(new byte[900_000]);
            }
            assertTrue(direct.getAsLong() - before < 8 << 20, "bytes=" + (direct.getAsLong() - before));
        }
    }
}
