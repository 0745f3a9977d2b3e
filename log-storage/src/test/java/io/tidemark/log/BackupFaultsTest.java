package io.tidemark.log;

import static io.tidemark.log.BackupTest.SMALL;
import static io.tidemark.log.BackupTest.copy;
import static io.tidemark.log.BackupTest.delete;
import static io.tidemark.log.BackupTest.records;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.backup.Backups;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.ForwardingFileSystem;
import io.tidemark.log.io.SystemFileSystem;
import io.tidemark.log.io.fake.FaultyFileSystem;
import io.tidemark.testing.MemoryDisk;
import io.tidemark.testing.Sampled;
import io.tidemark.testing.TestSeed;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.UUID;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A backup is a state that its log has had, whatever the writer does meanwhile and wherever the backup stops. */
@Tag("slow")
class BackupFaultsTest {
    private static final boolean IS_LONG = Boolean.getBoolean("tidemark.long");
    private static final LogConfig COMPACTED = SMALL.toBuilder()
            .cleanupPolicy(CleanupPolicy.COMPACT)
            .tombstoneRetention(Duration.ZERO)
            .build();

    /** What the writer does besides appending. */
    enum Change {
        RETENTION,
        TRUNCATION,
        COMPACTION
    }

    @TempDir(factory = MemoryDisk.class)
    Path root;

    private final long seed = TestSeed.get();
    private final Random random = new Random(seed);
    /** Every record that the log has not truncated, by offset. */
    private final List<String> history = new ArrayList<>();
    /** The history before each truncation that a backup may precede. */
    private final List<List<String>> earlier = new ArrayList<>();

    private Log open(Change change) {
        return Log.openSingleWriter(root.resolve("source"), change == Change.COMPACTION ? COMPACTED : SMALL);
    }

    private void write(Log log, int count) {
        for (int i = 0; i < count; i++) {
            final String key = "k" + random.nextInt(12);
            final String value = random.nextInt(4) == 0 ? null : "v" + (100_000 + random.nextInt(900_000));
            final long offset = log.append(
                    key.getBytes(ISO_8859_1), value == null ? null : (value + ".".repeat(600)).getBytes(ISO_8859_1));
            history.add(offset + " " + key + " " + value);
        }
    }

    private void change(Log log, Change change) {
        final long start = log.logStartOffset();
        final long offset = start + random.nextInt((int) (log.logEndOffset() - start) + 1);
        switch (change) {
            case RETENTION -> {
                log.positions().commit("relay", offset);
                log.positions().deleteConsumedRecords();
            }
            case TRUNCATION -> {
                log.positions().commit("relay", log.logEndOffset());
                earlier.add(List.copyOf(history));
                history.subList((int) log.truncateTo(offset), history.size()).clear();
            }
            case COMPACTION -> log.compact();
        }
    }

    private static Map<String, String> stateOf(List<String> records) {
        final Map<String, String> state = new TreeMap<>();
        records.forEach(record -> state.put(record.split(" ", -1)[1], record.split(" ", -1)[2]));
        state.values().removeIf("null"::equals);
        return state;
    }

