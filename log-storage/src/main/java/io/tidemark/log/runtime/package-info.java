/**
 * The threads that the logs of a process share, and their turns at compaction. It knows jobs and disks, not logs. Start
 * with {@link io.tidemark.log.runtime.Scheduler}.
 *
 * <p>Internal: not part of the API.
 */
@ApiStatus.Internal
@NullMarked
package io.tidemark.log.runtime;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
