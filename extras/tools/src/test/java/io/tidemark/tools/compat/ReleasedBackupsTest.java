package io.tidemark.tools.compat;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.BackupReport;
import io.tidemark.log.Log;
import io.tidemark.log.SalvageReport;
import io.tidemark.log.checkpoint.PositionsId;
import io.tidemark.log.io.SystemFileSystem;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The backups of {@link SampleBackups}, as a release wrote them, are opened, restored and updated. */
@Timeout(180)
class ReleasedBackupsTest {
    private static final List<String> NAMES = List.of("log", "store");
    private static final String POSITIONS_ID = "tidemark.positions-id";

    @TempDir
    Path directory;

    @ParameterizedTest
    @EnumSource(from = "FIFTH")
    void shouldRestoreAndOpenEachBackup(ReleasedFiles release) throws IOException {
        release.extract("backups", directory);
        for (String name : NAMES) {
            Path backup = directory.resolve(name + "-backup");
            Path restored = directory.resolve(name + "-restored");
            SalvageReport report = Log.verify(backup);
            assertTrue(report.isIntact(), report::toString);

            Log.backup(backup, restored);

            assertEquals(expected(name + "-backup"), SampleBackups.describe(restored));
            assertEquals(expected(name + "-backup"), SampleBackups.describe(backup));
        }
    }

    @ParameterizedTest
    @EnumSource(from = "FIFTH")
    void shouldUpdateEachBackupWithoutCopyingAllAgain(ReleasedFiles release) throws IOException {
        release.extract("backups", directory);
        for (String name : NAMES) {
            Path backup = directory.resolve(name + "-backup");

            List<BackupReport> reports = Log.backup(directory.resolve(name), backup);

            assertTrue(reports.stream().anyMatch(each -> each.copiedBytes() < each.sizeBytes()), reports::toString);
            assertEquals(expected(name), SampleBackups.describe(backup));
        }
    }

    /** A file that cannot be read would leave it to the files' times whether a copy keeps its positions. */
    @ParameterizedTest
    @EnumSource(from = "NINTH")
    void shouldKnowWhichLogThePositionsBelongTo(ReleasedFiles release) throws IOException {
        release.extract("backups", directory);
        SystemFileSystem disk = new SystemFileSystem();
        Path own = directory.resolve("store/mail-0");
        Path other = directory.resolve("store/table-0");
        Files.copy(own.resolve(POSITIONS_ID), other.resolve(POSITIONS_ID), StandardCopyOption.REPLACE_EXISTING);

        assertEquals(Optional.of(false), PositionsId.isOfAnotherLog(disk, own));
        assertEquals(Optional.of(true), PositionsId.isOfAnotherLog(disk, other));
    }

    private List<String> expected(String name) throws IOException {
        return SampleSettings.readExpected(directory.resolve(name + ".txt"));
    }
}
