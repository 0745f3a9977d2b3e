package io.tidemark.coordinator.group;

/**
 * What a coordinator needs to know about a topic.
 *
 * @param idHash tells the topic from an earlier one of the same name; 0 if there is none
 */
public record TopicShape(int idHash, int partitions) {
    public static final TopicShape ABSENT = new TopicShape(0, 0);

    /** A topic that may exist although the broker does not know it. */
    public static final TopicShape UNKNOWN = new TopicShape(0, -1);
}