    /** Opens and deletes a copy of a backup, and returns its end. */
    private long check(Path copy, Change change) throws IOException {
        try (Log log = Log.openSingleWriter(copy, SMALL)) {
            final int start = (int) log.logStartOffset();
            final int end = (int) log.logEndOffset();
            final List<String> found = records(log);
            if (change == Change.COMPACTION) {
                assertEquals(stateOf(history.subList(0, end)), stateOf(found));
            } else if (earlier.stream().noneMatch(old -> old.size() >= end && found.equals(old.subList(start, end)))) {
                assertEquals(history.subList(start, end), found);
            }
            final long position = log.positions().committed("relay").orElse(start);
            assertTrue(start <= position && position <= end, "position=" + position + ", log=" + log);
            return end;
        } finally {
            delete(copy);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldContinueAfterAPowerFailureOfTheLog(boolean isWindows) throws IOException {
        for (int round = 0; round < (IS_LONG ? 200 : 6); round++) {
            final Path source = root.resolve("source" + round);
            final Path backup = root.resolve("backup" + round);
            final Path image = root.resolve("image" + round);
            final FaultyFileSystem disk =
                    isWindows ? new FaultyFileSystem(seed).enforceWindowsRules() : new FaultyFileSystem(seed);
            final TestTime time = new TestTime();
            history.clear();
            try (LogStore store =
                    LogStore.open(source, LogStoreConfig.defaults(), disk, time.epochClock(), time.nanoClock())) {
                final Log log = store.openLog(new TopicPartition("log", 0), new UUID(1, 1), SMALL);
                for (int run = 0; run < round % 3; run++) {
                    write(log, random.nextInt(20));
                    if (random.nextBoolean()) {
                        log.flush();
                    }
                    Backups.of(disk, source, backup);
                }
                write(log, round == 0 ? 0 : random.nextInt(20));
                Backups.of(disk, source, backup);
                PowerFailures.writeDurableImage(disk, source, image);
            }
            try (Log log = Log.openSingleWriter(image, SMALL)) {
                assertEquals(history, records(log));
                write(log, 3);
                assertEquals(history.size(), log.backup(backup).endOffset());
            }
        }
    }

    @Test
    void shouldFsyncOnlyAnUnflushedLogAndCopyItEvenIfThatFails() {
        final Path source = root.resolve("source");
        final Path backup = root.resolve("backup");
        final FaultyFileSystem disk = new FaultyFileSystem();
        disk.failAll(FaultyFileSystem.Call.FORCE, file -> file.startsWith(source), new IOException("Invalid argument"));
        try (Log log = open(Change.RETENTION);
                Warnings warnings = new Warnings()) {
            write(log, 2);
            log.flush();
            Backups.of(disk, source, backup);
            write(log, 1);
            assertEquals(3, Backups.of(disk, source, backup).get(0).endOffset());
            assertEquals(1, warnings.count("cannot fsync the log"));
        }
    }

    // The writer acts between any two calls that the backup makes on the log's files.
    @ParameterizedTest
    @EnumSource
    @Sampled
    void shouldCopyOneStateOfAChangingLog(Change change) throws IOException {
        final Path source = root.resolve("source");
        final Path backup = root.resolve("backup");
        try (Log log = open(change)) {
            final int[] actionsLeft = {0};
            final FileSystem disk = new ForwardingFileSystem(new SystemFileSystem()) {
                @Override
                protected Path translate(Path path) {
                    if (actionsLeft[0] > 0 && random.nextInt(40) == 0) {
                        actionsLeft[0]--;
                        write(log, random.nextInt(14));
                        change(log, change);
                        write(log, random.nextBoolean() ? 0 : random.nextInt(14));
                    }
                    return path;
                }
            };
            for (int round = 0; round < (IS_LONG ? 400 : 50); round++) {
                write(log, random.nextInt(20));
                earlier.clear();
                actionsLeft[0] = random.nextInt(5);
                final long before = log.logEndOffset();

                final BackupReport report = Backups.of(disk, source, backup).get(0);

                assertEquals(List.of(), Log.verify(backup).problems());
                assertEquals(report.endOffset(), check(copy(backup, root.resolve("copy")), change));
                assertTrue(report.endOffset() >= before || !earlier.isEmpty(), report + ", before=" + before);
            }
        }
    }

    // The log rolls between the backup's two listings, and compacts the newest listed segment before it is opened.
    @Test
    void shouldNotEndWithASegmentThatWasCompactedAfterTheListing() throws IOException {
        final Path backup = root.resolve("backup");
        try (Log log = open(Change.COMPACTION)) {
            for (int round = 0; round < 40; round++) {
                final FileSystem disk = new ForwardingFileSystem(new SystemFileSystem()) {
                    private String newest;

                    @Override
                    public List<Path> list(Path directory) throws IOException {
                        if (!"".equals(newest)) {
                            return super.list(directory);
                        }
                        final List<Path> files = super.list(directory);
                        files.stream()
                                .map(file -> file.getFileName().toString())
                                .filter(name -> name.endsWith(".log"))
                                .forEach(name -> newest = name);
                        return files;
                    }

                    @Override
                    protected Path translate(Path path) {
                        if (newest == null && path.endsWith("leader-epoch-checkpoint")) {
                            write(log, 10 + random.nextInt(10));
                            newest = "";
                        } else if (newest != null && path.endsWith(newest)) {
                            write(log, 8);
                            log.compact();
                            newest = "done";
                        }
                        return path;
                    }
                };
                Backups.of(disk, root.resolve("source"), backup);
                check(backup, Change.COMPACTION);
            }
        }
    }

    // There are more segments than a backup holds open, and the writer changes them once the copying has begun.
    @ParameterizedTest
    @EnumSource
    void shouldCopyOneStateOfManySegments(Change change) throws IOException {
        final Path backup = root.resolve("backup");
        try (Log log = open(change)) {
            write(log, 1_200);
            final boolean[] isChanged = {false};
            final FileSystem disk = new ForwardingFileSystem(new SystemFileSystem()) {
                @Override
                protected Path translate(Path path) {
                    if (!isChanged[0] && path.toString().endsWith(".log.tmp")) {
                        isChanged[0] = true;
                        write(log, 20);
                        switch (change) {
                            case RETENTION -> log.deleteRecordsBefore(1_150);
                            case TRUNCATION ->
                                history.subList((int) log.truncateTo(1_100), history.size())
                                        .clear();
                            case COMPACTION -> log.compact();
                        }
                        write(log, 200);
                    }
                    return path;
                }
            };
            Backups.of(disk, root.resolve("source"), backup);
            assertEquals(log.logEndOffset(), check(backup, change));
        }
    }

    @ParameterizedTest
    @EnumSource
    @Sampled
    void shouldSurviveAKillAndAPowerFailureAtAnyStep(Change change) throws IOException {
        final Path source = root.resolve("source");
        final Path previous = root.resolve("previous");
        final Path backup = root.resolve("backup");
        final long previousEnd;
        try (Log log = open(change)) {
            write(log, 25);
            log.positions().commit("relay", 2);
            previousEnd = log.backup(previous).endOffset();
            write(log, 20);
            if (change == Change.RETENTION) {
                log.positions().commit("relay", 20);
                log.positions().deleteConsumedRecords();
            } else if (change == Change.TRUNCATION) {
                earlier.add(List.copyOf(history));
                history.subList((int) log.truncateTo(20), history.size()).clear();
            } else {
                log.compact();
                log.compact();
            }
            write(log, 10);
        }
        for (int step = IS_LONG ? 1 : 1 + random.nextInt(2); ; step += IS_LONG ? 1 : 2) {
            copy(previous, backup);
            final FaultyFileSystem disk = new FaultyFileSystem(seed);
            disk.crashAt(step);
            boolean isComplete = false;
            try {
                Backups.of(disk, source, backup);
                isComplete = true;
            } catch (final StorageException e) {
                assertTrue(disk.hasCrashed(), e::toString);
            }
            final List<Path> images = List.of(backup, root.resolve("durable"), root.resolve("mixed"));
            PowerFailures.writeDurableImage(disk, backup, images.get(1));
            PowerFailures.writeImage(disk, backup, images.get(2), seed + step);
            for (final Path left : images) {
                if (!IS_LONG && !isComplete && !left.equals(images.get(Math.floorMod(seed + step, images.size())))) {
                    delete(left);
                    continue;
                }
                if (Files.exists(left.resolve("log-0/tidemark.restoring"))) {
                    assertTrue(change != Change.RETENTION && !isComplete, "step=" + step);
                    assertThrows(StorageException.class, () -> Log.open(left));
                } else {
                    final long end = check(copy(left, root.resolve("copy")), change);
                    assertTrue(end >= (isComplete ? history.size() : previousEnd), "step=" + step + ", end=" + end);
                }
                Log.backup(source, left);
                assertEquals(history.size(), check(left, change));
            }
            if (isComplete) {
                return;
            }
        }
    }

    @ParameterizedTest
    @EnumSource
    void shouldKeepThePreviousBackupOnAFullDisk(Change change) throws IOException {
        final Path source = root.resolve("source");
        final Path backup = root.resolve("backup");
        try (Log log = open(change)) {
            write(log, 25);
            log.backup(backup);
            write(log, 20);
            change(log, change);
            write(log, 30);
        }
        for (long space = 0; ; space += IS_LONG ? 499 : 4_999) {
            final FaultyFileSystem disk = new FaultyFileSystem(seed);
            disk.usableBytes(space);
            try {
                Backups.of(disk, source, backup);
                break;
            } catch (final DiskFullException e) {
                assertTrue(e.getMessage().contains("free space"), e::toString);
                assertEquals(25, check(copy(backup, root.resolve("copy")), change));
            }
        }
        assertEquals(history.size(), check(backup, change));
    }
}
