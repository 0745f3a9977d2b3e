package io.tidemark.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.io.fake.FaultyFileSystem;
import io.tidemark.log.layout.LogFile;
import io.tidemark.testing.MemoryDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * docs/internals/format.md is enough to read a log however it was left: {@link FormatLog} was written from it alone,
 * and finds what the log itself finds when it is opened afterwards.
 */
@Tag("windows")
class FormatLogTest {
    private static final LogConfig CONFIG = Unflushed.builder()
            .segmentBytes(4096)
            .batchBytesMax(1024)
            .indexIntervalBytes(200)
            .retentionAge(LogConfig.FOREVER)
            .build();
    private static final String NAME = CrashScript.PARTITION.toString();
    private static final int CORRUPTIONS = Boolean.getBoolean("tidemark.long") ? 400 : 160;

    /** Defects in or after one segment. */
    private enum Corruption {
        BYTE_CHANGED,
        CUT,
        LOST,
        ZEROS_BEHIND,
        NEXT_SEGMENT_BEHIND,
        REACHES_INTO_NEXT,
        LOWER_EPOCH,
        EMPTY_SEGMENT_ABOVE_THE_END,
        RECOVERY_POINT_ABOVE_THE_END
    }

    @TempDir(factory = MemoryDisk.class)
    Path directory;

    private final long seed = Long.getLong("tidemark.seed", 5);
    private int truncated;
    private int recovered;

    @BeforeEach
    void printSeed() {
        System.err.println("seed=" + seed + "; replay: -Dtest=FormatLogTest -Dtidemark.seed=" + seed);
    }

    private static void everything(CrashScript script) {
        script.openLog();
        for (int i = 0; i < 50; i++) {
            script.append(i / 15);
            if (i % 10 == 0) {
                script.maintain();
            }
        }
        script.truncateAfter(30);
        script.append(4);
        script.checkpointHighWatermark(27);
        script.deleteBefore(12);
        for (int i = 0; i < 20; i++) {
            script.appendReplicated(5, i % 5 == 4 ? 3 : 0, 2);
        }
        script.maintain();
        script.truncateAfter(45);
        script.restart();
        script.append(6);
        script.restartAt(500);
        script.append(7);
    }

    // At each step the process is killed, or the power fails. The next process recovers the log, and is killed too.
    @Test
    @Tag("slow")
    @Tag("long")
    void shouldReadWhatACrashLeftAtEachStep() throws IOException {
        final FaultyFileSystem whole = new FaultyFileSystem(seed);
        new CrashScript(directory.resolve("whole"), whole, CONFIG).run(FormatLogTest::everything);
        final long steps = whole.calls();
        for (long step = 1; step <= steps; step += Boolean.getBoolean("tidemark.long") ? 1 : 3) {
            final Path killed = directory.resolve("killed-" + step);
            final FaultyFileSystem disk = new FaultyFileSystem(seed + step);
            disk.crashAt(step);
            try {
                new CrashScript(killed, disk, CONFIG).run(FormatLogTest::everything);
                assertTrue(CrashWalk.mayIgnoreCrash(disk, step), "step=" + step);
            } catch (final StorageException e) {
                assertTrue(disk.hasCrashed(), e::toString);
            }
            final Path powerless = directory.resolve("powerless-" + step);
            PowerFailures.writeImage(disk, killed, powerless, seed + step);
            check(killed, "boot-1", "seed=" + seed + ", process killed at step " + step);
            check(powerless, "boot-2", "seed=" + seed + ", power failed at step " + step);
            Directories.deleteAll(killed);
            Directories.deleteAll(powerless);
        }
        assertTrue(truncated > 10, () -> "truncated=" + truncated);
        // The marker needs a boot id, which Windows lacks.
        assertTrue(whole.isWindows() ? recovered == 0 : recovered > 10, () -> "recovered=" + recovered);
    }

