package io.tidemark.client.internal.support;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidemark.client.IncrementalRebalanceListener;
import io.tidemark.client.OffsetOutOfRangeException;
import io.tidemark.client.RecordsLostException;
import io.tidemark.metadata.image.TopicState;
import java.util.UUID;

/** The names of the topics in which failed records wait. Stored records depend on them, so they must not change. */
public final class RetryTopics {
    /** Applications have their own topics that end in ".retry", which a listener must not read or trim. */
    private static final String SUFFIX = TopicState.RETRY_SUFFIX;

    private static final int READABLE_LENGTH_MAX = 190;

    /** The rebalance listener of a listener's own consumer. No other treats a retry topic or a loss specially. */
    public interface Watcher extends IncrementalRebalanceListener {
        /** Returns the topic that is read from its beginning, whatever the reset policy is. */
        String retryTopic();

        /** The group has offsets for that topic. Called on the client's thread. */
        void onRetryOffsets();

        /** Delivered records were lost, and the consumer has moved to the first lost offset. Called during a poll. */
        void onRecordsLost(RecordsLostException lost);

        /** Returns true if the listener has moved the consumer, and the reset policy must not. Called during a poll. */
        boolean onOutOfRange(OffsetOutOfRangeException failure);

        /** Returns whether the listener may drop delivered records, and read on before it fetches them again. */
        boolean forgetsRecords();
    }

    private RetryTopics() {}

    /** Adds a hash if the plain name is illegal, or if a dot in the group could make it that of another pair. */
    public static String nameOf(String topic, String group) {
        final String plain = topic + "." + group;
        if (!group.contains(".") && TopicNames.isLegal(plain + SUFFIX)) {
            return plain + SUFFIX;
        }
        final String readable = plain.replaceAll("[^a-zA-Z0-9._-]", "_");
        final UUID hash = UUID.nameUUIDFromBytes((topic + "/" + group).getBytes(UTF_8));
        return readable.substring(0, Math.min(readable.length(), READABLE_LENGTH_MAX)) + "."
                + Long.toHexString(hash.getMostSignificantBits()) + SUFFIX;
    }

    public static boolean matches(String topic) {
        return topic.endsWith(SUFFIX);
    }
}
