/**
 * JMH benchmarks.
 *
 * <p>Internal: not part of the API.
 */
@NullMarked
package io.tidemark.jmh;

import org.jspecify.annotations.NullMarked;
