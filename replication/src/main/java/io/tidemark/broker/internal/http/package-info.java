/** A broker's health check, Prometheus text and status page. Internal: not part of the API. */
@ApiStatus.Internal
@NullMarked
package io.tidemark.broker.internal.http;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
