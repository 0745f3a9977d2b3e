package io.tidemark.tools;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.tidemark.log.BatchBuilder;
import io.tidemark.log.CleanupPolicy;
import io.tidemark.log.Log;
import io.tidemark.log.LogConfig;
import io.tidemark.log.LogStoreConfig;
import io.tidemark.testing.TestDeadline;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/** A standalone log with an archive in a directory. A record's value and timestamp follow from its offset. */
record ArchivedLog(Path directory, Path archive) {
    static final Duration WAIT = TestDeadline.DEADLINE;

    /** Opens the log, which keeps everything in the archive and as little as possible on the disk. */
    Log open() {
        return Log.openShared(
                directory,
                LogConfig.builder()
                        .remote(archive.toString())
                        .cleanupPolicy(CleanupPolicy.NONE)
                        .localRetentionBytes(0)
                        .segmentBytes(16 << 10)
                        .batchBytesMax(16 << 10)
                        .build(),
                LogStoreConfig.builder().retentionInterval(Duration.ofMillis(5)).build());
    }

    /** Appends and uploads batches of five records. The timestamp is the offset in seconds. */
    static void append(Log log, int batches) throws InterruptedException {
        BatchBuilder batch = new BatchBuilder(4_096);
        for (int i = 0; i < batches; i++) {
            batch.reset();
            for (long offset = log.logEndOffset(); batch.recordCount() < 5; offset++) {
                batch.append(offset * 1_000, null, value(offset));
            }
            log.append(batch);
        }
        log.upload(WAIT);
    }

    static byte[] value(long offset) {
        return ("record " + offset + " ".repeat(200)).getBytes(ISO_8859_1);
    }

    static List<Path> files(Path root) throws IOException {
        try (Stream<Path> files = Files.walk(root)) {
            return files.filter(Files::isRegularFile).sorted().toList();
        }
    }

    /** Returns a hash of each file of the archive. */
    Map<Path, Integer> archiveContent() throws IOException {
        Map<Path, Integer> content = new TreeMap<>();
        for (Path file : files(archive)) {
            content.put(file, Files.readString(file, ISO_8859_1).hashCode());
        }
        return content;
    }

    /** Changes a byte of a record, in each file below {@code root} that has it. */
    static void corrupt(Path root, long offset) throws IOException {
        for (Path file : files(root)) {
            String text = Files.readString(file, ISO_8859_1);
            if (text.contains("record " + offset + " ")) {
                Files.writeString(file, text.replace("record " + offset + " ", "rekord " + offset + " "), ISO_8859_1);
            }
        }
    }
}
