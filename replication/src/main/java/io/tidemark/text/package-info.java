/** Escaping, parsing and formatting of text. Internal; depends on no other package. */
@ApiStatus.Internal
@NullMarked
package io.tidemark.text;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
