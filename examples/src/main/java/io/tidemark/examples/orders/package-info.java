/** An order service on the Spring Boot starter. */
@NullMarked
package io.tidemark.examples.orders;

import org.jspecify.annotations.NullMarked;
