package io.tidemark.coordination;

import java.time.Duration;
import java.util.List;

/**
 * Adapts a three-member service to {@link EnsembleContract} and, through {@link EnsembleClients}, to {@link
 * CoordinationContract}. Shared by all tests of a class. {@link ServiceEnsemble} implements most of it.
 */
public interface EnsembleFixture extends AutoCloseable {
    /** The number of members. */
    int MEMBERS = 3;

    /**
     * Opens a client that knows all members, each through a proxy of its own, and keeps its keys below a directory. The
     * case closes it.
     */
    Coordination openClient(String dir, CoordinationConfig.Builder config);

    /** Opens a client that knows one member only. The case closes it. */
    Coordination openClientOf(int member, String dir, CoordinationConfig.Builder config);

    /** Returns a client's proxies in member order; empty for an unknown client. */
    List<TcpProxy> proxies(Coordination client);

    /** Makes one member unreachable for a client of {@link #openClient}, until {@link #heal}. */
    default void cutOff(Coordination client, int member) {
        proxies(client).get(member).cut();
    }

    /** Ends {@link #cutOff} for a client. */
    default void heal(Coordination client) {
        proxies(client).forEach(TcpProxy::heal);
    }

    /** Expires a session at the service immediately. */
    void expire(Session session);

    /** Discards the service's change history, if any. */
    void compactHistory();

    /**
     * Opens a client that may not write below {@code /guarded} of a directory, because its credentials are missing or
     * wrong. Others may be kept out too, until {@link #repair}. The case closes it.
     */
    Coordination openIntruder(String dir);

    /** Returns a byte count above the client's background traffic and at most the size of a write request. */
    int requestBytesMin();

    /** The member that leads the service now; waits until there is one. */
    int leader();

    /** Ends a member as SIGKILL does. Its data stays. */
    void kill(int member);

    /** Starts a member again, and waits until it serves. */
    void start(int member);

    /** Pauses a member: its connections stay open, but it does not reply. */
    void pause(int member);

    /** Ends {@link #pause}. */
    void resume(int member);

    /** Restarts and resumes members as needed, lifts access restrictions, and waits until the service is available. */
    void repair();

    /** The shortest time to live that the service grants. */
    Duration ttl();

    /** Ends all members. */
    @Override
    void close();
}
