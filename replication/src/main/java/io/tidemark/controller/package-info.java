/**
 * Controller logic: replica placement, leader election and topic management. Internal: not part of the API.
 *
 * <p>Start with {@link io.tidemark.controller.ControllerCore}. These classes use no coordination client, socket, clock
 * or thread, and send their output to {@link io.tidemark.controller.ControllerDecisions}. The conductor agent owns all
 * mutable state.
 */
@ApiStatus.Internal
@NullMarked
package io.tidemark.controller;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
