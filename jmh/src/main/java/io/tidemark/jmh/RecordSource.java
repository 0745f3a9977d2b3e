package io.tidemark.jmh;

import io.tidemark.log.BatchBuilder;
import io.tidemark.log.Log;

/** Appends records as an application does, so that timestamps, encoding and checksums are part of a measurement. */
final class RecordSource {
    private final int batchRecords;
    private final byte[] value;
    private final BatchBuilder batch = new BatchBuilder(1 << 20);

    RecordSource(int batchRecords, int valueBytes) {
        this.batchRecords = batchRecords;
        value = new byte[valueBytes];
    }

    /** Appends about 128 MiB. */
    void fill(Log log) {
        fill(log, FilledLogs.BYTES);
    }

    void fill(Log log, long bytes) {
        for (long left = FilledLogs.records(bytes, batchRecords, value.length); left > 0; left -= batchRecords) {
            if (batchRecords == 1) {
                log.append(value);
            } else {
                appendBatch(log);
            }
        }
    }

    private void appendBatch(Log log) {
        long nowMs = System.currentTimeMillis();
        batch.reset();
        for (int i = 0; i < batchRecords; i++) {
            batch.append(nowMs, null, value);
        }
        log.append(batch);
    }
}
