package io.tidemark.coordinator.service;

import io.tidemark.coordinator.group.ConsumedTopics;
import io.tidemark.metadata.image.ClusterImage;
import io.tidemark.metadata.image.TopicState;
import java.util.UUID;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Answers a coordinator from the broker's current metadata. */
record ImageTopics(Supplier<ClusterImage> image) implements ConsumedTopics {
    @Override
    public @Nullable UUID idOf(String name) {
        return image.get()
                .topic(name)
                .filter(topic -> topic.config().deletesConsumed())
                .map(TopicState::topicId)
                .orElse(null);
    }

    @Override
    public boolean mayInclude(UUID topicId) {
        ClusterImage current = image.get();
        return current.topic(topicId)
                .map(topic -> topic.config().deletesConsumed())
                .orElse(current.mayLackTopics());
    }
}