    private void check(Path data, String boot, String what) throws IOException {
        final List<String> machine = List.of(boot, "mount-1");
        final FormatLog found = FormatLog.read(data, NAME, machine);
        final FaultyFileSystem disk = new FaultyFileSystem();
        disk.reboot(boot);
        truncated += Directories.describe(data).contains(LogFile.TRUNCATED.text()) ? 1 : 0;
        final LogStore store = CrashScript.open(data, disk);
        final Optional<UUID> topic = store.topicIdOf(CrashScript.PARTITION);
        assertEquals(topic.isPresent(), found != null, what);
        if (topic.isPresent()) {
            assertEquals(described(store.openLog(CrashScript.PARTITION, topic.get(), CONFIG)), found, what);
        }
        store.abandon();
        assertEquals(found, FormatLog.read(data, NAME, machine), what + ", and recovered");
        recovered += Files.exists(data.resolve(NAME).resolve("tidemark.recovered")) ? 1 : 0;
    }

    private static FormatLog described(Log log) {
        return new FormatLog(log.logStartOffset(), log.logEndOffset(), FormatDocumentTest.linesOf(log));
    }

    private Path closed() {
        final Path data = directory.resolve("closed");
        new CrashScript(data, new FaultyFileSystem(seed), CONFIG).run(script -> {
            script.openLog();
            for (int i = 0; i < 60; i++) {
                script.appendReplicated(i / 10, i % 9 == 8 ? 4 : 0, 1 + i % 3);
            }
        });
        return data;
    }

    private static List<Path> segments(Path data) throws IOException {
        try (Stream<Path> files = Files.list(data.resolve(NAME))) {
            return files.filter(file -> file.toString().endsWith(LogFile.SEGMENT.text()))
                    .sorted()
                    .toList();
        }
    }

    private static long baseOf(Path segment) {
        return LogFile.SEGMENT.offsetOf(segment.getFileName().toString());
    }

    // Each rule for the end of a log is met, above and below the recovery point, whether the machine stopped or not.
    @Test
    @Tag("slow")
    void shouldEndTheLogWhereItEndsWhateverIsWrong() throws IOException {
        final Path closed = closed();
        Files.delete(closed.resolve("tidemark.clean-stop"));
        final Random random = new Random(seed);
        final Map<Corruption, Integer> rejected = new EnumMap<>(Corruption.class);
        final Map<Corruption, Integer> read = new EnumMap<>(Corruption.class);
        for (int i = 0; i < CORRUPTIONS; i++) {
            final Corruption corruption = Corruption.values()[i % Corruption.values().length];
            final Path data = directory.resolve("corrupt-" + i);
            Directories.copy(closed, data);
            final List<Path> segments = segments(data);
            final int number = random.nextInt(segments.size() - 1);
            final long recoveryPoint = recoveryPoint(corruption, baseOf(segments.get(number + 1)), random);
            // Ours is missing, so that Kafka's counts.
            Files.delete(data.resolve("tidemark.recovery-points"));
            Files.writeString(
                    data.resolve("recovery-point-offset-checkpoint"), "0\n1\norders 3 " + recoveryPoint + "\n");
            apply(corruption, segments, number, random);
            final String boot = random.nextBoolean() ? "boot-1" : "boot-2";
            final String what = "seed=" + seed + ", i=" + i + ", corruption=" + corruption + ", segment=" + number
                    + ", recoveryPoint=" + recoveryPoint + ", " + boot;
            final FormatLog found = readIfGood(data, boot);
            assertEquals(openIfGood(data, boot), found, what);
            (found == null ? rejected : read).merge(corruption, 1, Integer::sum);
            Directories.deleteAll(data);
        }
        assertEquals(Corruption.values().length, read.size(), () -> "read=" + read);
        assertTrue(rejected.size() > 2, () -> "rejected=" + rejected);
    }

    private static @Nullable FormatLog readIfGood(Path data, String boot) throws IOException {
        try {
            return FormatLog.read(data, NAME, List.of(boot, "mount-1"));
        } catch (final IllegalStateException e) {
            return null;
        }
    }

