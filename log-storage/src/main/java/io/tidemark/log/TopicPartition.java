package io.tidemark.log;

/**
 * A topic name and partition number. Both are validated, because they form a directory name.
 *
 * @param topic 1 to 249 of letters, digits, dot, underscore and hyphen; neither "." nor ".."
 * @param partition 0 or more
 */
public record TopicPartition(String topic, int partition) {
    /** Maximum length of a topic name, which leaves room for a suffix in directory names. */
    public static final int TOPIC_LENGTH_MAX = 249;

    /**
     * Validates the topic name and partition number.
     *
     * @throws IllegalArgumentException if the topic's name or the partition is not valid
     */
    public TopicPartition {
        if (!isValidTopic(topic)) {
            throw new IllegalArgumentException("invalid topic name: topic='" + topic + "'; use 1 to " + TOPIC_LENGTH_MAX
                    + " letters, digits, '.', '_' and '-', but neither '.' nor '..'");
        }
        if (partition < 0) {
            throw new IllegalArgumentException(
                    "invalid partition: topic=" + topic + ", partition=" + partition + "; partitions count from 0");
        }
    }

    /** Returns whether the constructor accepts this topic name. */
    public static boolean isValidTopic(String topic) {
        if (topic.isEmpty() || topic.length() > TOPIC_LENGTH_MAX || topic.equals(".") || topic.equals("..")) {
            return false;
        }
        for (int i = 0; i < topic.length(); i++) {
            final char c = topic.charAt(i);
            final boolean letterOrDigit = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
            if (!letterOrDigit && c != '.' && c != '_' && c != '-') {
                return false;
            }
        }
        return true;
    }

    /** Returns the name of the log's directory, such as {@code orders-0}. */
    @Override
    public String toString() {
        return topic + "-" + partition;
    }
}
