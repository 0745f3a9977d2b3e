package io.tidemark.client;

import org.jspecify.annotations.Nullable;

/**
 * The options of {@link Client#resendDeadLetters}.
 *
 * @param to the topic that gets the records, or null for the partitions that they came from
 * @param keeps whether to delete nothing, so that a later call sends the same dead letters again
 * @param max the most dead letters to send
 */
public record ResendOptions(@Nullable String to, boolean keeps, long max) {
    /** Moves all dead letters back to where they came from. */
    public static final ResendOptions ALL = new ResendOptions(null, false, Long.MAX_VALUE);
}
