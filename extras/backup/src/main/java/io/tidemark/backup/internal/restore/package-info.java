/**
 * Describes, verifies and restores what a location has. Not API.
 *
 * <p>A {@link RestorePlan} chooses points, and a {@link RestoreRun} passes the result of a {@link ChunkScan} to a
 * {@link Loader}. {@link Survey} and {@link Verifier} read the same points without a cluster. Each object belongs to
 * the calling thread.
 */
@ApiStatus.Internal
@NullMarked
package io.tidemark.backup.internal.restore;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
