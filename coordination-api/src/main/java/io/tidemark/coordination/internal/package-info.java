/** What brokers and tools need to know about the PostgreSQL back end, on which they do not depend. Not API. */
@ApiStatus.Internal
@NullMarked
package io.tidemark.coordination.internal;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
