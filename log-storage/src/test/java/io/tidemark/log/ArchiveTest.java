package io.tidemark.log;

import static io.tidemark.log.Archives.DOWN;
import static io.tidemark.log.Archives.EAGER;
import static io.tidemark.log.Archives.WAIT;
import static io.tidemark.log.Archives.append;
import static io.tidemark.log.Archives.assertFails;
import static io.tidemark.log.Archives.assertRecord;
import static io.tidemark.log.Archives.assertRecords;
import static io.tidemark.log.Archives.await;
import static io.tidemark.log.Archives.dataKeys;
import static io.tidemark.log.Archives.small;
import static io.tidemark.log.Archives.spill;
import static io.tidemark.log.Archives.tiered;
import static io.tidemark.log.Archives.timeOf;
import static io.tidemark.log.Archives.value;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.io.DirectoryObjectStore;
import io.tidemark.log.io.SystemFileSystem;
import io.tidemark.log.io.fake.MemoryObjectStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A log with an archive, while the store is healthy. */
@Tag("slow")
class ArchiveTest {
    @TempDir
    Path directory;

    private final MemoryObjectStore store = new MemoryObjectStore();

    private Log open(LogConfig.Builder config) {
        return Log.openShared(directory.resolve("log"), config.build(), EAGER);
    }

    private RemoteSummary describe() {
        try (RemoteLog remote = RemoteLog.open(store)) {
            return remote.describe();
        }
    }

    @Test
    void shouldReadBatchesAndFindTimesWithoutALog() throws InterruptedException {
        try (Log log = open(Unflushed.builder().remote(store));
                RemoteLog remote = RemoteLog.open(store)) {
            append(log, 4);
            log.upload(Archives.WAIT);
            final List<Long> bases = new ArrayList<>();

            remote.forEachBatch(7, 17, batch -> bases.add(batch.baseOffset()));
            remote.forEachBatch(19, Long.MAX_VALUE, batch -> bases.add(batch.baseOffset()));

            assertEquals(List.of(5L, 10L, 15L), bases);
            assertEquals(8, remote.offsetForTimestamp(Archives.timeOf(7) + 1));
            assertEquals(Log.NO_OFFSET, remote.offsetForTimestamp(Archives.timeOf(20)));
            assertTrue(log.remoteStatus().isHealthy());
        }
    }

    @Test
    void shouldPassItsMessagesToAListener() {
        final Queue<String> messages = new ConcurrentLinkedQueue<>();
        try (Log log = open(Unflushed.builder().remote(store));
                RemoteLog remote = RemoteLog.open(store)) {
            log.onRemoteMessage((level, message) -> messages.add(level + " " + message));
            remote.restore(directory.resolve("other"));
            append(log, 1);

            assertThrows(WriterFencedException.class, () -> log.upload(Archives.WAIT));

            await(() -> messages.toString().contains("ERROR the log may not write to its archive"));
        }
    }

    @Test
    void shouldUploadAnExistingLogAndThenItsActiveSegmentWithinTheInterval() {
        try (Log log = open(Unflushed.builder())) {
            append(log, 3);
        }
        try (Log log = open(Unflushed.builder().remote(store).uploadInterval(Duration.ofMillis(10)))) {
            await(() -> describe().endOffset() == 15);
            append(log, 1);
            log.positions().commit("mail", 18);
            await(() -> describe().positions().equals(Map.of("mail", 18L)));
            await(() -> log.remoteStatus().lagOffsets() == 0);
            assertEquals(20, log.remoteStatus().remoteEndOffset());
        }
    }

    @Test
    void shouldRememberADirectoryAndUploadAtClose() {
        final String archive = directory.resolve("archive").toString();
        open(Unflushed.builder().remote(archive)).close();
        try (Log log = Unflushed.open(directory.resolve("log"))) {
            assertEquals(archive, log.config().remote().location());
            append(log, 2);
        }
        assertEquals(10, Log.restore(archive, directory.resolve("new")).endOffset());
    }

    @ParameterizedTest
    @ValueSource(longs = {0, 8_192, 256 << 20})
    void shouldReadAcrossTheBoundaryInEveryWay(long cacheBytes) throws Exception {
        try (Log log = open(tiered(store).remoteCacheBytes(cacheBytes))) {
            spill(log, 300);
            assertRecords(log, 0, 1_500);
            final ReverseCursor cursor = log.cursorBefore(1_500);
            for (long offset = 1_499; offset >= 0; offset--) {
                assertRecord(offset, cursor.previous().orElseThrow());
            }
            assertTrue(cursor.previous().isEmpty());
            for (long offset = 0; offset < 1_500; offset += 37) {
                assertRecord(offset, log.read(offset, 1).get(0));
                assertEquals(offset, log.offsetForTimestamp(timeOf(offset) - 9));
                assertEquals(offset, log.offsetOfMaxTimestamp(offset + 1));
            }
            assertEquals(Log.NO_OFFSET, log.offsetForTimestamp(timeOf(1_500)));
            final long[] batches = {0};
            log.forEachBatch(0, 1_500, batch -> batches[0]++);
            assertEquals(300, batches[0]);
            try (LogSlice slice = new LogSlice();
                    LogTail tail = log.positions().tail("new").inPlace()) {
                assertFalse(log.read(7, 1 << 20, 9, slice));
                assertTrue(log.read(7, 1 << 20, 16, slice));
                assertEquals(List.of(5L, 15L), List.of(slice.baseOffset(), slice.nextOffset()));
                assertRecord(0, tail.next(WAIT).orElseThrow());
            }
            final Path cache = directory.resolve("log/log-0/tidemark.cache");
            try (Stream<Path> files = Files.exists(cache) ? Files.list(cache) : Stream.empty()) {
                assertTrue(files.mapToLong(file -> file.toFile().length()).sum() <= cacheBytes);
            }
        }
        assertFalse(Files.exists(directory.resolve("log/log-0/tidemark.cache")));
    }

