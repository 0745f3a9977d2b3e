/**
 * The office of the controller: how a broker is elected, and how it stores, publishes and answers what {@link
 * io.tidemark.controller.ControllerCore} decides. {@link io.tidemark.conductor.controller.ControllerDriver} is the
 * entrance; it opens a {@link io.tidemark.conductor.controller.ActiveController} for each term. Owned by the conductor's
 * thread.
 */
@NullMarked
package io.tidemark.conductor.controller;

import org.jspecify.annotations.NullMarked;
