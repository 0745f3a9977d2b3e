package io.tidemark.client.internal.listener;

import io.tidemark.client.ConsumedRecord;
import io.tidemark.client.ConsumerConfig;
import io.tidemark.log.TopicPartition;
import io.tidemark.text.LogText;
import java.util.List;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * The values of a {@link ListenerBuilder} when it started a listener, as they apply to a partition.
 *
 * @param stage 0 for the listener's topic, and for a partition of the retry topic one more than its number
 */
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
        ConsumerConfig consumer,
        List<Long> delaysMs,
        boolean isOrderedByKey,
        int stage) {
    /** The records of a retry topic come from any partition, so they form no batch. */
    ListenerSettings forPartition(TopicPartition name) {
        if (name.topic().equals(topic)) {
            return this;
        }
        return new ListenerSettings(
                topic,
                group,
                workers,
                attempts,
                backoffNs,
                deadLetters,
                isTransactional,
                executor,
                stopTimeoutNs,
                attemptMaxNs,
                1,
                consumer,
                delaysMs,
                isOrderedByKey,
                name.partition() + 1);
    }

    /** Returns whether these are the settings for a partition of the retry topic. */
    boolean holdsCopies() {
        return stage > 0;
    }

    boolean hasDelays() {
        return !delaysMs.isEmpty();
    }

    /** Returns the attempts that a record has in this partition. */
    int attemptsHere() {
        return stage > 0 && hasDelays() ? 1 : attempts;
    }

    /** Returns the index of the delay after those attempts, or -1. Without dead letters, the last one repeats. */
    int nextDelay() {
        if (stage < delaysMs.size()) {
            return stage;
        }
        return deadLetters == null ? delaysMs.size() - 1 : -1;
    }

    /** Returns whether the record waits for its delays in its key's queue, and not in the retry topic. */
    boolean delaysInOrder(ConsumedRecord record) {
        return isOrderedByKey && hasDelays() && !holdsCopies() && record.key() != null;
    }

    boolean delaysAfter(int attempt) {
        return attempt >= attemptsHere() && nextDelay() >= 0;
    }

    /** Names the listener in a message. */
    String describe() {
        return "group=" + LogText.escape(group) + ", topic=" + topic;
    }
}
