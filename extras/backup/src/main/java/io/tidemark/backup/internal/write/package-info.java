/**
 * Copies a running cluster into its journal. Not API.
 *
 * <p>In each of its {@linkplain BackupRounds rounds}, a {@link Writer} takes a {@linkplain ClusterCut cut} of the
 * cluster, lets a {@link Copier} append the batches below it to the journal, and then appends a restore point. A
 * continuous backup runs the rounds on its {@link WriterThread}, which owns these objects. A {@link
 * Comparison} stops the points of a cluster that lacks records of its location.
 */
@ApiStatus.Internal
@NullMarked
package io.tidemark.backup.internal.write;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
