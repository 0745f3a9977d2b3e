/**
 * The backup's implementation; {@code docs/internals/backup.md} has its rules and its format. Not API.
 *
 * <p>In each of its {@linkplain BackupRounds rounds}, a {@link Writer} takes a {@linkplain ClusterCut cut} of the
 * cluster, lets a {@link Copier} append the batches below it to the {@link Journal}, and then appends a {@link Point}.
 * A {@link RestorePlan} chooses points, and a {@link RestoreRun} passes the result of a {@link ChunkScan} to a
 * {@link Loader}. Each object belongs to the one thread that writes or restores.
 */
@ApiStatus.Internal
@NullMarked
package io.tidemark.backup.internal;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
