/**
 * The admin client. Internal: not part of the API.
 *
 * <p>{@code ClientAdmin} submits calls to the client thread and waits for them on the application's thread.
 */
@ApiStatus.Internal
@NullMarked
package io.tidemark.client.internal.admin;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
