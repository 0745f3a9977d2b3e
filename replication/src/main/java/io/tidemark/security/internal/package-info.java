/** Security mechanisms, independent of the network library and the wire format. Not API. */
@ApiStatus.Internal
@NullMarked
package io.tidemark.security.internal;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
