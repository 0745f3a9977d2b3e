/**
 * Start with {@link MetadataStore} to move, export, import or rebuild the metadata of a cluster. All calls block and
 * run outside any broker.
 */
@NullMarked
package io.tidemark.migration;

import org.jspecify.annotations.NullMarked;
