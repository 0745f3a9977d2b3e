package io.tidemark.tools.compat;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.BackupReport;
import io.tidemark.log.Log;
import io.tidemark.log.SalvageReport;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The backups of {@link SampleBackups}, as a release wrote them, are opened, restored and updated. */
@Timeout(180)
class ReleasedBackupsTest {
    private static final List<String> NAMES = List.of("log", "store");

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

    private List<String> expected(String name) throws IOException {
        return Files.readAllLines(directory.resolve(name + ".txt"));
    }
}
