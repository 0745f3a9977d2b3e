package io.tidemark.log;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.archive.remote.Home;
import io.tidemark.log.archive.remote.RemoteFile;
import io.tidemark.log.backup.Backups;
import io.tidemark.log.io.CountingFileSystem;
import io.tidemark.log.io.StalledFileSystem;
import io.tidemark.log.io.SystemFileSystem;
import io.tidemark.log.io.fake.FaultyFileSystem;
import io.tidemark.testing.MemoryDisk;
import io.tidemark.testing.TestDeadline;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What a backup holds, which targets it rejects, and that the advice of each error leads to a working log. */
@Tag("slow")
class BackupTest {
    static final LogConfig SMALL =
            Unflushed.builder().segmentBytes(4096).batchBytesMax(4096).build();

    @TempDir(factory = MemoryDisk.class)
    Path root;

    private Path source;
    private Path backup;

    @BeforeEach
    void choosePaths() {
        source = root.resolve("source");
        backup = root.resolve("backups/first");
    }

    /** Appends records of about 500 bytes, whose text has their offset. */
    static void append(Log log, String tag, int count) {
        for (int i = 0; i < count; i++) {
            log.append("<%s%d>%s"
                    .formatted(tag, log.logEndOffset(), ".".repeat(420))
                    .getBytes(ISO_8859_1));
        }
    }

    static List<String> records(Log log) {
        final List<String> records = new ArrayList<>();
        for (long offset = log.logStartOffset(); offset < log.logEndOffset(); ) {
            final List<LogRecord> read = log.read(offset, 1_000);
            read.forEach(record ->
                    records.add(record.offset() + " " + text(record.key().orElse(null)) + " "
                            + text(record.hasValue() ? record.value() : null).replace(".", "")));
            offset = read.isEmpty()
                    ? log.logEndOffset()
                    : read.get(read.size() - 1).offset() + 1;
        }
        return records;
    }

    private static String text(byte[] bytes) {
        return bytes == null ? "null" : new String(bytes, ISO_8859_1);
    }

