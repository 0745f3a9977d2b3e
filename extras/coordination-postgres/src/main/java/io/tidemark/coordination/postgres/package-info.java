/**
 * The PostgreSQL back end. A URI such as {@code postgresql://host1,host2/database/cluster} selects it, and {@link
 * io.tidemark.coordination.postgres.PostgresCoordination} opens it on a {@code DataSource}.
 */
@NullMarked
package io.tidemark.coordination.postgres;

import org.jspecify.annotations.NullMarked;
