package io.tidemark.coordination.etcd;

import io.tidemark.coordination.ConnectionLostException;
import io.tidemark.coordination.CoordinationException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A client's connection to one member, with failover to the next. It is up once the member has authenticated the client
 * and served a quorum read. With several members the read is repeated as a health check. A member that fails the
 * check stays in use until another passes it, so a cluster that is slow as a whole causes no failover. Confined to the
 * loop.
 * <table>
 * <caption>Transitions</caption>
 * <tr><th>from</th><th>to</th><th>when</th></tr>
 * <tr><td>IDLE</td><td>TRYING</td><td>a call, session or watch needs the connection</td></tr>
 * <tr><td>TRYING</td><td>UP</td><td>the member replied</td></tr>
 * <tr><td>TRYING</td><td>TRYING</td><td>it did not; the next member is tried, with exponential backoff</td></tr>
 * <tr><td>TRYING</td><td>TRYING</td><td>access was denied; waiting operations fail, and the attempts continue</td></tr>
 * <tr><td>UP</td><td>TRYING</td><td>the connection broke, the member lost its quorum, or a request timed out</td></tr>
 * <tr><td>UP</td><td>UP</td><td>the member stopped replying and another one replied</td></tr>
 * <tr><td>any</td><td>CLOSED</td><td>the client is closed</td></tr>
 * </table>
 */
final class EtcdConnection {
    private static final long CHECK_INTERVAL_NS = 500_000_000L;
    /** The interval while each check causes a login, for which the member hashes the password. */
    private static final long LOGIN_INTERVAL_NS = 2_000_000_000L;
    /** The number of intervals without a successful check after which other members are tried. */
    private static final int CHECKS_MISSED_MAX = 2;
    /** How long requests in flight may still complete on a replaced member. */
    private static final long DRAIN_NS = 1_000_000_000L;
    /** A connection that lasts this long resets the backoff. */
    private static final long LASTING_NS = 5_000_000_000L;

    private final EtcdContext context;
    private final MemberSearch search;
    private final Queue<Waiter> waiting = new ArrayDeque<>();
    private final Set<Listener> listeners = new LinkedHashSet<>();
    private State state = State.IDLE;
    private @Nullable EtcdChannel channel;
    private @Nullable EtcdChannel draining;
    private int checksMissed;
    private boolean loginFails;
    private long upSinceNs;

    private enum State {
        IDLE,
        TRYING,
        UP,
        CLOSED
    }

    /** An operation that waits for the connection. */
    interface Waiter {
        boolean isDone();

        void run(EtcdChannel channel);

        void reject(CoordinationException cause);
    }

    /** Receives connection state changes. */
    interface Listener {
        void onUp(EtcdChannel channel);

        void onDown(ConnectionLostException cause);

        /** Called, possibly many times, while access is denied. The connection keeps trying. */
        void onDenied(CoordinationException cause);
    }

    EtcdConnection(EtcdContext context, EtcdNetwork network) {
        this.context = context;
        EtcdTls tls = new EtcdTls(context.config().tls());
        this.search = new MemberSearch(
                context,
                member -> new EtcdChannel(network.channel(member, tls.context().orElse(null)), context, member),
                this::up,
                this::denied);
    }

    /** Adds a listener and notifies it immediately if the connection is up; otherwise starts connecting. */
    void add(Listener listener) {
        listeners.add(listener);
        EtcdChannel open = channel;
        if (state == State.UP && open != null) {
            listener.onUp(open);
        } else {
            ensureConnecting();
        }
    }

    void remove(Listener listener) {
        listeners.remove(listener);
    }

    private void ensureConnecting() {
        if (state == State.IDLE) {
            state = State.TRYING;
            search.start();
        }
    }

    void whenUp(Waiter next) {
        EtcdChannel open = channel;
        if (state == State.CLOSED) {
            next.reject(closedException());
        } else if (state == State.UP && open != null) {
            next.run(open);
        } else {
            waiting.removeIf(Waiter::isDone);
            waiting.add(next);
            ensureConnecting();
        }
    }

    private CoordinationException closedException() {
        return new ConnectionLostException("the connection to etcd is closed: servers=" + servers());
    }

