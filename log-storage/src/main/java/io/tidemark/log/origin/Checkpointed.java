package io.tidemark.log.origin;

import io.tidemark.log.checkpoint.StoreState;

/**
 * What a data directory has stored under the name of one log. It may be about other files than the log has now.
 *
 * @param state that of the data directory, before the first run that could have opened the log
 * @param isTouched whether another program has changed the data directory's own files since its last run
 * @param isUnused whether the log was there before any store had used the data directory
 * @param home see {@link io.tidemark.log.checkpoint.LowerBounds#homeOf}
 * @param isListed whether the checkpoint of the recovery points has the log
 * @param isClean whether the log was closed cleanly
 * @param closedBytes the size of its segments then; 0 if it had no records, or was not closed cleanly
 */
public record Checkpointed(
        StoreState state,
        boolean isTouched,
        boolean isUnused,
        long home,
        boolean isListed,
        long logStart,
        long recoveryPoint,
        boolean isClean,
        long closedBytes) {}
