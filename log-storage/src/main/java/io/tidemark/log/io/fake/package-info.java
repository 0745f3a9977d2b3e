/**
 * File systems for tests and the simulator: one in memory, and one that injects faults.
 *
 * <p>Internal: not part of the API.
 */
@NullMarked
package io.tidemark.log.io.fake;

import org.jspecify.annotations.NullMarked;
