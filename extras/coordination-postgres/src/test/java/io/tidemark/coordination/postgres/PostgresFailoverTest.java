package io.tidemark.coordination.postgres;

import static io.tidemark.coordination.ContractCase.committed;
import static io.tidemark.coordination.ContractCase.createKey;
import static io.tidemark.coordination.ContractCase.read;
import static io.tidemark.coordination.postgres.Clients.TTL;
import static io.tidemark.coordination.postgres.Clients.assertSays;
import static io.tidemark.coordination.postgres.Clients.awaitKeys;
import static io.tidemark.coordination.postgres.Clients.creation;
import static io.tidemark.coordination.postgres.Clients.owning;
import static io.tidemark.coordination.postgres.Clients.watch;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.coordination.Await;
import io.tidemark.coordination.ConnectionLostException;
import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.CoordinationConfig;
import io.tidemark.coordination.CoordinationException;
import io.tidemark.coordination.Key;
import io.tidemark.coordination.OutcomeUnknownException;
import io.tidemark.coordination.ReadMode;
import io.tidemark.coordination.Session;
import io.tidemark.coordination.TcpProxy;
import io.tidemark.coordination.Txn;
import io.tidemark.coordination.TxnResult;
import io.tidemark.coordination.Version;
import io.tidemark.coordination.WatchView;
import io.tidemark.coordination.internal.SharedDatabase;
import io.tidemark.coordination.postgres.fixture.LocalPostgres;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Crashes, standbys and restores. */
@Tag("slow")
class PostgresFailoverTest {
    /** Outlasts a restart on a busy machine. */
    private static final Duration LONG_TTL = Duration.ofSeconds(40);

    private static final String SYNCHRONOUS = "synchronous_standby_names = '*'\nsynchronous_commit = off\n";

    private static final String SYNC_STATE = "SELECT sync_state FROM pg_stat_replication";

    @TempDir
    Path directory;

    private final Clients clients = new Clients();
    private final List<TestServer> servers = new ArrayList<>();

    @AfterEach
    void stop() {
        clients.close();
        servers.forEach(TestServer::close);
    }

    private TestServer start(TestServer server) {
        servers.add(server);
        return server.start();
    }

    private static String uri(TestServer... hosts) {
        return LocalPostgres.uri("c", Stream.of(hosts).map(TestServer::port));
    }

    private static CoordinationConfig.Builder hasty() {
        return CoordinationConfig.builder().operationTimeout(Duration.ofSeconds(5));
    }

    private static void writeOnceReachable(Coordination client, String path) {
        Await.until(
                () -> "a write of " + path,
                () -> Await.value(client.commit(creation(path)).handle((done, failed) -> failed == null)));
    }

    @Test
    @Tag("long")
    void shouldKeepCommitsAndSessionsInACrashWhateverTheDefaultIs() {
        // With these settings, an ordinary commit is still in memory when the server stops.
        TestServer server = start(TestServer.create(directory, "synchronous_commit = off", "wal_writer_delay = 10s"));
        Coordination client = clients.open(uri(server));
        Session session = owning(client, "/owned", LONG_TTL);
        WatchView view = watch(clients.open(uri(server)));
        createKey(client, "/last", "");

        server.postgres.stop(/* isCrash= */ true);
        server.start();

        writeOnceReachable(client, "/after");
        awaitKeys(view, "/owned", "/last", "/after");
        Await.until(session::toString, () -> session.state() == Session.State.CONNECTED);
    }

    @Test
    void shouldFollowAPromotedSynchronousStandby() {
        TestServer primary = TestServer.create(directory, SYNCHRONOUS);
        TestServer standby = start(primary.standby());
        start(primary).await(SYNC_STATE, "sync");
        Coordination client = clients.open(uri(standby, primary));
        Session session = owning(client, "/owned", LONG_TTL);
        WatchView view = watch(client);
        assertFalse(((SharedDatabase) client).hasAsynchronousStandby());

        primary.close();
        Coordination early = clients.open(uri(standby, primary), hasty());
        assertSays("read-only", Await.failure(ConnectionLostException.class, early.get(Key.ROOT, ReadMode.LOCAL)));
        standby.sql("SELECT pg_promote()");

        writeOnceReachable(client, "/after");
        awaitKeys(view, "/owned", "/after");
        Await.until(session::toString, () -> session.state() == Session.State.CONNECTED);

        // The former primary returns. Only a client that has yet to choose is affected.
        primary.start();
        Coordination late = clients.open(uri(primary, standby));
        assertSays("stop the former primary", Await.failure(CoordinationException.class, late.commit(creation("/no"))));
        committed(client.commit(creation("/still")));
        primary.close();
        writeOnceReachable(late, "/late");
        awaitKeys(view, "/owned", "/after", "/still", "/late");
    }

