package io.tidemark.log;

import static io.tidemark.log.TestBatches.append;
import static io.tidemark.log.TestBatches.records;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.checkpoint.SmallFile;
import io.tidemark.log.io.SystemFileSystem;
import io.tidemark.log.io.fake.FaultyFileSystem;
import io.tidemark.log.replica.shared.EpochEnd;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests recovery of corrupt or uncleanly closed directories. */
@Tag("both-modes")
class RecoveryTest {
    private static final LogConfig SMALL = Unflushed.builder()
            .segmentBytes(16 * 1024)
            .batchBytesMax(16 * 1024)
            .indexIntervalBytes(512)
            .build();
    private static final String FIRST = "00000000000000000000";
    private static final String POINTS = "tidemark.recovery-points";
    private static final String KAFKAS_POINTS = "recovery-point-offset-checkpoint";

    private static final int PAGE = 4096;

    @TempDir
    Path directory;

    /** Copies the directory of an open log, which gives its state after SIGKILL. */
    private Path killed(int records) throws IOException {
        try (Log log = Log.openSingleWriter(directory.resolve("live"), SMALL)) {
            for (int i = 0; i < records; i++) {
                append(log, i / 50, value(i));
            }
            final Path copy = directory.resolve("killed");
            copy(directory.resolve("live"), copy);
            return copy;
        }
    }

    private static String value(int i) {
        return "value-" + i + "-" + "q".repeat(200);
    }

    private static List<String> expected(int from, int to) {
        final List<String> lines = new ArrayList<>();
        for (int i = from; i < to; i++) {
            lines.add(i + "@" + i / 50 + "=" + value(i));
        }
        return lines;
    }

    private static void copy(Path from, Path to) throws IOException {
        try (Stream<Path> files = Files.walk(from)) {
            for (final Path file : files.toList()) {
                final Path target = to.resolve(from.relativize(file));
                if (Files.isDirectory(file)) {
                    Files.createDirectories(target);
                } else {
                    Files.copy(file, target);
                }
            }
        }
    }

    private static Path lastSegment(Path store) throws IOException {
        try (Stream<Path> files = Files.list(store.resolve("log-0"))) {
            return files.filter(f -> f.toString().endsWith(".log"))
                    .sorted()
                    .reduce((a, b) -> b)
                    .orElseThrow();
        }
    }

    /** Bytes up to the zeroed tail, near enough for these values, which end with letters and a zero. */
    private static int usedBytes(Path file) throws IOException {
        final byte[] bytes = Files.readAllBytes(file);
        int end = bytes.length;
        while (end > 0 && bytes[end - 1] == 0) {
            end--;
        }
        return end + 1;
    }

    private static void overwrite(Path file, long position, byte[] bytes) throws IOException {
        try (RandomAccessFile open = new RandomAccessFile(file.toFile(), "rw")) {
            open.seek(position);
            open.write(bytes);
        }
    }

    // SIGKILL loses no appended record in any segment.
    @Test
    void shouldKeepEverythingWhenTheProcessDies() throws IOException {
        final Path copy = killed(300);
        try (Log log = Log.openSingleWriter(copy, SMALL)) {
            assertTrue(log.recoveryReport().scanned());
            assertEquals(expected(0, 300), records(log, 0));
            assertEquals(5, log.replica().latestEpoch());
            append(log, 6, "next");
            assertEquals(List.of("300@6=next"), records(log, 300));
        }
    }

    // ST-34: the last batch crosses a page, and only its first page is there.
    @Test
    void shouldTruncateABatchOfWhichTheSecondPageIsMissing() throws IOException {
        final Path copy = killed(20);
        final Path last = lastSegment(copy);
        final int used = usedBytes(last);
        final int whole = PAGE / (used / 20);
        assertTrue(whole > 0 && whole < 19 && PAGE % (used / 20) > 50, "used=" + used);
        overwrite(last, PAGE, new byte[used - PAGE]);
        try (Log log = Log.openSingleWriter(copy, SMALL)) {
            assertEquals(expected(0, whole), records(log, 0));
            append(log, 9, "s");
            assertEquals(List.of(whole + "@9=s"), records(log, whole));
        }
    }

