/**
 * {@link PostgresCoordination} opens the PostgreSQL back end on a {@code DataSource}. Other programs need only a URI
 * such as {@code postgresql://host1,host2/database/cluster}.
 */
@NullMarked
package io.tidemark.coordination.postgres;

import org.jspecify.annotations.NullMarked;
