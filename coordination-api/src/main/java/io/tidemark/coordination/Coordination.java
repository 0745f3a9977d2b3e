package io.tidemark.coordination;

import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;

/**
 * A client of a coordination service. Thread-safe.
 *
 * <p><b>Threads.</b> Dependent actions of a returned stage run on the callback executor of {@link CoordinationConfig},
 * or on the attaching thread if the stage is already complete; never on a client library's thread. Any thread may wait
 * for a returned stage, even in a callback. Waiting in a callback for a <em>derived</em> stage requires an executor
 * with more than one thread. Callers must not complete a returned stage.
 *
 * <p><b>Timeouts.</b> Every call completes within the operation timeout.
 *
 * <p><b>Failures.</b> Invalid arguments throw immediately. Other failures complete the stage with a {@link
 * CoordinationException}: {@link ConnectionLostException} if nothing was sent or a read got no reply, {@link
 * OutcomeUnknownException} if a write may have been applied, and {@link CoordinationClosedException} if the client is
 * closed.
 */
public interface Coordination extends AutoCloseable {
    /**
     * Opens a session.
     *
     * @param ttl how long the session outlives its last renewal; clamped to {@link #limits}
     * @return the session, CONNECTED
     * @throws IllegalArgumentException if the time is not positive
     */
    CompletionStage<Session> openSession(Duration ttl);

    /**
     * Reads one key.
     *
     * @param key the key
     * @param mode the required consistency
     * @return the entry, or empty if the key holds no value
     */
    CompletionStage<Optional<Entry>> get(Key key, ReadMode mode);

    /**
     * Lists the entries directly below a directory, excluding implicit parents. The result is a consistent snapshot
     * only if {@link #capabilities} contains {@link Capability#ATOMIC_LIST}.
     *
     * @param dir the directory, need not exist
     * @param mode the required consistency
     * @return the entries, sorted by key
     */
    CompletionStage<Listing> list(Key dir, ReadMode mode);

    /**
     * Applies a transaction atomically. It is never resent once it may have been applied.
     *
     * @param txn the transaction
     * @return the result; fails with {@link OutcomeUnknownException} if that is not known, {@link
     *     SessionExpiredException}, {@link TooLargeException} or {@link AccessDeniedException} with nothing applied
     * @throws IllegalArgumentException if an ephemeral key names a session of another client
     */
    CompletionStage<TxnResult> commit(Txn txn);

    /**
     * Watches a key and all its descendants. The listener receives a snapshot, then changes, and a new snapshot after
     * every gap. The directory need not exist. A few broad watches are cheaper than many narrow ones.
     *
     * @param dir the top of the subtree; {@link Key#ROOT} for the whole store
     * @param listener the receiver
     * @return the watch, to be closed by the caller; ends with this client at the latest
     */
    Watch watch(Key dir, WatchListener listener);

    /** Returns the limits of this back end. Except for the TTL range, none is below {@link Limits#PORTABLE}. */
    Limits limits();

    /** Returns the optional guarantees of this back end as an unmodifiable set. */
    Set<Capability> capabilities();

    /**
     * Closes this client's sessions and watches and stops its threads, within the operation timeout. Calls in flight
     * fail. Idempotent.
     */
    @Override
    void close();
}
