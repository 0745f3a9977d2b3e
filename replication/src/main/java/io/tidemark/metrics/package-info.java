/** Snapshots of the metrics of brokers and clients. */
@NullMarked
package io.tidemark.metrics;

import org.jspecify.annotations.NullMarked;
