package io.tidemark.client.internal.producer;

import io.tidemark.client.TopicDescription;
import io.tidemark.client.internal.agent.BrokerConnection;
import io.tidemark.metadata.image.TopicConfig;
import io.tidemark.wire.BatchSizeLimit;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/** Reads the batch size limits from a topic's metadata. */
final class TopicBatchLimit {
    private TopicBatchLimit() {}

    /** Returns the limit that a leader applies to the topic, as far as the client knows. */
    static BatchSizeLimit on(BrokerConnection leader, @Nullable TopicDescription topic) {
        return BatchSizeLimit.of(number(topic, TopicConfig.MAX_MESSAGE_BYTES), leader.batchBytesMax());
    }

    /** Returns the size up to which the topic's settings let a producer fill a batch. */
    static int fillBytes(TopicDescription topic) {
        return (int) Math.min(
                number(topic, TopicConfig.SEGMENT_BYTES).orElse(Integer.MAX_VALUE),
                number(topic, TopicConfig.MAX_MESSAGE_BYTES).orElse(Integer.MAX_VALUE));
    }

    private static OptionalLong number(@Nullable TopicDescription topic, String setting) {
        final String text = topic == null ? null : topic.settings().get(setting);
        return text == null ? OptionalLong.empty() : OptionalLong.of(Long.parseLong(text));
    }
}
