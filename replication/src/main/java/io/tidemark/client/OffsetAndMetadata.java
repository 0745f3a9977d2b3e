package io.tidemark.client;

import java.util.Objects;

/**
 * A committed position in a partition.
 *
 * <p>For {@code seekToEnd}, a start at the end and {@code alterConsumerGroupOffsets}, the client asks the leader for
 * the epoch, and waits up to 2 s for the reply.
 *
 * @param offset the offset of the next record to read, 0 or more
 * @param leaderEpoch the leader epoch of the last record read, used to detect lost records; -1 if unknown
 * @param metadata text that the application stores with the offset; may be empty
 */
public record OffsetAndMetadata(long offset, int leaderEpoch, String metadata) {
    /**
     * Validates the values.
     *
     * @throws IllegalArgumentException if the offset is negative or the epoch is below -1
     */
    public OffsetAndMetadata {
        Objects.requireNonNull(metadata, "metadata");
        if (offset < 0 || leaderEpoch < -1) {
            throw new IllegalArgumentException("invalid position: offset=" + offset + ", leaderEpoch=" + leaderEpoch
                    + "; offsets count from 0, and an unknown epoch is -1");
        }
    }

    /** Creates a position without a leader epoch. */
    public OffsetAndMetadata(long offset, String metadata) {
        this(offset, -1, metadata);
    }

    /** Creates a position without a leader epoch or text. */
    public OffsetAndMetadata(long offset) {
        this(offset, "");
    }
}
