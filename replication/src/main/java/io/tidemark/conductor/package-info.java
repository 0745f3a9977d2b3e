/**
 * The conductor, the thread that uses the coordination service and assigns the broker's roles. Start at {@link
 * io.tidemark.conductor.ConductorAgent}, which runs the parts that {@code ControlPlane} creates and connects. Each
 * subpackage depends only on those before it: {@code cluster}, {@code session}, {@code controller}, {@code failure}.
 *
 * <ul>
 * <li>Events: {@code Incarnations} handles this broker's registration, {@code PeerListener} the other brokers, and
 *     {@code ControllerListener} the decisions of the local controller.
 * <li>Replicas: {@code MetadataApplier} passes partition states to {@code RoleDriver}, which gives the lanes their
 *     roles. {@code MaintenanceAgent} opens and deletes the logs on its own thread. {@code IsrProposals} writes ISRs.
 * <li>Requests: {@code ControlRequests} decodes those that the lanes forward, and {@code RequestTargets} routes them.
 * <li>Stalls: {@code LaneWatchdog} and {@code ConductorWatchdog} fence a broker whose threads make no progress.
 * </ul>
 *
 * <p>The architecture page lists what a new admin request or topic setting needs, here and in other packages.
 *
 * <p>Unless documented otherwise, classes here and in the subpackages are confined to the conductor's thread, times are
 * monotonic nanoseconds, and {@code tick} methods return a work count.
 *
 * <p>Internal: not part of the API.
 */
@ApiStatus.Internal
@NullMarked
package io.tidemark.conductor;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
