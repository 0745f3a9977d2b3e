package io.tidemark.log;

/** A callback that receives records in offset order. */
@FunctionalInterface
public interface RecordHandler {
    /**
     * Called for each record.
     *
     * @param record a cursor positioned on the record, valid only during the call
     */
    void onRecord(RecordCursor record);
}
