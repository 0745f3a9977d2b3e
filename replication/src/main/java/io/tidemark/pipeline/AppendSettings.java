package io.tidemark.pipeline;

import io.tidemark.image.TopicConfig;
import io.tidemark.log.LogConfig;

/** Passes a topic's current {@link TopicRules} from the conductor to the lane of one log. Thread-safe. */
public final class AppendSettings {
    private final LogConfig broker;
    private volatile TopicRules rules;

    AppendSettings(LogConfig broker) {
        this.broker = broker;
        this.rules = TopicRules.of(broker, TopicConfig.DEFAULT);
    }

    /** Takes effect with the next batch. */
    public void configure(TopicConfig topic) {
        rules = TopicRules.of(broker, topic);
    }

    TopicRules rules() {
        return rules;
    }
}
