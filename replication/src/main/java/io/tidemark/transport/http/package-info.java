/** A read-only HTTP server with bounded resources. Internal: not part of the API. */
@NullMarked
package io.tidemark.transport.http;

import org.jspecify.annotations.NullMarked;