    @Test
    @Tag("long")
    void shouldReportAnAsynchronousStandbyAndHideTheOriginalsSessionsThere() {
        TestServer primary = TestServer.create(directory);
        TestServer copy = start(primary.standby());
        start(primary).await(SYNC_STATE, "async");
        Coordination production = clients.open(uri(primary));
        owning(production, "/broker", TTL);
        assertTrue(((SharedDatabase) production).hasAsynchronousStandby());
        copy.await("SELECT pg_last_wal_replay_lsn() >= '" + primary.sql("SELECT pg_current_wal_lsn()") + "'", "t");
        copy.sql("SELECT pg_promote()");

        assertTrue(read(clients.open(uri(copy)), "/broker").isEmpty());
    }

    @Test
    @Tag("long")
    void shouldConfirmNothingThatTheSynchronousStandbyLacks() {
        TestServer primary = TestServer.create(directory, SYNCHRONOUS, "client_min_messages = error");
        TestServer standby = start(primary.standby());
        start(primary).await(SYNC_STATE, "sync");
        Coordination client = clients.open(uri(primary));
        Session session = owning(client, "/owned", TTL);
        standby.close();

        assertEquals(Session.State.EXPIRED, Await.value(session.terminated()));

        // A cancelled wait ends with a warning, and not with an error.
        String cancel = "SELECT count(pg_cancel_backend(pid)) FROM pg_stat_activity WHERE wait_event = 'SyncRep'";
        CompletableFuture<TxnResult> write =
                clients.open(uri(primary)).commit(creation("/a")).toCompletableFuture();
        Await.until(() -> "the end of the write", write::isDone, () -> primary.sql(cancel));
        assertSays("no synchronous standby", Await.failure(OutcomeUnknownException.class, write));
    }

    @Test
    @Tag("long")
    void shouldNoticeLostCommitsEvenIfOthersHaveReusedTheirRevisions() {
        TestServer original = start(TestServer.create(directory));
        try (TcpProxy proxy = TcpProxy.to(original.port())) {
            Coordination client = clients.open(LocalPostgres.uri("c", Stream.of(proxy.port())));
            Session session = owning(client, "/owned", LONG_TTL);
            WatchView view = watch(client);
            original.postgres.stop(/* isCrash= */ false);
            TestServer backup = original.copy();
            original.start();
            writeOnceReachable(client, "/key");
            Version lost = read(client, "/key").orElseThrow().version();

            proxy.cut();
            original.close();
            start(new TestServer(new LocalPostgres(backup.postgres.data(), original.port())));
            Coordination other = clients.open(uri(original));
            assertEquals(lost.modRevision(), createKey(other, "/key", "other").modRevision());
            proxy.heal();

            Await.until(view::toString, () -> "other".equals(view.values().get("/key")));
            assertEquals(Session.State.EXPIRED, session.state());
            Txn stale = Txn.builder().delete(Key.of("/key"), lost).build();
            assertEquals(new TxnResult.Conflict(0, TxnResult.Kind.VERSION), Await.value(client.commit(stale)));
        }
    }

    @Test
    @Tag("long")
    void shouldNoticeARestoreThatKeepsTheConnections() {
        TestServer server = start(TestServer.create(directory));
        Coordination client = clients.open(uri(server));
        Session session = owning(client, "/owned", LONG_TTL);
        WatchView view = watch(client);
        createKey(client, "/lost", "");
        awaitKeys(view, "/owned", "/lost");

        server.sql("DELETE FROM tidemark_keys WHERE modified > 1; DELETE FROM tidemark_history WHERE revision > 1");

        awaitKeys(view, "/owned");
        assertEquals(Session.State.EXPIRED, session.state());
    }
}
