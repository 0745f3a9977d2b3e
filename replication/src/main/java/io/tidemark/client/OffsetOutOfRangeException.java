package io.tidemark.client;

import io.tidemark.wire.ErrorCode;

/**
 * Thrown when a consumer's position is outside the log: retention deleted the records, a seek went past the end, or the
 * topic was recreated. Seek to continue.
 */
public final class OffsetOutOfRangeException extends TidemarkException {
    private static final long serialVersionUID = 1L;

    private final String topic;
    private final int partition;
    private final long logStartOffset;
    private final long endOffset;

    /**
     * Creates an exception.
     *
     * @param text the detail message
     * @param topic the topic name
     * @param partition the partition number
     * @param logStartOffset the leader's log start offset
     * @param endOffset the leader's high watermark
     */
    public OffsetOutOfRangeException(String text, String topic, int partition, long logStartOffset, long endOffset) {
        super(ErrorCode.OFFSET_OUT_OF_RANGE, text, null);
        this.topic = topic;
        this.partition = partition;
        this.logStartOffset = logStartOffset;
        this.endOffset = endOffset;
    }

    /** Returns the topic name. */
    public String topic() {
        return topic;
    }

    /** Returns the partition number. */
    public int partition() {
        return partition;
    }

    /** Returns the leader's log start offset, inclusive. */
    public long logStartOffset() {
        return logStartOffset;
    }

    /** Returns the leader's high watermark, exclusive. */
    public long endOffset() {
        return endOffset;
    }
}