    // The last batch lacks its end.
    @Test
    void shouldTruncateATornTail() throws IOException {
        final Path copy = killed(90);
        final Path last = lastSegment(copy);
        final int used = usedBytes(last);
        overwrite(last, used - 100, new byte[100]);
        try (Log log = Log.openSingleWriter(copy, SMALL)) {
            assertEquals(expected(0, 89), records(log, 0));
            append(log, 9, "s");
            assertEquals(List.of("89@9=s"), records(log, 89));
        }
        try (Log log = Log.openSingleWriter(copy, SMALL)) {
            assertFalse(log.recoveryReport().scanned());
            assertEquals(90, log.logEndOffset());
        }
    }

    // Stale bytes after a torn batch must not become valid when a new batch fills the gap exactly.
    @Test
    void shouldNotReviveBytesAfterATornBatch() throws IOException {
        final Path copy = killed(20);
        final Path last = lastSegment(copy);
        final int size = usedBytes(last) / 20;
        overwrite(last, 10L * size + 100, new byte[] {1, 2, 3});
        // Only a power failure can leave whole batches behind a torn one.
        final FaultyFileSystem rebooted = new FaultyFileSystem();
        try (Log log = SampleLog.open(CrashScript.open(copy, rebooted), SMALL)) {
            assertEquals(expected(0, 10), records(log, 0));
            assertTrue(Files.readString(last.resolveSibling("tidemark.cut"), StandardCharsets.ISO_8859_1)
                    .contains(value(19)));
            append(log, 0, value(10));
            final Path again = directory.resolve("again");
            copy(copy, again);
            try (Log other = Log.openSingleWriter(again, SMALL)) {
                assertEquals(11, other.logEndOffset());
            }
        }
    }

    // D-04: corruption below the recovery point is reported with file and position, and nothing is truncated.
    @Test
    void shouldReportCorruptionBelowTheRecoveryPoint() throws IOException {
        final Path live = directory.resolve("live");
        final Path copy = directory.resolve("killed");
        try (Log log = Log.openSingleWriter(live, SMALL)) {
            for (int i = 0; i < 20; i++) {
                append(log, 0, value(i));
            }
            log.flush();
            Files.createFile(directory.resolve("marker"));
            copy(live, copy);
        }
        Files.writeString(copy.resolve(KAFKAS_POINTS), "0\n1\nlog 0 20\n");
        final Path last = lastSegment(copy);
        final long size = Files.size(last);
        overwrite(last, 1000, new byte[] {1, 2, 3});
        final CorruptLogException error =
                assertThrows(CorruptLogException.class, () -> Log.openSingleWriter(copy, SMALL));
        assertTrue(String.valueOf(error.getMessage()).contains(FIRST + ".log"), error.getMessage());
        assertTrue(String.valueOf(error.getMessage()).contains("position="), error.getMessage());
        assertEquals(size, Files.size(last));
    }

    // D-04: a process crash cannot tear a batch that precedes others, so this is corruption even if it was never
    // flushed.
    @Test
    @EnabledOnOs(value = OS.LINUX, disabledReason = "without a boot id, a kill counts as a power failure")
    void shouldReportCorruptionBeforeTheRecordsOfAKilledProcess() throws IOException {
        final Path copy = killed(300);
        final Path first = copy.resolve("log-0").resolve(FIRST + ".log");
        overwrite(first, 1000, new byte[] {1, 2, 3});
        final CorruptLogException error =
                assertThrows(CorruptLogException.class, () -> Log.openSingleWriter(copy, SMALL));
        assertTrue(String.valueOf(error.getMessage()).contains("followed by other records"), error.getMessage());
    }

    // ST-05: a recovery point beyond the log end is lowered durably. A later torn write below the old point is
    // therefore truncated.
    @Test
    void shouldClampAReplicasRecoveryPointBeyondTheEnd() throws IOException {
        final Path copy = killed(30);
        final Path again = directory.resolve("again");
        Files.writeString(copy.resolve(KAFKAS_POINTS), "0\n1\nlog 0 5000\n");
        try (LogStore store = LogStore.open(copy, LogStoreConfig.defaults())) {
            final TopicPartition name = new TopicPartition("log", 0);
            final Log log = store.openReplica(name, store.topicIdOf(name).orElseThrow(), SMALL, () -> 0);
            assertEquals(expected(0, 30), records(log, 0));
            assertTrue(log.flushedOffset() <= 30);
            assertEquals(4970, log.recoveryReport().lostOffsets());
            for (int i = 30; i < 40; i++) {
                append(log, 0, value(i));
            }
            copy(copy, again);
        }
        final Path last = lastSegment(again);
        overwrite(last, usedBytes(last) - 100, new byte[100]);
        try (Log log = Log.openSingleWriter(again, SMALL)) {
            assertEquals(expected(0, 39), records(log, 0));
            assertEquals(0, log.recoveryReport().lostOffsets());
        }
    }

