/**
 * The coordinator of consumer groups and committed offsets, as a state machine without clocks, threads or I/O.
 * Internal: not part of the API.
 *
 * <p>Start with {@link io.tidemark.group.GroupCoordinator}. The transaction coordinator is in the subpackage
 * {@code internal.transaction}.
 */
@ApiStatus.Internal
@NullMarked
package io.tidemark.group;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
