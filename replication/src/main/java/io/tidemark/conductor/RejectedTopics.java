package io.tidemark.conductor;

import io.tidemark.log.TopicPartition;
import io.tidemark.wire.AdminReply;
import io.tidemark.wire.ErrorCode;
import java.util.LinkedHashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The topics that a Kafka client could not create with its own retention settings. Such a client may write to the topic
 * anyway, as MirrorMaker does, and creating it by use would let the default retention delete those records.
 */
final class RejectedTopics {
    /** The oldest name is forgotten first. With names of the greatest length, this is about 1 MiB. */
    private static final int NAMES_MAX = 4096;

    private final Set<String> names = new LinkedHashSet<>();

    void add(String name) {
        if (TopicPartition.isValidTopic(name)) {
            names.remove(name);
            names.add(name);
            if (names.size() > NAMES_MAX) {
                names.remove(names.iterator().next());
            }
        }
    }

    void onCreated(String name) {
        names.remove(name);
    }

    /** Returns null if the topic may be created by use. */
    @Nullable
    AdminReply rejectUse(String name) {
        return names.contains(name)
                ? AdminReply.of(
                        ErrorCode.INVALID_REQUEST,
                        "a request to create it with its own retention was rejected, and the default retention could"
                                + " delete its records; create the topic explicitly")
                : null;
    }
}
