package io.tidemark.statemachine;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * A {@link StateMachine} that keeps its state in a database of its own, and continues from there after a restart.
 *
 * <p>Make all changes in an open transaction, and commit only in {@link #checkpoint}. After a crash, the database then
 * has the state of its token, and each later command takes effect exactly once. A commit need not be fsynced if it is
 * atomic. Snapshots still serve new hosts and those that are behind the log's start. Each follows a checkpoint, so its
 * view can be a read transaction. Both methods run on the thread of {@link #apply}, and an exception stops the host.
 *
 * @param <C> the type of commands
 * @param <R> the type of results
 */
public interface PersistentStateMachine<C, R> extends StateMachine<C, R> {
    /**
     * Discards uncommitted changes. Called once, before {@link #apply} and {@link #restore}.
     *
     * @return the token of the last checkpoint, or null if there was none and the state is empty
     */
    byte @Nullable [] open() throws IOException;

    /**
     * Commits the changes and a token atomically. Called every two seconds while commands arrive, before {@link
     * #snapshot} and {@link #restore}, and when the host closes. A restore may commit in steps: its token makes the
     * next start restore again.
     *
     * @param token the position in the log and the results that retries need, usually small and at most 21 MiB
     */
    void checkpoint(byte[] token) throws IOException;
}
