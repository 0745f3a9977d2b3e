package io.tidemark.tools.compat;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.CorruptLogException;
import io.tidemark.log.Log;
import io.tidemark.log.LogConfig;
import io.tidemark.log.LogStore;
import io.tidemark.log.LogStoreConfig;
import io.tidemark.log.TopicPartition;
import io.tidemark.tools.CommandRun;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * The standalone and named logs of a release keep their records, positions and settings. A log is opened twice, because
 * the first open may rewrite its files.
 */
@Timeout(180)
class ReleasedLogsTest {
    private static final String MAIL = "mail.eu-1";

    @TempDir
    Path directory;

    @ParameterizedTest
    @EnumSource(from = "SECOND")
    void shouldOpenStandaloneLogsWithDefaults(ReleasedFiles release) throws IOException {
        release.extract("standalone", directory);
        for (int open = 0; open < 2; open++) {
            assertEquals(expected("logs"), SampleStandalone.describeLogs(directory));
        }
    }

    @ParameterizedTest
    @EnumSource(from = "THIRD")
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
    @EnumSource(from = "FOURTH")
    void shouldOpenEveryNamedLog(ReleasedFiles release) throws IOException {
        release.extract("named", directory);
        for (String sample : List.of("closed", "killed")) {
            for (int open = 0; open < 2; open++) {
                assertEquals(expected(sample), describeNamedLogs(directory.resolve(sample)), sample);
            }
        }
    }

    @ParameterizedTest
    @EnumSource(from = "EIGHTH")
    void shouldTakeOverTheReserveOfALogStore(ReleasedFiles release) throws IOException {
        release.extract("named", directory);
        Path data = directory.resolve("closed");
        assertEquals(512 << 10, reserveBytes(data));

        CommandRun verify = CommandRun.of("log", "verify", data.toString());
        describeNamedLogs(data);

        assertEquals(0, verify.exitCode(), verify::describe);
        assertFalse(verify.out().contains("tidemark.reserve"), verify::describe);
        assertEquals(512 << 10, reserveBytes(data));
    }

    private static long reserveBytes(Path data) throws IOException {
        try (Stream<Path> files = Files.list(data.resolve("tidemark.reserve"))) {
            return files.mapToLong(file -> file.toFile().length()).sum();
        }
    }

    /** The new data directory has no checkpoints, so the start of a log can only come from its bounds file. */
    @ParameterizedTest
    @EnumSource(from = "FIFTH")
    void shouldOpenNamedLogsWithoutTheirDataDirectory(ReleasedFiles release, @TempDir Path other) throws IOException {
        release.extract("named", directory);
        LogStore.open(other, LogStoreConfig.defaults()).close();
        for (String name : SampleNamedLogs.NAMES) {
            Files.move(directory.resolve("closed/" + name + "-0"), other.resolve(name + "-0"));
        }

        assertEquals(expected("closed"), describeNamedLogs(other));
    }

    /** The bounds file says whether the log was closed, and how far it was flushed. */
    @ParameterizedTest
    @EnumSource(from = "FIFTH")
    @DisabledOnOs(value = OS.WINDOWS, disabledReason = "Windows does not show that a directory is a copy")
    void shouldAcceptAMissingLastSegmentOnlyInACopyOfARunningLog(ReleasedFiles release) throws IOException {
        release.extract("named", directory);
        deleteLastSegment("closed");
        long base = deleteLastSegment("killed");

        try (LogStore closed = LogStore.open(directory.resolve("closed"), LogStoreConfig.defaults());
                LogStore killed = LogStore.open(directory.resolve("killed"), LogStoreConfig.defaults())) {
            assertThrows(CorruptLogException.class, () -> closed.openShared(MAIL, LogConfig.defaults()));

            Log log = killed.openShared(MAIL, LogConfig.defaults());
            assertEquals(base, log.logEndOffset());
            assertTrue(log.recoveryReport().lostOffsets() > 0, log.recoveryReport()::toString);
        }
    }

    /** Returns its base offset. */
    private long deleteLastSegment(String sample) throws IOException {
        try (Stream<Path> files = Files.list(directory.resolve(sample).resolve(MAIL + "-0"))) {
            Path last = files.filter(file -> file.toString().endsWith(".log"))
                    .max(Comparator.naturalOrder())
                    .orElseThrow();
            Files.delete(last);
            return Long.parseLong(last.getFileName().toString().replace(".log", ""));
        }
    }

    private static List<String> describeNamedLogs(Path data) {
        try (LogStore store = LogStore.open(data, LogStoreConfig.defaults())) {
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
            return lines;
        }
    }

    private List<String> expected(String name) throws IOException {
        return SampleSettings.readExpected(directory.resolve(name + ".txt"));
    }
}