    private String servers() {
        return context.address().servers();
    }

    private void denied(CoordinationException cause) {
        if (state == State.UP) {
            // The current member may still recover.
            return;
        }
        rejectWaiting(cause);
        for (Listener listener : List.copyOf(listeners)) {
            listener.onDenied(cause);
        }
    }

    private void rejectWaiting(CoordinationException cause) {
        List<Waiter> rejected = new ArrayList<>(waiting);
        waiting.clear();
        for (Waiter each : rejected) {
            each.reject(cause);
        }
    }

    private void dropChannel() {
        EtcdChannel old = channel;
        channel = null;
        if (old != null) {
            old.close();
        }
    }

    private void up(EtcdChannel tried) {
        EtcdChannel replaced = channel;
        if (replaced != null) {
            closeDraining();
            draining = replaced;
            context.loop().scheduleNs(DRAIN_NS, replaced::close);
            down(replaced, "it stopped replying");
        }
        channel = tried;
        state = State.UP;
        checksMissed = 0;
        loginFails = false;
        if (hasAlternative()) {
            context.loop().scheduleNs(CHECK_INTERVAL_NS, () -> check(tried));
        }
        upSinceNs = context.nowNs();
        tried.whenLost(() -> lost(tried, "the connection broke"));
        for (Listener listener : List.copyOf(listeners)) {
            if (channel == tried) {
                listener.onUp(tried);
            }
        }
        List<Waiter> released = new ArrayList<>(waiting);
        waiting.clear();
        for (Waiter each : released) {
            if (!each.isDone()) {
                // Waits again if the connection was lost meanwhile.
                whenUp(each);
            }
        }
    }

    private void check(EtcdChannel checked) {
        if (channel != checked) {
            return;
        }
        if (checksMissed >= CHECKS_MISSED_MAX) {
            tryOtherMembers();
        }
        checksMissed++;
        checked.probe(status -> {
            if (channel != checked) {
                return;
            }
            loginFails = EtcdErrors.isStaleToken(status);
            if (status.isOk() || EtcdErrors.isDeniedByAuth(status)) {
                checksMissed = 0;
                search.stop();
            }
        });
        context.loop().scheduleNs(loginFails ? LOGIN_INTERVAL_NS : CHECK_INTERVAL_NS, () -> check(checked));
    }

    /** Moves to another member if one replies before the current member does. */
    void tryOtherMembers() {
        if (state == State.UP && hasAlternative()) {
            search.resetBackoff();
            search.start();
        }
    }

    private void closeDraining() {
        if (draining != null) {
            draining.close();
            draining = null;
        }
    }

    /** Fails over to the next member, unless the failed channel has already been replaced. */
    void lost(EtcdChannel failed, String why) {
        if (channel != failed || state != State.UP) {
            return;
        }
        dropChannel();
        if (context.nowNs() - upSinceNs > LASTING_NS) {
            search.resetBackoff();
        }
        search.start();
        down(failed, why);
    }

    private void down(EtcdChannel failed, String why) {
        state = State.TRYING;
        ConnectionLostException cause = new ConnectionLostException("etcd is unreachable: member=" + failed.member()
                + ", reason=" + why + ", servers=" + servers() + "; retrying");
        for (Listener listener : List.copyOf(listeners)) {
            listener.onDown(cause);
        }
    }

    void onNoReply() {
        EtcdChannel silent = channel;
        if (silent != null) {
            lost(silent, "request timed out");
        }
    }

    /** Returns the error for a call that timed out while it waited, if a member has rejected the client. */
    Optional<CoordinationException> explainTimeout(String details) {
        return state == State.TRYING ? search.explainTimeout(details) : Optional.empty();
    }

    Optional<EtcdChannel> ifUp() {
        return state == State.UP ? Optional.ofNullable(channel) : Optional.empty();
    }

    private boolean hasAlternative() {
        return context.address().members().size() > 1;
    }

    /** Stops connecting and fails the waiting operations, unless the connection is up. */
    void stopConnecting() {
        if (state != State.UP) {
            close();
        }
    }

    void close() {
        state = State.CLOSED;
        search.stop();
        closeDraining();
        dropChannel();
        rejectWaiting(closedException());
    }
}
