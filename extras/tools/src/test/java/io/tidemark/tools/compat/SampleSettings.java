package io.tidemark.tools.compat;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidemark.log.CleanupPolicy;
import io.tidemark.log.Log;
import io.tidemark.log.LogConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * {@code settings.zip}: Standalone logs whose stored settings all differ from the defaults. One was closed, and one was
 * open at a kill.
 */
final class SampleSettings {
    static final List<String> LOGS = List.of("closed", "killed");

    private SampleSettings() {}

    /** Writes both logs and their descriptions, and leaves the second open. */
    static void write(Path directory) throws IOException {
        write(directory, "closed", CleanupPolicy.COMPACT).close();
        write(directory, "killed", CleanupPolicy.NONE);
    }

    private static Log write(Path directory, String name, CleanupPolicy policy) throws IOException {
        // The times are so long that no later run deletes or compacts a record.
        Log log = Log.openShared(
                directory.resolve(name),
                LogConfig.builder()
                        .segmentBytes(4096)
                        .batchBytesMax(1024)
                        .cleanupPolicy(policy)
                        .retentionAge(Duration.ofDays(70_001))
                        .retentionBytes(7_000_000)
                        .tombstoneRetention(Duration.ofDays(70_002))
                        .dirtyRatioMin(0.7)
                        .compactionLagMin(Duration.ofDays(70_003))
                        .compactionLagMax(Duration.ofDays(70_004))
                        .build());
        for (int i = 0; i < 150; i++) {
            log.append(("key-" + i % 7).getBytes(UTF_8), ("value-" + i).getBytes(UTF_8));
        }
        log.flush();
        log.deleteRecordsBefore(10);
        log.positions().commit("mailer", 120);
        Files.write(directory.resolve(name + ".txt"), describe(log));
        return log;
    }

    /** Returns the settings that a log stores, and its content. */
    static List<String> describe(Log log) {
        List<String> lines = new ArrayList<>(stored(log.config()));
        lines.addAll(SampleStandalone.describe("content", log));
        return lines;
    }

    /** Reads a release's description of logs. No sample chose seven days, and that default no longer applies. */
    static List<String> readExpected(Path description) throws IOException {
        return Files.readAllLines(description).stream()
                .map(line -> line.equals("retentionAge PT168H") ? "retentionAge " + LogConfig.FOREVER : line)
                .toList();
    }

    static List<String> stored(LogConfig config) {
        return List.of(
                "cleanupPolicy " + config.cleanupPolicy().name(),
                "retentionAge " + config.retentionAge(),
                "retentionBytes " + config.retentionBytes(),
                "tombstoneRetention " + config.tombstoneRetention(),
                "dirtyRatioMin " + config.dirtyRatioMin(),
                "compactionLagMin " + config.compactionLagMin(),
                "compactionLagMax " + config.compactionLagMax());
    }
}
