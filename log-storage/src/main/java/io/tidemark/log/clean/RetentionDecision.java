package io.tidemark.log.clean;

/**
 * The segments to delete.
 *
 * @param dropped the number of oldest segments to delete
 * @param rollsActive whether to roll the active segment so that it can be deleted too
 */
public record RetentionDecision(int dropped, boolean rollsActive) {
    /** Everything is kept. */
    public static final RetentionDecision KEEP = new RetentionDecision(0, false);
}
