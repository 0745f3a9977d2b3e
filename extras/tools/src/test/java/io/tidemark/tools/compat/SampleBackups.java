package io.tidemark.tools.compat;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.CleanupPolicy;
import io.tidemark.log.Log;
import io.tidemark.log.LogConfig;
import io.tidemark.log.LogStore;
import io.tidemark.log.LogStoreConfig;
import io.tidemark.log.TopicPartition;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * {@code backups.zip}: A standalone log and a log store, each with a backup that was made while it ran and was updated
 * once. Both have changed since.
 */
final class SampleBackups {
    private SampleBackups() {}

    /** Writes {@code log}, {@code store} and their backups, and a description of each. */
    static void write(Path directory) throws IOException {
        writeLog(directory);
        writeStore(directory);
        for (String name : List.of("log", "store")) {
            Files.write(directory.resolve(name + ".txt"), describe(directory.resolve(name)));
        }
    }

    private static void writeLog(Path directory) throws IOException {
        try (Log log = Log.openShared(
                directory.resolve("log"),
                SampleLogs.small().retentionAge(Duration.ofDays(70_001)).build())) {
            SampleLogs.append(log, 50);
            log.backup(directory.resolve("log-backup"));
            SampleLogs.append(log, 30);
            log.deleteRecordsBefore(10);
            log.positions().commit("mailer", 120);
            log.backup(directory.resolve("log-backup"));
            Files.write(directory.resolve("log-backup.txt"), describe(log));

            SampleLogs.append(log, 5);
            log.deleteRecordsBefore(90);
            log.positions().commit("mailer", 165);
        }
    }

    private static void writeStore(Path directory) throws IOException {
        Path source = directory.resolve("store");
        LogConfig.Builder compacted = SampleLogs.small().cleanupPolicy(CleanupPolicy.COMPACT);
        try (LogStore store = LogStore.open(source, LogStoreConfig.defaults())) {
            Log mail = store.openShared(
                    "mail", SampleLogs.small().cleanupPolicy(CleanupPolicy.NONE).build());
            SampleLogs.append(mail, 40);
            mail.flush();
            try (Log table = store.openShared("table", compacted.build())) {
                SampleLogs.append(table, 100);
                table.flush();
                Log.backup(source, directory.resolve("store-backup"));
                assertTrue(table.compact() > 0);
            }
            Log table = store.openShared(
                    "table", SampleLogs.stopCompaction(compacted).build());
            List<String> lines = new ArrayList<>();
            for (Log log : List.of(mail, table)) {
                SampleLogs.append(log, 2);
                log.positions().commit("cache", log.logEndOffset() - 1);
                log.flush();
                lines.addAll(describe(log));
            }
            Log.backup(source, directory.resolve("store-backup"));
            Files.write(directory.resolve("store-backup.txt"), lines);

            // The next backup learns of this truncation from the generation that the previous one has stored.
            mail.truncateTo(80);
            for (Log log : List.of(mail, table)) {
                SampleLogs.append(log, 1);
            }
        }
    }

    /** Opens each log of a data directory, and returns its name, stored settings and content. */
    static List<String> describe(Path directory) {
        List<String> lines = new ArrayList<>();
        try (LogStore store = LogStore.open(directory, LogStoreConfig.defaults())) {
            store.existing().stream()
                    .sorted(Comparator.comparing(TopicPartition::topic))
                    .forEach(log -> lines.addAll(describe(store.openShared(log.topic(), LogConfig.defaults()))));
        }
        return lines;
    }

    private static List<String> describe(Log log) {
        List<String> lines = new ArrayList<>(List.of(log.partition().toString()));
        lines.addAll(SampleLogs.describe(log));
        return lines;
    }
}
