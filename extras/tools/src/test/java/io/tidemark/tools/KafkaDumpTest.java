package io.tidemark.tools;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.BatchBuilder;
import io.tidemark.log.Compression;
import io.tidemark.log.Log;
import io.tidemark.log.LogConfig;
import io.tidemark.tools.verify.PartitionReader;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Kafka's dump tool accepts logs after truncation and retention. */
@Tag("slow")
class KafkaDumpTest {
    private static final LogConfig CONFIG = LogConfig.builder()
            .segmentBytes(10_000)
            .batchBytesMax(5_000)
            .indexIntervalBytes(500)
            .build();

    @TempDir
    Path root = Path.of("");

    private static void append(Log log, int leaderEpoch) {
        BatchBuilder builder = new BatchBuilder(5_000);
        for (int i = 0; i < 100; i++) {
            builder.compression(Compression.ofId(i % 5)).reset();
            for (int j = 0; j < 3; j++) {
                byte[] value = ("text ".repeat(40) + i).getBytes(StandardCharsets.UTF_8);
                builder.append(1_700_000_000_000L + 10L * i - i % 7 * 30L, null, value);
            }
            log.replica().append(builder.buffer(), 0, builder.build(7, (short) 1, 3 * i), leaderEpoch);
        }
        // Write a producer snapshot, as a broker does.
        long end = log.logEndOffset();
        log.replica()
                .producers()
                .scheduleSnapshot(end, into -> into.onBatch(7, (short) 1, 297, end - 3, end, 1_700_000_000_000L));
    }

    // Truncated within batches, of the last segment and of one before; then records are deleted up to the middle of a
    // batch, and whole segments with them.
    @Test
    void shouldReadATruncatedAndARetainedLog() throws IOException {
        try (Log log = Log.openSingleWriter(root.resolve("truncated"), CONFIG)) {
            append(log, 0);
            log.truncateTo(298);
            append(log, 1);
            log.truncateTo(100);
            append(log, 2);
        }
        try (Log log = Log.openSingleWriter(root.resolve("retained"), CONFIG)) {
            append(log, 0);
            log.deleteRecordsBefore(200);
            log.maintain();
            append(log, 1);
        }
        List<Path> segments = new ArrayList<>(
                PartitionReader.segmentsOf(root.resolve("truncated").resolve("log-0")));
        List<Path> retained =
                PartitionReader.segmentsOf(root.resolve("retained").resolve("log-0"));
        segments.addAll(retained);

        assertTrue(segments.size() > 5, segments.toString());
        assertFalse(retained.get(0).endsWith("00000000000000000000.log"), retained.toString());
        KafkaDump.assertReadable(segments);
    }
}
