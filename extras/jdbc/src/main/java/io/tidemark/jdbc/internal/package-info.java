/** What the inbox shares with the Spring Boot starter. Not API. */
@ApiStatus.Internal
@NullMarked
package io.tidemark.jdbc.internal;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
