package io.tidemark.tools.log;

import io.tidemark.log.InvalidBatchException;
import io.tidemark.log.MissingCodecException;
import io.tidemark.log.RecordBatch;
import io.tidemark.log.memory.Buffers;
import io.tidemark.tools.verify.BatchOpener;
import io.tidemark.tools.verify.NoCodecException;
import java.nio.ByteBuffer;

/** Decompresses batches with the log's codecs, which are loaded on first use. Not thread-safe. */
final class CodecOpener implements BatchOpener {
    private final RecordBatch view = new RecordBatch();

    CodecOpener() {}

    @Override
    public ByteBuffer open(byte[] batch) {
        try {
            return ByteBuffer.wrap(
                    view.wrap(Buffers.wrap(batch), 0, batch.length).recordBytes());
        } catch (MissingCodecException missing) {
            throw new NoCodecException(String.valueOf(missing.getMessage()), missing);
        } catch (InvalidBatchException corrupt) {
            throw new IllegalArgumentException(corrupt.getMessage(), corrupt);
        }
    }
}
