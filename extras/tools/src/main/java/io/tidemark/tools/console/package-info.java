/**
 * The commands that write and print records: {@code produce}, {@code consume} and {@code dead-letters}.
 *
 * <p>Internal: not part of the API.
 */
@NullMarked
package io.tidemark.tools.console;

import org.jspecify.annotations.NullMarked;
