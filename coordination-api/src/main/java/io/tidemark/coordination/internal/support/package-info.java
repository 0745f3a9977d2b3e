/** Helpers for files, text, clocks and waiting. They do not depend on the API, so the API may use them. Not API. */
@ApiStatus.Internal
@NullMarked
package io.tidemark.coordination.internal.support;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
