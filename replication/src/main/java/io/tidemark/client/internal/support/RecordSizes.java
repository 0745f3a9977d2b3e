package io.tidemark.client.internal.support;

import io.tidemark.client.ConsumedRecord;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.RecordHeader;
import io.tidemark.log.RecordHeaders;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Estimates the heap that copied records take. */
public final class RecordSizes {
    /** What a record or header takes besides its data. */
    private static final int OBJECT_BYTES = 100;

    private RecordSizes() {}

    public static long of(ConsumedRecord record) {
        long bytes = OBJECT_BYTES + length(record.key()) + length(record.value());
        final List<RecordHeader> headers = record.headers();
        for (int i = 0; i < headers.size(); i++) {
            bytes += OBJECT_BYTES
                    + length(headers.get(i).value())
                    + headers.get(i).keyBytes().length;
        }
        return bytes;
    }

    public static long of(ProducerRecord record) {
        final RecordHeaders headers = record.headers();
        return OBJECT_BYTES
                + length(record.key())
                + length(record.value())
                + (headers == null ? 0 : OBJECT_BYTES + headers.sizeInBytes());
    }

    private static long length(byte @Nullable [] bytes) {
        return bytes == null ? 0 : bytes.length;
    }
}
