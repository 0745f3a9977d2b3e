package io.tidemark.client;

/**
 * The location of a record.
 *
 * @param topic the topic name
 * @param partition the partition number
 * @param offset the offset; {@link #NO_OFFSET} with {@link Acks#NONE}, or for a duplicate whose offset the broker no
 *     longer tracks
 */
public record RecordPosition(String topic, int partition, long offset) {
    /** Marks an unknown offset. */
    public static final long NO_OFFSET = -1;
}
