package io.tidemark.client;

import io.tidemark.wire.ErrorCode;

/**
 * Thrown when records that this consumer has already delivered were lost, in a power failure of all replicas or in an
 * unclean leader election. Their offsets may now hold other records.
 *
 * <p>To continue, seek to {@link #fromOffset} or to the end. The application must undo any effects of the lost records.
 *
 * <p>Also thrown when a consumer reaches corrupt records that {@code tidemark log salvage} has removed. Those offsets
 * stay empty, and a seek to {@link #fromOffset} or {@link #toOffset} continues after them.
 */
public final class RecordsLostException extends TidemarkException {
    private static final long serialVersionUID = 1L;

    private final String topic;
    private final int partition;
    private final long fromOffset;
    private final long toOffset;
    private final boolean isSalvaged;

    /**
     * Creates an exception.
     *
     * @param topic the topic name
     * @param partition the partition number
     * @param fromOffset the first consumed offset that was lost
     * @param toOffset the end of the consumed range, exclusive
     */
    public RecordsLostException(String topic, int partition, long fromOffset, long toOffset) {
        this(
                "consumed records were lost in a power failure or an unclean leader election: topic=" + topic
                        + ", partition=" + partition + ", lostFrom=" + fromOffset + ", position=" + toOffset
                        + "; seek to " + fromOffset + " to read the records that replaced them, or to the end",
                topic,
                partition,
                fromOffset,
                toOffset,
                false);
    }

    private RecordsLostException(
            String text, String topic, int partition, long fromOffset, long toOffset, boolean isSalvaged) {
        super(ErrorCode.RECORDS_LOST, text, null);
        this.topic = topic;
        this.partition = partition;
        this.fromOffset = fromOffset;
        this.toOffset = toOffset;
        this.isSalvaged = isSalvaged;
    }

    /**
     * Creates an exception for records that were removed by a salvage.
     *
     * @param topic the topic name
     * @param partition the partition number
     * @param fromOffset the first offset that cannot be delivered
     * @param toOffset the end of the lost range, exclusive
     * @return the exception
     */
    public static RecordsLostException salvaged(String topic, int partition, long fromOffset, long toOffset) {
        return new RecordsLostException(
                "corrupt records were removed when the log was salvaged: topic=" + topic + ", partition=" + partition
                        + ", lostFrom=" + fromOffset + ", lostTo=" + toOffset + "; seek to " + toOffset
                        + " to continue",
                topic,
                partition,
                fromOffset,
                toOffset,
                true);
    }

    /** Returns the topic name. */
    public String topic() {
        return topic;
    }

    /** Returns the partition number. */
    public int partition() {
        return partition;
    }

    /** Returns the first offset that was lost. */
    public long fromOffset() {
        return fromOffset;
    }

    /** Returns the end of the lost range, exclusive. */
    public long toOffset() {
        return toOffset;
    }

    /** Returns true if a salvage has removed records that were not delivered, and false if delivered ones were lost. */
    public boolean isSalvaged() {
        return isSalvaged;
    }
}
