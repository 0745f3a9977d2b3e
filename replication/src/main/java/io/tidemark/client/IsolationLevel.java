package io.tidemark.client;

/** Which records of transactions a {@link Consumer} gets. Records outside transactions are the same for both. */
public enum IsolationLevel {
    /** All replicated records, including those of open and aborted transactions. */
    READ_UNCOMMITTED,
    /** Only those of committed transactions. A partition is read up to its oldest open transaction. The default. */
    READ_COMMITTED
}
