package io.tidemark.log;

import static io.tidemark.testing.TestDeadline.await;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.checkpoint.TruncationHistory;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.ForwardingFileSystem;
import io.tidemark.log.io.StalledFileSystem;
import io.tidemark.log.io.SystemFileSystem;
import io.tidemark.log.io.fake.FaultyFileSystem;
import io.tidemark.log.layout.LogFile;
import io.tidemark.log.readonly.DirectoryReader;
import io.tidemark.testing.MemoryDisk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The cases that {@link ReaderModelTest} cannot reach: races, waiting, memory and replaced files. */
@Tag("windows")
class ReaderSafetyTest {
    private static final LogConfig SMALL =
            Unflushed.builder().segmentBytes(1024).batchBytesMax(1024).build();

    @TempDir(factory = MemoryDisk.class)
    Path root;

    private static void append(Log log, int count) {
        for (int i = 0; i < count; i++) {
            final BatchBuilder batch = new BatchBuilder(1024);
            final long offset = log.logEndOffset();
            batch.append(1000 + offset, new byte[] {(byte) (offset % 2 == 0 ? offset : -1)}, new byte[100]);
            log.append(batch);
        }
    }

    private Log open(FileSystem disk, LogConfig config) {
        return StandaloneLogs.open(
                LogStore.open(root, LogStoreConfig.defaults(), disk, () -> 0, () -> 0), config, false);
    }

    /** Runs an action once, before the next call that names a summary. */
    private static FileSystem beforeSummary(FileSystem below, AtomicReference<Callable<?>> action) {
        return new ForwardingFileSystem(below) {
            @Override
            protected Path translate(Path path) {
                if (path.toString().endsWith(".summary")) {
                    assertDoesNotThrow(action.getAndSet(() -> null)::call);
                }
                return path;
            }
        };
    }

    @ParameterizedTest
    @ValueSource(strings = {"compaction", "truncation", "deletion"})
    void shouldFindATimestampWhileSegmentsAreReplaced(String change) throws Exception {
        final LogConfig config =
                SMALL.toBuilder().cleanupPolicy(CleanupPolicy.COMPACT).build();
        try (Log log = open(new SystemFileSystem(), config)) {
            append(log, 40);
        }
        final StalledFileSystem stalled = new StalledFileSystem(
                new SystemFileSystem(),
                StalledFileSystem.Call.CREATE,
                path -> path.endsWith("00000000000000000000.log"));
        final AtomicReference<Callable<?>> action = new AtomicReference<>(() -> null);
        try (Log log = open(beforeSummary(stalled.fileSystem(), action), config)) {
            final FutureTask<Long> compaction = new FutureTask<>(log::compact);
            action.set(() -> switch (change) {
                case "truncation" -> log.truncateTo(3);
                case "deletion" -> log.deleteRecordsBefore(12);
                default -> {
                    new Thread(compaction).start();
                    stalled.awaitStall();
                    yield 0;
                }
            });
            try {
                assertEquals(change.equals("deletion") ? 12 : 2, log.offsetForTimestamp(1002));
            } finally {
                stalled.release();
            }
            if (change.equals("compaction")) {
                assertEquals(40, compaction.get());
            }
        }
    }

    @Test
    void shouldReportAMissingSegmentToEveryKindOfRead() throws IOException {
        final LogStore store = LogStore.open(root, LogStoreConfig.defaults());
        append(StandaloneLogs.open(store, SMALL, false), 20);
        store.abandon();
        Files.delete(root.resolve("log-0/00000000000000000005.log"));
        try (Log log = open(new SystemFileSystem(), SMALL)) {
            final String message = assertThrows(CorruptLogException.class, () -> log.read(0, 100))
                    .getMessage();
            assertTrue(message.contains("fromOffset=5, nextOffset=10"), message);
            assertThrows(CorruptLogException.class, () -> log.forEachBatch(0, 20, batch -> {}));
            assertThrows(CorruptLogException.class, () -> log.offsetForTimestamp(1007));
            assertEquals(12, log.offsetForTimestamp(1012));
            assertEquals(10, log.read(10, 100).size());
        }
    }

