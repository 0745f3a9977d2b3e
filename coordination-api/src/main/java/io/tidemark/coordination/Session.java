package io.tidemark.coordination;

import java.time.Duration;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * One incarnation of a client at the service. Its ephemeral keys are deleted when it ends. {@link State#EXPIRED} and
 * {@link State#CLOSED} are final: open a new session and rebuild whatever depended on the old one.
 *
 * <p>Validity is measured on the owner's clock. Even during a network partition, {@link #isValid} becomes false before
 * the service deletes the ephemeral keys.
 * <table>
 * <caption>Transitions</caption>
 * <tr><th>from</th><th>to</th><th>when</th></tr>
 * <tr><td>CONNECTED</td><td>SUSPENDED</td><td>the connection is lost or renewals get no reply</td></tr>
 * <tr><td>SUSPENDED</td><td>CONNECTED</td><td>a renewal is confirmed before the deadline</td></tr>
 * <tr><td>CONNECTED, SUSPENDED</td><td>EXPIRED</td><td>the service expires it or the local deadline passes</td></tr>
 * <tr><td>CONNECTED, SUSPENDED</td><td>CLOSED</td><td>its owner closes it</td></tr>
 * </table>
 */
public interface Session extends AutoCloseable {
    /** The state of a session. */
    enum State {
        /** Renewals are confirmed. */
        CONNECTED,
        /** The service is unreachable; the session may still recover. */
        SUSPENDED,
        /** Ended by the service or by the local deadline. Final. */
        EXPIRED,
        /** Ended by its owner. Final. */
        CLOSED;

        /** Returns whether this is {@link #EXPIRED} or {@link #CLOSED}. */
        public boolean isFinal() {
            return this == EXPIRED || this == CLOSED;
        }
    }

    /** Returns the session id, which is unique within the store. */
    long id();

    /** Returns the time to live (TTL) granted by the service: the requested one, clamped to the {@link Limits}. */
    Duration ttl();

    /** Returns the current state. */
    State state();

    /**
     * Returns whether the session is guaranteed to be alive for at least {@code margin} from now. The deadline is the
     * send time of the last confirmed renewal plus the TTL, on the monotonic clock, so a suspended session can be
     * valid. Once false for a zero margin, the result stays false. Cheap; never blocks.
     *
     * @param margin the required remaining time; a negative one counts as zero
     */
    boolean isValid(Duration margin);

    /** Adds a listener, which receives the current state and then each change. */
    void addListener(SessionListener listener);

    /** Returns a stage that completes with the final state when the session expires or is closed. It never fails. */
    CompletionStage<State> terminated();

    /**
     * Closes the session and deletes its ephemeral keys. The session ends whatever the result.
     *
     * @return a stage that completes when the keys are deleted. It fails with {@link ConnectionLostException} or {@link
     *     OutcomeUnknownException} if the service does not confirm in time; the keys then expire with the TTL
     */
    CompletionStage<@Nullable Void> closeAsync();

    /** Calls {@link #closeAsync} and waits for up to the operation timeout. Idempotent; never throws. */
    @Override
    void close();
}
