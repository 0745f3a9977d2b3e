package io.tidemark.client.internal.consumer;

import io.tidemark.client.ConsumedRecord;
import io.tidemark.client.RecordHandler;
import io.tidemark.client.RecordView;
import io.tidemark.client.internal.support.RecordSizes;
import java.util.ArrayList;
import java.util.List;

/** Copies the records of one poll into a list, and ends the poll when the list has reached its size limit. */
final class RecordList implements RecordHandler {
    /** Counted after decompression, so that the fetch size does not bound it. */
    private static final int BYTES_MAX = 4 * 1024 * 1024;

    /** The lists of many consumers share four times the client's prefetch limit, but each may have this much. */
    private static final int BYTES_MIN = 256 * 1024;

    private final List<ConsumedRecord> records = new ArrayList<>();
    private final ChunkQueue chunks;
    private final long bytesMax;
    private long bytes;

    RecordList(ChunkQueue chunks, PrefetchBudget budget) {
        this.bytesMax = Math.max(BYTES_MIN, Math.min(BYTES_MAX, 4 * budget.bytesPerConsumer()));
        this.chunks = chunks;
    }

    List<ConsumedRecord> records() {
        return records;
    }

    @Override
    public void onRecord(RecordView record) {
        final ConsumedRecord copy = record.toRecord();
        bytes += RecordSizes.of(copy);
        if (bytes >= bytesMax) {
            chunks.stopDelivery();
        }
        // Last, so that the record is in the list only if this method returns.
        records.add(copy);
    }
}
