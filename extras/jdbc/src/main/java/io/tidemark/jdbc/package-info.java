/**
 * Joins records to the transactions of a PostgreSQL database. An {@link Outbox} publishes a record if its transaction
 * commits, and an {@link Inbox} applies a record once.
 */
@NullMarked
package io.tidemark.jdbc;

import org.jspecify.annotations.NullMarked;
