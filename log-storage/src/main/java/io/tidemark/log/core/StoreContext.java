package io.tidemark.log.core;

import io.tidemark.log.segment.DeferredFileCleanup;
import io.tidemark.log.segment.DiskReserve;

/**
 * What a store has for all of its logs. Immutable; any thread.
 *
 * @param owner how logs call back
 * @param dying files that wait for their last lease
 * @param reserve what is asked before blocks are written
 * @param clock stamps records, measures waits and tells how old files are
 */
public record StoreContext(StoreCallbacks owner, DeferredFileCleanup dying, DiskReserve reserve, StoreClock clock) {}