    /** Returns a killed log with 20 flushed and checkpointed records, one of them corrupt. */
    private Path corruptLog() throws IOException {
        final Path copy = directory.resolve("killed");
        try (Log log = Log.openSingleWriter(directory.resolve("live"), SMALL)) {
            for (int i = 0; i < 20; i++) {
                append(log, 0, value(i));
            }
            log.flush();
            log.maintain();
            copy(directory.resolve("live"), copy);
        }
        overwrite(lastSegment(copy), 1000, new byte[] {1, 2, 3});
        return copy;
    }

    // D-04: a corrupt recovery point checkpoint does not cause flushed records to be truncated as a torn tail.
    @ParameterizedTest
    @ValueSource(strings = {KAFKAS_POINTS, POINTS})
    void shouldNotTruncateFlushedRecordsWhenARecoveryPointIsCorrupt(String name) throws IOException {
        final Path copy = corruptLog();
        final String text = Files.readString(copy.resolve(name));
        assertTrue(text.startsWith("0\n1\nlog 0 20\n"), text);
        final long size = Files.size(lastSegment(copy));
        for (final String wrong : List.of("log 0 2x", "log 0 00")) {
            if (name.equals(POINTS) || wrong.endsWith("x")) {
                Files.writeString(copy.resolve(name), text.replace("log 0 20", wrong));
            }
            assertThrows(CorruptLogException.class, () -> Log.openSingleWriter(copy, SMALL));
            assertEquals(size, Files.size(lastSegment(copy)));
        }
    }

    // The last run wrote only Kafka's checkpoint, so Tidemark's is stale and ignored.
    @Test
    void shouldTrustKafkasRecoveryPointsAfterAVersionThatWroteNoOthers() throws IOException {
        final Path copy = corruptLog();
        final SystemFileSystem disk = new SystemFileSystem();
        final Path state = copy.resolve("tidemark.properties");
        final String text = String.valueOf(SmallFile.readSealed(disk, state));
        assertTrue(text.contains("\nrun=0\n"), text);
        SmallFile.replaceSealed(disk, state, text.replace("run=0\n", ""));
        SmallFile.replaceSealed(disk, copy.resolve(POINTS), "0\n1\nlog 0 1\n");
        assertThrows(CorruptLogException.class, () -> Log.openSingleWriter(copy, SMALL));
    }

    // D-08: a clean shutdown marker restored from an earlier run is ignored, even without incarnations.
    @Test
    void shouldNotTrustTheMarkerOfAnEarlierRun() throws IOException {
        final Path live = directory.resolve("live");
        final Path marker = live.resolve("tidemark.clean-stop");
        Log.openSingleWriter(live, SMALL).close();
        final String old = Files.readString(marker);
        final Path copy = directory.resolve("killed");
        try (Log log = Log.openSingleWriter(live, SMALL)) {
            append(log, 0, "a");
            copy(live, copy);
        }
        assertNotEquals(old, Files.readString(marker));
        Files.writeString(copy.resolve(marker.getFileName()), old);
        try (LogStore store = LogStore.open(copy, LogStoreConfig.defaults())) {
            assertFalse(store.wasCleanlyStopped());
        }
        try (LogStore store = LogStore.open(live, LogStoreConfig.defaults())) {
            assertTrue(store.wasCleanlyStopped());
        }
    }

