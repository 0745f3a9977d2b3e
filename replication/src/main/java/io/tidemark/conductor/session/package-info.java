/**
 * The broker's session, registration, lease and controlled shutdown. Start at
 * {@link io.tidemark.conductor.session.BrokerSession}. {@code MoveParticipant} is the broker's part in a live move of
 * the metadata, and {@code RollbackDetector} finds a store that was restored. Confined to the conductor's thread,
 * except for the classes that say otherwise, such as {@code LeaseHolder}, which the lanes read.
 *
 * <p>Internal: not part of the API.
 */
@ApiStatus.Internal
@NullMarked
package io.tidemark.conductor.session;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