    @Test
    void shouldReportATruncationDuringAWalkOverBatches() {
        try (Log log = open(new SystemFileSystem(), SMALL)) {
            append(log, 20);
            final BatchHandler handler = batch -> {
                if (batch.baseOffset() == 4) {
                    log.truncateTo(2);
                    append(log, 20);
                }
            };
            assertThrows(OffsetOutOfRangeException.class, () -> log.forEachBatch(0, 20, handler));
        }
    }

    @Test
    void shouldRejectAnOffsetFromAClosedTailOnceAfterATruncation() throws InterruptedException {
        try (Log log = open(new SystemFileSystem(), SMALL)) {
            append(log, 10);
            try (LogTail tail = log.positions().tail("mailer")) {
                assertEquals(10, tail.poll(record -> {}, 100, Duration.ZERO));
            }
            log.truncateTo(5);
            append(log, 10);
            assertThrows(OffsetOutOfRangeException.class, () -> log.positions().commit("mailer", 10));
            log.positions().commit("mailer", 15);
            assertEquals(OptionalLong.of(15), log.positions().committed("mailer"));
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldWakeAFlushedTail(boolean byMaintenance) throws Exception {
        try (Log log = Log.openShared(root, SMALL.toBuilder().flushRecords(2).build());
                LogTail tail = log.tail(0).flushedOnly()) {
            append(log, 1);
            assertEquals(Optional.empty(), tail.next(Duration.ZERO));
            final FutureTask<Optional<LogRecord>> next = new FutureTask<>(() -> tail.next(LogConfig.FOREVER));
            final Thread thread = new Thread(next);
            thread.start();
            await("the tail waits", () -> !thread.isAlive() || thread.getState() == Thread.State.TIMED_WAITING);
            if (byMaintenance) {
                append(log, 1);
            } else {
                log.flush();
            }
            assertEquals(0, next.get().orElseThrow().offset());
        }
    }

    @Test
    void shouldDeliverFlushedRecordsAfterACrashAndToAnotherProcess() throws Exception {
        final LogStore store = LogStore.open(root, LogStoreConfig.defaults());
        final Log crashed = StandaloneLogs.open(store, SMALL, false);
        append(crashed, 3);
        crashed.flush();
        store.abandon();
        try (ReadOnlyLog reader = Log.openReadOnly(root);
                ReadOnlyTail other = reader.tail(0).flushedOnly()) {
            try (Log log = open(new SystemFileSystem(), SMALL);
                    LogTail tail = log.tail(0).flushedOnly()) {
                append(log, 1);
                assertEquals(3, tail.poll(record -> {}, 100, Duration.ZERO));
                assertEquals(3, other.poll(record -> {}, 100, Duration.ZERO));
            }
            assertEquals(1, other.poll(record -> {}, 100, Duration.ZERO));
        }
    }

    @Test
    void shouldReportALogThatWasCreatedAgain() throws Exception {
        final Path data = root.resolve("data");
        try (Log log = Unflushed.open(data)) {
            append(log, 3);
        }
        try (ReadOnlyLog reader = Log.openReadOnly(data);
                ReadOnlyTail tail = reader.tail(0)) {
            assertEquals(3, tail.poll(record -> {}, 100, Duration.ZERO));
            Files.move(data, root.resolve("old"));
            try (Log log = Unflushed.open(data);
                    ReadOnlyLog again = Log.openReadOnly(data)) {
                append(log, 6);
                assertThrows(StorageException.class, () -> tail.next(Duration.ZERO));
                assertThrows(StorageException.class, () -> again.resume(tail.bookmark()));
                assertThrows(IllegalArgumentException.class, () -> again.resume("3"));
            }
        }
    }

    @Test
    void shouldAssumeATruncationIfTheHistoryIsCorrupt() throws Exception {
        try (Log log = open(new SystemFileSystem(), SMALL);
                ReadOnlyLog reader = Log.openReadOnly(root);
                ReadOnlyTail tail = reader.tail(3)) {
            append(log, 10);
            Files.writeString(root.resolve("log-0").resolve(LogFile.TRUNCATIONS.text()), "version=1\n");
            log.truncateTo(8);
            assertThrows(OffsetOutOfRangeException.class, () -> tail.next(Duration.ZERO));
            assertEquals(5, reader.read(3, 100).size());
        }
    }

    @Test
    void shouldForgetNoTruncationAtTheSizeLimit() {
        TruncationHistory history = TruncationHistory.EMPTY;
        for (int end = 1; end <= 1000; end++) {
            history = history.with(end);
        }
        assertEquals(2, history.lowestEndSince(1));
        history = history.with(1001);
        assertEquals(1, history.lowestEndSince(0));
        assertEquals(1, history.lowestEndSince(1));
        assertEquals(3, history.lowestEndSince(2));
    }

    @Test
    void shouldRarelyListTheDirectory() throws InterruptedException {
        final FaultyFileSystem disk = new FaultyFileSystem();
        try (Log log = open(new SystemFileSystem(), SMALL);
                ReadOnlyLog reader = new ReadOnlyLog(disk, root, () -> 0);
                ReadOnlyTail tail = reader.tail(0)) {
            append(log, 200);
            assertEquals(200, tail.poll(record -> {}, 1000, Duration.ZERO));
            for (int i = 0; i < 200; i++) {
                assertEquals(Optional.empty(), tail.next(Duration.ZERO));
            }
            assertTrue(disk.calls(FaultyFileSystem.Call.LIST) < 10);
            append(log, 20);
            assertEquals(20, tail.poll(record -> {}, 1000, Duration.ZERO));
        }
    }

    @Test
    void shouldSeeAppendsAndRollsWithTheIdleCheck() {
        try (Log log = open(new SystemFileSystem(), SMALL)) {
            final DirectoryReader reader = new DirectoryReader(new SystemFileSystem(), root, log.partition());
            for (long end = 0; end < 12; end++) {
                assertEquals(0, reader.read(end, false).capacity());
                assertTrue(reader.seemsIdleAt(end), "end=" + end);
                append(log, 1);
                assertFalse(reader.seemsIdleAt(end), "end=" + end);
            }
        }
    }

    @Test
    @Tag("slow")
    void shouldSkipNothingAndCopyABoundedAmountInASmallHeap() throws IOException, InterruptedException {
        try (ForkedJvm jvm = ForkedJvm.start(root, SmallHeapMain.class, List.of(root + "/data"))) {
            jvm.awaitSuccess();
        }
    }

    /** Reads 320 MiB of records in a heap of 256 MiB. */
    static final class SmallHeapMain {
        private static final int RECORDS = 40;

        private SmallHeapMain() {}

        public static void main(String[] args) throws Exception {
            final BatchBuilder batch = new BatchBuilder(9 << 20).compression(Compression.ZSTD);
            batch.append(0, null, new byte[8 << 20]);
            try (Log log = Unflushed.open(Path.of(args[0]));
                    LogTail tail = log.tail(0);
                    ReadOnlyLog reader = Log.openReadOnly(Path.of(args[0]));
                    ReadOnlyTail other = reader.tail(0)) {
                for (int i = 0; i < RECORDS; i++) {
                    log.append(batch);
                }
                assertTrue(log.read(0, RECORDS).size() < RECORDS);
                assertTrue(reader.read(0, RECORDS).size() < RECORDS);
                readAll(() -> tail.next(Duration.ZERO));
                readAll(() -> other.next(Duration.ZERO));
            }
        }

        private static void readAll(Callable<Optional<LogRecord>> next) throws Exception {
            final List<LogRecord> kept = new ArrayList<>(RECORDS);
            int failures = 0;
            int expected = 0;
            while (expected < RECORDS) {
                try {
                    kept.add(next.call().orElseThrow());
                    assertEquals(expected++, kept.get(kept.size() - 1).offset());
                } catch (final OutOfMemoryError e) {
                    kept.clear();
                    failures++;
                }
            }
            assertTrue(failures > 0);
        }
    }
}
