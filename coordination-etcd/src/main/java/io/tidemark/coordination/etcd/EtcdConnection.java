package io.tidemark.coordination.etcd;

import io.etcd.jetcd.api.AuthGrpc;
import io.etcd.jetcd.api.AuthenticateRequest;
import io.etcd.jetcd.api.AuthenticateResponse;
import io.etcd.jetcd.api.KVGrpc;
import io.etcd.jetcd.api.RangeRequest;
import io.etcd.jetcd.api.RangeResponse;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContext;
import io.tidemark.coordination.ConnectionLostException;
import io.tidemark.coordination.CoordinationException;
import io.tidemark.coordination.Credentials;
import io.tidemark.coordination.Key;
import io.tidemark.coordination.spi.ClientLoop;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A client's connection to one member, with failover to the next. It is up once the member has authenticated the client
 * and served a quorum read. Each attempt uses a new channel, because gRPC backs off for up to two minutes. Confined to
 * the loop.
 * <table>
 * <caption>Transitions</caption>
 * <tr><th>from</th><th>to</th><th>when</th></tr>
 * <tr><td>IDLE</td><td>TRYING</td><td>a call, session or watch needs the connection</td></tr>
 * <tr><td>TRYING</td><td>UP</td><td>the member replied</td></tr>
 * <tr><td>TRYING</td><td>TRYING</td><td>it did not; the next member is tried, with exponential backoff</td></tr>
 * <tr><td>TRYING</td><td>IDLE</td><td>access was denied; waiting operations fail</td></tr>
 * <tr><td>UP</td><td>TRYING</td><td>the connection broke, the member lost its quorum, or a request timed out</td></tr>
 * <tr><td>any</td><td>CLOSED</td><td>the client is closed</td></tr>
 * </table>
 */
final class EtcdConnection {
    private static final long PAUSE_NS_MIN = 20_000_000L;
    private static final long PAUSE_NS_MAX = 500_000_000L;
    /** A connection that lasts this long resets the backoff. */
    private static final long LASTING_NS = 5_000_000_000L;

    private final EtcdContext context;
    private final EtcdNetwork network;
    private final EtcdTls tls;
    private final Queue<Waiter> waiting = new ArrayDeque<>();
    private final Set<Listener> listeners = new LinkedHashSet<>();
    private State state = State.IDLE;
    private @Nullable EtcdChannel channel;
    private ClientLoop.@Nullable Timer timer;
    private int nextMember;
    private long pauseNs;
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

        /** Called when access is denied. The next attempt is made only on demand. */
        void onDenied(CoordinationException cause);
    }

    EtcdConnection(EtcdContext context, EtcdNetwork network) {
        this.context = context;
        this.network = network;
        this.tls = new EtcdTls(context.config().tls());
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

    void ensureConnecting() {
        if (state == State.IDLE) {
            state = State.TRYING;
            attempt();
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

    private void attempt() {
        List<EtcdAddress.Member> members = context.address().members();
        EtcdAddress.Member member = members.get(nextMember % members.size());
        nextMember = (nextMember + 1) % members.size();
        Optional<SslContext> encryption;
        try {
            encryption = tls.context();
        } catch (CoordinationException unusable) {
            denied(unusable);
            return;
        }
        EtcdChannel tried = new EtcdChannel(network.channel(member, encryption.orElse(null)), context.loop(), member);
        channel = tried;
        authenticate(tried);
    }

    private void authenticate(EtcdChannel tried) {
        Optional<Credentials> credentials = context.config().credentials();
        if (credentials.isEmpty()) {
            probe(tried);
            return;
        }
        AuthenticateRequest request;
        try {
            request = EtcdTls.authentication(credentials.get());
        } catch (CoordinationException unusable) {
            denied(unusable);
            return;
        }
        call(tried, AuthGrpc.getAuthenticateMethod(), request, reply -> {
            AuthenticateResponse response = reply.value();
            if (reply.outcome() == EtcdReply.Outcome.OK && response != null) {
                tried.token(response.getToken());
                probe(tried);
            } else if (EtcdErrors.isAuthOff(reply.status())) {
                probe(tried);
            } else {
                failed(reply.status(), "authenticate");
            }
        });
    }

    private void probe(EtcdChannel tried) {
        KeyRange all = context.keys().below(Key.ROOT);
        RangeRequest request =
                RangeRequest.newBuilder().setKey(all.from()).setCountOnly(true).build();
        call(tried, KVGrpc.getRangeMethod(), request, reply -> {
            RangeResponse response = reply.value();
            if (reply.outcome() == EtcdReply.Outcome.OK && response != null) {
                context.observeRevision(response.getHeader().getRevision());
                up(tried);
            } else if (reply.status().getCode() == Status.Code.PERMISSION_DENIED) {
                // The user may be authorized for only some keys, so let each call succeed or fail individually.
                up(tried);
            } else {
                failed(reply.status(), "connect");
            }
        });
    }

    /** Sends a request for a connection attempt, ignoring the reply if that attempt has ended. */
    private <Q, R> void call(
            EtcdChannel tried, MethodDescriptor<Q, R> method, Q request, Consumer<EtcdReply<R>> onReply) {
        long timeoutNs = context.config().connectTimeout().toNanos();
        tried.call(method, request, timeoutNs, reply -> {
            if (channel == tried && state == State.TRYING) {
                onReply.accept(reply);
            }
        });
    }

    private void failed(Status status, String what) {
        if (EtcdErrors.isDenied(status)) {
            denied(EtcdErrors.denied(status, what, servers()));
        } else {
            dropChannel();
            retry();
        }
    }

    private void retry() {
        pauseNs = Math.max(PAUSE_NS_MIN, Math.min(PAUSE_NS_MAX, pauseNs * 2));
        timer = context.loop().scheduleNs(pauseNs, () -> {
            if (state == State.TRYING) {
                attempt();
            }
        });
    }

    private void denied(CoordinationException cause) {
        dropChannel();
        state = State.IDLE;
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
        state = State.UP;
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

    /** Fails over to the next member, unless the failed channel has already been replaced. */
    void lost(EtcdChannel failed, String why) {
        if (channel != failed || state != State.UP) {
            return;
        }
        state = State.TRYING;
        dropChannel();
        if (context.nowNs() - upSinceNs > LASTING_NS) {
            pauseNs = 0;
        }
        retry();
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

    Optional<EtcdChannel> ifUp() {
        return state == State.UP ? Optional.ofNullable(channel) : Optional.empty();
    }

    boolean hasAlternative() {
        return context.address().members().size() > 1;
    }

    /** Stops connecting and fails the waiting operations, unless the connection is up. */
    void stopConnecting() {
        if (state != State.UP) {
            state = State.CLOSED;
            dropChannel();
            rejectWaiting(closedException());
        }
    }

    void close() {
        state = State.CLOSED;
        ClientLoop.Timer pending = timer;
        if (pending != null) {
            pending.cancel();
        }
        dropChannel();
        rejectWaiting(closedException());
    }
}
