package io.tidemark.jmh;

import io.tidemark.log.BatchBuilder;
import io.tidemark.log.Log;
import io.tidemark.log.LogConfig;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import org.apache.kafka.common.record.internal.MemoryRecords;

/** Logs with the same content, ours and those of the peers, for benchmarks that read. */
final class FilledLogs {
    /** Greatest size of a segment of both. */
    static final int SEGMENT_BYTES = 32 << 20;

    private static final long BYTES = 128L << 20;

    private FilledLogs() {}

    /**
     * How many records fill a log: about 128 MiB of batches.
     *
     * @param count records of a batch
     * @param valueBytes bytes of each value
     * @return number of records
     */
    static long records(int count, int valueBytes) {
        return BYTES / (61 + count * (valueBytes + 10L)) * count;
    }

    /**
     * Opens ours.
     *
     * @param directory of it
     * @return the log
     */
    static Log open(Path directory) {
        return Log.open(directory, LogConfig.builder().segmentBytes(SEGMENT_BYTES).build());
    }

    /**
     * Makes a batch of ours.
     *
     * @param count number of records
     * @param valueBytes bytes of each value
     * @return the batch
     */
    static BatchBuilder batch(int count, int valueBytes) {
        BatchBuilder batch = new BatchBuilder(count * (valueBytes + 40) + 128);
        for (int i = 0; i < count; i++) {
            batch.append(0, null, new byte[valueBytes]);
        }
        batch.build(-1, (short) -1, -1);
        return batch;
    }

    /**
     * Writes and closes ours.
     *
     * @param directory of it
     * @param count records of a batch
     * @param valueBytes bytes of each value
     */
    static void fillOurs(Path directory, int count, int valueBytes) {
        BatchBuilder batch = batch(count, valueBytes);
        try (Log log = open(directory)) {
            while (log.logEndOffset() < records(count, valueBytes)) {
                log.append(batch.buffer(), 0, batch.length(), 0);
            }
        }
    }

    /**
     * Writes and closes Kafka's.
     *
     * @param partition its folder
     * @param count records of a batch
     * @param valueBytes bytes of each value
     * @throws IOException if it cannot be written
     */
    static void fillKafkas(Path partition, int count, int valueBytes) throws IOException {
        MemoryRecords batch = KafkaLog.batch(count, valueBytes);
        ByteBuffer bytes = batch.buffer();
        try (KafkaLog log = new KafkaLog(partition, SEGMENT_BYTES, true)) {
            while (log.log().logEndOffset() < records(count, valueBytes)) {
                // An append writes the offset into the batch, and the next one wants 0 there.
                bytes.putLong(0, 0);
                log.log().appendAsLeader(batch, 0);
            }
        }
    }

    /**
     * Writes a queue of Chronicle with as many records.
     *
     * @param directory of it
     * @param count records of a batch of the others
     * @param valueBytes bytes of each value
     * @return the queue, open
     */
    static ChronicleLog chronicle(Path directory, int count, int valueBytes) {
        ChronicleLog log = new ChronicleLog(directory, valueBytes);
        for (long left = records(count, valueBytes); left > 0; left--) {
            log.append(1);
        }
        return log;
    }
}
