package io.tidemark.jmh;

import io.tidemark.log.LogTail;
import io.tidemark.log.RecordCursor;
import io.tidemark.log.memory.Buffers;
import java.nio.ByteBuffer;
import org.agrona.MutableDirectBuffer;

/**
 * Scans a non-empty Tidemark log repeatedly. Each value is copied once, as by {@link ChronicleLog#next}: by the tail,
 * or by this class if the tail reads in place.
 */
final class LogScan implements AutoCloseable {
    private final LogTail tail;
    private final MutableDirectBuffer read;

    LogScan(LogTail tail, int valueBytes) {
        this.tail = tail;
        read = Buffers.wrap(ByteBuffer.allocateDirect(valueBytes));
    }

    /** Reads records, wrapping around at the end, and returns the sum of their sizes. */
    long read(int count) {
        long sum = 0;
        for (int left = count; left > 0; ) {
            if (tail.advance()) {
                RecordCursor record = tail.record();
                if (record.buffer().byteArray() == null) {
                    read.putBytes(0, record.buffer(), record.valueOffset(), record.valueLength());
                }
                sum += record.valueLength();
                left--;
            } else {
                tail.seek(0);
            }
        }
        return sum;
    }

    @Override
    public void close() {
        tail.close();
    }
}
