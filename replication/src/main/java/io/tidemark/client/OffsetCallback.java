package io.tidemark.client;

import org.jspecify.annotations.Nullable;

/**
 * Receives the outcome of one record without an object being allocated for it. One instance can serve all records.
 * Called exactly once per record, on the client's thread, per partition in the order of sending. It may send again but
 * must not block. Anything it throws is logged.
 */
@FunctionalInterface
public interface OffsetCallback {
    /**
     * Reports that a record was stored or has failed.
     *
     * @param topic of the record
     * @param partition of the record; -1 if the topic is unknown
     * @param offset of the record; {@link RecordPosition#NO_OFFSET} if it failed or no broker reported the offset
     * @param failure why it failed; null if it succeeded
     */
    void onOffset(String topic, int partition, long offset, @Nullable TidemarkException failure);
}
