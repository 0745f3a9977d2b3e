/** Classes that the JDBC driver creates by name. Not API. */
@NullMarked
package io.tidemark.coordination.postgres.internal;

import org.jspecify.annotations.NullMarked;
