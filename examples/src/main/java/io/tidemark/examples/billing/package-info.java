/** An order service with an outbox and an inbox in PostgreSQL. */
@NullMarked
package io.tidemark.examples.billing;

import org.jspecify.annotations.NullMarked;
