package io.tidemark.log;

import static io.tidemark.testing.TestDeadline.await;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.io.fake.FaultyFileSystem;
import io.tidemark.log.io.fake.FaultyFileSystem.Call;
import io.tidemark.log.thread.InjectedError;
import io.tidemark.testing.MemoryDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.agrona.concurrent.SystemEpochClock;
import org.agrona.concurrent.SystemNanoClock;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** After an Error on any thread, a log either continues or has failed visibly, and keeps its flushed records. */
@Timeout(value = 300, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class InjectedErrorTest {
    private static final int RECORDS = 60;
    private static final int KEYS = 7;
    private static final List<Call> CALLS =
            List.of(Call.OPEN, Call.WRITE, Call.FORCE, Call.RENAME, Call.DELETE, Call.SYNC_DIRECTORY, Call.TRUNCATE);

    @TempDir(factory = MemoryDisk.class)
    Path directory;

    private final FaultyFileSystem disk = new FaultyFileSystem();
    private final InjectedError injected = new InjectedError();

    static LongStream seeds() {
        final Long seed = Long.getLong("log.errors.seed");
        return seed == null
                ? LongStream.range(0, Long.getLong("log.errors.seeds", Boolean.getBoolean("tidemark.long") ? 1000 : 24))
                : LongStream.of(seed);
    }

    private Log open(CleanupPolicy policy) throws Exception {
        final LogConfig config = Unflushed.builder()
                .segmentBytes(4096)
                .batchBytesMax(4096)
                .retentionBytes(policy.deletes() ? 8192 : LogConfig.UNLIMITED)
                .flushRecords(5)
                .flushInterval(Duration.ofMillis(1))
                .cleanupPolicy(policy)
                .build();
        final LogStoreConfig storeConfig = LogStoreConfig.builder()
                .checkpointInterval(Duration.ZERO)
                .retentionInterval(Duration.ZERO)
                .build();
        return injected.call(() -> StandaloneLogs.open(
                LogStore.open(directory, storeConfig, disk, SystemEpochClock.INSTANCE, SystemNanoClock.INSTANCE),
                config,
                true));
    }

    private static byte[] key(long offset) {
        return new byte[] {(byte) (offset % KEYS)};
    }

    private static byte[] value(long offset) {
        return ByteBuffer.allocate(500).putLong(offset).array();
    }

    @ParameterizedTest
    @MethodSource("seeds")
    @Tag("slow")
    void shouldContinueOrFailAfterAnErrorAtAnyStep(long seed) throws Exception {
        System.out.println("replay with -Dlog.errors.seed=" + seed);
        final Random random = new Random(seed * 7919);
        final CleanupPolicy policy = random.nextBoolean() ? CleanupPolicy.DELETE : CleanupPolicy.COMPACT;
        final Error error = random.nextInt(3) > 0 ? new OutOfMemoryError("injected") : new LinkageError("injected");
        final Log log = open(policy);
        final CompletableFuture<StorageException> heard = new CompletableFuture<>();
        log.onFailure(heard::complete);
        final FutureTask<Long> reader = startReader(log);

        final int step = 1 + random.nextInt(8);
        final String method = List.of("runCycle", "runFlushes", "writeRecords").get((int) (seed % 3));
        if (seed % 12 == 0) {
            injected.arm("maintenance", step, error, 2);
            await("the error", injected::hasThrown);
        } else {
            final Call call = CALLS.get(random.nextInt(CALLS.size()));
            // The second one may hit the handler of the first.
            for (int i = 0; i < 2; i++) {
                disk.failNth(call, file -> isWithin(method), step, error);
            }
        }
        writeRecords(log, policy);
        await(
                "a failure, or a flush and retention",
                () -> log.isFailed() || (log.flushedOffset() == RECORDS && hasOnlyRetainedFiles(log, policy)));
        disk.heal();

        if (log.isFailed()) {
            assertTrue(heard.get().getMessage().contains("log has failed"));
            assertThrows(StorageException.class, () -> log.append(key(0), value(0)));
            assertTrue(assertThrows(ExecutionException.class, reader::get).getCause() instanceof StorageException);
        }
        final long flushed = log.flushedOffset();
        try {
            log.close();
        } catch (final StorageException e) {
            assertTrue(log.isFailed(), e::toString);
        }
        assertThrows(ExecutionException.class, reader::get);
        assertIntact(flushed);
    }

    private static boolean isWithin(String method) {
        return StackWalker.getInstance()
                .walk(frames -> frames.anyMatch(frame -> frame.getMethodName().equals(method)));
    }

    /** Follows the log until it throws. */
    private static FutureTask<Long> startReader(Log log) {
        final LogTail tail = log.tail(0).flushedOnly();
        final FutureTask<Long> reader = new FutureTask<>(() -> {
            try (tail) {
                while (true) {
                    try {
                        final LogRecord record = tail.next(Duration.ofDays(1)).orElseThrow();
                        assertArrayEquals(value(record.offset()), record.value());
                    } catch (final OffsetOutOfRangeException deleted) {
                        tail.seek(log.logStartOffset());
                    }
                }
            }
        });
        new Thread(reader, "reader").start();
        return reader;
    }

    private void writeRecords(Log log, CleanupPolicy policy) {
        while (log.logEndOffset() < RECORDS && !log.isFailed()) {
            final long offset = log.logEndOffset();
            try {
                assertEquals(offset, log.append(key(offset), value(offset)));
                if (offset % 20 == 19) {
                    log.positions().commit("reader", offset);
                } else if (offset % 20 == 9) {
                    await("a failure or a flush", () -> log.isFailed() || log.flushedOffset() > offset - 5);
                } else if (offset == RECORDS / 2 && policy.compacts()) {
                    log.compact();
                }
            } catch (final OutOfMemoryError | LinkageError e) {
                assertEquals("injected", e.getMessage());
            } catch (final StorageException e) {
                assertTrue(log.isFailed(), e::toString);
            }
        }
    }

    private boolean hasOnlyRetainedFiles(Log log, CleanupPolicy policy) {
        try (Stream<Path> files = Files.list(directory.resolve("log-0"))) {
            return !policy.deletes()
                    || (log.sizeBytes() < 3 * 4096
                            && files.filter(file -> file.toString().matches(".*\\.log(\\.deleted)?"))
                                            .count()
                                    <= 4);
        } catch (final IOException e) {
            throw new AssertionError(e);
        }
    }

    private void assertIntact(long flushed) {
        // Without maintenance, so that retention cannot move the log start during the read.
        try (Log log = Log.openSingleWriter(directory, Unflushed.CONFIG)) {
            assertTrue(log.logEndOffset() >= flushed);
            final Map<Long, Long> latest = new HashMap<>();
            for (final LogRecord record : log.read(log.logStartOffset(), RECORDS)) {
                assertArrayEquals(value(record.offset()), record.value());
                latest.put(record.offset() % KEYS, record.offset());
            }
            for (long offset = Math.max(0, log.logEndOffset() - KEYS); offset < log.logEndOffset(); offset++) {
                assertEquals(offset, latest.get(offset % KEYS));
            }
        }
    }

    @Test
    void shouldCatchUpWhenMemoryIsBack() throws Exception {
        try (Log log = open(CleanupPolicy.DELETE)) {
            for (final Call call : CALLS) {
                disk.failAll(
                        call, file -> Thread.currentThread().getName().startsWith("tidemark"), new OutOfMemoryError());
            }
            for (int i = 0; i < RECORDS; i++) {
                log.append(key(i), value(i));
            }
            await("repeated errors", () -> disk.failures() > 5);
            disk.heal();

            await(
                    "a flush and retention",
                    () -> log.flushedOffset() == RECORDS && hasOnlyRetainedFiles(log, CleanupPolicy.DELETE));
            assertFalse(log.isFailed());
        }
        assertIntact(RECORDS);
    }

    @Test
    void shouldLetAListenerCloseTheLogAfterAnErrorInMaintenance() throws Exception {
        final Log log = open(CleanupPolicy.DELETE);
        final Error error = new LinkageError("injected");
        final CompletableFuture<Throwable> closed = new CompletableFuture<>();
        log.onFailure(failure -> {
            throw new IllegalStateException("an earlier listener is broken");
        });
        log.onFailure(failure -> {
            log.close();
            closed.complete(failure.getCause().getCause());
        });

        injected.arm("maintenance", 1, error, 2);

        assertSame(error, closed.get());
        assertThrows(IllegalStateException.class, () -> log.onFailure(failure -> {}));
        log.close();
        assertIntact(0);
    }

    @Test
    void shouldCallALateListenerOnceFromMaintain() {
        try (Log log = Log.openSingleWriter(directory, Unflushed.CONFIG)) {
            final AtomicInteger calls = new AtomicInteger();
            log.replica().suspect(new InternalError("injected"));
            log.onFailure(failure -> calls.incrementAndGet());

            log.maintain();
            log.maintain();

            assertEquals(1, calls.get());
        }
    }

    @Test
    @Tag("slow")
    void shouldReleaseTheDirectoryAfterAnErrorAtAnyStepOfClose() throws Exception {
        for (int step = 1; !disk.isFaultPending(); step++) {
            final Log log = StandaloneLogs.open(
                    LogStore.open(
                            directory,
                            LogStoreConfig.defaults(),
                            disk,
                            SystemEpochClock.INSTANCE,
                            SystemNanoClock.INSTANCE),
                    Unflushed.builder().segmentBytes(1 << 20).build(),
                    false);
            final long offset = log.logEndOffset();
            log.append(key(offset), value(offset));
            log.flush();
            disk.failAt(step, new OutOfMemoryError("injected"));
            try {
                log.close();
            } catch (final StorageException | OutOfMemoryError e) {
                assertFalse(disk.isFaultPending(), e::toString);
            }
            assertIntact(offset + 1);
        }
    }
}
