package io.tidemark.jmh;

import io.tidemark.log.BatchBuilder;
import io.tidemark.log.Log;
import io.tidemark.log.LogConfig;
import io.tidemark.log.LogDurability;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import org.apache.kafka.common.record.internal.MemoryRecords;

/** Creates Tidemark, Kafka and Chronicle logs with the same content. {@code count} is the records per batch. */
final class FilledLogs {
    static final int SEGMENT_BYTES = 32 << 20;

    /** The usual size of a log. The smoke test sets a smaller one. */
    static final long BYTES = Long.getLong("tidemark.jmh.logBytes", 128L << 20);

    private FilledLogs() {}

    /** Returns the number of records in about that many bytes of batches. */
    static long records(long logBytes, int count, int valueBytes) {
        return logBytes / (61 + count * (valueBytes + 10L)) * count;
    }

    /** Returns the settings of a log whose appends do not wait for an fsync, like Kafka's and Chronicle's. */
    static LogConfig.Builder pageCache() {
        return LogConfig.builder().durability(LogDurability.PAGE_CACHE);
    }

    static Log open(Path directory) {
        return Log.openSingleWriter(
                directory, pageCache().segmentBytes(SEGMENT_BYTES).build());
    }

    static BatchBuilder batch(int count, int valueBytes) {
        BatchBuilder batch = new BatchBuilder(count * (valueBytes + 40) + 128);
        for (int i = 0; i < count; i++) {
            batch.append(0, null, new byte[valueBytes]);
        }
        batch.build(-1, (short) -1, -1);
        return batch;
    }

    static void fillTidemark(Path directory, long logBytes, int count, int valueBytes) {
        BatchBuilder batch = batch(count, valueBytes);
        try (Log log = open(directory)) {
            while (log.logEndOffset() < records(logBytes, count, valueBytes)) {
                log.replica().append(batch.buffer(), 0, batch.length(), 0);
            }
        }
    }

    static void fillKafka(Path partition, long logBytes, int count, int valueBytes) throws IOException {
        MemoryRecords batch = KafkaLog.batch(count, valueBytes);
        ByteBuffer bytes = batch.buffer();
        try (KafkaLog log = new KafkaLog(partition, SEGMENT_BYTES, true)) {
            while (log.log().logEndOffset() < records(logBytes, count, valueBytes)) {
                // An append assigns the base offset in place, and the next append requires 0.
                bytes.putLong(0, 0);
                log.log().appendAsLeader(batch, 0);
            }
        }
    }

    static ChronicleLog chronicle(Path directory, long logBytes, int count, int valueBytes) {
        ChronicleLog log = new ChronicleLog(directory, valueBytes);
        for (long left = records(logBytes, count, valueBytes); left > 0; left--) {
            log.append(1);
        }
        return log;
    }
}
