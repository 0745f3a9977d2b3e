/**
 * File systems for tests and the simulator: one in memory, and one that injects faults.
 *
 * <p>Internal: not part of the API. Packaged in the {@code fixtures} jar, not in the library jar.
 */
@ApiStatus.Internal
@NullMarked
package io.tidemark.log.io.fake;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
