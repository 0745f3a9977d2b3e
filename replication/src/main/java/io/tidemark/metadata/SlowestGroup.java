package io.tidemark.metadata;

import static io.tidemark.metadata.ShellWords.shellWord;

import io.tidemark.text.LogText;

/**
 * The group that holds the most records of a topic with {@code retention.consumed.ms}.
 *
 * @param group empty if no group holds any
 * @param records how many offsets it has not committed
 * @param groups the number of the topic's groups, including this one
 */
public record SlowestGroup(String group, long records, int groups) {
    public static final SlowestGroup NONE = new SlowestGroup("", 0, 0);

    /** Counts a further group. Of two that hold equally many, the lower id wins, so that the advice is stable. */
    public SlowestGroup with(String other, long held) {
        boolean isSlower = held > records || (held == records && other.compareTo(group) < 0);
        return isSlower ? new SlowestGroup(other, held, groups + 1) : new SlowestGroup(group, records, groups + 1);
    }

    /** Offers no deletion of the last group, which would free nothing: a topic without groups keeps its records. */
    public String advice(String topic) {
        String id = LogText.escape(group);
        String run = "group " + id + " holds the most records of topic " + topic + "; run its consumers";
        return groups < 2
                ? run
                : run + ". If it is no longer needed, stop it and delete its offsets with"
                        + " Admin.deleteConsumerGroupOffsets or `tidemark group delete " + shellWord(id) + " --topic "
                        + topic + "`; its unread records are then deleted";
    }
}
