package io.tidemark.log.replica.shared;

import io.tidemark.log.Log;

/**
 * The end of a leader epoch in a log (KIP-279).
 *
 * @param epoch the largest known epoch that is not above the one requested; {@link Log#NO_EPOCH} when there is none
 * @param endOffset where it ends, exclusive; the log start when there is no such epoch
 */
public record EpochEnd(int epoch, long endOffset) {}
