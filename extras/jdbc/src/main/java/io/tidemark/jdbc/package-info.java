/**
 * Start with {@link Outbox}, which publishes a record if a PostgreSQL transaction commits, and {@link Inbox}, which
 * applies a record to the database once.
 */
@NullMarked
package io.tidemark.jdbc;

import org.jspecify.annotations.NullMarked;
