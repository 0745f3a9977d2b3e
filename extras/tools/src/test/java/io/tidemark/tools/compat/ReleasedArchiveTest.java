package io.tidemark.tools.compat;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.coordination.Await;
import io.tidemark.log.ArchiveAdmin;
import io.tidemark.log.Log;
import io.tidemark.log.LogConfig;
import io.tidemark.log.RemoteLog;
import io.tidemark.log.SalvageReport;
import io.tidemark.tools.system.Directories;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * The logs and archives of {@link SampleArchive} and {@link SampleHistory}, as a release wrote them, are read,
 * continued, restored and copied.
 */
@Timeout(180)
class ReleasedArchiveTest {
    @TempDir
    Path directory;

    static Stream<Arguments> logs() {
        return EnumSet.range(ReleasedFiles.FOURTH, ReleasedFiles.NEWEST).stream()
                .flatMap(release -> Stream.of(Arguments.of(release, "orders"), Arguments.of(release, "table")));
    }

    @ParameterizedTest
    @MethodSource("logs")
    void shouldReadEveryRecordAndContinueToUpload(ReleasedFiles release, String name, @TempDir Path copy)
            throws Exception {
        release.extract("archive", directory);
        boolean wasKilled = name.equals("orders");
        if (wasKilled && release != ReleasedFiles.FOURTH) {
            // Since 0.5, a log knows its directory. The extracted files are a copy whose original may still run.
            ArchiveAdmin.of(directory.resolve(name))
                    .remote(SampleArchive.store(directory, name))
                    .reclaim();
        }
        List<String> continued;
        try (Log log = open(name)) {
            assertEquals(expected(name), SampleArchive.describe(log));
            if (wasKilled) {
                assertTrue(log.remoteStatus().localStartOffset() > 51, "only the archive has that time");
                assertEquals(51, log.offsetForTimestamp(SampleLogs.FIRST_TIMESTAMP + 51));
            }

            SampleLogs.append(log, 1);
            assertEquals(log.logEndOffset(), log.upload(Await.DEADLINE));
            continued = SampleLogs.content(log);
        }
        try (RemoteLog archive = RemoteLog.open(location(name))) {
            archive.copyTo(copy, Long.MAX_VALUE);
        }
        try (Log log = Log.open(copy)) {
            assertEquals(continued, SampleLogs.content(log));
        }
    }

    @ParameterizedTest
    @MethodSource("logs")
    void shouldRestoreFromTheArchiveAlone(ReleasedFiles release, String name) throws Exception {
        release.extract("archive", directory);
        Directories.delete(directory.resolve(name));
        try (RemoteLog archive = RemoteLog.open(location(name))) {
            // Later releases may store more settings.
            List<String> summary = SampleArchive.describe(archive.describe());
            assertTrue(
                    summary.containsAll(Files.readAllLines(directory.resolve(name + "-summary.txt"))),
                    summary::toString);
            assertEquals(new SalvageReport(List.of(), List.of(), 0, List.of(), List.of()), archive.verify());
        }

        Log.restore(location(name), directory.resolve(name));

        try (Log log = Log.open(directory.resolve(name))) {
            assertEquals(expected(name + "-archived"), SampleLogs.content(log));
            List<String> settings = SampleSettings.stored(log.config());
            assertTrue(expected(name).containsAll(settings), settings::toString);
            SampleLogs.append(log, 1);
            assertEquals(log.logEndOffset(), log.upload(Await.DEADLINE));
        }
    }

    @ParameterizedTest
    @EnumSource(from = "FIFTH")
    void shouldCopyEveryEarlierStateAlsoAfterTheLogHasContinued(ReleasedFiles release) throws Exception {
        release.extract("history", directory);
        for (String name : List.of("orders", "table")) {
            assertCopiesEveryState(name, "before");

            try (Log log = open(name)) {
                assertEquals(SampleHistory.GRACE_PERIOD, log.config().remote().remoteGracePeriod());
                assertEquals(expected(name + "-" + (SampleHistory.STEPS - 1)), SampleLogs.describe(log));
                log.append(new byte[1], new byte[1]);
                log.deleteRecordsBefore(log.logEndOffset() - 1);
                assertEquals(log.logEndOffset(), log.upload(Await.DEADLINE));
            }

            assertCopiesEveryState(name, "after");
        }
    }

    private void assertCopiesEveryState(String name, String label) throws IOException {
        try (RemoteLog archive = RemoteLog.open(location(name))) {
            for (int step = 0; step < SampleHistory.STEPS; step++) {
                Path copy = directory.resolve(label + "-" + name + "-" + step);
                archive.copyTo(copy, SampleHistory.timeAfter(step));
                try (Log log = Log.open(copy)) {
                    assertEquals(expected(name + "-" + step), SampleLogs.describe(log), copy.toString());
                }
            }
        }
    }

    /** Sets only the object store, so all other settings come from the log's files. */
    private Log open(String name) {
        return Log.openShared(
                directory.resolve(name),
                LogConfig.builder().remote(SampleArchive.store(directory, name)).build());
    }

    private String location(String name) {
        return SampleArchive.objects(directory, name).toString();
    }

    private List<String> expected(String name) throws IOException {
        return SampleSettings.readExpected(directory.resolve(name + ".txt"));
    }
}
