package io.tidemark.coordination.zk;

import io.tidemark.coordination.AccessDeniedException;
import io.tidemark.coordination.ConnectionLostException;
import io.tidemark.coordination.CoordinationException;
import io.tidemark.coordination.Credentials;
import io.tidemark.coordination.OutcomeUnknownException;
import io.tidemark.coordination.spi.ClientLoop;
import io.tidemark.coordination.spi.TlsMaterial;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.apache.zookeeper.WatchedEvent;
import org.apache.zookeeper.Watcher.Event.EventType;
import org.apache.zookeeper.ZooDefs;
import org.jspecify.annotations.Nullable;

/**
 * The connection of one ZooKeeper session. While it is down, operations wait here rather than in ZooKeeper's client, so
 * they are known to be unsent. Confined to the loop.
 * <table>
 * <caption>Transitions</caption>
 * <tr><th>from</th><th>to</th><th>when</th></tr>
 * <tr><td>DOWN</td><td>UP</td><td>connected, in the same ZooKeeper session</td></tr>
 * <tr><td>UP</td><td>DOWN</td><td>the connection was lost or a request got no reply</td></tr>
 * <tr><td>DOWN, UP</td><td>EXPIRED</td><td>ZooKeeper or its client ended the session</td></tr>
 * <tr><td>DOWN, UP</td><td>REJECTED</td><td>the credentials were rejected</td></tr>
 * <tr><td>any</td><td>CLOSED</td><td>closed locally</td></tr>
 * </table>
 */
final class ZkHandle {
    private static final int WAITING_MAX = 10_000;
    /** Consecutive disconnects during authentication that count as a rejection. */
    private static final int BROKEN_EXCHANGES_MAX = 3;
    /** Longer than a normal connect, which therefore causes no probe. */
    private static final Duration PROBE_DELAY = Duration.ofMillis(500);

    private static final Duration PROBE_PAUSE = Duration.ofSeconds(5);

    private enum Link {
        DOWN,
        UP,
        EXPIRED,
        REJECTED,
        CLOSED
    }

    /** Receives connection events, on the loop. */
    interface Listener {
        void onUp(RevisionClient client);

        /** The connection was lost; the client reconnects automatically. */
        void onDown();

        /** The ZooKeeper session expired. Final. */
        void onExpired();

        /** The servers rejected the client, or it could not be created. Final. */
        default void onRejected(CoordinationException cause) {}

        default void onWatched(WatchedEvent event) {
            throw new IllegalStateException("no watch was set on this connection: event=" + event);
        }
    }

    /** An operation that waits for the connection. */
    interface Waiter {
        boolean isDone();

        void run(RevisionClient client);

        /** Fails the operation, which was not sent. */
        void reject(CoordinationException cause);
    }

    private final ZkContext context;
    private final int timeoutMs;
    private final Listener listener;
    private final SilenceMonitor silence;
    private final Queue<Waiter> waiting = new ArrayDeque<>();
    private @Nullable RevisionClient client;
    private Link link = Link.DOWN;
    private @Nullable CoordinationException rejection;
    private @Nullable SaslExchange exchange;
    private int brokenExchanges;
    private @Nullable TlsMaterial material;
    private @Nullable TlsProbe probe;
    private ClientLoop.@Nullable Timer probeTimer;
    private long endRevision;

    ZkHandle(ZkContext context, int timeoutMs, Duration silenceLimit, Listener listener) {
        this.silence = new SilenceMonitor(context, silenceLimit);
        this.context = context;
        this.timeoutMs = timeoutMs;
        this.listener = listener;
    }

    void connect() {
        ZkSecurity security = context.security();
        try {
            material = security.material().orElse(null);
            byte[] digest = security.digest();
            RevisionClient made =
                    new RevisionClient(context::address, timeoutMs, this::enqueue, security.settings(), context.loop());
            client = made;
            context.handleOpened();
            security.addAuthInfo(made, digest);
            probeIfStillDown(PROBE_DELAY);
        } catch (CoordinationException unusable) {
            rejected(unusable);
        } catch (IOException | IllegalArgumentException failed) {
            rejected(new ConnectionLostException(
                    "cannot create the ZooKeeper client: servers="
                            + context.address().servers(),
                    failed));
        }
    }

    /** Runs on ZooKeeper's event thread, which would log an error and continue without the event. */
    private void enqueue(WatchedEvent event) {
        try {
            context.loop().execute(() -> onEvent(event));
        } catch (RuntimeException | Error lost) {
            context.loop().fault(lost);
        }
    }

