/**
 * In-process connections between an embedded client and the lanes of its broker. They carry the same messages as TCP
 * connections, so retries, ordering and idempotence work the same on both. Requests enter a lane through its ring;
 * replies carry leases on segments instead of copies. Internal: not part of the API.
 */
@ApiStatus.Internal
@NullMarked
package io.tidemark.transport.local;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
