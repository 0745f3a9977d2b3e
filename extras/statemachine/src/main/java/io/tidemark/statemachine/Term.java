package io.tidemark.statemachine;

import java.util.concurrent.CompletableFuture;

/**
 * A period in which one host runs the leader's duties. Thread-safe.
 *
 * <p>The leader keeps its term by appending a renewal five times per {@code leaderTimeout}. It ends its own term in
 * these cases:
 *
 * <ul>
 *   <li>None of its renewals has been stored for four fifths of {@code leaderTimeout}.
 *   <li>It has fallen behind the log by as much time as {@code timeout}.
 *   <li>A query or callback blocks the host, so that its renewals no longer extend the term.
 * </ul>
 *
 * @param <C> the type of commands
 * @param <R> the type of results
 */
public interface Term<C, R> {
    /**
     * Returns the fencing token, which is higher than that of every earlier term. A paused host can act after its term
     * has ended, so pass the token to external resources and have them reject lower ones.
     */
    long token();

    /** Returns whether the term continues. Once false, it stays false. */
    boolean isActive();

    /**
     * Like {@link Replicated#submit(Object)}, but no host applies the command if the log has ended this term. The
     * future then fails with the reason {@code FENCED_LEADER_EPOCH}.
     */
    CompletableFuture<R> submit(C command);

    /**
     * Ends this term, unless it has ended. Another host takes over once {@link StateMachine#onLeadershipLost} has
     * returned. If none does within the leader timeout, this host leads again.
     */
    void resign();
}
