/**
 * Starts brokers and coordination servers as child processes, for {@code demo}, {@code drill} and {@code soak}. A
 * {@code Launcher} creates each {@code Server}; an {@code Ensemble} is a coordination service made of servers.
 *
 * <p>Internal: not part of the API.
 */
@NullMarked
package io.tidemark.tools.cluster;

import org.jspecify.annotations.NullMarked;
