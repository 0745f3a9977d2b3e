package io.tidemark.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.checkpoint.LowerBounds;
import io.tidemark.log.checkpoint.LowerBounds.Bound;
import io.tidemark.log.io.SystemFileSystem;
import io.tidemark.log.layout.LogFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Whether a copy keeps its positions does not depend on the times of its files. */
@EnabledOnOs(OS.LINUX)
class CopiedPositionsTest {
    private static final Map<String, Long> POSITIONS = Map.of("billing", 9L, "mail", 4L);
    private static final Duration AGE = Duration.ofDays(300);

    @TempDir
    Path root;

    private Log create(Map<String, Long> positions) {
        final Log log = Log.openShared(
                root.resolve("data"), Unflushed.builder().retentionAge(AGE).build());
        for (int i = 0; i < 10; i++) {
            log.append(new byte[10]);
        }
        log.flush();
        positions.forEach(log.positions()::commit);
        return log;
    }

    /** Copies as a download does in which the topic id arrives first or last. */
    private Path copy(String from, String to, boolean isIdLast) throws IOException {
        final Path target = root.resolve(to);
        StaleFilesTest.copyOver(root.resolve(from), target);
        try (Stream<Path> files = Files.walk(target)) {
            for (final Path file : files.toList()) {
                final boolean isLate = file.endsWith(LogFile.PARTITION_METADATA.text()) == isIdLast;
                Files.setLastModifiedTime(file, FileTime.fromMillis(System.currentTimeMillis() + (isLate ? 9000 : 0)));
            }
        }
        return target;
    }

    private static void assertOpensWith(Map<String, Long> positions, Path directory) {
        assertTrue(Log.verify(directory).isIntact());
        try (Log log = Log.open(directory)) {
            assertEquals(positions, log.positions().all());
            assertEquals(AGE, log.config().retentionAge());
        }
    }

    private void makeBackupOfEarlierRelease(Path log) throws IOException {
        final SystemFileSystem disk = new SystemFileSystem();
        LowerBounds.read(disk, log).lower(Bound.POSITIONS_SUM, 0);
        LowerBounds.read(disk, log).lower(Bound.SETTINGS_GENERATION, 0);
        Files.delete(LogFile.POSITIONS_ID.in(log));
    }

    @ParameterizedTest
    @CsvSource({"true,true", "true,false", "false,true", "false,false"})
    void shouldKeepThePositionsOfABackup(boolean isIdLast, boolean isOfEarlierRelease) throws IOException {
        try (Log log = create(POSITIONS)) {
            log.backup(root.resolve("backup"));
        }
        if (isOfEarlierRelease) {
            makeBackupOfEarlierRelease(root.resolve("backup/log-0"));
        }
        assertOpensWith(POSITIONS, copy("backup", "copy", isIdLast));
    }

    @ParameterizedTest
    @CsvSource({"closed,true", "closed,false", "live,true", "live,false", "backup,true", "backup,false"})
    void shouldDropThePositionsOfADeletedLog(String kind, boolean isIdLast) throws IOException {
        create(POSITIONS).close();
        copy("data", "copy", isIdLast);
        Directories.deleteAll(root.resolve("data"));
        try (Log log = create(Map.of())) {
            log.backup(root.resolve("backup"));
            if (!kind.equals("closed")) {
                copy(kind.equals("live") ? "data" : "backup", "copy", isIdLast);
            }
        }
        if (kind.equals("closed")) {
            copy("data", "copy", isIdLast);
        }
        Log.backup(root.resolve("copy"), root.resolve("restored"));
        assertOpensWith(Map.of(), root.resolve("restored"));
        assertOpensWith(Map.of(), root.resolve("copy"));
    }

    /** A truncation clears the sum until it has lowered the positions. */
    @Test
    void shouldKeepThePositionsOfALiveCopyWhoseBoundsCountNone() throws IOException {
        try (Log log = create(POSITIONS)) {
            assertEquals(POSITIONS, log.positions().all());
            copy("data", "first", true);
        }
        LowerBounds.read(new SystemFileSystem(), root.resolve("first/log-0")).lower(Bound.POSITIONS_SUM, 0);
        final Path copy = copy("first", "copy", true);
        Files.setLastModifiedTime(LogFile.PARTITION_METADATA.in(copy.resolve("log-0")), FileTime.fromMillis(2000));
        Files.setLastModifiedTime(LogFile.POSITIONS.in(copy), FileTime.fromMillis(1000));
        assertOpensWith(POSITIONS, copy);
    }

    @ParameterizedTest
    @ValueSource(strings = {"tidemark.positions", "tidemark.settings"})
    void shouldNoticeAFileThatABackupLacks(String name) throws IOException {
        final Path backup = root.resolve("backup");
        try (Log log = create(POSITIONS)) {
            log.backup(backup);
        }
        Files.deleteIfExists(backup.resolve(name));
        Files.delete(backup.resolve("log-0").resolve(name));
        assertThrows(CorruptLogException.class, () -> Log.backup(backup, root.resolve("restored")));
    }
}