    // ST-13, ST-35, D-02: derived files may be missing, empty, short, long, or of another segment.
    @Test
    @Tag("slow")
    void shouldServeTheSameWhateverTheDerivedFilesContain() throws IOException {
        final Path live = directory.resolve("live");
        try (Log log = Log.openSingleWriter(live, SMALL)) {
            for (int i = 0; i < 300; i++) {
                append(log, i / 50, value(i));
            }
            log.maintain();
        }
        final List<Path> derived;
        try (Stream<Path> files = Files.list(live.resolve("log-0"))) {
            derived = files.filter(f -> f.toString().endsWith(".index") || f.endsWith("leader-epoch-checkpoint"))
                    .sorted()
                    .toList();
        }
        assertTrue(derived.size() > 3);
        for (final Path file : derived) {
            for (int corruption = 0; corruption < 5; corruption++) {
                final Path copy = directory.resolve(file.getFileName() + "-" + corruption);
                copy(live, copy);
                corruption(copy.resolve("log-0").resolve(file.getFileName()), corruption, derived.get(1));
                try (Log log = Log.openSingleWriter(copy, SMALL)) {
                    assertEquals(expected(0, 300), records(log, 0), file + " corruption " + corruption);
                    assertEquals(
                            new EpochEnd(2, 150),
                            log.replica().endOffsetForEpoch(2),
                            file + " corruption " + corruption);
                    try (LogSlice slice = new LogSlice()) {
                        for (int i = 0; i < 300; i++) {
                            assertTrue(log.read(i, 1, Long.MAX_VALUE, slice));
                            assertEquals(i, slice.baseOffset());
                        }
                    }
                }
            }
        }
    }

    private static void corruption(Path file, int kind, Path other) throws IOException {
        final byte[] bytes = Files.readAllBytes(file);
        switch (kind) {
            case 0 -> Files.delete(file);
            case 1 -> Files.write(file, new byte[0]);
            case 2 -> Files.write(file, java.util.Arrays.copyOf(bytes, Math.max(0, bytes.length - 3)));
            case 3 -> Files.write(file, Files.readAllBytes(other));
            default -> {
                bytes[bytes.length / 2] ^= 0x10;
                Files.write(file, bytes);
            }
        }
    }

    // ST-21: no bytes of a longer leftover temporary file remain after the new content.
    @Test
    void shouldIgnoreLeftOverFiles() throws IOException {
        final Path copy = killed(30);
        Files.writeString(copy.resolve("recovery-point-offset-checkpoint.tmp"), "x".repeat(10_000));
        Files.writeString(copy.resolve("log-0").resolve(FIRST + ".log.deleted"), "dead");
        Files.writeString(copy.resolve("log-0").resolve("00000000000000000777.index"), "orphan");
        Files.writeString(copy.resolve("log-0").resolve("unknown"), "kept");
        try (Log log = Log.openSingleWriter(copy, SMALL)) {
            assertEquals(expected(0, 30), records(log, 0));
        }
        assertTrue(Files.exists(copy.resolve("log-0").resolve("unknown")));
        assertFalse(Files.exists(copy.resolve("log-0").resolve("00000000000000000777.index")));
        assertEquals("0\n1\nlog 0 30\n", Files.readString(copy.resolve("recovery-point-offset-checkpoint")));
    }

    // ST-21: the error names the directory or read-only file that blocks the write. No data is lost.
    @Test
    @DisabledOnOs(value = OS.WINDOWS, disabledReason = "needs POSIX permissions")
    void shouldNameALeftOverFileThatItCannotReplace() throws IOException {
        final Path copy = killed(30);
        final Path left = copy.resolve("tidemark.recovery-points.tmp");
        Files.createDirectories(left.resolve("full"));
        assertTrue(problemOfOpening(copy).contains(left.toString()), () -> problemOfOpening(copy));
        Files.delete(left.resolve("full"));
        Files.delete(left);
        Files.writeString(left, "x".repeat(200));
        Files.setPosixFilePermissions(left, Set.of());
        if (!Files.isWritable(left)) {
            assertTrue(problemOfOpening(copy).contains(left.toString()), () -> problemOfOpening(copy));
            Files.delete(left);
        }
        assertEquals("", problemOfOpening(copy));
        assertEquals("0\n1\nlog 0 30\n", Files.readString(copy.resolve("recovery-point-offset-checkpoint")));
    }

    /** Returns the messages of a failed open or close, with causes; otherwise verifies the records. */
    private static String problemOfOpening(Path store) {
        try (Log log = Log.openSingleWriter(store, SMALL)) {
            assertEquals(expected(0, 30), records(log, 0));
            return "";
        } catch (final StorageException e) {
            return e + ", cause=" + e.getCause();
        }
    }
}
