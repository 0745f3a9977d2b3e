package io.tidemark.partition;

/**
 * The end of a leader epoch in a log.
 *
 * @param epoch the log's largest epoch not above the requested one, or {@link EpochHistory#NO_EPOCH}
 * @param endOffset the start of the next epoch, or the log end; the log start if there is no such epoch
 */
public record EpochEnd(int epoch, long endOffset) {}