    @Test
    void shouldFindTimesThatAreOutOfOrderAndNotBelowTheLogStart() throws Exception {
        try (Log log = open(tiered(store))) {
            final BatchBuilder batch = new BatchBuilder(1_024);
            for (final long time : new long[] {900_000, 5, 800_000, 7}) {
                batch.append(time, null, value(0));
            }
            log.append(batch);
            spill(log, 100);
            assertEquals(900_000, log.maxTimestamp());
            assertEquals(0, log.offsetOfMaxTimestamp(Long.MAX_VALUE));
            log.deleteRecordsBefore(1);
            assertEquals(2, log.offsetOfMaxTimestamp(Long.MAX_VALUE));
            assertEquals(2, log.offsetForTimestamp(6));
            assertEquals(1, log.offsetForTimestamp(0));
        }
    }

    @Test
    void shouldReadABatchThatIsTooLargeForTheHeapCopy() throws Exception {
        final byte[] large = new byte[5 << 20];
        new Random(1).nextBytes(large);
        try (Log log = open(Unflushed.builder().remote(store).batchBytesMax(6 << 20))) {
            log.append(large);
        }
        try (RemoteLog remote = RemoteLog.open(store)) {
            remote.restore(directory.resolve("new"));
        }
        try (Log log = Log.openShared(
                directory.resolve("new"), Unflushed.builder().remote(store).build())) {
            assertArrayEquals(large, log.read(0, 1).get(0).value());
        }
    }

    @Test
    void shouldServeAReaderInAnotherProcess() throws Exception {
        final DirectoryObjectStore archive = new DirectoryObjectStore(directory.resolve("archive"));
        try (Log log = open(tiered(archive));
                ReadOnlyLog reader = Log.openReadOnly(directory.resolve("log"))) {
            spill(log, 100);
            log.deleteRecordsBefore(3);
            assertEquals(3, reader.logStartOffset());
            final List<LogRecord> records = reader.read(3, 1_000);
            assertEquals(497, records.size());
            records.forEach(record -> assertRecord(record.offset(), record));
            assertRecord(9, reader.cursorBefore(10).previous().orElseThrow());
            assertEquals(
                    3,
                    assertThrows(OffsetOutOfRangeException.class, () -> reader.read(2, 1))
                            .logStartOffset());
        }
    }

    @Test
    void shouldApplyTotalRetentionToTheArchive() throws Exception {
        try (Log log =
                open(small(store).retentionBytes(100_000).localRetentionBytes(0).remoteGracePeriod(Duration.ZERO))) {
            for (int i = 0; i < 10; i++) {
                spill(log, 30);
            }
            final long start = log.logStartOffset();
            assertRecords(log, start, 1_500);
            assertTrue(describe().sizeBytes() >= 100_000 && describe().sizeBytes() < 170_000, describe()::toString);
            assertEquals(
                    start,
                    assertThrows(OffsetOutOfRangeException.class, () -> log.read(0, 1))
                            .logStartOffset());
            await(() -> Long.parseLong(dataKeys(store).get(0).substring(8, 28)) > start);
        }
    }

    @Test
    void shouldAgeRecordsByMonotonicTimeOnly() throws Exception {
        final TestTime time = new TestTime();
        try (LogStore logs =
                LogStore.open(directory, EAGER, new SystemFileSystem(), time.epochClock(), time.nanoClock())) {
            final Log log = logs.openShared(
                    "a", small(store).retentionAge(Duration.ofHours(1)).build());
            append(log, 1);
            log.upload(WAIT);
            time.jump(Duration.ofDays(400));
            time.pass(Duration.ofMinutes(59));
            append(log, 1);
            log.upload(WAIT);
            assertEquals(0, describe().startOffset());
            time.pass(Duration.ofMinutes(2));
            log.upload(WAIT);
            assertEquals(5, describe().startOffset());
        }
    }

    @Test
    void shouldDeleteRecordsFromBothPlacesAlsoBeforeTheirUpload() throws Exception {
        try (Log log = open(tiered(store).remoteGracePeriod(Duration.ZERO))) {
            spill(log, 100);
            store.use(DOWN);
            assertEquals(12, log.deleteRecordsBefore(12));
        }
        try (Log log = open(tiered(store))) {
            assertEquals(12, log.logStartOffset());
            append(log, 4);
            log.deleteRecordsBefore(507);
            store.use(MemoryObjectStore.HEALTHY);
            log.upload(WAIT);
            assertEquals(507, describe().startOffset());
            await(() -> dataKeys(store).size() == 1);
            spill(log, 100);
            log.replica().scheduleDeleteBefore(509);
            await(() -> log.logStartOffset() == 509);
            assertRecords(log, 509, 1_020);
        }
    }

