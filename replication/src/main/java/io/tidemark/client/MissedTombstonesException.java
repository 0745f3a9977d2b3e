package io.tidemark.client;

import io.tidemark.wire.ErrorCode;

/**
 * Thrown when a consumer or its group fell so far behind in a compacted topic that a tombstone was removed before it
 * was read. State that was built from the earlier records may still contain the deleted key.
 *
 * <p>To continue, discard that state and seek to the beginning, or seek to {@link #position} to go on without the
 * deletions.
 *
 * <p>The check covers the tombstones that were first compacted after the consumer started reading. It does not track
 * keys, so it also reports a tombstone for a key that the consumer never saw. Commits store the state of the check, so
 * in a group it continues after a restart or a rebalance. A seek or an offset reset starts it again.
 */
public final class MissedTombstonesException extends TidemarkException {
    private static final long serialVersionUID = 1L;

    private final String topic;
    private final int partition;
    private final long position;
    private final long removedBelow;

    /**
     * Creates an exception.
     *
     * @param topic the topic name
     * @param partition the partition number
     * @param position the next offset that the consumer would have read
     * @param removedBelow the offset after the last removed tombstone
     */
    public MissedTombstonesException(String topic, int partition, long position, long removedBelow) {
        super(
                ErrorCode.RECORDS_LOST,
                "compaction removed tombstones that this consumer has not read, so it may keep deleted keys: topic="
                        + topic + ", partition=" + partition + ", position=" + position + ", removedBelow="
                        + removedBelow
                        + "; discard what was built from the partition and seek to the beginning, or seek to "
                        + position
                        + " to continue without these deletions"
                        + " ('tidemark group reset-offsets' does either for a group);"
                        + " a longer delete.retention.ms gives consumers more time",
                null);
        this.topic = topic;
        this.partition = partition;
        this.position = position;
        this.removedBelow = removedBelow;
    }

    /** Returns the topic name. */
    public String topic() {
        return topic;
    }

    /** Returns the partition number. */
    public int partition() {
        return partition;
    }

    /** Returns the next offset that the consumer would have read. */
    public long position() {
        return position;
    }

    /** Returns the offset after the last removed tombstone. */
    public long removedBelow() {
        return removedBelow;
    }
}
