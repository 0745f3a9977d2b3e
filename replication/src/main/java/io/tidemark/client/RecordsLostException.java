package io.tidemark.client;

import io.tidemark.wire.ErrorCode;

/**
 * Thrown when records that this consumer has already delivered were lost in an unclean leader election, allowed by
 * {@code unclean.leader.election.enable} or requested by an operator. Their offsets may now hold other records.
 *
 * <p>To continue, seek to {@link #fromOffset} or to the end. The application must undo any effects of the lost records.
 */
public final class RecordsLostException extends TidemarkException {
    private static final long serialVersionUID = 1L;

    private final String topic;
    private final int partition;
    private final long fromOffset;
    private final long toOffset;

    /**
     * Creates an exception.
     *
     * @param topic the topic name
     * @param partition the partition number
     * @param fromOffset the first consumed offset that was lost
     * @param toOffset the end of the consumed range, exclusive
     */
    public RecordsLostException(String topic, int partition, long fromOffset, long toOffset) {
        super(
                ErrorCode.RECORDS_LOST,
                "consumed records were lost in an unclean leader election: topic=" + topic
                        + ", partition=" + partition + ", lostFrom=" + fromOffset + ", position=" + toOffset
                        + "; seek to " + fromOffset + " to read the records that replaced them, or to the end",
                null);
        this.topic = topic;
        this.partition = partition;
        this.fromOffset = fromOffset;
        this.toOffset = toOffset;
    }

    /** Returns the topic name. */
    public String topic() {
        return topic;
    }

    /** Returns the partition number. */
    public int partition() {
        return partition;
    }

    /** Returns the first consumed offset that was lost. */
    public long fromOffset() {
        return fromOffset;
    }

    /** Returns the end of the consumed range, exclusive. */
    public long toOffset() {
        return toOffset;
    }
}
