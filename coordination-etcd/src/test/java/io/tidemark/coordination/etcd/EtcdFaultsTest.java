package io.tidemark.coordination.etcd;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.coordination.Await;
import io.tidemark.coordination.ConnectionFaultCases;
import io.tidemark.coordination.ConnectionLostException;
import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.Coordinations;
import io.tidemark.coordination.Key;
import io.tidemark.coordination.ReadMode;
import io.tidemark.coordination.Session;
import io.tidemark.coordination.TcpProxy;
import io.tidemark.coordination.Txn;
import io.tidemark.coordination.TxnResult;
import io.tidemark.coordination.WatchView;
import io.tidemark.testing.NeedsEtcd;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Connection faults, restarts and compactions against a real etcd. */
@Tag("slow")
@NeedsEtcd
class EtcdFaultsTest extends ConnectionFaultCases {
    @SuppressWarnings("NullAway.Init") // Set by startServer before each test.
    private EtcdServer server;

    EtcdFaultsTest() {
        super("etcd", Duration.ofSeconds(3));
    }

    @Override
    protected int startServer(Path dataDirectory) {
        server = EtcdServer.start(dataDirectory);
        return server.port();
    }

    @Override
    protected void stopServer() {
        server.close();
    }

    @Test
    void shouldSkipAnUnreachableMember() {
        TcpProxy unreachable = TcpProxy.to(server.port());
        unreachable.cut();
        URI two = URI.create("etcd://127.0.0.1:" + unreachable.port() + ",127.0.0.1:" + server.port() + "/test");
        try (unreachable;
                Coordination client = Coordinations.open(two, config("two", Duration.ofSeconds(20)))) {
            committed(client.commit(create(KEY)));
            assertTrue(isPresent(KEY));
        }
    }

    // Disconnected before the call: the write never left, and never arrives later.
    @Test
    void shouldReportNotSentWhenConnectionIsDown() {
        committed(proxied.commit(create(Key.of("/warm"))));
        Session session = Await.value(proxied.openSession(TTL));
        proxy.cut();
        Await.until(() -> "session is suspended", () -> session.state() != Session.State.CONNECTED);
        Await.failure(ConnectionLostException.class, proxied.commit(create(KEY)));
        proxy.heal();
        createOnceReachable(proxied, Key.of("/after"));
        assertFalse(isPresent(KEY));
    }

    @Test
    void shouldKeepSessionAndWatchOverARestart() {
        WatchView mirror = new WatchView();
        Session session = Await.value(direct.openSession(Duration.ofSeconds(40)));
        Await.done(direct.watch(Key.ROOT, mirror).ready());
        committed(
                direct.commit(Txn.builder().createEphemeral(KEY, VALUE, session).build()));
        server.kill();
        Await.until(() -> "session is suspended", () -> session.state() == Session.State.SUSPENDED);
        server.restart();
        Await.until(() -> "session is back", () -> session.state() == Session.State.CONNECTED);
        createOnceReachable(direct, Key.of("/after"));
        Await.until(() -> "watch is back: " + mirror, () -> mirror.has(KEY) && mirror.has(Key.of("/after")));
        assertTrue(session.isValid(Duration.ZERO));
    }

    // The history is compacted during a disconnect. The new snapshot must reflect deletions too.
    @Test
    void shouldReadAllAgainWhenTheHistoryIsGone() {
        Key gone = Key.of("/w/gone");
        TxnResult.Committed first = committed(direct.commit(create(gone)));
        WatchView mirror = new WatchView();
        Await.done(proxied.watch(Key.of("/w"), mirror).ready());
        proxy.cut();
        Await.until(() -> "watch is degraded", () -> mirror.degradations() > 0);
        committed(direct.commit(
                Txn.builder().delete(gone, first.versions().get(0)).build()));
        committed(direct.commit(create(Key.of("/w/new"))));
        server.compact();
        proxy.heal();
        Await.until(() -> "watch has caught up: " + mirror, () -> mirror.has(Key.of("/w/new")));
        assertFalse(mirror.has(gone));
        assertEquals(2, mirror.snapshots());
    }

    @Test
    void shouldKeepWatchesOverRestartsUnderTraffic() {
        WatchView mirror = new WatchView();
        Await.done(direct.watch(Key.ROOT, mirror).ready());
        for (int round = 0; round < 5; round++) {
            for (int i = 0; i < 20; i++) {
                direct.commit(create(Key.of("/traffic/" + round + "/" + i)));
            }
            server.kill();
            server.restart();
            Key after = Key.of("/after/" + round);
            createOnceReachable(direct, after);
            Await.until(() -> "watch goes on: " + mirror, () -> mirror.has(after));
        }
    }

    // Valid keys written by other applications are visible; invalid ones are ignored.
    @Test
    void shouldLeaveForeignKeysAlone() {
        WatchView mirror = new WatchView();
        server.put("/test/odd//key", "x");
        Await.done(direct.watch(Key.ROOT, mirror).ready());
        server.put("/test/", "x");
        server.put("/test/odd/", "x");
        server.put("/testing", "x");
        server.put("/test/plain", "x");
        Await.until(() -> "plain key is seen: " + mirror, () -> mirror.has(Key.of("/plain")));
        assertEquals("[/plain]", mirror.toString());
        assertEquals(
                1,
                Await.value(direct.list(Key.ROOT, ReadMode.LINEARIZABLE))
                        .entries()
                        .size());
    }
}
