/**
 * What a backup's location stores, and how that is read and written. Not API.
 *
 * <p>Start with {@link BackupStore}. Each cluster has a {@link Journal}, whose records are chunks of batches and
 * restore {@linkplain Point points}. A {@link JournalReader} reads one, and an {@link Origin} says which backup a
 * restored cluster continues. Each object belongs to the one thread that writes or restores.
 */
@ApiStatus.Internal
@NullMarked
package io.tidemark.backup.internal.store;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
