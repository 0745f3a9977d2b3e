/**
 * Records metrics and builds their snapshots.
 *
 * <p>Internal: not part of the API.
 */
@NullMarked
package io.tidemark.metrics.internal;

import org.jspecify.annotations.NullMarked;
