/**
 * Removes records from one open log, by retention and compaction, and stores the settings that decide which. Start at
 * {@code LogRetention} or {@code LogCleaner}. The policies decide from {@code LogFacts}, without files, clocks or
 * threads. The package {@code store} decides when each log has its turn.
 *
 * <p>Internal: not part of the API.
 */
@ApiStatus.Internal
@NullMarked
package io.tidemark.log.clean;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
