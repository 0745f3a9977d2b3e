package io.tidemark.coordination.zk;

import io.tidemark.coordination.AccessDeniedException;
import io.tidemark.coordination.ConnectionLostException;
import io.tidemark.coordination.CoordinationException;
import io.tidemark.coordination.Credentials;
import io.tidemark.coordination.OutcomeUnknownException;
import io.tidemark.coordination.spi.ClientLoop;
import java.io.IOException;
import java.net.InetAddress;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Optional;
import java.util.Queue;
import java.util.function.Consumer;
import org.apache.zookeeper.WatchedEvent;
import org.apache.zookeeper.Watcher.Event.EventType;
import org.apache.zookeeper.ZooDefs;
import org.jspecify.annotations.Nullable;

/**
 * The connection of one ZooKeeper session. While it is down, operations wait here rather than in ZooKeeper's client, so
 * they are known to be unsent. Confined to the loop.
 *
 * <p>A rejection does not end the session. The connection stays down and tries the servers in turn. Once the rejection
 * is not that of a single server, operations fail with it until a server accepts the client.
 * <table>
 * <caption>Transitions</caption>
 * <tr><th>from</th><th>to</th><th>when</th></tr>
 * <tr><td>DOWN</td><td>UP</td><td>a server has accepted the login, in the same ZooKeeper session</td></tr>
 * <tr><td>UP</td><td>DOWN</td><td>the connection was lost or a request got no reply</td></tr>
 * <tr><td>DOWN, UP</td><td>EXPIRED</td><td>ZooKeeper or its client ended the session</td></tr>
 * <tr><td>any</td><td>CLOSED</td><td>closed locally</td></tr>
 * </table>
 */
final class ZkHandle {
    private static final int WAITING_MAX = 10_000;
    /** Consecutive disconnects during authentication that count as a rejection. */
    private static final int BROKEN_EXCHANGES_MAX = 3;
    /** How long a server that has rejected the login may keep the connection open. */
    private static final Duration LEAVE_DELAY = Duration.ofMillis(500);
    /** The pause before a password or TLS file is read again. */
    private static final Duration REREAD_DELAY = Duration.ofSeconds(1);

    private enum Link {
        DOWN,
        UP,
        EXPIRED,
        CLOSED
    }

    /** Receives connection events, on the loop. */
    interface Listener {
        void onUp(RevisionClient client);

        /** The connection was lost; the client reconnects automatically. */
        void onDown();

        /** The ZooKeeper session expired. Final. */
        void onExpired();

        /** The servers rejected the client, or it could not be created. Repeated until the connection is up. */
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
    private final QuickHostProvider hosts;
    private final TlsDiagnosis diagnosis;
    private final Queue<Waiter> waiting = new ArrayDeque<>();
    private @Nullable RevisionClient client;
    private Link link = Link.DOWN;
    private @Nullable CoordinationException rejection;
    private boolean isRejectedByProbe;
    private RevisionClient.Ticket ticket = RevisionClient.Ticket.none();
    private byte @Nullable [] digest;
    private boolean isRereadDue;
    /** Counts the clients that have ended, so that their late events can be ignored. */
    private long clientsEnded;
    /** Incremented when a connection begins or ends, so that the late steps of its login can be ignored. */
    private long login;

    private boolean isExchanging;
    private int brokenExchanges;
    private int rejectedLogins;
    private long endRevision;

    ZkHandle(ZkContext context, int timeoutMs, Duration silenceLimit, Listener listener) {
        this.silence = new SilenceMonitor(context, silenceLimit);
        this.context = context;
        this.timeoutMs = timeoutMs;
        this.listener = listener;
        this.hosts = new QuickHostProvider(context::address, InetAddress::getAllByName);
        this.diagnosis = new TlsDiagnosis(context, this::probed);
    }

    void connect() {
        if (link != Link.DOWN) {
            return;
        }
        ZkSecurity security = context.security();
        try {
            security.checkFiles();
            digest = security.digest();
            long number = clientsEnded;
            RevisionClient made = new RevisionClient(
                    context, hosts, timeoutMs, ticket, event -> enqueue(number, event), this::rereadPasswordSoon);
            client = made;
            context.handleOpened();
            security.addAuthInfo(made, digest);
            diagnosis.start();
        } catch (CoordinationException unusable) {
            connectLater(unusable);
        } catch (IOException | IllegalArgumentException failed) {
            connectLater(new ConnectionLostException(
                    "cannot create the ZooKeeper client: servers="
                            + context.address().servers(),
                    failed));
        }
    }

    private void connectLater(CoordinationException cause) {
        context.loop().schedule(REREAD_DELAY, this::connect);
        rejected(cause);
    }

    /** Continues the session with a new client. ZooKeeper's can neither leave AuthFailed nor drop a password. */
    private void replaceClient() {
        RevisionClient old = client;
        if (old != null) {
            ticket = old.ticket();
            down();
            endClient();
            connect();
        }
    }

    /** The digest scheme accepts a wrong password as that of another user, so only a denied request reveals it. */
    private void rereadPasswordSoon() {
        if (digest != null && !isRereadDue) {
            isRereadDue = true;
            context.loop().schedule(REREAD_DELAY, this::rereadPassword);
        }
    }

    private void rereadPassword() {
        isRereadDue = false;
        if (link == Link.UP && context.security().hasOtherDigestThan(digest)) {
            replaceClient();
        }
    }

