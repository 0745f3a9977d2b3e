package io.tidemark.log;

import io.tidemark.log.segment.DiskReserve;
import io.tidemark.log.segment.DeferredFileCleanup;

/**
 * What a store has for all of its logs. Immutable; any thread.
 *
 * @param owner how logs call back
 * @param dying files that wait for their last lease
 * @param reserve what is asked before blocks are written
 * @param clock stamps records, measures waits and tells how old files are
 */
record StoreContext(StoreCallbacks owner, DeferredFileCleanup dying, DiskReserve reserve, StoreClock clock) {}
