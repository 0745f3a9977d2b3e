package io.tidemark.examples;

import io.tidemark.log.CleanupPolicy;
import io.tidemark.log.Log;
import io.tidemark.log.LogConfig;
import io.tidemark.log.LogDurability;
import io.tidemark.log.LogStoreConfig;
import io.tidemark.log.RemoteStatus;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;

/** The process that {@link LogRescue} kills. It appends to a log with an archive, and prints its progress. */
public final class ArchivedWriter {
    static final String READER = "billing";
    static final long READER_POSITION = 150;

    private static final int RECORDS_PER_REPORT = 200;

    private ArchivedWriter() {}

    /** Takes the log's directory, the archive's directory and the file that pauses the store. */
    public static void main(String[] args) throws InterruptedException {
        var config = LogConfig.builder()
                .remote(new PausableStore(Path.of(args[1]), Path.of(args[2])))
                .durability(LogDurability.PAGE_CACHE) // one flush follows many appends
                .cleanupPolicy(CleanupPolicy.NONE) // the archive keeps everything
                .localRetentionBytes(256 << 10) // the disk keeps little more than what awaits upload
                .segmentBytes(128 << 10)
                .batchBytesMax(16 << 10)
                .uploadInterval(Duration.ofMillis(100))
                .build();
        var storeConfig = LogStoreConfig.builder()
                .retentionInterval(Duration.ofMillis(100))
                .build();
        try (Log log = Log.openShared(Path.of(args[0]), config, storeConfig)) {
            append(log);
            log.positions().commit(READER, READER_POSITION);
            log.upload(Duration.ofSeconds(30));
            // Printing fails once the parent process has ended.
            while (!System.out.checkError()) {
                append(log);
                RemoteStatus status = log.remoteStatus();
                System.out.println(log.logEndOffset() + " " + status.remoteEndOffset() + " " + status.localStartOffset()
                        + " " + status.lag().toMillis());
                Thread.sleep(10);
            }
        }
    }

    private static void append(Log log) {
        for (int i = 0; i < RECORDS_PER_REPORT; i++) {
            log.append(valueAt(log.logEndOffset()));
        }
        log.flush();
    }

    static byte[] valueAt(long offset) {
        return ("order " + offset + ";").repeat(8).getBytes(StandardCharsets.UTF_8);
    }
}
