package io.tidemark.controller;

import io.tidemark.metadata.image.Tombstone;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.UUID;

/** The most recently deleted topics, kept so that a late update cannot restore them. Not thread-safe. */
public final class DeletedTopics {
    /** Above the number of tombstones, so that reading those does not displace any of them. */
    static final int KEPT = 2 * Tombstone.KEPT_MAX;

    private final Set<UUID> ids = new LinkedHashSet<>();

    /** Returns false if the topic is already known as deleted. */
    public boolean add(UUID topicId) {
        boolean isNew = ids.add(topicId);
        if (ids.size() > KEPT) {
            ids.remove(ids.iterator().next());
        }
        return isNew;
    }

    /** Returns false if the topic was not known as deleted. */
    public boolean remove(UUID topicId) {
        return ids.remove(topicId);
    }

    public boolean contains(UUID topicId) {
        return ids.contains(topicId);
    }

    public Set<UUID> all() {
        return Collections.unmodifiableSet(ids);
    }
}
