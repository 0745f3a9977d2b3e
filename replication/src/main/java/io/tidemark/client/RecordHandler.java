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

    /**
     * Reports an offset that holds the commit or abort marker of a transaction instead of a record. A reader that
     * checks for missing offsets needs this. A marker does not count as a record, so it does not end a poll. If this
     * method throws, the next poll reports the marker again.
     */
    default void onMarker(String topic, int partition, long offset) {}
}
