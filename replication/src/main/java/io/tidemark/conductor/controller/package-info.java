/**
 * Elects the controller, and stores and publishes the decisions of {@link io.tidemark.controller.ControllerCore}. Start
 * at {@link io.tidemark.conductor.controller.ControllerDriver}. Confined to the conductor's thread.
 *
 * <p>Internal: not part of the API.
 */
@ApiStatus.Internal
@NullMarked
package io.tidemark.conductor.controller;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
