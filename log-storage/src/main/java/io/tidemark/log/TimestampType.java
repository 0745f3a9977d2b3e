package io.tidemark.log;

/** The source of record timestamps. */
public enum TimestampType {
    /** The producer sets each record's timestamp. */
    CREATE_TIME,
    /** The leader sets the append time for all records of a batch. */
    APPEND_TIME
}
