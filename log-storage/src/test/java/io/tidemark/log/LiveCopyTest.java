package io.tidemark.log;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.io.SystemFileSystem;
import io.tidemark.testing.MemoryDisk;
import io.tidemark.testing.TestSeed;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.logging.Logger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Copies the files of a log in any order and in pieces, while it appends, rolls, commits, compacts, deletes and
 * restarts. The copy must have the latest record of each key. It may be rejected only if a segment was removed or
 * replaced.
 */
@Tag("slow")
@EnabledOnOs(
        value = {OS.LINUX, OS.MAC},
        disabledReason = "a copy is recognized by inodes and ctimes")
class LiveCopyTest {
    private static final int ROUNDS =
            Integer.getInteger("tidemark.copy.rounds", Boolean.getBoolean("tidemark.long") ? 200 : 20);
    private static final int PIECE_BYTES = 512;

    private final TestTime time = new TestTime();
    /** By offset: "key=value", or only the key for a tombstone. */
    private final List<String> appended = new ArrayList<>();

    private final Random random = new Random(TestSeed.get());
    private LogConfig config;
    private Log log;
    private int opened;

    @TempDir(factory = MemoryDisk.class)
    Path root;

    @BeforeEach
    void silence() {
        Logger.getLogger("io.tidemark.log").setUseParentHandlers(false);
    }

    @AfterEach
    void close() {
        Logger.getLogger("io.tidemark.log").setUseParentHandlers(true);
        log.close();
    }

    private void begin(CleanupPolicy policy) {

        config = Unflushed.builder()
                .cleanupPolicy(policy)
                .segmentBytes(2048)
                .batchBytesMax(1024)
                .tombstoneRetention(Duration.ofSeconds(1))
                .build();
        log = open(root.resolve("data"), config);
        append(60);
    }

    private Log open(Path directory, LogConfig settings) {
        final LogStoreConfig store = LogStoreConfig.builder()
                .reserveBytes(0)
                .scrubInterval(Duration.ZERO)
                .build();
        return StandaloneLogs.open(
                LogStore.open(directory, store, new SystemFileSystem(), time.epochClock(), time.nanoClock()),
                settings,
                false);
    }

    private void append(int count) {
        for (int i = 0; i < count; i++) {
            final String key = "key" + random.nextInt(40);
            final String value = random.nextInt(5) == 0 ? null : "v".repeat(random.nextInt(60)) + appended.size();
            append(key, value);
        }
    }

    private void append(String key, String value) {
        final BatchBuilder batch = new BatchBuilder(1024);
        batch.append(0, key.getBytes(UTF_8), value == null ? null : value.getBytes(UTF_8));
        log.replica().append(batch.buffer(), 0, batch.build(-1, (short) -1, -1), 0);
        appended.add(value == null ? key : key + "=" + value);
    }

    private void step(boolean removes) {
        switch (random.nextInt(removes ? 12 : 9)) {
            case 0, 1, 2 -> append(1 + random.nextInt(12));
            case 3, 4 -> log.flush();
            case 5 ->
                log.positions().commit("reader" + random.nextInt(2), between(log.logStartOffset(), log.logEndOffset()));
            case 6 -> {
                time.pass(Duration.ofSeconds(removes ? 70 : 0));
                log.maintain();
            }
            case 7 ->
                log.core()
                        .storedSettings()
                        .reconfigure(config.toBuilder()
                                .retentionBytes((1L << 30) + random.nextInt(1000))
                                .build());
            case 8 -> {
                log.close();
                log = open(root.resolve("data"), config);
            }
            default -> remove();
        }
    }

    private void remove() {
        final CleanupPolicy policy = config.cleanupPolicy();
        if (policy == CleanupPolicy.COMPACT || (policy.compacts() && random.nextBoolean())) {
            time.pass(Duration.ofSeconds(2));
            log.compact();
        } else {
            log.deleteRecordsBefore(
                    between(log.logStartOffset(), Math.max(log.logStartOffset(), log.logEndOffset() - 40)));
        }
    }

    private long between(long from, long to) {
        return from + random.nextLong(to - from + 1);
    }

