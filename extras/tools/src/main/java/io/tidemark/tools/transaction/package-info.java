/**
 * The {@code tidemark transaction} commands.
 *
 * <p>Internal: not part of the API.
 */
@NullMarked
package io.tidemark.tools.transaction;

import org.jspecify.annotations.NullMarked;
