/**
 * Reads, fences and copies the metadata in a coordination store. Internal: not part of the API.
 *
 * <p>{@link Store} reads the {@link StoreContents}, {@link StoreFence} keeps brokers out, and {@link StoreCopy} writes
 * the keys. {@link LiveMove} combines them for a running cluster. The package {@code rebuild} uses them for a repair.
 * The package {@code migration} is their blocking API, for a stopped or a running cluster.
 *
 * <p>Nothing here blocks or reads a clock, so commands, brokers and the simulator run the same code.
 */
@ApiStatus.Internal
@NullMarked
package io.tidemark.metadata.move;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
