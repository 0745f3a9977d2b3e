/** Escaping of untrusted text. Internal; depends on no other package. */
@NullMarked
package io.tidemark.text;

import org.jspecify.annotations.NullMarked;
