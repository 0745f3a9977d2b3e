package io.tidemark.pipeline.append;

import io.tidemark.log.RecordBatch;
import io.tidemark.log.memory.Buffers;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;
import org.agrona.DirectBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Corrects a batch header's maximum timestamp, which Kafka clients such as Sarama leave to the broker. This runs after
 * the log has rejected a batch, so that correct batches are parsed only once.
 */
final class MaxTimestamp {
    private static final int CRC_INDEX = 17;
    private static final int CHECKSUMMED_FROM = 21;
    private static final int MAX_TIMESTAMP_INDEX = 35;

    private MaxTimestamp() {}

    /** Returns a corrected copy, or null if the batch is corrupt or its maximum timestamp is right. */
    static @Nullable DirectBuffer corrected(RecordBatch batch) {
        if (!batch.isValid()) {
            return null;
        }
        long max = batch.computeMaxTimestamp();
        if (max == batch.maxTimestamp()) {
            return null;
        }
        byte[] bytes = new byte[batch.sizeInBytes()];
        batch.buffer().getBytes(batch.index(), bytes);
        ByteBuffer header = ByteBuffer.wrap(bytes).putLong(MAX_TIMESTAMP_INDEX, max);
        CRC32C crc = new CRC32C();
        crc.update(bytes, CHECKSUMMED_FROM, bytes.length - CHECKSUMMED_FROM);
        header.putInt(CRC_INDEX, (int) crc.getValue());
        return Buffers.wrap(bytes);
    }
}
