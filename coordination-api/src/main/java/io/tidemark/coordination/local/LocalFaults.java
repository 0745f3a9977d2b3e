package io.tidemark.coordination.local;

import io.tidemark.coordination.AccessDeniedException;
import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.CoordinationException;
import io.tidemark.coordination.Session;
import java.util.ArrayList;
import java.util.List;

/**
 * Injects faults into a {@link LocalStore}, for testing code that uses coordination. Each fault takes effect before the
 * method returns; the resulting callbacks run on the clients' executors. Every client passed in must belong to this
 * store. Thread-safe.
 */
public final class LocalFaults {
    private final LocalStore store;

    LocalFaults(LocalStore store) {
        this.store = store;
    }

    /** Expires a session immediately, as if it had not been renewed in time. */
    public void expireSession(Session session) {
        expireSession(session.id());
    }

    /** Expires the session with the given id; see {@link #expireSession(Session)}. */
    public void expireSession(long sessionId) {
        store.locked(after -> store.expire(sessionId, after));
    }

    /**
     * Disconnects a client until {@link #heal}. Its calls fail immediately without being sent, its sessions are
     * suspended and its watches are degraded.
     */
    public void disconnect(Coordination client) {
        store.locked(after -> local(client).cut(ClientLink.Mode.DOWN, after));
    }

    /**
     * Silently drops a client's messages until {@link #heal}. Its calls time out; writes report an unknown outcome and
     * are not applied.
     */
    public void partition(Coordination client) {
        store.locked(after -> local(client).cut(ClientLink.Mode.SILENT, after));
    }

    /**
     * Rejects a client until {@link #heal}, as a service does that no longer accepts its password. This is like {@link
     * #disconnect}, but calls and watches report an {@link AccessDeniedException}.
     */
    public void reject(Coordination client) {
        store.locked(after -> local(client).cut(ClientLink.Mode.REJECTED, after));
    }

    /**
     * Reverts {@link #disconnect}, {@link #partition} and {@link #reject}. Sessions are renewed or expire, and watches
     * resynchronize.
     */
    public void heal(Coordination client) {
        store.locked(after -> local(client).heal(after));
    }

    /**
     * Drops the request of a future transaction. It is not applied and reports an unknown outcome.
     *
     * @param client a client of this store
     * @param nth which transaction; 1 is the next one that is sent
     */
    public void dropRequest(Coordination client, int nth) {
        store.locked(after -> local(client).link().addDrop(ClientLink.Drop.BEFORE_COMMIT, nth));
    }

    /**
     * Drops the reply to a future transaction. It is applied and reports an unknown outcome.
     *
     * @param client a client of this store
     * @param nth which transaction; 1 is the next one that is sent
     */
    public void dropReply(Coordination client, int nth) {
        store.locked(after -> local(client).link().addDrop(ClientLink.Drop.AFTER_COMMIT, nth));
    }

    /** Drops the request of the client's next transaction; see {@link #dropRequest}. */
    public void dropNextRequest(Coordination client) {
        dropRequest(client, 1);
    }

    /** Drops the reply to the client's next transaction; see {@link #dropReply}. */
    public void dropNextReply(Coordination client) {
        dropReply(client, 1);
    }

    /**
     * Delays a future transaction until {@link #deliverDelayed}. It reports an unknown outcome immediately.
     *
     * @param client a client of this store
     * @param nth which transaction; 1 is the next one that is sent
     */
    public void delayRequest(Coordination client, int nth) {
        store.locked(after -> local(client).link().addDrop(ClientLink.Drop.DELAYED, nth));
    }

    /** Applies the transactions delayed by {@link #delayRequest} whose conditions and sessions are still valid. */
    public void deliverDelayed(Coordination client) {
        List<Runnable> requests = new ArrayList<>();
        store.locked(after -> requests.addAll(local(client).link().takeDelayed()));
        requests.forEach(Runnable::run);
    }

    /** Fails the client's next call of any kind with the given exception, without applying it. */
    public void failNext(Coordination client, CoordinationException failure) {
        store.locked(after -> local(client).link().addFailure(failure));
    }

    /** Cancels the faults scheduled for a client's future calls. */
    public void clear(Coordination client) {
        store.locked(after -> local(client).link().clearPlans());
    }

    /**
     * Restarts the TTL of every session, even if its owner is dead, as a new etcd leader does. Ephemeral keys then
     * outlive their expected deadline.
     */
    public void extendSessions() {
        store.locked(after -> store.extendLeases());
    }

    /** Buffers a client's watch events until {@link #releaseDeliveries}. A disconnect discards them. */
    public void holdDeliveries(Coordination client) {
        store.locked(after -> local(client).link().holdDeliveries());
    }

    /** Reverts {@link #holdDeliveries} and delivers the buffered events in order. */
    public void releaseDeliveries(Coordination client) {
        store.locked(after -> local(client).releaseDeliveries(after));
    }

    /** Reverts {@link #holdDeliveries} and silently discards the buffered events, simulating a faulty service. */
    public void loseDeliveries(Coordination client) {
        store.locked(after -> local(client).link().releaseDeliveries());
    }

    /** Makes all watches of a client take a new snapshot, as after a history compaction. */
    public void forceResync(Coordination client) {
        store.locked(after -> local(client).resync(after));
    }

    private LocalCoordination local(Coordination client) {
        if (client instanceof LocalCoordination local && local.belongsTo(store)) {
            return local;
        }
        throw new IllegalArgumentException("not a client of this store: client=" + client);
    }
}
