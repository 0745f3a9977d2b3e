package io.tidemark.statemachine;

import java.io.IOException;
import java.io.InputStream;
import org.jspecify.annotations.Nullable;

/**
 * The application's state, of which every host has a copy. It must be empty when it is passed to {@link
 * Replicated.Builder#start}.
 *
 * <p>{@link #apply}, {@link #snapshot}, {@link #restore} and the queries of {@link Replicated#read} run on one thread,
 * so the state needs no locks. The two leadership methods run on another thread.
 *
 * @param <C> the type of commands
 * @param <R> the type of results
 */
public interface StateMachine<C, R> {
    /**
     * Applies a command. The new state and the result may depend only on the old state and the arguments. A host
     * applies a command again when it restarts, so this method must have no other effects.
     *
     * <p>An exception stops this host, and any other that reaches the command. To reject a command, return a result
     * that says so.
     *
     * @param offset the command's offset in the log; increases, with gaps
     * @param timeMs the submitter's time in epoch milliseconds, raised if necessary so that it never decreases
     * @return the result for the submitter, or null
     */
    @Nullable
    R apply(long offset, long timeMs, C command);

    /** Returns a view of the state that later commands do not change. Commands wait until this method returns. */
    Snapshot snapshot();

    /**
     * Replaces the whole state, which need not be empty, with what a {@link Snapshot} wrote. The checksum has been
     * verified. An exception stops this host.
     */
    void restore(InputStream in) throws IOException;

    /**
     * Starts the duties that only one host may run. May block while {@link Term#isActive()}, and may wait for commands
     * and reads. Use {@link Replicated#read} to see the state. An exception ends the term.
     */
    default void onLeadership(Term<C, R> term) {}

    /** Stops the duties. Called once after each {@link #onLeadership} has returned and its term has ended. */
    default void onLeadershipLost() {}
}
