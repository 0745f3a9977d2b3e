package io.tidemark.jmh;

import io.tidemark.log.Log;
import io.tidemark.log.LogSlice;
import io.tidemark.log.RecordBatch;
import io.tidemark.log.RecordCursor;

/** Scans a non-empty Tidemark log repeatedly, validating every checksum and visiting every record. */
final class LogScan implements AutoCloseable {
    private final Log log;
    private final int sliceBytes;
    private final LogSlice slice = new LogSlice();
    private final RecordBatch batch = new RecordBatch();
    private int at;
    private int end;
    private long next;

    LogScan(Log log, int sliceBytes) {
        this.log = log;
        this.sliceBytes = sliceBytes;
    }

    /** Reads the next batch. The returned sum prevents dead code elimination. */
    long readBatch() {
        if (at == end) {
            if (!log.read(next, sliceBytes, Long.MAX_VALUE, slice)) {
                log.read(0, sliceBytes, Long.MAX_VALUE, slice);
            }
            at = slice.index();
            end = at + slice.length();
            next = slice.nextOffset();
        }
        batch.wrap(slice.buffer(), at, end - at);
        at += batch.sizeInBytes();
        batch.ensureValid();
        RecordCursor records = batch.records();
        long sum = 0;
        while (records.next()) {
            sum += records.offset() + records.valueLength();
        }
        return sum;
    }

    @Override
    public void close() {
        slice.close();
    }
}
