/** The command {@code jmh/compare}: its rows, how they are run, and how results are published. */
@NullMarked
package io.tidemark.jmh.compare;

import org.jspecify.annotations.NullMarked;