    @ParameterizedTest
    @EnumSource(names = {"DELETE", "COMPACT", "COMPACT_AND_DELETE"})
    void shouldOpenACopyInARandomOrder(CleanupPolicy policy) throws IOException {
        begin(policy);
        for (int round = 0; round < ROUNDS; round++) {
            append(10);
            remove();
            append(random.nextInt(30));
            step(true);
            final List<Path> files = listing();
            Collections.shuffle(files, random);
            if (round % 3 == 0) {
                // The order of rsync.
                Collections.sort(files);
            }
            final boolean removes = random.nextBoolean();
            final int oneIn = 2 + random.nextInt(12);
            copyAndCheck("round=" + round, files, () -> {
                if (random.nextInt(oneIn) == 0) {
                    step(removes);
                }
            });
        }
        assertTrue(opened > ROUNDS / 3, "opened=" + opened);
    }

    @Test
    void shouldOpenACopyInEveryOrderOfTheFilesThatMustAgree() throws IOException {
        begin(CleanupPolicy.DELETE);
        log.positions().commit("reader0", 1);
        for (int order = 0; order < 24; order++) {
            remove();
            final Path data = root.resolve("data");
            final List<Path> files = listing();
            final List<Path> segments = SmallLog.files(data, ".log");
            final List<Path> left = new ArrayList<>(List.of(
                    segments.get(segments.size() - 1),
                    data.resolve("log-0/tidemark.bounds"),
                    data.resolve("tidemark.positions"),
                    data.resolve("tidemark.recovery-points")));
            files.removeAll(left);
            for (int rest = order; !left.isEmpty(); rest /= left.size() + 1) {
                files.add(left.remove(rest % left.size()));
            }
            copyAndCheck("order=" + order, files, () -> {
                append(1);
                log.positions().commit("reader0", log.logEndOffset());
                time.pass(Duration.ofSeconds(70));
                log.maintain();
            });
        }
        assertEquals(24, opened);
    }

    /** Fills closed segments that compaction changes but cannot merge, because most of their keys are unique. */
    private void beginUnmergeable() {
        begin(CleanupPolicy.COMPACT);
        log.truncateFullyAndStartAt(0);
        appended.clear();
        appendMostlyUnique(120);
        log.compact();
        appendMostlyUnique(120);
        log.flush();
    }

    private void appendMostlyUnique(int count) {
        for (int i = 0; i < count; i++) {
            append(appended.size() % 5 == 0 ? "shared" : "unique" + appended.size(), "v" + appended.size());
        }
    }

    /** Copies the files in the order of their names, as rsync does, and changes the log before the one at an index. */
    private Path copyInOrder(List<Path> files, int index, Runnable change) throws IOException {
        final Path copy = root.resolve("copy");
        copy(files.subList(0, index), copy, () -> {});
        change.run();
        copyFiles(files.subList(index, files.size()), copy, () -> {});
        return copy;
    }

    private List<Path> sortedListing() throws IOException {
        return listing().stream().sorted().toList();
    }

