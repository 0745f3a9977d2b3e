/**
 * Copies logs into a backup directory, and updates that copy. It reads only their files, so their writer may run in
 * any process. Start with {@link io.tidemark.log.backup.Backups}.
 *
 * <p>Internal: not part of the API.
 */
@ApiStatus.Internal
@NullMarked
package io.tidemark.log.backup;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
