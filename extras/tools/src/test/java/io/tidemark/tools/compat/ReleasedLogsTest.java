package io.tidemark.tools.compat;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.log.Log;
import io.tidemark.log.LogConfig;
import io.tidemark.log.LogStore;
import io.tidemark.log.LogStoreConfig;
import io.tidemark.log.TopicPartition;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The standalone and named logs of a release keep their records, positions and settings. Each is opened twice, because
 * the first open may rewrite its files.
 */
@Timeout(180)
class ReleasedLogsTest {
    @TempDir
    Path directory;

    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "FIRST")
    void shouldOpenStandaloneLogsWithDefaults(ReleasedFiles release) throws IOException {
        release.extract("standalone", directory);
        for (int open = 0; open < 2; open++) {
            assertEquals(expected("logs"), SampleStandalone.describeLogs(directory));
        }
    }

    @ParameterizedTest
    @EnumSource(
            mode = EnumSource.Mode.EXCLUDE,
            names = {"FIRST", "SECOND"})
    void shouldApplyStoredSettingsAfterACloseAndAKill(ReleasedFiles release) throws IOException {
        release.extract("settings", directory);
        for (String name : SampleSettings.LOGS) {
            for (int open = 0; open < 2; open++) {
                try (Log log = Log.open(directory.resolve(name))) {
                    assertEquals(expected(name), SampleSettings.describe(log), name);
                }
            }
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"closed", "killed"})
    void shouldOpenEveryNamedLog(String sample) throws IOException {
        ReleasedFiles.FOURTH.extract("named", directory);
        for (int open = 0; open < 2; open++) {
            try (LogStore store = LogStore.open(directory.resolve(sample), LogStoreConfig.defaults())) {
                assertEquals(
                        SampleNamedLogs.NAMES,
                        store.existing().stream()
                                .map(TopicPartition::topic)
                                .sorted()
                                .toList());
                List<String> lines = new ArrayList<>();
                for (String name : SampleNamedLogs.NAMES) {
                    lines.addAll(SampleLogs.describe(store.openShared(name, LogConfig.defaults())));
                }
                assertEquals(expected(sample), lines);
            }
        }
    }

    private List<String> expected(String name) throws IOException {
        return Files.readAllLines(directory.resolve(name + ".txt"));
    }
}