    private int indexOf(List<Path> files, int segment) throws IOException {
        final List<Path> segments = SmallLog.files(root.resolve("data"), ".log");
        return files.indexOf(segments.get(Math.floorMod(segment, segments.size())));
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 4, 7, -1})
    void shouldOpenACopyWithSegmentsFromBeforeAndAfterACompaction(int firstNewSegment) throws IOException {
        beginUnmergeable();
        final List<Path> files = new ArrayList<>(sortedListing());
        if (firstNewSegment == 0) {
            // The bounds file is then older than every segment.
            files.add(0, files.remove(files.indexOf(root.resolve("data/log-0/tidemark.bounds"))));
        }
        final Path copy = copyInOrder(files, indexOf(files, firstNewSegment), log::compact);
        assertEquals(List.of(), Log.verify(copy).problems());
        assertEquals(0, check("mixed", copy, 0, log.logEndOffset()));
    }

    @Test
    void shouldOpenACopyWhoseSegmentsWereAllReadBeforeSeveralCompactions() throws IOException {
        beginUnmergeable();
        final long flushed = log.flushedOffset();
        final List<Path> files = sortedListing();
        final Path copy = copyInOrder(files, indexOf(files, -1) + 1, () -> {
            append("unique1", null);
            appendMostlyUnique(80);
            compactTwice();
        });
        assertTrue(check("older", copy, 0, flushed) > 0);
    }

    @Test
    void shouldOpenACopyThatHasAMergedSegmentAndItsSources() throws IOException {
        begin(CleanupPolicy.COMPACT);
        append(100);
        log.compact();
        append(100);
        log.flush();
        final List<Path> files = new ArrayList<>(sortedListing());
        final Path first = files.remove(indexOf(files, 0));
        final Path cleaner = root.resolve("data/log-0/tidemark.cleaner");
        files.remove(cleaner);
        files.addAll(List.of(first, cleaner));
        final Path copy = copyInOrder(files, files.size() - 2, log::compact);
        assertEquals(0, check("merged", copy, 0, 260));
    }

    // With this seed, only the last batch of the merged segment lies beyond the base of the next file.
    @Test
    void shouldTrustTheEndThatCompactionHasRecorded() throws IOException {
        random.setSeed(17385365674193L);
        shouldOpenACopyThatHasAMergedSegmentAndItsSources();
    }

    private void compactTwice() {
        log.compact();
        time.pass(Duration.ofSeconds(2));
        log.compact();
    }

    @Test
    void shouldRejectACopyThatLacksTheRecordWhichSupersededAKey() throws IOException {
        beginUnmergeable();
        final List<Path> files = sortedListing();
        assertRejected(
                "it was compacted against the offsets from 0 up to", copyInOrder(files, indexOf(files, 0), () -> {
                    appendMostlyUnique(40);
                    append("unique1", "new");
                    appendMostlyUnique(40);
                    log.compact();
                }));
    }

    @Test
    void shouldRejectACopyThatHasAValueWithoutItsTombstone() throws IOException {
        beginUnmergeable();
        append("unique1", null);
        appendMostlyUnique(40);
        log.flush();
        final List<Path> files = sortedListing();
        assertRejected("deleted records may be back", copyInOrder(files, indexOf(files, 1), this::compactTwice));
    }

    @Test
    void shouldRejectACopyThatLacksAMergedSegment() throws IOException {
        begin(CleanupPolicy.COMPACT);
        append(200);
        log.compact();
        append(100);
        log.flush();
        final List<Path> files = sortedListing();
        assertRejected("may have merged or deleted it", copyInOrder(files, indexOf(files, 1), log::compact));
    }

    /** These files cannot show whether the log had grown beyond the copy's end before it was compacted. */
    @Test
    void shouldRejectASegmentThatIsNewerThanTheBoundsFileAndTheCheckpoint() throws IOException {
        beginUnmergeable();
        final List<Path> files = new ArrayList<>(sortedListing());
        Collections.reverse(files);
        assertRejected("does not list it", copyInOrder(files, indexOf(files, -1), log::compact));
    }

    private void assertRejected(String problem, Path copy) throws IOException {
        final String message = assertThrows(CorruptLogException.class, () -> open(copy, Unflushed.CONFIG))
                .getMessage();
        assertTrue(message.contains(problem) && message.contains("tidemark log backup"), message);
        assertTrue(Log.verify(copy).problems().toString().contains(problem));
        Log.salvage(copy);
        open(copy, Unflushed.CONFIG).close();
        Directories.deleteAll(copy);
        log.flush();
        log.backup(copy);
        assertEquals(0, check(problem, copy, log.logStartOffset(), log.logEndOffset()));
        checkRecords("original", log);
    }

    private List<Path> listing() throws IOException {
        final List<Path> files = new ArrayList<>(SmallLog.files(root.resolve("data"), ""));
        // Closing a descriptor of the lock file would release the lock.
        files.removeIf(file -> file.endsWith(".lock") || file.toString().contains("tidemark.reserve"));
        return files;
    }

    private void copyAndCheck(String what, List<Path> files, Runnable meanwhile) throws IOException {
        final long flushed = log.flushedOffset();
        final long start = log.logStartOffset();
        final Map<Path, Object> before = segmentKeys();
        final long cleaned = log.cleanedOffset();
        final Path copy = root.resolve("copy");
        final Path lastSegment = Collections.max(before.keySet());
        copy(files, copy, meanwhile);
        final boolean wasChanged =
                !segmentKeys().entrySet().containsAll(before.entrySet()) || log.cleanedOffset() != cleaned;
        final SalvageReport preview = Log.verify(copy);
        try {
            // Compaction may merge the last listed segment before the copy reaches it. The open reports what it lacks.
            final boolean hasLastSegment =
                    Files.exists(copy.resolve(root.resolve("data").relativize(lastSegment)));
            final long lacking = check(what, copy, start, hasLastSegment ? flushed : 0);
            assertTrue(hasLastSegment || lacking > 0 || check(what, copy, start, flushed) == 0, what);
            assertTrue(lacking == 0 || preview.lostOffsets() > 0, what + preview);
            opened++;
        } catch (final CorruptLogException e) {
            assertTrue(wasChanged, what + ": " + e);
            assertFalse(preview.isIntact(), what);
            for (final String advice : List.of("repeat the copy", "tidemark log backup", "Log.salvage")) {
                assertTrue(e.getMessage().contains(advice), e.getMessage());
            }
            Log.salvage(copy);
            open(copy, Unflushed.CONFIG).close();
            copy(listing(), copy, () -> {});
            assertEquals(0, check(what, copy, log.logStartOffset(), log.flushedOffset()));
        }
    }

    private Map<Path, Object> segmentKeys() throws IOException {
        final Map<Path, Object> keys = new HashMap<>();
        for (final Path file : SmallLog.files(root.resolve("data"), ".log")) {
            keys.put(file, Files.getAttribute(file, "fileKey"));
        }
        return keys;
    }

    private void copy(List<Path> files, Path copy, Runnable meanwhile) throws IOException {
        Directories.deleteAll(copy);
        Files.createDirectories(copy.resolve("log-0"));
        copyFiles(files, copy, meanwhile);
    }

    private void copyFiles(List<Path> files, Path copy, Runnable meanwhile) throws IOException {
        for (final Path file : files) {
            final Path target = copy.resolve(root.resolve("data").relativize(file));
            try (FileChannel from = FileChannel.open(file);
                    FileChannel to =
                            FileChannel.open(target, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
                final ByteBuffer piece = ByteBuffer.allocate(PIECE_BYTES);
                while (from.read(piece.clear()) > 0) {
                    to.write(piece.flip());
                    meanwhile.run();
                }
            } catch (final NoSuchFileException e) {
                // Tools report it and go on.
            }
        }
    }

    /** Returns how many offsets the copy lacks at its ends. */
    private long check(String what, Path copy, long startBefore, long flushedBefore) {
        final long lacking;
        final long end;
        try (Warnings warnings = new Warnings();
                Log copied = open(copy, Unflushed.CONFIG)) {
            lacking = copied.recoveryReport().lostOffsets();
            end = copied.logEndOffset();
            assertEquals(lacking > 0, warnings.count("lacks records") + warnings.count("lacks its first") > 0, what);
            assertTrue(end >= flushedBefore, what + ", end=" + end + ", flushed=" + flushedBefore);
            assertTrue(copied.logStartOffset() >= startBefore && copied.logStartOffset() <= log.logStartOffset(), what);
            assertEquals(config.cleanupPolicy(), copied.config().cleanupPolicy(), what);
            copied.positions().all().values().forEach(position -> assertTrue(position <= end, what));
            checkRecords(what, copied);
            if (config.cleanupPolicy().compacts()) {
                copied.compact();
                time.pass(Duration.ofSeconds(2));
                copied.compact();
                checkRecords(what, copied);
            }
        }
        assertEquals(List.of(), Log.verify(copy).problems(), what);
        try (Log again = open(copy, Unflushed.CONFIG)) {
            assertEquals(RecoveryReport.NOTHING, again.recoveryReport(), what);
            assertEquals(end, again.logEndOffset(), what);
        }
        return lacking;
    }

    private void checkRecords(String what, Log copied) {
        final List<String> records = new ArrayList<>();
        for (final LogRecord record : copied.read(copied.logStartOffset(), Integer.MAX_VALUE)) {
            records.add(new String(record.key().orElseThrow(), UTF_8)
                    + (record.hasValue() ? "=" + new String(record.value(), UTF_8) : ""));
        }
        final List<String> expected = appended.subList((int) copied.logStartOffset(), (int) copied.logEndOffset());
        if (config.cleanupPolicy().compacts()) {
            assertEquals(CompactedLog.tableOf(expected), CompactedLog.tableOf(records), what);
        } else {
            assertEquals(expected, records, what);
        }
    }
}
