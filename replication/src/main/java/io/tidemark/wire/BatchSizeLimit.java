package io.tidemark.wire;

import java.util.OptionalLong;
import org.jetbrains.annotations.ApiStatus;

/**
 * The largest batch that a topic accepts.
 *
 * @param isOfTopic whether the topic sets it; otherwise the broker does
 */
@ApiStatus.Internal
public record BatchSizeLimit(int bytes, boolean isOfTopic) {
    /** The highest limit, which leaves room for the headers of a frame. */
    public static final int HIGHEST_BYTES = 15 << 20;

    /** Applies a topic's {@code max.message.bytes}, if it has one, in place of the broker's limit. */
    public static BatchSizeLimit of(OptionalLong topicBytes, int brokerBytes) {
        return topicBytes.isPresent()
                ? new BatchSizeLimit((int) Math.min(HIGHEST_BYTES, topicBytes.getAsLong()), true)
                : new BatchSizeLimit(brokerBytes, false);
    }

    /** Returns the end of a message about a batch above this limit: the setting, and what to do. */
    public String advice() {
        if (bytes == HIGHEST_BYTES) {
            return "highestBatchBytes=" + bytes + "; send less at once, because no setting allows more";
        }
        return isOfTopic
                ? "max.message.bytes=" + bytes + "; send less at once, or raise this setting of the topic"
                : "batch.bytes.max=" + bytes + "; send less at once, or set max.message.bytes on the topic";
    }
}
