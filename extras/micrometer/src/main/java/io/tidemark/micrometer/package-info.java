/** Start with {@link TidemarkMetrics}, a Micrometer binder for brokers and clients. */
@NullMarked
package io.tidemark.micrometer;

import org.jspecify.annotations.NullMarked;
