package io.tidemark.statemachine;

import java.io.IOException;
import java.io.InputStream;
import org.jspecify.annotations.Nullable;

/**
 * The application's state, of which every host has a copy. It must be empty when it is passed to {@link
 * Replicated.Builder#start}, unless it is a {@link PersistentStateMachine}.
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
     * <p>{@code timeMs} is the highest timestamp of any command so far. A host stamps the commands that it submits with
     * its own clock. It corrects the timestamp in two cases, and logs a warning if the correction exceeds one minute:
     *
     * <ul>
     *   <li>If its clock is more than a minute ahead of the leader's, it uses the leader's time, which it learns from
     *       the leader's renewals. If the last renewal seems old when the host starts, {@link Replicated#ready()} waits
     *       up to 2 s for a new one.
     *   <li>If its clock is behind {@code timeMs}, the host advances {@code timeMs} at 99% of real time until its clock
     *       has caught up.
     * </ul>
     *
     * <p>So a leader whose clock is ahead moves the time forward permanently, but the time keeps advancing afterwards.
     * The corrections have no effect on a topic with {@code LogAppendTime}.
     *
     * @param offset the command's offset in the log; increases, with gaps
     * @param timeMs the submitter's time in epoch milliseconds, corrected so that it neither decreases nor stops
     * @return the result for the submitter, or null
     */
    @Nullable
    R apply(long offset, long timeMs, C command);

    /** Returns a view of the state that later commands do not change. Commands wait until this method returns. */
    Snapshot snapshot();

    /**
     * Replaces the whole state, which need not be empty, with what a {@link Snapshot} wrote. The checksum has been
     * verified. After an exception it is called with the previous snapshot, and the host stops if there is none.
     */
    void restore(InputStream in) throws IOException;

    /**
     * Returns the highest version of the logic that this code has. Raise it whenever {@link #apply} would treat a
     * command differently, and keep the earlier logic until {@link #onLogicVersion} selects the new one.
     */
    default int logicVersion() {
        return 0;
    }

    /**
     * Selects the logic for the following commands. The version is 0 until the first call. Called on the thread of
     * {@link #apply}: at the offset of a {@link Replicated#upgrade}, and before a state of another version is loaded.
     * It must not change the state, so migrate that with a command.
     */
    default void onLogicVersion(int version) {}

    /**
     * Starts the duties that only one host may run. May block while {@link Term#isActive()}, and may wait for commands
     * and reads. Use {@link Replicated#read} to see the state. An exception ends the term.
     */
    default void onLeadership(Term<C, R> term) {}

    /** Stops the duties. Called once after each {@link #onLeadership} has returned and its term has ended. */
    default void onLeadershipLost() {}
}
