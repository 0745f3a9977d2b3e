/** Internal. Consumer groups and committed offsets, as a state machine without clocks, threads or I/O. */
@ApiStatus.Internal
@NullMarked
package io.tidemark.group;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