    private static @Nullable FormatLog openIfGood(Path data, String boot) {
        final FaultyFileSystem disk = new FaultyFileSystem();
        disk.reboot(boot);
        final LogStore store = CrashScript.open(data, disk);
        try {
            return described(store.openReplica(CrashScript.PARTITION, CrashScript.TOPIC, CONFIG, () -> 0));
        } catch (final CorruptLogException e) {
            return null;
        } finally {
            store.abandon();
        }
    }

    /** Segments that end below the recovery point are not looked at, so that it is not above the next one's base. */
    private static long recoveryPoint(Corruption corruption, long nextBase, Random random) {
        if (corruption == Corruption.RECOVERY_POINT_ABOVE_THE_END) {
            return 100_000;
        }
        return switch (random.nextInt(3)) {
            case 0 -> 0;
            case 1 -> corruption == Corruption.REACHES_INTO_NEXT ? nextBase - 1 : nextBase;
            default -> random.nextLong(nextBase);
        };
    }

    private static void apply(Corruption corruption, List<Path> segments, int number, Random random)
            throws IOException {
        final Path segment = segments.get(number);
        final Path next = segments.get(number + 1);
        final byte[] bytes = Files.readAllBytes(segment);
        switch (corruption) {
            case BYTE_CHANGED -> {
                bytes[random.nextInt(bytes.length)] ^= 4;
                Files.write(segment, bytes);
            }
            case CUT -> Files.write(segment, Arrays.copyOf(bytes, random.nextInt(bytes.length)));
            case LOST -> Files.delete(segment);
            case ZEROS_BEHIND -> Files.write(segment, new byte[100], StandardOpenOption.APPEND);
            case NEXT_SEGMENT_BEHIND -> Files.write(segment, Files.readAllBytes(next), StandardOpenOption.APPEND);
            case REACHES_INTO_NEXT -> Files.move(next, next.resolveSibling(LogFile.SEGMENT.nameAt(baseOf(next) - 1)));
            case LOWER_EPOCH -> {
                // Of the second batch; the checksum does not cover it.
                final int second = 12 + ByteBuffer.wrap(bytes).getInt(8);
                ByteBuffer.wrap(bytes).putInt(second + 12, 0);
                Files.write(segment, bytes);
            }
            case EMPTY_SEGMENT_ABOVE_THE_END ->
                Files.createFile(next.resolveSibling(LogFile.SEGMENT.nameAt(100_000 + random.nextInt(9))));
            case RECOVERY_POINT_ABOVE_THE_END ->
                Files.write(segments.get(segments.size() - 1), new byte[100], StandardOpenOption.APPEND);
        }
    }

    // A log that is shorter than when it was closed is unreadable until its files are restored: first because of the
    // clean shutdown marker, then because of the marker left by the rejected open.
    @Test
    void shouldNotReadALogThatLostFiles() throws IOException {
        final Path data = closed();
        final List<String> machine = List.of("boot-1", "mount-1");
        final FormatLog whole = FormatLog.read(data, NAME, machine);
        long sizeBytes = 0;
        for (final Path segment : segments(data)) {
            sizeBytes += Files.size(segment);
        }
        final Path last = segments(data).get(segments(data).size() - 1);
        final Path aside = directory.resolve("aside");
        Files.move(last, aside);
        assertThrows(IllegalStateException.class, () -> FormatLog.read(data, NAME, machine));
        assertEquals(null, openIfGood(data, "boot-1"));
        assertEquals(
                List.of("version=1", "sizeBytes=" + sizeBytes),
                FormatReader.sealed(data.resolve(NAME).resolve("tidemark.missing")));
        assertThrows(IllegalStateException.class, () -> FormatLog.read(data, NAME, machine));
        Files.move(aside, last);
        assertEquals(whole, FormatLog.read(data, NAME, machine));
        assertEquals(whole, openIfGood(data, "boot-1"));
    }
}
