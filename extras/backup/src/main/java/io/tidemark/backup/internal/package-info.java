/**
 * The backup's implementation; {@code docs/internals/backup.md} has its rules and its format. Not API.
 *
 * <p>The package {@code write} copies a cluster to a location, and {@code restore} brings it back. Both use
 * {@code store}, which has the location's objects and their formats, and {@link Leaders}, which asks the cluster.
 */
@ApiStatus.Internal
@NullMarked
package io.tidemark.backup.internal;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
