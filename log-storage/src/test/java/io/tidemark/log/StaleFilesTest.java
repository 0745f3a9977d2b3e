package io.tidemark.log;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.checkpoint.SmallFile;
import io.tidemark.log.checkpoint.TruncationMarker;
import io.tidemark.log.io.SystemFileSystem;
import io.tidemark.log.layout.LogFile;
import io.tidemark.testing.MemoryDisk;
import io.tidemark.testing.Sampled;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Several backups into one directory give the log of the last one, to every kind of reader. */
@Tag("slow")
@EnabledOnOs(OS.LINUX)
class StaleFilesTest {
    private static final String UNCONFIRMED = "has not recorded which are current";

    @TempDir(factory = MemoryDisk.class)
    Path root;

    private int count;
    private int copies;

    private record Content(long start, long end, List<String> records, Map<String, Long> positions) {}

    private static LogConfig config(boolean isCompacted) {
        return Unflushed.builder()
                .cleanupPolicy(isCompacted ? CleanupPolicy.COMPACT : CleanupPolicy.DELETE)
                .segmentBytes(1024)
                .batchBytesMax(512)
                .build();
    }

    /** All records have one size, so that the boundaries of stale and current segments often agree. */
    private void append(Log log, int records) {
        for (int i = 0; i < records; i++, count++) {
            log.append(
                    ("key" + count % 7).getBytes(UTF_8),
                    String.format("%040d", count).getBytes(UTF_8));
        }
    }

    private static String textOf(LogRecord record) {
        return record.offset() + "=" + Long.parseLong(new String(record.value(), UTF_8));
    }

    private static Content contentOf(Log log) {
        final List<String> records = log.read(log.logStartOffset(), 10_000).stream()
                .map(StaleFilesTest::textOf)
                .toList();
        return new Content(
                log.logStartOffset(),
                log.logEndOffset(),
                records,
                log.positions().all());
    }

    /** Like {@code cp -a}: overwrites files in place, keeps their times and deletes nothing. */
    static void copyOver(Path from, Path to) throws IOException {
        Files.createDirectories(to);
        for (final Path file : list(from)) {
            final Path target = to.resolve(file.getFileName());
            if (Files.isDirectory(file)) {
                copyOver(file, target);
            } else {
                // Closing the lock file would release the lock.
                Files.write(target, file.endsWith(".lock") ? new byte[0] : Files.readAllBytes(file));
                Files.setLastModifiedTime(target, Files.getLastModifiedTime(file));
            }
        }
    }

    private static List<Path> list(Path directory) throws IOException {
        try (Stream<Path> files = Files.list(directory)) {
            return files.sorted().toList();
        }
    }

    private static List<Path> segmentsOf(Path data) throws IOException {
        return list(data.resolve("log-0")).stream()
                .filter(file -> file.toString().endsWith(".log"))
                .toList();
    }

    private void assertHolds(Content expected, Path backup, String what) throws Exception {
        final String files = Directories.describe(backup);
        final String where =
                what + ": " + files.replaceAll("\\S+\\.(\\w*index|snapshot|reserve/\\d+):\\d+ |log-0/|0{17}", "");
        try (ReadOnlyLog log = Log.openReadOnly(backup);
                ReadOnlyTail tail = log.tail(log.logStartOffset())) {
            final List<String> records = new ArrayList<>();
            for (var next = tail.next(Duration.ZERO); next.isPresent(); next = tail.next(Duration.ZERO)) {
                records.add(textOf(next.get()));
            }
            assertEquals(
                    expected,
                    new Content(log.logStartOffset(), log.logEndOffset(), records, expected.positions()),
                    "read-only, " + where);
        }
        assertEquals(List.of(), Log.verify(backup).problems(), "verify, " + where);
        assertEquals(files, Directories.describe(backup));
        for (final boolean isSalvaged : new boolean[] {false, true}) {
            final Path copy = root.resolve("copy-" + copies++);
            copyOver(backup, copy);
            if (isSalvaged) {
                assertEquals(0, Log.salvage(copy).lostOffsets(), "salvage, " + where);
            }
            for (int run = 0; run < 2; run++) {
                try (Log log = Log.openSingleWriter(copy, Unflushed.CONFIG)) {
                    assertEquals(expected, contentOf(log), "salvaged=" + isSalvaged + ", run " + run + ", " + where);
                }
            }
            assertEquals(Set.of(), Log.staleFiles(copy.resolve("log-0")), where);
            Directories.deleteAll(copy);
        }
    }

