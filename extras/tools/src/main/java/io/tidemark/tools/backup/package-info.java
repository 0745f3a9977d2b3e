/**
 * The {@code backup} commands, which back up the topics of a running cluster and restore them.
 *
 * <p>Internal: not part of the API.
 */
@NullMarked
package io.tidemark.tools.backup;

import org.jspecify.annotations.NullMarked;
