package io.tidemark.client;

/**
 * A record found by time.
 *
 * @param offset the record's offset
 * @param timestamp the record's timestamp in epoch milliseconds
 */
public record OffsetAndTimestamp(long offset, long timestamp) {}