    private enum Step {
        COMPACT,
        DELETE_PREFIX,
        DELETE_ALL,
        TRUNCATE,
        START_HIGHER,
        START_LOWER,
        RECREATE,
        COMMIT
    }

    private void apply(Step step, Log log, SplittableRandom random) {
        final long inside = random.nextLong(log.logStartOffset(), log.logEndOffset() + 1);
        switch (step) {
            case COMPACT -> {
                if (log.config().cleanupPolicy().compacts()) {
                    log.compact();
                }
            }
            case DELETE_PREFIX -> log.deleteRecordsBefore(inside);
            case DELETE_ALL -> log.deleteRecordsBefore(log.logEndOffset());
            case TRUNCATE -> log.truncateTo(inside);
            case START_HIGHER -> log.truncateFullyAndStartAt(log.logEndOffset() + random.nextInt(3) * 10L);
            case START_LOWER -> log.truncateFullyAndStartAt(random.nextLong(log.logEndOffset() + 1));
            case COMMIT -> log.positions().commit("reader", inside);
            case RECREATE -> {}
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    @Sampled
    void shouldGiveTheLogOfTheLastBackup(boolean isCompacted) throws Exception {
        final long first = Long.getLong("tidemark.stale.seed", 1);
        final int seeds = Integer.getInteger("tidemark.stale.seeds", Boolean.getBoolean("tidemark.long") ? 200 : 8);
        assertSeeds(isCompacted, first, seeds);
    }

    /**
     * With 168, a truncation cuts a merged segment that holds the log start, and the merged ones still reach the new
     * segment. With 139, the marker of a deleted log points at the end of the last segment.
     */
    @ParameterizedTest
    @CsvSource({"168,true", "139,true", "139,false"})
    void shouldGiveTheLogOfALiveBackupWhoseStaleSegmentsAlsoFormAChain(long seed, boolean isCompacted)
            throws Exception {
        assertSeeds(isCompacted, seed, 1);
    }

    private void assertSeeds(boolean isCompacted, long first, int seeds) throws Exception {
        final List<String> failures = new ArrayList<>();
        for (long seed = first; seed < first + seeds; seed++) {
            final Path data = root.resolve("data");
            final Path backup = root.resolve("backup");
            final SplittableRandom random = new SplittableRandom(seed);
            final List<Object> history = new ArrayList<>();
            try {
                for (int round = 0; round < 4; round++) {
                    final Step step =
                            Step.values()[(int) ((seed + random.nextInt(round * 3 + 1)) % Step.values().length)];
                    final boolean isLive = random.nextInt(3) == 0;
                    history.add(step + (isLive ? " live" : ""));
                    if (step == Step.RECREATE) {
                        Directories.deleteAll(data);
                    }
                    final Content expected;
                    try (Log log = Log.openSingleWriter(data, config(isCompacted))) {
                        append(log, random.nextInt(1, 40));
                        apply(Step.COMPACT, log, random);
                        apply(step, log, random);
                        append(log, random.nextInt(3) * random.nextInt(12));
                        log.flush();
                        expected = contentOf(log);
                        if (isLive) {
                            copyOver(data, backup);
                        }
                    }
                    if (!isLive) {
                        copyOver(data, backup);
                    }
                    if (round > 0) {
                        assertHolds(expected, backup, "");
                    }
                }
            } catch (final AssertionError | RuntimeException e) {
                failures.add("\n-Dtidemark.stale.seed=" + seed + " " + history + ": " + e);
            }
            Directories.deleteAll(data);
            Directories.deleteAll(backup);
        }
        assertEquals(List.of(), failures);
    }

    @Test
    void shouldIgnoreTheMarkerOfADeletedLogAtTheEndOfTheLastSegment() throws Exception {
        final Path data = root.resolve("data");
        final Path backup = root.resolve("backup");
        try (Log log = Log.openSingleWriter(data, config(false))) {
            append(log, 15);
            log.truncateTo(12);
            append(log, 3);
        }
        copyOver(data, backup);
        new TruncationMarker(12, 3 * 112)
                .write(new SystemFileSystem(), backup.resolve("log-0/" + LogFile.TRUNCATED.nameAt(9)));
        Directories.deleteAll(data);
        try (Log log = Log.openSingleWriter(data, config(false))) {
            append(log, 12);
            log.flush();
            copyOver(data, backup);
            assertHolds(contentOf(log), backup, "recreated");
        }
    }

    @Test
    void shouldRejectACopyIfNothingConfirmsItsSegments() throws Exception {
        final Path data = root.resolve("data");
        final Path backup = root.resolve("backup");
        backUpAroundCompaction(data, backup);
        Files.delete(segmentsOf(backup).get(segmentsOf(backup).size() - 2));
        for (final Executable open : List.<Executable>of(() -> Log.openReadOnly(backup), () -> Log.open(backup))) {
            final String error = assertThrows(CorruptLogException.class, open).getMessage();
            assertTrue(error.contains(UNCONFIRMED) && error.contains("empty directory"), error);
        }
        assertTrue(Log.verify(backup).problems().toString().contains(UNCONFIRMED));
        Directories.deleteAll(backup);
        copyOver(data, backup);
        try (Log log = Log.openSingleWriter(data, config(true))) {
            assertHolds(contentOf(log), backup, "repeated");
        }
    }

    /** Writes two closed backups between which compaction has merged segments, and returns the later content. */
    private Content backUpAroundCompaction(Path data, Path backup) throws IOException {
        try (Log log = Log.openSingleWriter(data, config(true))) {
            append(log, 40);
            log.positions().commit("reader", 5);
        }
        copyOver(data, backup);
        final Content expected;
        try (Log log = Log.openSingleWriter(data, config(true))) {
            append(log, 20);
            log.compact();
            append(log, 1);
            log.compact();
            append(log, 12);
            expected = contentOf(log);
        }
        copyOver(data, backup);
        assertTrue(segmentsOf(backup).size() > segmentsOf(data).size() + 2);
        return expected;
    }

    @Test
    void shouldIgnoreStaleMarkersAndTemporaryFiles() throws Exception {
        final Path backup = root.resolve("backup");
        final Content expected = backUpAroundCompaction(root.resolve("data"), backup);
        final Path log = backup.resolve("log-0");
        final SystemFileSystem disk = new SystemFileSystem();
        new TruncationMarker(9, 61).write(disk, log.resolve(LogFile.TRUNCATED.nameAt(0)));
        for (final long base : new long[] {0, 9, 500}) {
            SmallFile.replaceSealed(disk, log.resolve(LogFile.MERGE.nameAt(base)), "version=1\nendOffset=18\n");
        }
        SmallFile.replaceSealed(disk, LogFile.MISSING.in(log), "version=1\nsizeBytes=99999\n");
        Files.move(log.resolve(LogFile.SEGMENT.nameAt(18)), log.resolve(LogFile.SALVAGED.nameAt(18)));
        Files.copy(log.resolve(LogFile.SEGMENT.nameAt(9)), log.resolve(LogFile.SEGMENT.nameAt(9) + ".deleted"));
        Files.createFile(LogFile.FAILED.in(log));
        assertHolds(expected, backup, "markers");
    }

    /** Releases 0.3 and 0.4 leave only the marker of the clean close, and 0.3 has no bounds file. */
    @Test
    void shouldDecideWithoutABoundsFileOrSummaries() throws Exception {
        final Path backup = root.resolve("backup");
        final Content expected = backUpAroundCompaction(root.resolve("data"), backup);
        for (final Path file : list(backup.resolve("log-0"))) {
            if (file.toString().endsWith(".summary") || file.endsWith("tidemark.bounds")) {
                Files.delete(file);
            }
        }
        assertHolds(expected, backup, "no bounds");
    }

    @Test
    void shouldSalvageTheCurrentSegmentsOfACorruptBackup() throws Exception {
        final Path data = root.resolve("data");
        final Path backup = root.resolve("backup");
        final Content expected = backUpAroundCompaction(data, backup);
        // Its first batch has no record left.
        final Path first = segmentsOf(backup).get(0);
        final byte[] bytes = Files.readAllBytes(first);
        bytes[30] ^= 1;
        Files.write(first, bytes);

        final SalvageReport report = Log.salvage(backup);
        assertTrue(report.lostOffsets() > 0);
        assertEquals(segmentsOf(data).size(), segmentsOf(backup).size());
        assertTrue(report.originals().contains(backup.resolve("log-0/" + LogFile.SEGMENT.nameAt(9) + ".damaged")));
        try (Log log = Log.openSingleWriter(backup, config(true))) {
            assertEquals(expected, contentOf(log));
        }
    }

    /** With 8 records in each segment, several bits move the last batch of one to the end of another. */
    @ParameterizedTest
    @CsvSource({"true,true", "true,false", "false,true", "false,false"})
    void shouldNotMistakeACorruptBaseOffsetForAnOverlap(boolean isLive, boolean hasSummaries) throws Exception {
        final Path data = root.resolve("data");
        final Path backup = root.resolve("backup");
        try (Log log = Log.openSingleWriter(data, config(true))) {
            for (int i = 0; i < 44; i++) {
                log.append(new byte[4], new byte[50]);
            }
            log.flush();
            copyOver(data, backup);
        }
        if (!isLive) {
            copyOver(data, backup);
        }
        for (final Path file : list(backup.resolve("log-0"))) {
            if (!hasSummaries && file.toString().endsWith(".summary")) {
                Files.delete(file);
            }
        }
        final Path file = segmentsOf(backup).get(0);
        final byte[] intact = Files.readAllBytes(file);
        assertEquals(7, ByteBuffer.wrap(intact).getLong(7 * 122));
        for (int batch = 0; batch < 8; batch++) {
            for (final int bit : new int[] {0, 1, 2, 3, 4, 5, 6, 20, 62, 63}) {
                final ByteBuffer bytes = ByteBuffer.wrap(intact.clone());
                Files.write(
                        file, bytes.putLong(batch * 122, batch ^ (1L << bit)).array());
                assertFalse(
                        Log.staleFiles(backup.resolve("log-0")).stream()
                                .anyMatch(stale -> stale.toString().endsWith(".log")),
                        "batch " + batch + ", bit " + bit);
            }
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldNotLetAStaleSegmentHideTheLossOfTheLastOne(boolean isSalvaged) throws Exception {
        final Path data = root.resolve("data");
        final Path backup = root.resolve("backup");
        final Content expected = backUpAroundCompaction(data, backup);
        final List<Path> segments = segmentsOf(backup);
        Files.delete(segments.get(segments.size() - 1));
        if (!isSalvaged) {
            assertThrows(CorruptLogException.class, () -> Log.open(backup));
        }
        assertTrue(Log.salvage(backup).lostOffsets() > 0);
        try (Log log = Log.openSingleWriter(backup, config(true))) {
            assertEquals(expected.end(), log.logEndOffset());
            assertTrue(expected.records().containsAll(contentOf(log).records()));
        }
    }

    /** The later records are no part of the restored log, but may exist nowhere else. */
    @Test
    void shouldKeepTheLaterSegmentsWhenABackupIsRestoredOverItsLog() throws Exception {
        final Path data = root.resolve("data");
        final Path backup = root.resolve("backup");
        final Content expected;
        try (Log log = Log.openSingleWriter(data, config(false))) {
            append(log, 12);
            expected = contentOf(log);
        }
        copyOver(data, backup);
        try (Log log = Log.openSingleWriter(data, config(false))) {
            append(log, 20);
        }
        final byte[] later = Files.readAllBytes(data.resolve("log-0/" + LogFile.SEGMENT.nameAt(18)));
        copyOver(backup, data);
        try (Warnings warnings = new Warnings();
                Log log = Log.open(data)) {
            assertEquals(expected, contentOf(log));
            assertEquals(1, warnings.count("stale files were renamed"));
        }
        assertArrayEquals(later, Files.readAllBytes(data.resolve("log-0/" + LogFile.SEGMENT.nameAt(18) + ".damaged")));
    }
}
