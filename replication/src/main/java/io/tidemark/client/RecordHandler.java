package io.tidemark.client;

/** Receives consumed records without copying them. */
@FunctionalInterface
public interface RecordHandler {
    /**
     * Handles the next record of a partition. If this method throws, the next poll delivers the record again.
     *
     * @param record valid during this call only
     */
    void onRecord(RecordView record);
}
