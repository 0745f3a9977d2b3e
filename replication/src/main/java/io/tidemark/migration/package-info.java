/**
 * Moves, exports, imports and rebuilds the metadata of a cluster. Start with
 * {@link io.tidemark.migration.MetadataStore}. All calls block and run outside any broker.
 */
@NullMarked
package io.tidemark.migration;

import org.jspecify.annotations.NullMarked;
