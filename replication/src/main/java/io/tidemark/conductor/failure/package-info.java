/**
 * Evidence that a process has died, long before its session ends: broken connections, refused ports, and what other
 * brokers found. {@link io.tidemark.conductor.failure.FailureDetector} weighs it. Owned by the conductor's thread.
 */
@NullMarked
package io.tidemark.conductor.failure;

import org.jspecify.annotations.NullMarked;
