/**
 * Removes records from an open log, by retention and compaction, and stores the settings that decide which.
 *
 * <p>Internal: not part of the API.
 */
@NullMarked
package io.tidemark.log.clean;

import org.jspecify.annotations.NullMarked;