    /** Copies a directory with its modification times, and returns the copy. */
    static Path copy(Path from, Path to) {
        try (Stream<Path> files = Files.walk(from)) {
            for (final Path file : files.toList()) {
                Files.copy(file, to.resolve(from.relativize(file)), StandardCopyOption.COPY_ATTRIBUTES);
            }
            return to;
        } catch (final IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    static void delete(Path directory) throws IOException {
        try (Stream<Path> files = Files.walk(directory)) {
            for (final Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(file);
            }
        }
    }

    private static Map<Path, String> contentOf(Path directory) throws IOException {
        final Map<Path, String> content = new TreeMap<>();
        try (Stream<Path> files = Files.walk(directory)) {
            for (final Path file : files.filter(Files::isRegularFile).toList()) {
                // Closing the lock file would release its lock.
                content.put(file, file.endsWith(".lock") ? "" : Files.readString(file, ISO_8859_1));
            }
        }
        return content;
    }

    private Log restored(Path directory) {
        assertEquals(List.of(), Log.verify(directory).problems());
        return Log.open(copy(directory, root.resolve(UUID.randomUUID().toString())));
    }

    private void assertHolds(List<String> expected, Path directory) {
        try (Log log = restored(directory)) {
            assertEquals(expected, records(log));
            assertEquals(0, log.recoveryReport().lostOffsets());
        }
    }

    private static void assertRejected(Class<? extends Exception> type, String text, Executable call) {
        final String message = assertThrows(type, call).getMessage();
        assertTrue(message.contains(text), message);
    }

    /** The target stays as it is, and an empty directory works. */
    private void assertTargetRejected(Log log, Path target, String text) throws IOException {
        final Map<Path, String> before = contentOf(target);
        assertRejected(IllegalArgumentException.class, text, () -> log.backup(target));
        assertEquals(before, contentOf(target));
        final Path empty = Files.createTempDirectory(root, "empty");
        log.backup(empty);
        assertHolds(records(log), empty);
    }

    private static void corrupt(Path directory, String text) throws IOException {
        for (final Map.Entry<Path, String> file : contentOf(directory).entrySet()) {
            if (file.getValue().contains(text)) {
                Files.writeString(file.getKey(), file.getValue().replace(text, "?" + text.substring(1)), ISO_8859_1);
            }
        }
    }

    @Test
    void shouldHoldTheRecordsPositionsSettingsStartAndAges() throws IOException {
        final LogConfig config =
                SMALL.toBuilder().retentionAge(Duration.ofDays(99)).build();
        try (Log log = Log.openSingleWriter(source, config)) {
            append(log, "a", 30);
            log.deleteRecordsBefore(11);
            log.positions().commit("relay", 17);

            final BackupReport report = log.backup(backup);

            assertEquals(
                    new BackupReport(log.partition(), 11, 30, log.sizeBytes(), log.sizeBytes(), Optional.empty(), 11),
                    report);
            assertEquals(30, log.flushedOffset());
            final String segment = "log-0/00000000000000000016.log";
            assertEquals(
                    Files.getLastModifiedTime(source.resolve(segment)).toMillis(),
                    Files.getLastModifiedTime(backup.resolve(segment)).toMillis());
            try (Log copy = restored(backup);
                    ReadOnlyLog reader = Log.openReadOnly(backup)) {
                assertEquals(records(log), records(copy));
                assertEquals(Map.of("relay", 17L), copy.positions().all());
                assertEquals(Duration.ofDays(99), copy.config().retentionAge());
                assertEquals(List.of(11L, 30L), List.of(reader.logStartOffset(), reader.logEndOffset()));
                assertEquals(30, copy.append(new byte[1]));
            }
        }
    }

    @Test
    void shouldCopyOnlyWhatIsNewAndRemoveOnlyItsOwnStaleFiles() throws IOException {
        try (Log log = Unflushed.open(source)) {
            assertEquals(0, log.backup(backup).endOffset());
        }
        assertHolds(List.of(), backup);
        final Path note = Files.writeString(backup.resolve("log-0/notes.tmp"), "mine");
        try (Log log = Log.openSingleWriter(source, SMALL)) {
            for (final int count : new int[] {3, 2, 0, 3, 1, 40, 0}) {
                final long before = log.sizeBytes();
                append(log, "a", count);
                assertEquals(log.sizeBytes() - before, log.backup(backup).copiedBytes());
                assertHolds(records(log), backup);
            }
            log.positions().commit("relay", 1);
            log.backup(backup);
            log.positions().delete("relay");
            log.deleteRecordsBefore(20);
            assertEquals(0, log.backup(backup).copiedBytes());
            assertFalse(Files.exists(backup.resolve("log-0/00000000000000000000.log")));
            try (Log copy = restored(backup)) {
                assertEquals(records(log), records(copy));
                assertEquals(Map.of(), copy.positions().all());
            }
            log.deleteRecordsBefore(log.logEndOffset());
            log.backup(backup);
            try (Log copy = restored(backup)) {
                assertEquals(List.of(49L, 49L), List.of(copy.logStartOffset(), copy.logEndOffset()));
            }
        }
        assertEquals("mine", Files.readString(note));
    }

    @Test
    void shouldReadLittleOfALargeUnchangedLog() {
        final FaultyFileSystem disk = new FaultyFileSystem();
        try (Log log = Log.openSingleWriter(
                source, Unflushed.builder().segmentBytes(4 << 20).build())) {
            for (int i = 0; i < 70; i++) {
                log.append(new byte[100_000]);
            }
            log.backup(backup);
            log.append(new byte[10]);
            assertEquals(71, Backups.of(disk, source, backup).get(0).endOffset());
            assertTrue(disk.readBytes() < 1 << 20, "readBytes=" + disk.readBytes());
        }
    }

    // The new records have the offsets and the sizes of the old ones.
    @ParameterizedTest
    @ValueSource(ints = {0, 8, 11, 17})
    void shouldFollowATruncation(int offset) {
        try (Log log = Log.openSingleWriter(source, SMALL)) {
            append(log, "a", 20);
            log.positions().commit("relay", 20);
            log.backup(backup);
            log.truncateTo(offset);
            append(log, "b", 20 - offset);
            log.backup(backup);
            assertHolds(records(log), backup);
            log.truncateTo(offset);
            log.backup(backup);
            try (Log copy = restored(backup)) {
                assertEquals(records(log), records(copy));
                assertEquals(Map.of("relay", (long) offset), copy.positions().all());
            }
        }
    }

    @Test
    void shouldCopyALogInTheMiddleOfATruncation() throws InterruptedException {
        final StalledFileSystem stalled = new StalledFileSystem(
                new SystemFileSystem(),
                StalledFileSystem.Call.CREATE,
                file -> file.equals(source.resolve("log-0/tidemark.truncations")));
        try (LogStore store = LogStore.open(
                source, LogStoreConfig.defaults(), stalled.fileSystem(), System::currentTimeMillis, System::nanoTime)) {
            final Log log = store.openShared("log", SMALL);
            append(log, "a", 20);
            log.positions().commit("relay", 20);
            log.backup(backup);
            final CompletableFuture<Long> truncation = CompletableFuture.supplyAsync(() -> log.truncateTo(11));
            try {
                stalled.awaitStall();
                assertEquals(11, Log.backup(source, backup).get(0).endOffset());
            } finally {
                stalled.release();
                truncation.join();
            }
            try (Log copy = restored(backup)) {
                assertEquals(records(log), records(copy));
                assertEquals(Map.of("relay", 11L), copy.positions().all());
            }
        }
    }

    @Test
    void shouldKeepTheProducersWhoseRecordsWereDeleted() {
        try (Log log = Log.openSingleWriter(source, SMALL)) {
            append(log, "a", 3);
            log.replica().producers().scheduleSnapshot(3, table -> table.onBatch(7, (short) 0, 0, 0, 1, 0));
            log.deleteRecordsBefore(1);
            log.backup(backup);
        }
        try (Log copy = restored(backup)) {
            final List<Long> producers = new ArrayList<>();
            assertEquals(3, copy.replica().producers().replay((ProducerBatches)
                    (id, epoch, sequence, base, next, time) -> producers.add(id)));
            assertEquals(List.of(7L), producers);
        }
    }

    @Test
    void shouldNotBlockAppendsOrACloseAndRejectASecondBackup() throws InterruptedException {
        final StalledFileSystem stalled = new StalledFileSystem(
                new SystemFileSystem(),
                StalledFileSystem.Call.WRITE,
                file -> file.toString().endsWith(".log.tmp") && file.startsWith(backup));
        final CompletableFuture<BackupReport> first;
        final List<String> before;
        try (LogStore store = LogStore.open(
                source, LogStoreConfig.defaults(), stalled.fileSystem(), System::currentTimeMillis, System::nanoTime)) {
            final Log log = store.openShared("log", SMALL);
            append(log, "a", 20);
            before = records(log);
            first = CompletableFuture.supplyAsync(() -> log.backup(backup));
            stalled.awaitStall();
            append(log, "a", 20);
            log.deleteRecordsBefore(30);
            log.flush();
            assertRejected(StorageException.class, "another backup is writing it", () -> Log.backup(source, backup));
            log.close();
            assertThrows(IllegalStateException.class, () -> log.backup(backup));
        } finally {
            stalled.release();
        }
        assertEquals(0, first.join().startOffset());
        try (Log copy = restored(backup)) {
            assertEquals(before, records(copy).subList(0, 20));
        }
        assertEquals(40, Log.backup(source, backup).get(0).endOffset());
    }

    @Test
    void shouldRejectTargetsThatAreNotItsBackup() throws IOException {
        try (Log log = Log.openSingleWriter(source, SMALL)) {
            append(log, "a", 3);
            log.backup(root.resolve("settled"));
            assertTargetRejected(log, source, "must be outside");
            assertTargetRejected(log, source.resolve("log-0"), "must be outside");
            assertTargetRejected(log, Files.createSymbolicLink(root.resolve("link"), source), "must be outside");
            assertRejected(IllegalArgumentException.class, "must be outside", () -> log.backup(root.resolve("link/a")));
            assertFalse(Files.exists(source.resolve("a")));

            final Path photos = Files.createDirectory(root.resolve("photos"));
            final Path photo = Files.writeString(photos.resolve("cat.jpg"), "cat");
            assertTargetRejected(log, photos, "neither an empty directory nor a backup");
            assertTargetRejected(log, photo, "neither an empty directory nor a backup");

            try (Log other = Log.openSingleWriter(root.resolve("other"), SMALL)) {
                append(other, "b", 1);
                other.backup(backup);
                assertTargetRejected(log, root.resolve("other"), "neither an empty directory nor a backup");
                assertRejected(IllegalArgumentException.class, "cp -a", () -> log.backup(root.resolve("other/a-0")));
            }
            assertTargetRejected(log, backup, "the backup of another log");
            assertRejected(IllegalArgumentException.class, "neither", () -> Log.backup(backup, root.resolve("other")));
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldUpdateABackupThatWasOpenedUnlessItsRecordsWereChanged(boolean truncates) throws IOException {
        try (Log log = Log.openSingleWriter(source, SMALL)) {
            append(log, "a", 11);
            log.backup(backup);
            try (Log opened = Unflushed.open(backup)) {
                assertEquals(records(log), records(opened));
                opened.positions().commit("drill", 5);
                opened.deleteRecordsBefore(9);
                assertRejected(StorageException.class, "open as a log", () -> log.backup(backup));
            }
            append(log, "a", 2);
            log.backup(backup);
            assertHolds(records(log), backup);

            try (Log opened = Unflushed.open(backup)) {
                assertEquals(Map.of(), opened.positions().all());
                opened.truncateTo(truncates ? 12 : 13);
                append(opened, "b", 1);
            }
            assertTargetRejected(log, backup, "appended to or truncated");
        }
    }

    // The record is in a closed segment, in the continuation of the backup's last one, or in the active one.
    @ParameterizedTest
    @ValueSource(ints = {6, 10, 18})
    void shouldKeepTheBackupOfALogWhoseNewRecordsAreCorrupt(int offset) throws IOException {
        final List<String> before;
        try (Log log = Log.openSingleWriter(source, SMALL)) {
            append(log, "a", 5);
            log.backup(backup);
            before = records(log);
            append(log, "a", 15);
        }
        corrupt(source, "<a" + offset + ">");

        assertRejected(CorruptLogException.class, "offset=" + offset, () -> Log.backup(source, backup));

        assertHolds(before, backup);
        Log.salvage(source);
        try (Log log = Log.open(source)) {
            assertEquals(20, log.backup(backup).endOffset());
            try (Log copy = Log.open(backup)) {
                assertEquals(records(log), records(copy));
            }
        }
    }

    @Test
    void shouldKeepRecordsThatTheLogHasLostToCorruption() throws IOException {
        final List<String> before;
        try (Log log = Log.openSingleWriter(source, SMALL)) {
            append(log, "a", 20);
            log.backup(backup);
            before = records(log);
        }
        corrupt(source, "<a3>");
        assertThrows(CorruptLogException.class, () -> Log.backup(source, backup));
        Log.salvage(source);

        assertRejected(StorageException.class, "salvage has lost records", () -> Log.backup(source, backup));

        assertHolds(before, backup);
        final Path next = root.resolve("next");
        assertEquals(20, Log.backup(source, next).get(0).endOffset());
        assertEquals(0, Log.backup(source, next).get(0).copiedBytes());
    }

    @ParameterizedTest
    @ValueSource(strings = {"00000000000000000000.log", "00000000000000000008.log", "00000000000000000016.log"})
    void shouldKeepTheBackupOfALogThatHasLostAFile(String name) throws IOException {
        final List<String> before;
        try (Log log = Log.openSingleWriter(source, SMALL)) {
            append(log, "a", 20);
            log.backup(backup);
            before = records(log);
        }
        Files.delete(source.resolve("log-0").resolve(name));

        assertThrows(CorruptLogException.class, () -> Log.backup(source, backup));

        delete(source);
        Log.backup(backup, source);
        try (Log log = Unflushed.open(source)) {
            assertEquals(before, records(log));
            append(log, "a", 1);
            log.backup(backup);
            assertHolds(records(log), backup);
        }
    }

    @Test
    void shouldRejectCorruptSettingsUntilTheyAreSetAgain() throws IOException {
        final LogConfig config =
                SMALL.toBuilder().retentionAge(Duration.ofDays(99)).build();
        try (Log log = Log.openSingleWriter(source, config)) {
            append(log, "a", 1);
        }
        corrupt(source, "retentionAge");
        assertRejected(CorruptLogException.class, "open the log once with its", () -> Log.backup(source, backup));
        assertRejected(StorageException.class, "or the backup", () -> Log.open(backup));
        assertRejected(
                StorageException.class,
                "has not finished",
                () -> Log.openReadOnly(backup).close());

        Log.openSingleWriter(source, config).close();
        Log.backup(source, backup);
        try (Log copy = restored(backup)) {
            assertEquals(Duration.ofDays(99), copy.config().retentionAge());
        }
    }

    @Test
    void shouldRejectALogWithoutATopicIdUntilItIsOpened() throws IOException {
        try (Log log = Log.openSingleWriter(source, SMALL)) {
            append(log, "a", 1);
        }
        corrupt(source, "topic_id");
        assertRejected(StorageException.class, "open the log for writing once", () -> Log.backup(source, backup));
        Log.open(source).close();
        assertEquals(1, Log.backup(source, backup).get(0).endOffset());
    }

    @ParameterizedTest
    @ValueSource(strings = {"00000000000000000000.log", "00000000000000000008.log", "00000000000000000016.log", ""})
    void shouldReplaceWhatWasDeletedFromTheBackup(String name) throws IOException {
        try (Log log = Log.openSingleWriter(source, SMALL)) {
            append(log, "a", 20);
            log.backup(backup);
            delete(backup.resolve("log-0").resolve(name));
            log.backup(backup);
            assertHolds(records(log), backup);
        }
    }

    private LogConfig archived() {
        return SMALL.toBuilder()
                .remote(root.resolve("archive").toString())
                .localRetentionBytes(4096)
                .build();
    }

    @Test
    void shouldLeaveTheArchiveToTheOriginalUntilTheBackupReclaimsIt() throws Exception {
        final LogStoreConfig often =
                LogStoreConfig.builder().retentionInterval(Duration.ZERO).build();
        final List<String> all;
        try (Log log = Log.openShared(source, archived(), often)) {
            append(log, "a", 30);
            log.upload(TestDeadline.DEADLINE);
            TestDeadline.await("local retention", () -> log.core().view().startOffset() > 0);

            final BackupReport report = log.backup(backup);

            assertEquals(Optional.of(root.resolve("archive").toString()), report.archive());
            assertTrue(report.archiveStartOffset() == 0 && report.startOffset() > 0, report::toString);
            try (Log drill = restored(backup)) {
                assertEquals(records(log), records(drill));
                drill.deleteRecordsBefore(30);
                assertThrows(WriterFencedException.class, () -> drill.upload(TestDeadline.DEADLINE));
            }
            append(log, "a", 5);
            assertEquals(35, log.upload(TestDeadline.DEADLINE));
            all = records(log);
            assertEquals(35, all.size());
        }
        delete(source);
        Log.backup(backup, source);
        try (Log twin = Unflushed.open(source)) {
            assertRejected(WriterFencedException.class, "remote reclaim", () -> twin.upload(TestDeadline.DEADLINE));
        }
        ArchiveAdmin.of(source).reclaim();
        try (Log log = Unflushed.open(source)) {
            assertEquals(all, records(log));
            append(log, "a", 1);
            assertEquals(36, log.upload(TestDeadline.DEADLINE));
            assertEquals(36, log.backup(backup).endOffset());
        }
    }

    @Test
    void shouldNotLetACopyOfARunningLogPassForClosedAfterABackup() throws Exception {
        final LogStore killed = LogStore.open(source, LogStoreConfig.defaults());
        final Log log = killed.openShared("log", archived());
        append(log, "a", 3);
        log.upload(TestDeadline.DEADLINE);
        log.backup(backup);
        killed.abandon();
        final Path copy = copy(source, root.resolve("copy"));
        Files.move(source, root.resolve("unseen"));
        try (Log twin = Log.open(copy)) {
            assertRejected(WriterFencedException.class, "remote reclaim", () -> twin.upload(TestDeadline.DEADLINE));
        }
    }

    // Release 0.4 does not record where the owner is. A copy of a closed log could pass for one that was moved.
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldNeverLetABackupElsewhereClaimTheArchive(boolean isFromEarlierRelease) throws Exception {
        try (Log log = Log.openShared(source, archived())) {
            append(log, "a", 3);
        }
        if (isFromEarlierRelease) {
            final RemoteFile file = RemoteFile.read(new SystemFileSystem(), source.resolve("log-0"));
            file.with(Home.UNKNOWN, file.standing()).write(new SystemFileSystem(), source.resolve("log-0"));
        }
        Log.backup(source, backup);
        final Path unseen = Files.move(source, root.resolve("unseen"));
        final Map<Path, String> archive = contentOf(root.resolve("archive"));
        try (Log drill = Unflushed.open(backup)) {
            assertEquals(3, records(drill).size());
            assertThrows(WriterFencedException.class, () -> drill.upload(TestDeadline.DEADLINE));
        }
        assertEquals(archive, contentOf(root.resolve("archive")));
        Files.move(unseen, source);
        corrupt(source, "deletedBelow");
        assertRejected(CorruptLogException.class, "open the log once while", () -> Log.backup(source, backup));
        try (Log log = Unflushed.open(source)) {
            append(log, "a", 1);
            assertEquals(4, log.upload(TestDeadline.DEADLINE));
            assertEquals(4, log.backup(backup).endOffset());
        }
    }

    @Test
    void shouldRejectAnOlderCopyOfTheLog() {
        try (Log log = Log.openSingleWriter(source, SMALL)) {
            append(log, "a", 3);
        }
        final Path older = copy(source, root.resolve("older"));
        try (Log log = Log.openSingleWriter(source, SMALL)) {
            append(log, "a", 3);
            log.backup(backup);
            assertRejected(StorageException.class, "older than its backup", () -> Log.backup(older, backup));
            assertHolds(records(log), backup);
        }
        assertEquals(3, Log.backup(older, root.resolve("next")).get(0).endOffset());
    }

    @ParameterizedTest
    @CsvSource({"live copy,0", "live copy,30", "closed copy,30", "older live copy,0", "older live copy,30"})
    void shouldKeepRecordsThatTheLogHasLostAtItsEnd(String how, int appended) throws IOException {
        final Path older = root.resolve("older");
        try (Log log = Log.openSingleWriter(source, SMALL)) {
            append(log, "a", 10);
            log.flush();
            copy(source, root.resolve("running"));
        }
        copy(how.equals("closed copy") ? source : root.resolve("running"), older);
        final List<String> all;
        try (Log log = Log.openSingleWriter(source, SMALL)) {
            append(log, "a", 10);
            log.backup(backup);
            all = records(log);
            if (how.equals("live copy")) {
                Files.write(
                        older.resolve("log-0/tidemark.bounds"),
                        Files.readAllBytes(source.resolve("log-0/tidemark.bounds")));
            }
        }
        try (Log log = Log.openSingleWriter(older, SMALL)) {
            assertEquals(how.equals("live copy") ? 10 : 0, log.recoveryReport().lostOffsets());
            append(log, "b", appended);
            assertRejected(StorageException.class, "has lost records that the backup has", () -> log.backup(backup));
            assertHolds(all, backup);
            log.backup(root.resolve("next"));
            assertHolds(records(log), root.resolve("next"));
        }
    }

    // A run that is interrupted after it has copied a log leaves the previous meta.properties.
    @Test
    void shouldNotFollowATruncationAgainAfterAnInterruptedRun() throws IOException {
        final Path older = root.resolve("older");
        try (Log log = Log.openSingleWriter(source, SMALL)) {
            append(log, "a", 3);
            log.backup(backup);
            log.truncateTo(1);
            append(log, "b", 3);
        }
        copy(source, older);
        final String meta = Files.readString(backup.resolve("meta.properties"));
        try (Log log = Log.openSingleWriter(source, SMALL)) {
            append(log, "b", 2);
            log.backup(backup);
            Files.writeString(backup.resolve("meta.properties"), meta);

            assertRejected(StorageException.class, "older than its backup", () -> Log.backup(older, backup));
            assertHolds(records(log), backup);
            assertEquals(6, log.backup(backup).endOffset());
        }
    }

    // The recoveries of both directories have the same generation, and compaction leaves no batch to compare.
    @Test
    void shouldTellACompactedLogFromItsOlderCopyAfterACrash() {
        final LogConfig config =
                SMALL.toBuilder().cleanupPolicy(CleanupPolicy.COMPACT).build();
        final Path older = root.resolve("older");
        final LogStore killed = LogStore.open(source, LogStoreConfig.defaults());
        final Log before = killed.openShared("log", config);
        overwrite(before, 2);
        before.flush();
        copy(source, older);
        overwrite(before, 2);
        killed.abandon();

        try (Log log = Log.openSingleWriter(source, config);
                Log restored = Log.openSingleWriter(older, config)) {
            overwrite(log, 2);
            log.backup(backup);
            overwrite(restored, 8);
            restored.compact();
            assertRejected(StorageException.class, "has lost records", () -> restored.backup(backup));
            assertHolds(records(log), backup);

            overwrite(log, 4);
            log.compact();
            log.backup(backup);
            assertHolds(records(log), backup);
        }
    }

    private static void overwrite(Log log, int count) {
        for (int i = 0; i < count; i++) {
            log.append(new byte[1], new byte[1]);
        }
    }

    @Test
    void shouldKeepRecordsThatARestoredLogHasReplacedAndCompacted() {
        final LogConfig compacted =
                SMALL.toBuilder().cleanupPolicy(CleanupPolicy.COMPACT).build();
        final Path older = root.resolve("older");
        final List<String> all;
        try (Log log = Log.openSingleWriter(source, compacted)) {
            log.append(new byte[1], new byte[400]);
            log.backup(older);
            log.append(new byte[2], new byte[400]);
            log.backup(backup);
            all = records(log);
        }
        try (Log log = Log.openSingleWriter(older, compacted)) {
            for (int i = 0; i < 30; i++) {
                log.append(new byte[3], new byte[400]);
            }
            log.compact();
            assertRejected(StorageException.class, "has lost records that the backup has", () -> log.backup(backup));
        }
        assertHolds(all, backup);
    }

    @Test
    void shouldFollowATruncationOfALogWithoutPositions() {
        try (LogStore store = LogStore.open(source, LogStoreConfig.defaults())) {
            final Log log = store.openLog(new TopicPartition("log", 0), new UUID(1, 1), SMALL);
            append(log, "a", 10);
            log.backup(backup);
            log.truncateTo(4);
            append(log, "b", 10);
            log.backup(backup);
            assertHolds(records(log), backup);
        }
    }

    @Test
    void shouldFollowATruncationThatACrashHasFollowed() {
        final LogStore killed = LogStore.open(source, LogStoreConfig.defaults());
        final Log before = killed.openShared("log", SMALL);
        append(before, "a", 10);
        before.backup(backup);
        before.truncateTo(4);
        killed.abandon();
        try (Log log = Unflushed.open(source)) {
            append(log, "b", 10);
            log.backup(backup);
            assertHolds(records(log), backup);
        }
    }

    @Test
    void shouldBackUpOneOrAllNamedLogsDespiteACorruptOne() throws IOException {
        try (LogStore store = LogStore.open(source, LogStoreConfig.defaults())) {
            for (final String name : List.of("mails", "node.id", "orders")) {
                final Log log = store.openShared(name, SMALL);
                append(log, name, 10);
                log.deleteRecordsBefore(1);
                log.positions().commit("relay", name.length());
                if (name.equals("orders")) {
                    assertEquals(log.partition(), log.backup(backup).log());
                    append(log, name, 1);
                }
            }
        }
        assertEquals(1, Log.backup(source.resolve("node.id-0"), backup).size());
        corrupt(source, "<mails5>");
        assertThrows(CorruptLogException.class, () -> Log.backup(source, backup));
        try (LogStore store = LogStore.open(backup, LogStoreConfig.defaults())) {
            final Log orders = store.openShared("orders", SMALL);
            assertEquals(List.of(1L, 11L), List.of(orders.logStartOffset(), orders.logEndOffset()));
            assertEquals(Map.of("relay", 6L), orders.positions().all());
            assertEquals(9, records(store.openShared("node.id", SMALL)).size());
        }
        Log.salvage(source);
        assertEquals(3, Log.backup(source, backup).size());
    }

    @Test
    void shouldMakeNoCallsForTheOtherLogsOfAStore() {
        assertEquals(callsToBackUpOneOf(3), callsToBackUpOneOf(30));
    }

    private Map<String, Long> callsToBackUpOneOf(int logs) {
        final Path data = root.resolve("store" + logs);
        final Path target = root.resolve("backup" + logs);
        try (LogStore store = LogStore.open(data, LogStoreConfig.defaults())) {
            for (int i = 0; i < logs; i++) {
                append(store.openShared("log" + i, SMALL), "a", 1);
            }
        }
        Log.backup(data, target);
        final CountingFileSystem counted = new CountingFileSystem();
        Backups.of(counted.fileSystem(), data.resolve("log1-0"), target);
        final Map<String, Long> calls = new TreeMap<>(counted.calls());
        calls.keySet().retainAll(List.of("open", "list", "exists", "isDirectory", "sizeOf"));
        return calls;
    }

    @Test
    void shouldRejectABrokersDirectoryAndOneWithoutALog() {
        try (LogStore store = LogStore.open(source, LogStoreConfig.defaults())) {
            store.replicas().life().bind("cluster", 1);
            final Log log = store.openLog(new TopicPartition("orders", 0), new UUID(1, 1), SMALL);
            assertRejected(IllegalArgumentException.class, "stop the broker", () -> log.backup(backup));
        }
        assertRejected(StorageException.class, "no log to back up", () -> Log.backup(root.resolve("typo"), backup));
        assertFalse(Files.exists(backup));
    }
}
