/**
 * The broker's session, registration, lease and controlled shutdown. Start at {@link
 * io.tidemark.conductor.session.BrokerSession}. Confined to the conductor's thread.
 *
 * <p>Internal: not part of the API.
 */
@ApiStatus.Internal
@NullMarked
package io.tidemark.conductor.session;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
