package io.tidemark.tools.compat;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.coordination.Await;
import io.tidemark.log.Log;
import io.tidemark.log.LogConfig;
import io.tidemark.log.RemoteLog;
import io.tidemark.log.SalvageReport;
import io.tidemark.tools.system.Directories;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The logs and archives of {@link SampleArchive}, as a release wrote them, are read, continued and restored. */
@Timeout(180)
class ReleasedArchiveTest {
    @TempDir
    Path directory;

    @BeforeEach
    void extract() throws IOException {
        ReleasedFiles.FOURTH.extract("archive", directory);
    }

    @ParameterizedTest
    @ValueSource(strings = {"orders", "table"})
    void shouldReadEveryRecordAndContinueToUpload(String name, @TempDir Path copy) throws Exception {
        List<String> continued;
        try (Log log = open(name)) {
            assertEquals(expected(name), SampleArchive.describe(log));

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

    @Test
    void shouldFindATimeThatOnlyTheArchiveHas() {
        try (Log log = open("orders")) {
            assertTrue(log.remoteStatus().localStartOffset() > 51);
            assertEquals(51, log.offsetForTimestamp(SampleLogs.FIRST_TIMESTAMP + 51));
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"orders", "table"})
    void shouldRestoreFromTheArchiveAlone(String name) throws Exception {
        Directories.delete(directory.resolve(name));
        try (RemoteLog archive = RemoteLog.open(location(name))) {
            // Later releases may store more settings.
            List<String> summary = SampleArchive.describe(archive.describe());
            assertTrue(summary.containsAll(expected(name + "-summary")), summary::toString);
            assertEquals(new SalvageReport(List.of(), List.of(), 0, List.of()), archive.verify());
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
        return Files.readAllLines(directory.resolve(name + ".txt"));
    }
}
