package io.tidemark.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.StalledFileSystem;
import io.tidemark.log.io.SystemFileSystem;
import io.tidemark.log.store.StoreBudgets;
import io.tidemark.testing.MemoryDisk;
import io.tidemark.testing.TestDeadline;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.agrona.concurrent.SystemEpochClock;
import org.agrona.concurrent.SystemNanoClock;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** A log is flushed while other logs of its disk or store are blocked in an fsync, a callback or a compaction. */
@Tag("slow")
class IndependentFlushesTest {
    /** More than the threads for one kind of ordinary job. */
    private static final int BLOCKED_LOGS = 12;

    private static final LogStoreConfig STORE =
            LogStoreConfig.builder().flushBytes(100_000).build();

    /** What makes the runtime flush a log. */
    enum Trigger {
        FUTURE,
        INTERVAL,
        RECORDS,
        BYTES,
        ROLL;

        LogConfig config() {
            return switch (this) {
                case FUTURE, BYTES -> Unflushed.CONFIG;
                case INTERVAL ->
                    Unflushed.builder().flushInterval(Duration.ofMillis(1)).build();
                case RECORDS -> Unflushed.builder().flushRecords(2).build();
                case ROLL ->
                    Unflushed.builder().segmentBytes(4096).batchBytesMax(4096).build();
            };
        }

        /** Appends records, and returns the offset of one that must then be flushed. */
        long pull(Log log) {
            final long offset = log.append(new byte[this == BYTES ? 100_000 : 3_000]);
            if (this == FUTURE) {
                final var unused = log.whenDurable(offset);
            } else if (this == RECORDS || this == ROLL) {
                log.append(new byte[3_000]);
            }
            return offset;
        }
    }

    @TempDir(factory = MemoryDisk.class)
    Path directory;

    private final LogRuntime runtime = new LogRuntime(STORE);
    private final List<LogStore> stores = new ArrayList<>();
    private final Set<Path> blocked = ConcurrentHashMap.newKeySet();
    private volatile Predicate<String> blocks = file -> false;
    private final StalledFileSystem stalled =
            new StalledFileSystem(new SystemFileSystem(), StalledFileSystem.Call.FORCE, this::isBlocked);
    private final FileSystem disk = stalled.fileSystem();

    private boolean isBlocked(Path file) {
        final boolean isBlocked = blocks.test(file.toString());
        if (isBlocked) {
            blocked.add(file.getParent());
        }
        return isBlocked;
    }

    @AfterEach
    void close() {
        stalled.release();
        stores.forEach(LogStore::close);
    }

    private Log open(String name, LogConfig config, boolean isInOneStore) {
        if (stores.isEmpty() || !isInOneStore) {
            stores.add(LogStore.open(
                    directory.resolve("store" + stores.size()),
                    STORE,
                    new LogStore.Host(
                            disk,
                            SystemEpochClock.INSTANCE,
                            SystemNanoClock.INSTANCE,
                            runtime,
                            new StoreBudgets(STORE))));
        }
        return stores.get(stores.size() - 1).openShared(name, config);
    }

    private static void requireFlushes(Log log, Trigger trigger) {
        // The first flush may precede the cycle that blocks.
        for (int i = 0; i < 2; i++) {
            final long offset = trigger.pull(log);
            TestDeadline.await("a flush by " + trigger, () -> log.flushedOffset() > offset);
        }
    }

    private static long threads() {
        return Thread.getAllStackTraces().keySet().stream()
                .filter(thread -> thread.getName().equals("tidemark-log-maintenance"))
                .count();
    }

    @ParameterizedTest
    @CsvSource({
        "FUTURE,true",
        "INTERVAL,true",
        "RECORDS,true",
        "BYTES,true",
        "ROLL,true",
        "INTERVAL,false",
        "ROLL,false"
    })
    void shouldFlushWhileOtherLogsAreInAnFsync(Trigger trigger, boolean isInOneStore) {
        final List<Log> stuck = IntStream.range(0, BLOCKED_LOGS)
                .mapToObj(i -> open("stuck" + i, trigger.config(), isInOneStore))
                .toList();
        final Log healthy = open("healthy", trigger.config(), isInOneStore);
        blocks = file -> file.contains("stuck") && file.endsWith(".log");
        stuck.forEach(trigger::pull);
        TestDeadline.await("all fsyncs at once", () -> blocked.size() == BLOCKED_LOGS);

        requireFlushes(healthy, trigger);

        stuck.forEach(log -> assertEquals(0, log.flushedOffset()));
        stalled.release();
        TestDeadline.await("the blocked flushes", () -> stuck.stream().allMatch(log -> log.flushedOffset() > 0));
    }

    @ParameterizedTest
    @EnumSource
    void shouldFlushWhileAnotherLogOfTheStoreIsCompacted(Trigger trigger) throws InterruptedException {
        final Log compacted = open(
                "compacted",
                Unflushed.builder().cleanupPolicy(CleanupPolicy.COMPACT).build(),
                true);
        final Log healthy = open("healthy", trigger.config(), true);
        compacted.append(new byte[1], new byte[1]);
        compacted.append(new byte[1], new byte[1]);
        blocks = file -> file.endsWith(".cleaned.tmp");
        final CompletableFuture<Void> compaction = CompletableFuture.runAsync(compacted::compact);
        stalled.awaitStall();

        requireFlushes(healthy, trigger);

        assertFalse(compaction.isDone());
        stalled.release();
        compaction.join();
    }

    @Test
    void shouldCompleteFuturesWhileCallbacksBlockAndThenEndTheThreads() {
        final long before = threads();
        final CompletableFuture<Void> released = new CompletableFuture<>();
        final Set<Log> called = ConcurrentHashMap.newKeySet();
        final Log healthy = open("healthy", Unflushed.CONFIG, true);
        final List<Log> stuck = IntStream.range(0, BLOCKED_LOGS)
                .mapToObj(i -> open("stuck" + i, Unflushed.CONFIG, true))
                .toList();
        // Otherwise a future could be complete already, and its callback would block this thread.
        blocks = file -> file.endsWith(".log");
        try {
            for (final Log log : stuck) {
                final var unused = log.whenDurable(log.append(new byte[1])).thenRun(() -> {
                    called.add(log);
                    released.join();
                });
            }
            stalled.release();
            TestDeadline.await("all callbacks at once", () -> called.size() == BLOCKED_LOGS);
            final CompletableFuture<Void> future = healthy.whenDurable(healthy.append(new byte[1]));
            TestDeadline.await("the future", future::isDone);
        } finally {
            released.complete(null);
        }
        TestDeadline.await("the end of idle threads", () -> threads() <= before + 2);
    }
}