    @Test
    void shouldTruncateOnlyRecordsThatAreNotUploaded() throws Exception {
        try (Log log = open(Unflushed.builder().remote(store))) {
            append(log, 2);
            log.upload(WAIT);
            append(log, 2);
            assertFails(IllegalStateException.class, "lowest=10", () -> log.truncateTo(9));
            assertFails(IllegalStateException.class, "deleteRecordsBefore", () -> log.truncateFullyAndStartAt(99));
            assertEquals(10, log.truncateTo(10));
            append(log, 1);
            assertEquals(15, log.upload(WAIT));
        }
    }

    @Test
    void shouldKeepManyObjectsInPages() throws Exception {
        final TestTime time = new TestTime();
        try (LogStore logs =
                LogStore.open(directory, EAGER, new SystemFileSystem(), time.epochClock(), time.nanoClock())) {
            final Log log = logs.openShared("a", tiered(store).build());
            for (int i = 0; i < 200; i++) {
                // Objects of different days are not merged.
                time.pass(Duration.ofDays(1));
                append(log, 1);
                log.upload(WAIT);
            }
            await(() -> logs.maintain() >= 0 && log.remoteStatus().localStartOffset() > 900);
            assertTrue(
                    new String(store.objects().get("manifest"), UTF_8).lines().count() < 150);
            assertRecords(log, 0, 1_000);
            log.deleteRecordsBefore(400);
            log.upload(WAIT);
            time.pass(Duration.ofDays(2));
            log.upload(WAIT);
            await(() -> dataKeys(store).size() == 120);
            assertRecords(log, 400, 1_000);
        }
    }

    @Test
    void shouldMoveToACopyOfTheArchiveButNotToAnEmptyLocation() throws Exception {
        try (Log log = open(tiered(store))) {
            spill(log, 100);
        }
        final MemoryObjectStore other = new MemoryObjectStore();
        assertFails(IllegalArgumentException.class, "copy the archive", () -> open(tiered(other)));
        other.objects().putAll(store.objects());
        other.objects().remove(dataKeys(store).get(0));
        assertFails(CorruptLogException.class, "is missing", () -> open(tiered(other)));
        other.objects().putAll(store.objects());
        store.use(DOWN);
        try (Log log = open(tiered(other))) {
            spill(log, 20);
            assertRecords(log, 0, 600);
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "s3://id:hunter2@bucket/a",
                "s3://id:hunter2/x@bucket/a",
                "s3://bucket/a?secretKey=hunter2",
                "s3://bucket/a?endpoint=http://id:hunter2%40host",
                "s3://bucket/a b?x=hunter2",
                "",
                "~/hunter2",
                "/a\nhunter2"
            })
    void shouldRejectALocationWithoutRepeatingIt(String location) {
        final Exception thrown = assertFails(
                IllegalArgumentException.class,
                "invalid remote location",
                () -> Unflushed.builder().remote(location));
        assertFalse(thrown.toString().contains("hunter2"));
        assertNull(thrown.getCause());
    }

    @Test
    void shouldRejectSettingsThatCannotWork() throws Exception {
        final Class<IllegalArgumentException> invalid = IllegalArgumentException.class;
        assertFails(invalid, "need an archive", () -> open(Unflushed.builder().localRetentionBytes(1)));
        assertFails(
                invalid, "tidemark-remote-s3", () -> open(Unflushed.builder().remote("s3://bucket/a")));
        assertFails(invalid, "outside", () -> open(Unflushed.builder().remote(directory + "/log/archive")));
        assertFails(invalid, "no object store", () -> open(Unflushed.builder().remote("mine:orders")));
        assertFails(invalid, "wholly local", () -> open(tiered(store).cleanupPolicy(CleanupPolicy.COMPACT)));
        try (Log log = open(Unflushed.builder())) {
            assertFails(IllegalStateException.class, "no archive", log::remoteStatus);
        }
        try (Log log = open(tiered(store))) {
            spill(log, 100);
        }
        final LogConfig.Builder compacted =
                small(store).cleanupPolicy(CleanupPolicy.COMPACT).localRetentionBytes(LogConfig.UNLIMITED);
        assertFails(invalid, "cannot be compacted", () -> open(compacted));
        try (LogStore logs = LogStore.open(directory.resolve("log"), EAGER)) {
            final TopicPartition name = new TopicPartition("log", 0);
            final UUID id = logs.topicIdOf(name).orElseThrow();
            assertFails(invalid, "standalone", () -> logs.openLog(name, id, Unflushed.CONFIG));
            logs.openShared("b", Unflushed.CONFIG);
            assertFails(
                    invalid,
                    "open log",
                    () -> logs.reconfigure(
                            new TopicPartition("b", 0), small(store).build()));
        }
    }
}
