package io.tidemark.log;

/** Receives the records of a batch without their content; see {@link RecordBatch#summarizeRecords}. */
@FunctionalInterface
public interface RecordSummaryHandler {
    /**
     * Called once per record, in order.
     *
     * @param timestamp as the producer set it, or -1 for none
     * @param sizeInBytes the record's encoded size before compression
     */
    void onRecord(long timestamp, boolean hasKey, int sizeInBytes);
}