    private void onEvent(WatchedEvent event) {
        if (link != Link.DOWN && link != Link.UP) {
            return;
        }
        if (event.getType() != EventType.None) {
            listener.onWatched(event);
            return;
        }
        switch (event.getState()) {
            case SyncConnected -> connected();
            case Disconnected -> disconnected();
            case Expired, Closed -> expired();
            case AuthFailed ->
                rejected(new AccessDeniedException("ZooKeeper rejected the credentials: servers="
                        + context.address().servers() + "; check user, password and keys"));
            default -> {
                // Read-only mode and the built-in SASL client are disabled.
            }
        }
    }

    private void connected() {
        RevisionClient now = client;
        Optional<Credentials> sasl = context.security().sasl();
        if (now == null || sasl.isEmpty()) {
            up();
            return;
        }
        AtomicReference<@Nullable SaslExchange> begun = new AtomicReference<>();
        SaslExchange next = new SaslExchange(
                sasl.get(), now, context.address().servers(), failure -> exchanged(begun.get(), failure));
        begun.set(next);
        exchange = next;
        next.start();
    }

    private void exchanged(@Nullable SaslExchange ended, @Nullable CoordinationException failure) {
        if (ended == null || ended != exchange || link != Link.DOWN) {
            return;
        }
        exchange = null;
        brokenExchanges = 0;
        if (failure == null) {
            up();
        } else {
            rejected(failure);
        }
    }

    private void disconnected() {
        boolean broken = exchange != null;
        exchange = null;
        down();
        if (broken) {
            brokenExchanges++;
            if (brokenExchanges >= BROKEN_EXCHANGES_MAX) {
                rejected(new AccessDeniedException(
                        "ZooKeeper repeatedly closed the connection during authentication: servers="
                                + context.address().servers() + ", attempts=" + brokenExchanges
                                + "; check that the servers offer SASL with DIGEST-MD5"));
                return;
            }
        }
        probeIfStillDown(PROBE_DELAY);
    }

    private void probeIfStillDown(Duration delay) {
        if (material != null && probeTimer == null && link == Link.DOWN) {
            probeTimer = context.loop().schedule(delay, this::startProbe);
        }
    }

    private void startProbe() {
        probeTimer = null;
        TlsMaterial used = material;
        if (used == null || link != Link.DOWN || probe != null) {
            return;
        }
        TlsProbe next = new TlsProbe(
                used.context(), context.address().servers(), context.config().connectTimeout());
        probe = next;
        context.runBlocking("tls-probe", () -> {
            Optional<String> tlsRejection = next.rejection();
            context.loop().execute(() -> probed(next, tlsRejection));
        });
    }

    private void probed(TlsProbe ended, Optional<String> tlsRejection) {
        if (ended != probe) {
            return;
        }
        probe = null;
        if (link != Link.DOWN) {
            return;
        }
        if (tlsRejection.isPresent()) {
            rejected(new AccessDeniedException("TLS handshake with ZooKeeper failed on the certificates: "
                    + tlsRejection.get() + ", servers=" + context.address().servers()
                    + "; check the trust store, the host name in the server's certificate, and the client's own"
                    + " certificate"));
        } else {
            probeIfStillDown(PROBE_PAUSE);
        }
    }

    private void endProbe() {
        ClientLoop.Timer timer = probeTimer;
        probeTimer = null;
        if (timer != null) {
            timer.cancel();
        }
        TlsProbe running = probe;
        probe = null;
        if (running != null) {
            running.cancel();
        }
    }

    private void up() {
        RevisionClient connected = client;
        if (connected == null) {
            return;
        }
        link = Link.UP;
        silence.start(connected);
        endProbe();
        listener.onUp(connected);
        for (int i = waiting.size(); i > 0 && link == Link.UP; i--) {
            Waiter next = waiting.remove();
            if (!next.isDone()) {
                next.run(connected);
            }
        }
        if (link == Link.UP) {
            // Last, because a server that requires SASL gives its reason only for the first request.
            followServers(connected);
        }
    }

    /** An embedded ensemble closes every connection when its members change, so no watch is needed. */
    private void followServers(RevisionClient connected) {
        connected.read(ZooDefs.CONFIG_NODE, reply -> {
            ZkNode node = reply.value();
            if (node == null || node.data() == null) {
                return;
            }
            context.address().publishedIn(node.data()).ifPresent(changed -> {
                context.follow(changed);
                ifUp(silence::start);
            });
        });
    }

    private void down() {
        if (link == Link.UP) {
            link = Link.DOWN;
            silence.stop();
            listener.onDown();
        }
    }

