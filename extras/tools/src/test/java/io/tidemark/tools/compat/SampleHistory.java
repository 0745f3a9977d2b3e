package io.tidemark.tools.compat;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.coordination.Await;
import io.tidemark.log.CleanupPolicy;
import io.tidemark.log.Log;
import io.tidemark.log.LogConfig;
import io.tidemark.log.LogStore;
import io.tidemark.log.LogStoreConfig;
import io.tidemark.log.RemoteLog;
import io.tidemark.log.io.SystemFileSystem;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.atomic.AtomicLong;
import org.agrona.concurrent.SystemNanoClock;

/**
 * {@code history.zip}: Two logs whose archives still have what they have dropped: {@code orders} by deletions, and
 * {@code table} by compaction. The writer's wall clock is in the past, and advances only between the steps. The file
 * {@code NAME-N.txt} describes a log at {@link #timeAfter} step N.
 */
final class SampleHistory {
    static final Duration GRACE_PERIOD = Duration.ofDays(70_004);
    static final int STEPS = 3;

    private static final Duration STEP = Duration.ofHours(2);

    private final Path directory;
    private final AtomicLong wallMs = new AtomicLong(SampleLogs.FIRST_TIMESTAMP);
    private int step;

    private SampleHistory(Path directory) {
        this.directory = directory;
    }

    static void write(Path directory) throws IOException, InterruptedException {
        new SampleHistory(directory).writeOrders();
        new SampleHistory(directory).writeTable();
    }

    /** Returns a time between a step and the next. */
    static Instant timeAfter(int step) {
        return Instant.ofEpochMilli(SampleLogs.FIRST_TIMESTAMP)
                .plus(STEP.multipliedBy(step))
                .plus(STEP.dividedBy(2));
    }

    private void writeOrders() throws IOException, InterruptedException {
        try (LogStore store = open("orders")) {
            Log log = store.openShared(
                    "log",
                    config("orders").localRetentionAge(Duration.ofDays(70_000)).build());
            append(log, 20);
            finishStep("orders", log);

            log.deleteRecordsBefore(20);
            append(log, 20);
            finishStep("orders", log);

            log.deleteRecordsBefore(30);
            append(log, 5);
            finishStep("orders", log);
        }
    }

    private void writeTable() throws IOException, InterruptedException {
        LogConfig.Builder config = config("table").cleanupPolicy(CleanupPolicy.COMPACT);
        LogConfig stopped =
                SampleLogs.stopCompaction(config.build().toBuilder()).build();
        try (LogStore store = open("table");
                RemoteLog archive = RemoteLog.open(SampleArchive.store(directory, "table"))) {
            try (Log log = store.openShared("log", stopped)) {
                append(log, 150);
                finishStep("table", log);
            }
            try (Log log = store.openShared(
                    "log", config.compactionLagMin(Duration.ZERO).build())) {
                log.upload(Await.DEADLINE);
                Await.until(() -> "a compacted archive: " + archive.describe(), () -> {
                    log.compact();
                    return archive.describe().sizeBytes() <= log.sizeBytes() && log.cleanedOffset() > 0;
                });
                assertTrue(log.read(0, 150).size() < 75);
            }
            try (Log log = store.openShared("log", stopped)) {
                finishStep("table", log);
                append(log, 5);
                finishStep("table", log);
            }
        }
    }

    private LogStore open(String name) {
        return LogStore.open(
                directory.resolve(name),
                LogStoreConfig.defaults(),
                new SystemFileSystem(),
                wallMs::get,
                SystemNanoClock.INSTANCE);
    }

    private LogConfig.Builder config(String name) {
        return SampleLogs.small()
                .retentionAge(Duration.ofDays(70_001))
                .remote(SampleArchive.store(directory, name))
                .remoteGracePeriod(GRACE_PERIOD);
    }

    /** The records get the time of the step. */
    private static void append(Log log, int count) {
        for (int i = 0; i < count; i++) {
            long offset = log.logEndOffset();
            log.append(("key-" + offset % 7).getBytes(UTF_8), ("value-" + offset).getBytes(UTF_8));
        }
    }

    private void finishStep(String name, Log log) throws IOException, InterruptedException {
        log.positions().commit("mailer", log.logEndOffset() - 1);
        log.upload(Await.DEADLINE);
        Files.write(directory.resolve(name + "-" + step + ".txt"), SampleLogs.describe(log));
        step++;
        wallMs.addAndGet(STEP.toMillis());
    }
}
