package io.tidemark.pipeline.state;

import io.tidemark.log.LogConfig;
import io.tidemark.metadata.image.TopicConfig;

/**
 * Passes a topic's current {@link TopicRules} and the end of a leadership to the lane of one log, ahead of any queued
 * command. Written by the conductor, read by the lane.
 */
public final class AppendSettings {
    private final LogConfig broker;
    private volatile TopicRules rules;
    private volatile int replacedBelowEpoch;

    AppendSettings(LogConfig broker) {
        this.broker = broker;
        this.rules = TopicRules.of(broker, TopicConfig.DEFAULT);
    }

    /** Takes effect with the next batch. */
    public void configure(TopicConfig topic) {
        rules = TopicRules.of(broker, topic);
    }

    /** Notes a role that the lane has yet to apply. Takes effect with the next batch. */
    public void onRole(int leaderEpoch, boolean isLeader) {
        // Leading again does not revive an epoch that another leader has followed.
        replacedBelowEpoch = isLeader ? Math.min(replacedBelowEpoch, leaderEpoch) : leaderEpoch;
    }

    /** Returns whether the conductor knows of a later epoch in which this broker does not lead. */
    public boolean isReplaced(int leaderEpoch) {
        return leaderEpoch < replacedBelowEpoch;
    }

    public TopicRules rules() {
        return rules;
    }
}
