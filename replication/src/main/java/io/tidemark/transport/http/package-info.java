/** A read-only HTTP server with bounded resources. Internal: not part of the API. */
@ApiStatus.Internal
@NullMarked
package io.tidemark.transport.http;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
