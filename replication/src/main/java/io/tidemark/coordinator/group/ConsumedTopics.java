package io.tidemark.coordinator.group;

import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Tells a coordinator which topics keep their records only until the groups have consumed them (R43). */
public interface ConsumedTopics {
    /** Returns the id of such a topic, or null for any other name. */
    @Nullable
    UUID idOf(String name);

    /** Also true if the broker cannot tell. */
    boolean mayInclude(UUID topicId);
}
