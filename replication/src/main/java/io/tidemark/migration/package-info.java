/**
 * Start with {@link MetadataStore} to open a store. {@link MetadataMigration} moves, exports and imports its metadata,
 * and {@link MetadataRebuild} rebuilds it. All calls block and run outside any broker.
 *
 * <p>This package has the commands and the format of an export. It leaves the requests that read, fence and copy a
 * store to the internal package {@code move}, which brokers use too.
 */
@NullMarked
package io.tidemark.migration;

import org.jspecify.annotations.NullMarked;
