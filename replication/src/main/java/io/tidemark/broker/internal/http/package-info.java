/** A broker's health check, Prometheus text and status page. Internal: not part of the API. */
@NullMarked
package io.tidemark.broker.internal.http;

import org.jspecify.annotations.NullMarked;
