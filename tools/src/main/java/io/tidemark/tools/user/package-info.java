/** The {@code tidemark user} commands, which edit a credentials file. */
@NullMarked
package io.tidemark.tools.user;

import org.jspecify.annotations.NullMarked;
