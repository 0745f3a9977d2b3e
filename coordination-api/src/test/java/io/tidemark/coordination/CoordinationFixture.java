package io.tidemark.coordination;

import java.time.Duration;
import java.util.Optional;

/**
 * Adapts a back end to {@link CoordinationContract}: opens clients of an initially empty service and injects faults.
 * Each test gets its own fixture.
 */
public interface CoordinationFixture extends AutoCloseable {
    /**
     * Opens one more client of the service, also while that is stopped. The fixture leaves the clock and the name of
     * the configuration alone (a case may set its clock ahead), and closes the client at the end.
     */
    Coordination openClient(CoordinationConfig.Builder config);

    /** The time to live of the sessions in tests; as short as the service allows. */
    Duration ttl();

    /** How much later than its time to live the service may end a session that is not renewed. */
    Duration expirySlack();

    /**
     * Makes the service unreachable for one client and all its sessions, until {@link #heal}. After {@link
     * #dropNextRequest}, it first waits until the client has sent that request.
     */
    void cutOff(Coordination client);

    /** Ends {@link #cutOff}. */
    void heal(Coordination client);

    /** Expires a session at the service immediately. */
    void expire(Session session);

    /** Stops the service, or a majority of its servers, until {@link #startService}. Its data is kept. */
    void stopService();

    /** Ends {@link #stopService}. */
    void startService();

    /**
     * Drops the request of the client's next commit. Other traffic may be dropped too, until the test calls {@link
     * #cutOff} and {@link #heal}.
     */
    void dropNextRequest(Coordination client);

    /**
     * Drops the reply to the client's next commit. Other replies may be dropped too, until the test calls {@link
     * #cutOff} and {@link #heal}.
     */
    void dropNextReply(Coordination client);

    /** Discards the service's change history, if any, so that a watch cannot replay missed changes. */
    void compactHistory();

    /**
     * Opens a client that is not authorized to write below {@code /guarded}. Empty only for a back end without
     * authentication, which must reject a configuration with credentials.
     */
    Optional<Coordination> openIntruder();

    /** Lets a little time pass: moves a virtual clock, or waits a moment. */
    void passTime();

    /** The monotonic clock of the clients. */
    long nowNs();

    /** Closes the clients and the service. */
    @Override
    void close();
}
