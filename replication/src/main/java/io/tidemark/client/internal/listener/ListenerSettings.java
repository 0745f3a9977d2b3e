package io.tidemark.client.internal.listener;

import io.tidemark.client.ConsumerConfig;
import io.tidemark.text.LogText;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/** The values of a {@link ListenerBuilder} when it started a listener. */
record ListenerSettings(
        String topic,
        String group,
        int workers,
        int attempts,
        long backoffNs,
        @Nullable String deadLetters,
        boolean isTransactional,
        @Nullable Executor executor,
        long stopTimeoutNs,
        long attemptMaxNs,
        int batchSize,
        ConsumerConfig consumer) {
    /** Names the listener in a message. */
    String describe() {
        return "group=" + LogText.escape(group) + ", topic=" + topic;
    }
}
