package io.tidemark.coordination.zk;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.tidemark.coordination.Await;
import io.tidemark.coordination.ConnectionFaultCases;
import io.tidemark.coordination.ConnectionLostException;
import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.CoordinationConfig;
import io.tidemark.coordination.Coordinations;
import io.tidemark.coordination.Key;
import io.tidemark.coordination.ReadMode;
import io.tidemark.coordination.Session;
import io.tidemark.coordination.SessionExpiredException;
import io.tidemark.coordination.Txn;
import io.tidemark.coordination.Version;
import io.tidemark.coordination.WatchView;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** Connection faults, restarts and session expiry against a real ZooKeeper. */
@Tag("slow")
class ZkFaultsTest extends ConnectionFaultCases {
    @SuppressWarnings("NullAway.Init") // Set by startServer before each test.
    private EmbeddedZooKeeper server;

    ZkFaultsTest() {
        super("zk", Duration.ofSeconds(5));
    }

    @Override
    protected int startServer(Path dataDirectory) {
        server = EmbeddedZooKeeper.start(dataDirectory);
        return server.port();
    }

    @Override
    protected void stopServer() {
        server.close();
    }

    // The watch shares the write's connection, so it shows when the client has noticed the disconnect.
    @Test
    void shouldReportNotSentWhenConnectionIsDown() {
        WatchView mirror = new WatchView();
        Await.done(proxied.watch(Key.of("/watched"), mirror).ready());
        proxy.cut();
        Await.until(() -> "watch is degraded", () -> mirror.degradations() > 0);
        Await.failure(ConnectionLostException.class, proxied.commit(create(KEY)));
        proxy.heal();
        assertTrue(Await.value(proxied.get(KEY, ReadMode.LINEARIZABLE)).isEmpty());
    }

    @Test
    void shouldEndSessionWhenServerExpiresIt() {
        Session session = Await.value(proxied.openSession(TTL));
        committed(proxied.commit(
                Txn.builder().createEphemeral(KEY, VALUE, session).build()));
        server.expireSession(session.id());
        assertEquals(Session.State.EXPIRED, Await.value(session.terminated()));
        assertFalse(session.isValid(Duration.ZERO));
        assertTrue(Await.value(direct.get(KEY, ReadMode.LINEARIZABLE)).isEmpty());
        Await.failure(
                SessionExpiredException.class,
                proxied.commit(Txn.builder()
                        .createEphemeral(KEY, VALUE, session)
                        .create(Key.of("/other"), VALUE)
                        .build()));
        assertTrue(
                Await.value(direct.get(Key.of("/other"), ReadMode.LINEARIZABLE)).isEmpty());
        assertFalse(Await.value(proxied.openSession(TTL)).id() == session.id());
    }

    @Test
    void shouldKeepSessionAndWatchOverShortRestart() {
        WatchView mirror = new WatchView();
        Session session = Await.value(direct.openSession(Duration.ofSeconds(20)));
        Await.done(direct.watch(Key.ROOT, mirror).ready());
        committed(
                direct.commit(Txn.builder().createEphemeral(KEY, VALUE, session).build()));
        server.stop();
        Await.until(() -> "session is suspended", () -> session.state() == Session.State.SUSPENDED);
        server.start();
        Await.until(() -> "session is back", () -> session.state() == Session.State.CONNECTED);
        committed(direct.commit(create(Key.of("/after"))));
        Await.until(() -> "watch is back: " + mirror, () -> mirror.has(KEY) && mirror.has(Key.of("/after")));
        assertTrue(session.isValid(Duration.ZERO));
    }

    @Test
    void shouldReportAndFollowAServerThatLostItsData(@TempDir Path empty) {
        Logger logger = (Logger) LoggerFactory.getLogger(SharedConnection.class);
        ListAppender<ILoggingEvent> warnings = new ListAppender<>();
        warnings.list = new CopyOnWriteArrayList<>();
        warnings.start();
        logger.addAppender(warnings);
        WatchView mirror = new WatchView();
        try (Coordination client = Coordinations.open(
                server.uri("/test"),
                CoordinationConfig.builder()
                        .connectTimeout(Duration.ofSeconds(4))
                        .build())) {
            committed(client.commit(create(KEY)));
            // Each of these raises the zxid.
            IntStream.range(0, 100).forEach(i -> Await.value(client.get(KEY, ReadMode.LINEARIZABLE)));
            Await.done(client.watch(Key.ROOT, mirror).ready());
            direct.close();
            server.expireAllSessions();
            Await.until(() -> "a new connection", () -> mirror.snapshots() > 1);
            assertEquals(List.of(), warnings.list);

            server.stop();
            server.restartFrom(empty);
            Await.until(() -> "the empty tree: " + mirror, () -> !mirror.has(KEY));
            long revision = committed(client.commit(create(KEY))).revision();
            Await.until(() -> "the new key: " + mirror, () -> mirror.revisionOf(KEY) == revision);
            assertEquals(1, warnings.list.size());
            assertTrue(warnings.list.get(0).getFormattedMessage().contains("gone back in time"));
        } finally {
            logger.detachAppender(warnings);
            server.stop();
        }
    }

    // ZooKeeper's persistent watches miss all changes made during a disconnect.
    @Test
    void shouldSeeChangesMadeWhileDisconnected() {
        Key updated = Key.of("/w/updated");
        Key deleted = Key.of("/w/deleted");
        Key recreated = Key.of("/w/recreated");
        Version first = committed(direct.commit(create(updated))).versions().get(0);
        Version second = committed(direct.commit(create(deleted))).versions().get(0);
        Version third = committed(direct.commit(create(recreated))).versions().get(0);
        WatchView mirror = new WatchView();
        Await.done(proxied.watch(Key.of("/w"), mirror).ready());
        proxy.cut();
        Await.until(() -> "watch is degraded", () -> mirror.degradations() > 0);
        committed(direct.commit(Txn.builder()
                .update(updated, VALUE, first)
                .delete(deleted, second)
                .delete(recreated, third)
                .build()));
        long revision = committed(direct.commit(create(recreated))).revision();
        proxy.heal();
        Await.until(() -> "watch has caught up: " + mirror, () -> mirror.revisionOf(recreated) == revision);
        assertFalse(mirror.has(deleted));
        assertTrue(mirror.revisionOf(updated) > first.modRevision());
        assertEquals(2, mirror.snapshots());
    }

    @Test
    void shouldMakeSharedConnectionAgainWhenItsSessionIsEnded() {
        WatchView mirror = new WatchView();
        Await.done(direct.watch(Key.ROOT, mirror).ready());
        server.expireAllSessions();
        Await.until(() -> "watch is degraded", () -> mirror.degradations() > 0);
        committed(direct.commit(create(KEY)));
        Await.until(() -> "watch is back: " + mirror, () -> mirror.has(KEY));
        assertTrue(Await.value(direct.get(KEY, ReadMode.LOCAL)).isPresent());
    }
}
