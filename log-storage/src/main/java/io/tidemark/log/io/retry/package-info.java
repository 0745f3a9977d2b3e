/**
 * Repeats the failed requests of an object store, for a log, the backup and the S3 store.
 *
 * <p>Internal: not part of the API.
 */
@ApiStatus.Internal
@NullMarked
package io.tidemark.log.io.retry;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
