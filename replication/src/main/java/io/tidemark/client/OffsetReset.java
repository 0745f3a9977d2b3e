package io.tidemark.client;

/**
 * Where a consumer reads when a partition has no committed offset, or its position is outside the log.
 * {@link #EARLIEST} and {@link #LATEST} also replace {@link RecordsLostException} with a warning, and continue at the
 * first lost offset. They replace {@link MissedTombstonesException} likewise, and continue at the position.
 * Under every policy, a member of a group reads partitions and topics that are created while it is
 * subscribed from their beginning.
 *
 * <p>A {@link Listener} also continues at the first lost offset under {@link #DEFAULT}, if it had already read the lost
 * records. Records that a salvage has removed before it read them stop it.
 *
 * <p>A consumer that uses {@code assign} commits no start, and applies the policy to every partition without an offset.
 *
 * <p>If a topic was deleted and created again, the position of such a consumer counts as outside the log. With
 * {@link #LATEST}, it then continues at the beginning.
 */
public enum OffsetReset {
    /** Starts at the beginning. A position outside the log throws {@link OffsetOutOfRangeException}. */
    DEFAULT,
    /** Starts at the beginning, and continues there with a warning when the position is outside the log. */
    EARLIEST,
    /**
     * Starts at the end, and continues there with a warning when the position is outside the log. A member commits its
     * start, so the policy applies only when the group first subscribes to a topic.
     *
     * <p>If the group already has offsets for some partitions of a topic, the others start at the beginning. A group
     * that stops while a subscribed topic does not exist yet remembers for about 10 minutes that it was waiting for the
     * topic. If it starts again later than that, it reads the new topic from the end.
     */
    LATEST,
    /**
     * Throws {@link OffsetOutOfRangeException} in both cases, until the application seeks.
     *
     * <p>A member that starts after a partition was added gets the exception too, unless another member has committed
     * that partition's start.
     */
    NONE
}
