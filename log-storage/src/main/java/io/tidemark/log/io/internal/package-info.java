/**
 * I/O code that the real and the fake file systems share.
 *
 * <p>Internal: not part of the API.
 */
@NullMarked
package io.tidemark.log.io.internal;

import org.jspecify.annotations.NullMarked;
