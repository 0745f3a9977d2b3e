package io.tidemark.tools.log;

import io.tidemark.log.InvalidBatchException;
import io.tidemark.log.JvmFlags;
import io.tidemark.log.MissingCodecException;
import io.tidemark.log.RecordBatch;
import io.tidemark.tools.verify.BatchOpener;
import io.tidemark.tools.verify.NoCodecException;
import java.nio.ByteBuffer;
import org.agrona.concurrent.UnsafeBuffer;
import org.jspecify.annotations.Nullable;

/** Opens compressed batches with the codecs of the log. Loads nothing before the first one. Not thread-safe. */
final class CodecOpener implements BatchOpener {
    private @Nullable RecordBatch view;

    /** An opener that has loaded nothing yet. */
    CodecOpener() {}

    @Override
    public ByteBuffer open(byte[] batch) {
        try {
            return ByteBuffer.wrap(
                    view().wrap(new UnsafeBuffer(batch), 0, batch.length).recordBytes());
        } catch (MissingCodecException missing) {
            throw new NoCodecException(String.valueOf(missing.getMessage()), missing);
        } catch (InvalidBatchException damaged) {
            throw new IllegalArgumentException(damaged.getMessage(), damaged);
        }
    }

    private RecordBatch view() {
        RecordBatch known = view;
        if (known == null) {
            try {
                JvmFlags.require();
            } catch (IllegalStateException missing) {
                throw new NoCodecException(String.valueOf(missing.getMessage()), missing);
            }
            known = new RecordBatch();
            view = known;
        }
        return known;
    }
}