    private void expired() {
        down();
        link = Link.EXPIRED;
        exchange = null;
        endThreads();
        listener.onExpired();
    }

    private void rejected(CoordinationException cause) {
        down();
        link = Link.REJECTED;
        rejection = cause;
        exchange = null;
        endThreads();
        rejectAll(cause);
        listener.onRejected(cause);
    }

    /**
     * Marks the connection as down after a request got no reply, since the disconnect event may arrive later. Ignores a
     * client that has been replaced.
     */
    void onNoReply(RevisionClient source) {
        if (source == client) {
            down();
        }
    }

    void ifUp(Consumer<RevisionClient> now) {
        RevisionClient connected = client;
        if (link == Link.UP && connected != null) {
            now.accept(connected);
        }
    }

    void whenUp(Waiter next) {
        RevisionClient connected = client;
        CoordinationException rejected = rejection;
        if (link == Link.UP && connected != null) {
            next.run(connected);
        } else if (rejected != null) {
            next.reject(rejected);
        } else if (link == Link.CLOSED) {
            next.reject(context.calls().closedException("wait for ZooKeeper"));
        } else {
            await(next);
        }
    }

    private void await(Waiter next) {
        if (waiting.size() >= WAITING_MAX) {
            waiting.removeIf(Waiter::isDone);
        }
        if (waiting.size() < WAITING_MAX) {
            waiting.add(next);
        } else {
            next.reject(
                    new ConnectionLostException("too many calls are waiting for ZooKeeper: waiting=" + waiting.size()
                            + ", max=" + WAITING_MAX + ", servers="
                            + context.address().servers()));
        }
    }

    void moveWaitingTo(ZkHandle other) {
        for (Waiter next = waiting.poll(); next != null; next = waiting.poll()) {
            if (!next.isDone()) {
                other.whenUp(next);
            }
        }
    }

    void rejectAll(CoordinationException cause) {
        for (Waiter next = waiting.poll(); next != null; next = waiting.poll()) {
            if (!next.isDone()) {
                next.reject(cause);
            }
        }
    }

    /**
     * Closes the session, stops the client's threads and fails waiting operations. {@code confirmed} is called once:
     * with null if a server confirmed or nothing was open, otherwise with the failure.
     */
    void close(Consumer<@Nullable CoordinationException> confirmed) {
        Link before = link;
        RevisionClient open = client;
        if (before == Link.CLOSED) {
            confirmed.accept(null);
            return;
        }
        link = Link.CLOSED;
        silence.stop();
        rejectAll(context.calls().closedException("wait for ZooKeeper"));
        if (open == null || before == Link.EXPIRED || before == Link.REJECTED) {
            confirmed.accept(null);
        } else if (before == Link.DOWN) {
            endThreads();
            confirmed.accept(new ConnectionLostException(
                    "ZooKeeper is unreachable, so the session will expire after its TTL: servers="
                            + context.address().servers()));
        } else {
            endSession(open, confirmed);
        }
    }

    private void endSession(RevisionClient open, Consumer<@Nullable CoordinationException> confirmed) {
        // Reserve half of the operation timeout for stopping the threads.
        Duration timeout = context.config().operationTimeout().dividedBy(2);
        Once once = new Once(failure -> {
            endThreads();
            confirmed.accept(failure);
        });
        ClientLoop.Timer timer = context.loop()
                .schedule(
                        timeout,
                        () -> once.end(
                                new OutcomeUnknownException("ZooKeeper did not confirm closing the session: servers="
                                        + context.address().servers() + ", waited=" + timeout)));
        open.endSession(reply -> {
            timer.cancel();
            endRevision = reply.revision();
            once.end(
                    reply.isReplied()
                            ? null
                            : new OutcomeUnknownException("connection to ZooKeeper lost while closing the session:"
                                    + " servers=" + context.address().servers()));
        });
    }

    /** Returns the revision at which the session was closed, or 0 if unknown. */
    long endRevision() {
        return endRevision;
    }

    private void endThreads() {
        endProbe();
        RevisionClient ended = client;
        client = null;
        if (ended != null) {
            context.endThreadsOf(ended);
        }
    }

    private static final class Once {
        private final Consumer<@Nullable CoordinationException> end;
        private boolean ended;

        Once(Consumer<@Nullable CoordinationException> end) {
            this.end = end;
        }

        void end(@Nullable CoordinationException failure) {
            if (!ended) {
                ended = true;
                end.accept(failure);
            }
        }
    }
}
