/** Start with {@link Metric}, a snapshot of one metric of a broker or a client. */
@NullMarked
package io.tidemark.metrics;

import org.jspecify.annotations.NullMarked;
