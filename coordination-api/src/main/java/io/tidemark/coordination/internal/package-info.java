/** What the back ends, brokers and tools share without depending on each other. Not API. */
@ApiStatus.Internal
@NullMarked
package io.tidemark.coordination.internal;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
