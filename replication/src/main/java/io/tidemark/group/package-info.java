/** Internal. Consumer groups and committed offsets, as a state machine without clocks, threads or I/O. */
@NullMarked
package io.tidemark.group;

import org.jspecify.annotations.NullMarked;
