package io.tidemark.tools.compat;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.coordination.Await;
import io.tidemark.log.CleanupPolicy;
import io.tidemark.log.Log;
import io.tidemark.log.LogConfig;
import io.tidemark.log.RemoteConfig;
import io.tidemark.log.RemoteLog;
import io.tidemark.log.RemoteSummary;
import io.tidemark.log.io.DirectoryObjectStore;
import io.tidemark.log.io.ObjectStore;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * {@code archive.zip}: Two standalone logs with their archives. The oldest records of {@code orders} are only in its
 * archive, and the newest only on its disk, because its writer was killed. {@code table} is compacted, and was closed.
 */
final class SampleArchive {
    /** A manifest moves its entries to a page once it has 128. */
    private static final int UPLOADS = 130;

    private SampleArchive() {}

    /** Writes both logs and their descriptions, and leaves {@code orders} open. */
    static void write(Path directory, Path scratch) throws IOException, InterruptedException {
        writeTable(directory);
        Log orders = writeOrders(directory);
        Files.write(directory.resolve("orders.txt"), describe(orders));
        for (String name : List.of("orders", "table")) {
            try (RemoteLog archive = RemoteLog.open(store(directory, name))) {
                Files.write(directory.resolve(name + "-summary.txt"), describe(archive.describe()));
                archive.copyTo(scratch.resolve(name), Long.MAX_VALUE);
            }
            try (Log copy = Log.open(scratch.resolve(name))) {
                Files.write(directory.resolve(name + "-archived.txt"), SampleLogs.content(copy));
            }
        }
    }

    private static Log writeOrders(Path directory) throws InterruptedException {
        Log log = Log.openShared(
                directory.resolve("orders"),
                config(directory, "orders")
                        .retentionAge(Duration.ofDays(70_001))
                        .localRetentionAge(Duration.ofDays(70_000))
                        .localRetentionBytes(4096)
                        .build());
        for (int i = 0; i < UPLOADS; i++) {
            SampleLogs.append(log, 1);
            log.upload(Await.DEADLINE);
        }
        log.deleteRecordsBefore(4);
        log.positions().commit("mailer", 100);
        long uploaded = log.upload(Await.DEADLINE);
        Await.until(() -> "local retention", () -> log.remoteStatus().localStartOffset() > uploaded / 2);
        SampleLogs.append(log, 2);
        log.flush();
        assertEquals(uploaded, log.remoteStatus().remoteEndOffset(), "a roll has started an upload");
        return log;
    }

    private static void writeTable(Path directory) throws IOException, InterruptedException {
        LogConfig config =
                config(directory, "table").cleanupPolicy(CleanupPolicy.COMPACT).build();
        try (Log log = Log.openShared(directory.resolve("table"), config);
                RemoteLog archive = RemoteLog.open(store(directory, "table"))) {
            SampleLogs.append(log, 150);
            log.positions().commit("cache", 200);
            assertTrue(log.compact() > 0);
            log.upload(Await.DEADLINE);
            Await.until(
                    () -> "a compacted archive: " + archive.describe(),
                    () -> archive.describe().sizeBytes() <= log.sizeBytes());
        }
        try (Log log = Log.openShared(
                directory.resolve("table"),
                SampleLogs.stopCompaction(config.toBuilder()).build())) {
            SampleLogs.append(log, 3);
            log.upload(Await.DEADLINE);
            Files.write(directory.resolve("table.txt"), describe(log));
        }
    }

    private static LogConfig.Builder config(Path directory, String name) {
        return SampleLogs.small()
                .remote(store(directory, name))
                .uploadInterval(Duration.ofHours(7))
                .remoteCacheBytes(0)
                .remoteTimeout(Duration.ofSeconds(70));
    }

    /** Returns the stored settings of a log and of its archive, and its content. */
    static List<String> describe(Log log) {
        RemoteConfig remote = log.config().remote();
        List<String> lines = new ArrayList<>(List.of(
                "remote " + remote.location(),
                "localRetentionAge " + remote.localRetentionAge(),
                "localRetentionBytes " + remote.localRetentionBytes(),
                "uploadInterval " + remote.uploadInterval(),
                "remoteCacheBytes " + remote.remoteCacheBytes(),
                "remoteTimeout " + remote.remoteTimeout()));
        lines.addAll(SampleLogs.describe(log));
        return lines;
    }

    /** Returns what the manifest says about an archive. */
    static List<String> describe(RemoteSummary summary) {
        List<String> lines = new ArrayList<>(List.of(
                "offsets " + summary.startOffset() + " " + summary.endOffset(),
                "sizeBytes " + summary.sizeBytes(),
                "updated " + summary.updated(),
                "generation " + summary.generation(),
                "positions " + summary.positions()));
        summary.settings().forEach((name, value) -> lines.add(name + " " + value));
        return lines;
    }

    /** Returns the directory that holds the archive of a log. */
    static Path objects(Path directory, String name) {
        return directory.resolve(name + "-archive");
    }

    static ObjectStore store(Path directory, String name) {
        return new MovableStore("sample://archive/" + name, new DirectoryObjectStore(objects(directory, name)));
    }

    /** A log stores the location of its archive. This one stays the same wherever the files are extracted. */
    private record MovableStore(String location, ObjectStore files) implements ObjectStore {
        @Override
        public void put(String key, long length, Content content) throws IOException {
            files.put(key, length, content);
        }

        @Override
        public @Nullable String replace(String key, @Nullable String version, byte[] bytes) throws IOException {
            return files.replace(key, version, bytes);
        }

        @Override
        public @Nullable Versioned get(String key, int bytesMax) throws IOException {
            return files.get(key, bytesMax);
        }

        @Override
        public @Nullable InputStream read(String key, long position, long length) throws IOException {
            return files.read(key, position, length);
        }

        @Override
        public List<String> list(String prefix, String afterKey, int keysMax) throws IOException {
            return files.list(prefix, afterKey, keysMax);
        }

        @Override
        public void delete(String key) throws IOException {
            files.delete(key);
        }
    }
}
