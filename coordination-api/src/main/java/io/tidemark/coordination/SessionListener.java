package io.tidemark.coordination;

/**
 * Receives the states of a {@link Session}: the current one first, then each change, in order, on the callback
 * executor.
 */
@FunctionalInterface
public interface SessionListener {
    /** Called when the session enters a state. {@link Session#state} may already have changed again. */
    void onState(Session session, Session.State state);
}
