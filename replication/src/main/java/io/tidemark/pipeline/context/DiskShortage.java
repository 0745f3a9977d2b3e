package io.tidemark.pipeline.context;

/**
 * A broker's disk that is full or nearly so.
 *
 * @param isFull whether appends are rejected
 * @param largestTopic the topic that {@code advice} names, or empty
 * @param group the group that {@code advice} names, or empty
 * @param advice the figures, and how to free space
 */
public record DiskShortage(boolean isFull, String largestTopic, String group, String advice) {
    /** For a reader who may not learn the largest topic, or while that is unknown. */
    public static final String GENERAL_ADVICE = "free space on the disk or enlarge it, or lower retention.bytes of"
            + " the largest topic, which the broker's health names";

    /** Returns the whole message. */
    public String describe(int brokerId) {
        return "the disk of broker " + brokerId + (isFull ? " is full, so it rejects writes: " : " is nearly full: ")
                + advice;
    }
}
