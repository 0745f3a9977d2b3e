package io.tidemark.wire;

import java.util.UUID;

/**
 * A group's position in a partition. The topic id identifies the topic, so a reader must ignore an offset whose id is
 * not the current one for that name.
 *
 * @param offset the next offset to read
 * @param leaderEpoch the epoch of the last batch read, or -1
 */
public record GroupOffset(String topic, UUID topicId, int partition, long offset, int leaderEpoch, String metadata) {}