    /** Runs on ZooKeeper's event thread, which would log an error and continue without the event. */
    private void enqueue(long clientNumber, WatchedEvent event) {
        try {
            context.loop().execute(() -> onEvent(clientNumber, event));
        } catch (RuntimeException | Error lost) {
            context.loop().fault(lost);
        }
    }

    private void onEvent(long clientNumber, WatchedEvent event) {
        RevisionClient source = client;
        if (source == null || clientNumber != clientsEnded || link == Link.CLOSED) {
            return;
        }
        if (event.getType() != EventType.None) {
            listener.onWatched(event);
            return;
        }
        switch (event.getState()) {
            case SyncConnected -> connected(source);
            case Disconnected -> disconnected();
            case Expired, Closed -> expired();
            case AuthFailed -> {
                replaceClient();
                loginRejected(new AccessDeniedException("ZooKeeper rejected the credentials: servers="
                        + context.address().servers() + "; check user, password and keys"));
            }
            default -> {
                // Read-only mode and the built-in SASL client are disabled.
            }
        }
    }

    private void connected(RevisionClient connected) {
        long begun = ++login;
        Optional<Credentials> sasl = context.security().sasl();
        if (sasl.isEmpty()) {
            confirmLogin(connected, begun);
            return;
        }
        isExchanging = true;
        new SaslExchange(
                        sasl.get(),
                        connected,
                        context.address().servers(),
                        failure -> exchanged(connected, begun, failure))
                .start();
    }

    private boolean isCurrent(long begun) {
        return begun == login && link == Link.DOWN;
    }

    private void exchanged(RevisionClient connected, long begun, @Nullable CoordinationException failure) {
        if (!isCurrent(begun)) {
            return;
        }
        isExchanging = false;
        brokenExchanges = 0;
        if (failure == null) {
            confirmLogin(connected, begun);
        } else {
            leave(connected, begun, failure);
        }
    }

    /**
     * Sends the first request, because only its reply shows that the server has accepted the login. It reads the
     * members of an embedded ensemble, which closes every connection when they change, so no watch is needed.
     */
    private void confirmLogin(RevisionClient connected, long begun) {
        connected.read(ZooDefs.CONFIG_NODE, reply -> {
            if (!isCurrent(begun)) {
                return;
            }
            switch (reply.code()) {
                case CONNECTIONLOSS, SESSIONEXPIRED, AUTHFAILED -> {
                    // An event follows.
                }
                case SESSIONCLOSEDREQUIRESASLAUTH ->
                    leave(
                            connected,
                            begun,
                            ZkErrors.rejected(
                                    reply.code(), "connect", context.address().servers()));
                default -> {
                    ZkNode node = reply.value();
                    if (node != null && node.data() != null) {
                        context.address().publishedIn(node.data()).ifPresent(context::follow);
                    }
                    up(connected);
                }
            }
        });
    }

    /** Moves on from a server that has rejected the login, unless it closes the connection itself. */
    private void leave(RevisionClient connected, long begun, CoordinationException cause) {
        context.loop().schedule(LEAVE_DELAY, () -> {
            if (isCurrent(begun)) {
                context.runBlocking("failover", () -> connected.moveToNextServer(context.address()));
            }
        });
        loginRejected(cause);
    }

    /** The client takes the servers in turn, so after this many rejections it has tried all that it can reach. */
    private void loginRejected(CoordinationException cause) {
        int servers = context.address().serverCount();
        rejectedLogins = Math.min(rejectedLogins + 1, servers);
        if (rejectedLogins == servers) {
            rejected(cause);
        }
    }

    private void disconnected() {
        login++;
        down();
        diagnosis.start();
        if (isExchanging) {
            isExchanging = false;
            brokenExchanges = Math.min(brokenExchanges + 1, BROKEN_EXCHANGES_MAX);
            if (brokenExchanges == BROKEN_EXCHANGES_MAX) {
                rejected(new AccessDeniedException(
                        "ZooKeeper repeatedly closed the connection during authentication: servers="
                                + context.address().servers() + ", attempts=" + brokenExchanges
                                + "; check that the servers offer SASL with DIGEST-MD5"));
            }
        }
    }

    private void probed(Optional<CoordinationException> tlsRejection) {
        if (tlsRejection.isPresent()) {
            rejected(tlsRejection.get());
            isRejectedByProbe = true;
        } else if (isRejectedByProbe) {
            rejection = null;
        }
    }

    private void up(RevisionClient connected) {
        link = Link.UP;
        rejection = null;
        rejectedLogins = 0;
        hosts.onAccepted();
        silence.start(connected);
        diagnosis.stop();
        listener.onUp(connected);
        for (int i = waiting.size(); i > 0 && link == Link.UP; i--) {
            Waiter next = waiting.remove();
            if (!next.isDone()) {
                next.run(connected);
            }
        }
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
        rejection = null;
        endThreads();
        listener.onExpired();
    }

    private void rejected(CoordinationException cause) {
        rejection = cause;
        isRejectedByProbe = false;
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
        if ((open == null && ticket.sessionId() == 0) || before == Link.EXPIRED) {
            confirmed.accept(null);
        } else if (open == null || before == Link.DOWN) {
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
        hosts.stop();
        endClient();
    }

    private void endClient() {
        diagnosis.stop();
        clientsEnded++;
        login++;
        isExchanging = false;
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
