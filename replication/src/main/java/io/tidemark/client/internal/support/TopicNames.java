package io.tidemark.client.internal.support;

import io.tidemark.client.UnknownTopicException;
import io.tidemark.log.TopicPartition;
import java.util.Objects;
import java.util.regex.Pattern;

/** Keeps names that no topic can have out of the metadata requests, which all users of a client share. */
public final class TopicNames {
    private static final int QUOTED_LENGTH_MAX = 60;
    private static final Pattern LEGAL = Pattern.compile("[a-zA-Z0-9._-]{1," + TopicPartition.TOPIC_LENGTH_MAX + "}");

    private TopicNames() {}

    public static boolean isLegal(String topic) {
        return LEGAL.matcher(Objects.requireNonNull(topic, "topic")).matches()
                && !topic.equals(".")
                && !topic.equals("..");
    }

    public static UnknownTopicException illegal(String topic) {
        final String quoted =
                topic.length() > QUOTED_LENGTH_MAX ? topic.substring(0, QUOTED_LENGTH_MAX) + "..." : topic;
        return new UnknownTopicException("unknown topic: topic=" + quoted + ", length=" + topic.length()
                + "; a name has 1 to " + TopicPartition.TOPIC_LENGTH_MAX
                + " letters, digits, '.', '_' or '-', and is not '.' or '..'");
    }
}
