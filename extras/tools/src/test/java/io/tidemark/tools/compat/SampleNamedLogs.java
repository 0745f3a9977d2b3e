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
import java.util.List;

/**
 * {@code named.zip}: Two log stores whose named logs each have their own settings and positions. One was open at a
 * kill. Since 0.5 the logs have full bounds files, and since 0.8 a store has a reserve of 512 KiB.
 */
final class SampleNamedLogs {
    /** The positions of {@code log} are in the data directory, and those of any other log in its own. */
    static final List<String> NAMES = List.of("log", "mail.eu-1", "table");

    private SampleNamedLogs() {}

    /** Writes both stores and a description of each log, and leaves the second store open. */
    static void write(Path directory) throws IOException {
        write(directory, "closed").close();
        write(directory, "killed");
    }

    private static LogStore write(Path directory, String name) throws IOException {
        LogStore store = LogStore.open(directory.resolve(name), LogStoreConfig.defaults());
        store.openShared("deleted", SampleLogs.small().build()).close();
        TopicPartition deleted = new TopicPartition("deleted", 0);
        assertTrue(store.delete(deleted, store.topicIdOf(deleted).orElseThrow()));

        Log log = store.openShared(
                "log", SampleLogs.small().cleanupPolicy(CleanupPolicy.NONE).build());
        SampleLogs.append(log, 10);
        log.positions().commit("mailer", 7);

        Log mail = store.openShared(
                "mail.eu-1",
                SampleLogs.small().retentionAge(Duration.ofDays(70_001)).build());
        SampleLogs.append(mail, 80);
        mail.deleteRecordsBefore(90);
        mail.positions().commit("mailer", 120);
        mail.positions().commit("audit.v2", 160);

        List<String> lines = new ArrayList<>();
        for (Log each : List.of(log, mail, writeTable(store))) {
            SampleLogs.append(each, 2);
            each.flush();
            lines.addAll(SampleLogs.describe(each));
        }
        Files.write(directory.resolve(name + ".txt"), lines);
        return store;
    }

    private static Log writeTable(LogStore store) {
        LogConfig.Builder config = SampleLogs.small().cleanupPolicy(CleanupPolicy.COMPACT);
        try (Log table = store.openShared("table", config.build())) {
            SampleLogs.append(table, 100);
            assertTrue(table.compact() > 0);
            table.positions().commit("cache", 100);
        }
        return store.openShared("table", SampleLogs.stopCompaction(config).build());
    }
}
