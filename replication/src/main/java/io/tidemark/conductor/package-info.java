/**
 * The conductor: the thread that does everything which talks to coordination, and gives the broker its roles. {@link
 * io.tidemark.pipeline.ConductorProxy} is the entrance for other agents, {@link io.tidemark.conductor.ConductorAgent}
 * the duty cycle. Its parts have packages of their own, each of which knows only those before it: {@code cluster} (what
 * is known), {@code session} (the broker's own life), {@code office} (the controller), {@code evidence} (deaths).
 */
@NullMarked
package io.tidemark.conductor;

import org.jspecify.annotations.NullMarked;
