/** Security mechanisms, independent of the network library and the wire format. Not API. */
@NullMarked
package io.tidemark.security.internal;

import org.jspecify.annotations.NullMarked;
