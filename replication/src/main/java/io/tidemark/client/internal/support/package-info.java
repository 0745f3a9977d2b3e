/**
 * Deadlines, a deque, and checks that several parts of the client use. Internal: not part of the API.
 *
 * <p>Nothing here knows the client's thread, connections or metadata.
 */
@ApiStatus.Internal
@NullMarked
package io.tidemark.client.internal.support;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
