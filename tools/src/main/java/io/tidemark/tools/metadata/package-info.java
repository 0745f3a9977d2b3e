/** The {@code tidemark metadata} commands. */
@NullMarked
package io.tidemark.tools.metadata;

import org.jspecify.annotations.NullMarked;
