/**
 * Reads an archive, and bounds the time and space that its store may take.
 *
 * <p>Internal: not part of the API.
 */
@NullMarked
package io.tidemark.log.archive.remote;

import org.jspecify.annotations.NullMarked;
