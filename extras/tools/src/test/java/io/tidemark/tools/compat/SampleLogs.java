package io.tidemark.tools.compat;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidemark.log.BatchBuilder;
import io.tidemark.log.Log;
import io.tidemark.log.LogConfig;
import io.tidemark.log.LogRecord;
import io.tidemark.log.RecordHeaders;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;

/** Fills and describes the standalone and named logs of the samples. */
final class SampleLogs {
    static final long FIRST_TIMESTAMP = 1_700_000_000_000L;

    private SampleLogs() {}

    /** Returns settings under which a few records fill a segment, and tombstones stay. */
    static LogConfig.Builder small() {
        return LogConfig.builder().segmentBytes(4096).batchBytesMax(1024).tombstoneRetention(Duration.ofDays(70_002));
    }

    /** Keeps later opens from compacting, which would change the expected records. */
    static LogConfig.Builder stopCompaction(LogConfig.Builder config) {
        return config.compactionLagMin(Duration.ofDays(70_003));
    }

    /** Appends batches of two records, among them unique keys, repeated keys, tombstones and headers. */
    static void append(Log log, int batches) {
        for (int i = 0; i < batches; i++) {
            BatchBuilder batch = new BatchBuilder(1024);
            long base = log.logEndOffset();
            for (long offset = base; offset < base + 2; offset++) {
                byte[] key = (offset % 25 == 0 ? "once-" + offset : "key-" + offset % 7).getBytes(UTF_8);
                byte[] value = offset % 50 == 25 ? null : ("value-" + offset).getBytes(UTF_8);
                RecordHeaders headers = offset % 3 == 0 ? new RecordHeaders().add("trace", key) : null;
                batch.append(FIRST_TIMESTAMP + offset, key, value, headers);
            }
            log.append(batch);
        }
    }

    /** Returns the stored settings and the content. */
    static List<String> describe(Log log) {
        List<String> lines = new ArrayList<>(SampleSettings.stored(log.config()));
        lines.addAll(content(log));
        return lines;
    }

    /** Returns a line with the bounds and the positions, and a line with all fields of each record. */
    static List<String> content(Log log) {
        List<String> lines = new ArrayList<>();
        lines.add("offsets " + log.logStartOffset() + " " + log.logEndOffset() + " "
                + new TreeMap<>(log.positions().all()));
        log.read(log.logStartOffset(), 1000).forEach(record -> lines.add(line(record)));
        return lines;
    }

    private static String line(LogRecord record) {
        List<String> headers = record.headers().stream()
                .map(header -> header.key() + "=" + SampleCluster.text(header.value()))
                .toList();
        return record.offset() + " " + record.timestampMs() + " "
                + SampleCluster.text(record.key().orElse(null)) + " "
                + SampleCluster.text(record.hasValue() ? record.value() : null) + " " + headers;
    }
}
