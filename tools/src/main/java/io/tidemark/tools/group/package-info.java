/** The {@code tidemark group} commands. */
@NullMarked
package io.tidemark.tools.group;

import org.jspecify.annotations.NullMarked;
