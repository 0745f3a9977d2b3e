package io.tidemark.metadata.image;

import java.util.UUID;

/**
 * Marks a deleted topic, so that brokers that were offline delete its data when they return.
 *
 * @param name the former name, which a new topic may be using
 * @param deletedAtMs epoch milliseconds on the controller's clock
 */
public record Tombstone(UUID topicId, String name, long deletedAtMs) {
    /** Every broker reads all tombstones, so the oldest above this number expire early. */
    public static final int KEPT_MAX = 5_000;
}
