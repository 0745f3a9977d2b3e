/** Classes that the JDBC driver creates by name. Not API. */
@ApiStatus.Internal
@NullMarked
package io.tidemark.coordination.postgres.internal;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
