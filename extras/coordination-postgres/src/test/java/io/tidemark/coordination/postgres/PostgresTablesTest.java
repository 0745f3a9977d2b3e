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
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import com.zaxxer.hikari.HikariDataSource;
import io.tidemark.coordination.AccessDeniedException;
import io.tidemark.coordination.Await;
import io.tidemark.coordination.ConnectionLostException;
import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.CoordinationConfig;
import io.tidemark.coordination.CoordinationException;
import io.tidemark.coordination.Key;
import io.tidemark.coordination.ReadMode;
import io.tidemark.coordination.Session;
import io.tidemark.coordination.TcpProxy;
import io.tidemark.coordination.TxnResult;
import io.tidemark.coordination.WatchView;
import io.tidemark.coordination.postgres.fixture.LocalPostgres;
import io.tidemark.coordination.thread.InjectedError;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;

/** How the back end shares a database: with other clusters, with the application, and with clients that stop. */
@Tag("slow")
class PostgresTablesTest {
    private static TestServer server;

    @AutoClose
    private final Clients clients = new Clients();

    @BeforeAll
    static void start(@TempDir Path directory) {
        server = TestServer.create(directory).start();
    }

    @AfterAll
    static void stop() {
        if (server != null) {
            server.close();
        }
    }

    @Test
    @Tag("sample-postgres")
    void shouldCreateTheTablesWhenClientsStartTogether() {
        String uri = server.uri("together") + "&schema=Together-1";
        List<CompletionStage<TxnResult>> writes = IntStream.range(0, 6)
                .mapToObj(i -> clients.open(uri).commit(creation("/" + i)))
                .toList();

        assertEquals(
                List.of(1L, 2L, 3L, 4L, 5L, 6L),
                writes.stream()
                        .map(write -> committed(write).revision())
                        .sorted()
                        .toList());
        assertEquals("6", server.sql("SELECT count(*) FROM \"Together-1\".tidemark_keys"));
    }

    @Test
    void shouldWorkWithTheTablesAndGrantsOfAnAdministrator() throws IOException {
        server.sql("CREATE ROLE app LOGIN; CREATE ROLE reader LOGIN; CREATE SCHEMA managed");
        String uri = server.uri("c").replace("user=tidemark", "schema=managed&user=");
        Coordination app = clients.open(uri + "app");
        assertSays("CREATE SCHEMA", Await.failure(AccessDeniedException.class, app.commit(creation("/a"))));

        server.sql("SET search_path = managed; "
                + Files.readString(Path.of("src/main/resources/io/tidemark/coordination/postgres/schema.sql"))
                + "GRANT USAGE ON SCHEMA managed TO app, reader;"
                + "GRANT SELECT, INSERT, UPDATE, DELETE ON ALL TABLES IN SCHEMA managed TO app;"
                + "GRANT SELECT ON ALL TABLES IN SCHEMA managed TO reader");
        owning(app, "/a", TTL);
        Coordination reader = clients.open(uri + "reader");
        awaitKeys(watch(reader), "/a");
        Await.failure(AccessDeniedException.class, reader.commit(creation("/b")));
    }

    @Test
    void shouldKeepClustersApartAndUsersTextAsText() {
        String path = "/'); DROP TABLE tidemark_keys; --/%_\\\"{a,b}$$ NULL/ü日";
        Coordination first = clients.open(server.uri("a_b"));
        WatchView view = watch(first);
        createKey(first, path, "'\0\\x");
        createKey(clients.open(server.uri("a-b")), "/other", "");
        createKey(clients.open(server.uri("a_b/nested")), "/key", "");

        awaitKeys(view, path, "/nested/key");
        assertEquals("'\0\\x", read(first, path).orElseThrow().valueText());
        awaitKeys(watch(clients.open(server.uri("a-b"))), "/other");
        awaitKeys(watch(clients.open(server.uri("a_b/nested"))), "/key");
    }

    @Test
    void shouldFailOnlyTheCallThatTheDatabaseRejects() {
        server.sql("CREATE DATABASE latin OWNER tidemark ENCODING LATIN1 TEMPLATE template0");
        var log = new ListAppender<ILoggingEvent>();
        log.list = new CopyOnWriteArrayList<>();
        log.start();
        ((Logger) LoggerFactory.getLogger("io.tidemark.coordination.postgres")).addAppender(log);
        Coordination client = clients.open(server.uri("c").replace("/tidemark/", "/latin/"));
        List<CompletionStage<TxnResult>> writes = Stream.of("/a", "/日", "/é")
                .map(path -> client.commit(creation(path)))
                .toList();

        assertEquals(
                CoordinationException.class,
                Await.failure(CoordinationException.class, writes.get(1)).getClass());
        committed(writes.get(0));
        committed(writes.get(2));
        assertTrue(log.list.stream().anyMatch(line -> line.getFormattedMessage().contains("sqlState=22P05")));
        log.stop();
    }

    @Test
    void shouldBoundTheHistoryAndGiveALateWatchASnapshot() {
        try (TcpProxy proxy = TcpProxy.to(server.port());
                Clients proxied = new Clients()) {
            Coordination writer = clients.open(server.uri("bounded"));
            createKey(writer, "/first", "");
            WatchView view = watch(proxied.open(LocalPostgres.uri("bounded", Stream.of(proxy.port()))));
            proxy.partition();
            createKey(writer, "/missed", "");
            PostgresFixture.fillHistory(writer);
            proxy.heal();

            Await.until(view::toString, () -> view.values().size() == 1_102);
            assertEquals("1000", server.sql("SELECT count(*) FROM tidemark_history WHERE cluster = 'bounded'"));
        }
    }

    /** The server commits an ordinary statement only when the last message of its request, Sync, has arrived. */
    @Test
    void shouldHoldNoLockForAClientThatFreezesWithinARequest() throws IOException {
        Coordination other = clients.open(server.uri("frozen"));
        createKey(other, "/before", "");
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), server.port())) {
            DataOutputStream out = new DataOutputStream(socket.getOutputStream());
            send(out, "", "\0\3\0\0user\0tidemark\0database\0tidemark\0\0");
            send(
                    out,
                    "P",
                    "\0CALL tidemark_write('', 'frozen', 0, 0, 9, '{1}', '{CREATE}', '{/frozen}', '{a}', '{0}',"
                            + " '{0}', '{0}', NULL)\0\0\0");
            send(out, "B", "\0".repeat(8));
            send(out, "E", "\0".repeat(5));

            Await.until(() -> "the write", () -> read(other, "/frozen").isPresent());
            committed(other.commit(creation("/after")));
        }
    }

    private static void send(DataOutputStream out, String type, String body) throws IOException {
        out.writeBytes(type);
        out.writeInt(4 + body.length());
        out.writeBytes(body);
    }

    @Test
    void shouldEndNoSessionWhenTheDatabaseClockJumps() {
        String uri = server.uri("clock") + "&schema=clock";
        try (TcpProxy proxy = TcpProxy.to(server.port());
                Clients proxied = new Clients()) {
            Session running = owning(clients.open(uri), "/running", TTL);
            Session cutOff = owning(proxied.open(uri.replace(":" + server.port(), ":" + proxy.port())), "/cut", TTL);
            proxy.cut();
            // This column is all that the back end derives from that clock.
            server.sql("UPDATE clock.tidemark_sessions SET renewed = renewed - interval '1 year'");

            Coordination late = clients.open(uri);
            Await.until(() -> "the expiry", () -> read(late, "/cut").isEmpty());
            assertFalse(cutOff.isValid(Duration.ZERO));
            assertTrue(read(late, "/running").orElseThrow().isOwnedBy(running));
        }
    }

    @Test
    void shouldHideTheSessionsOfAStoppedClusterFromItsNextClient() {
        try (TcpProxy proxy = TcpProxy.to(server.port());
                Clients stopped = new Clients()) {
            owning(stopped.open(LocalPostgres.uri("stopped", Stream.of(proxy.port()))), "/a", Duration.ofSeconds(2));
            proxy.cut();
        }
        server.await("SELECT renewed < now() - interval '2 s' FROM tidemark_sessions WHERE cluster = 'stopped'", "t");

        assertEquals(Optional.empty(), read(clients.open(server.uri("stopped")), "/a"));
        assertEquals("0", server.sql("SELECT count(*) FROM tidemark_sessions WHERE cluster = 'stopped'"));
    }

    @Test
    void shouldCloseASessionOnceTheOutageIsOver() {
        try (TcpProxy proxy = TcpProxy.to(server.port());
                Clients proxied = new Clients()) {
            WatchView view = watch(clients.open(server.uri("unclosed")));
            Coordination client = proxied.open(
                    LocalPostgres.uri("unclosed", Stream.of(proxy.port())),
                    CoordinationConfig.builder().operationTimeout(TTL));
            Session session = owning(client, "/a", Duration.ofMinutes(10));
            awaitKeys(view, "/a");
            proxy.cut();
            Await.failure(CoordinationException.class, session.closeAsync());
            proxy.heal();

            awaitKeys(view);
        }
    }

    @Test
    void shouldNotRecreateTablesThatARestoreHasDropped() {
        Coordination client = clients.open(server.uri("c") + "&schema=dropped");
        createKey(client, "/a", "");
        server.sql("DROP SCHEMA dropped CASCADE");

        assertSays("metadata rebuild", Await.failure(CoordinationException.class, client.commit(creation("/b"))));
        assertNull(server.sql("SELECT to_regnamespace('dropped')"));
    }

    @Test
    void shouldNotUseTablesUntilTheirRestoreHasEnded() {
        Coordination client = clients.open(server.uri("c") + "&schema=restoring");
        createKey(client, "/a", "");
        server.sql("ALTER TABLE restoring.tidemark_history DROP CONSTRAINT tidemark_history_pkey");
        assertSays("finish restoring", Await.failure(CoordinationException.class, client.commit(creation("/b"))));
        Await.failure(CoordinationException.class, client.get(Key.of("/a"), ReadMode.LOCAL));

        server.sql("ALTER TABLE restoring.tidemark_history ADD PRIMARY KEY (cluster, revision)");
        committed(client.commit(creation("/b")));
    }

    @Test
    void shouldShowTheKeysOfACopiedSessionOnlyAfterARenewal() {
        Session session =
                owning(clients.open(server.uri("c") + "&schema=production"), "/broker", Duration.ofMinutes(1));
        String staging = server.uri("c") + "&schema=staging";
        WatchView running = watch(clients.open(staging));
        server.sql(Stream.of("keys", "sessions", "history")
                .map("INSERT INTO staging.tidemark_%1$s TABLE production.tidemark_%1$s;"::formatted)
                .collect(Collectors.joining()));

        Coordination hasty =
                clients.open(staging, CoordinationConfig.builder().operationTimeout(Duration.ofSeconds(1)));
        Await.until(
                () -> "the explanation",
                () -> Await.failure(ConnectionLostException.class, hasty.list(Key.ROOT, ReadMode.LOCAL))
                        .getMessage()
                        .contains("was copied"));
        assertFalse(running.has(Key.of("/broker")));

        // As release 0.5 renews, without the origin.
        server.sql("CALL staging.tidemark_write('staging', 'c', 0, 0, 7, '{1}', '{RENEW}', '{\"\"}', '{\"\"}', '{0}',"
                + " '{" + session.id() + "}', '{60000}', NULL)");
        Await.until(
                () -> "the key",
                () -> Await.value(hasty.get(Key.of("/broker"), ReadMode.LOCAL)
                        .handle((entry, failed) -> failed == null && entry.isPresent())));
    }

    @ParameterizedTest
    @ValueSource(strings = {"fresh", "released"})
    void shouldLetOtherRolesUseTheSchemaOfARole(String owner) throws IOException {
        server.sql("CREATE ROLE %1$s LOGIN; CREATE ROLE %1$s_reader LOGIN; CREATE SCHEMA AUTHORIZATION %1$s"
                .formatted(owner));
        // Another test's tables in public must not be found instead.
        server.sql("ALTER ROLE " + owner + " SET search_path = \"$user\"");
        if (owner.equals("released")) {
            String script =
                    Files.readString(Path.of("src/main/resources/io/tidemark/coordination/postgres/schema.sql"));
            // Release 0.5 had all but the last block.
            server.sql("SET ROLE released; " + script.substring(0, script.lastIndexOf("DO $$")));
        }
        String uri = server.uri("own").replace("user=tidemark", "user=" + owner);
        Coordination broker = clients.open(uri);
        createKey(broker, "/a", "");
        server.sql("GRANT USAGE ON SCHEMA %1$s TO PUBLIC; GRANT SELECT ON ALL TABLES IN SCHEMA %1$s TO PUBLIC"
                .formatted(owner));

        WatchView view = watch(clients.open(uri + "_reader&schema=" + owner));
        createKey(broker, "/b", "");
        awaitKeys(view, "/a", "/b");
    }

    /** The back end cannot know what such a class does to its connections, so it borrows them. */
    public static final class CustomPool extends HikariDataSource {
        @Override
        public Connection getConnection() throws SQLException {
            Connection connection = super.getConnection();
            connection.clearWarnings();
            return connection;
        }
    }

    private static HikariDataSource configured(HikariDataSource pool, String user, int size) {
        pool.setJdbcUrl("jdbc:postgresql://127.0.0.1:" + server.port() + "/tidemark");
        pool.setUsername(user);
        pool.setMaximumPoolSize(size);
        return pool;
    }

    @Test
    void shouldConnectOutsideAnExhaustedPoolWithItsSettings() throws SQLException {
        server.sql("CREATE SCHEMA outside AUTHORIZATION tidemark");
        try (HikariDataSource pool = configured(new HikariDataSource(), "postgres", 1)) {
            pool.setSchema("outside");
            pool.setConnectionInitSql("SET ROLE tidemark");
            try (Connection application = pool.getConnection();
                    Coordination client = PostgresCoordination.open(
                            pool, "c", Clients.patient().build())) {
                owning(client, "/a", TTL);
                assertFalse(application.isClosed());
            }
        }
        assertEquals("tidemark", server.sql("SELECT tableowner FROM pg_tables WHERE schemaname = 'outside'"));
    }

    @Test
    void shouldBorrowIfTheRoleMayOpenNoMoreConnections() throws SQLException {
        server.sql("CREATE ROLE limited LOGIN CONNECTION LIMIT 3; CREATE SCHEMA AUTHORIZATION limited");
        try (HikariDataSource pool = configured(new HikariDataSource(), "limited", 3);
                Coordination client =
                        PostgresCoordination.open(pool, "c", Clients.patient().build())) {
            pool.setSchema("limited");
            pool.getConnection().close();
            Await.until(() -> "a full pool", () -> pool.getHikariPoolMXBean().getTotalConnections() == 3);
            owning(client, "/a", TTL);
        }
    }

    @Test
    void shouldReportAWaitForThePoolBehindALazyProxy() throws SQLException {
        try (HikariDataSource pool = configured(new CustomPool(), "tidemark", 2)) {
            LazyConnectionDataSourceProxy lazy = new LazyConnectionDataSourceProxy(pool);
            lazy.getConnection().close();
            Connection first = pool.getConnection();
            Connection second = pool.getConnection();
            try (Coordination client =
                    PostgresCoordination.open(lazy, "lazy", Clients.patient().build())) {
                CompletionStage<TxnResult> commit = client.commit(creation("/a"));
                Await.until(() -> "the report", ((PostgresCoordination) client)::waitsForPool);
                first.close();
                second.close();
                committed(commit);
            }
        }
    }

    @Test
    void shouldUseTheSchemaOfAJdbcUrl() {
        server.sql("CREATE SCHEMA pasted AUTHORIZATION tidemark");
        createKey(clients.open(server.uri("c") + "&currentSchema=Pasted&targetServerType=primary"), "/a", "");
        assertEquals("3", server.sql("SELECT count(*) FROM pg_tables WHERE schemaname = 'pasted'"));
    }

    @Test
    void shouldDiscardTheReadOnlyConnectionsOfAPool() throws SQLException {
        try (HikariDataSource pool = configured(new CustomPool(), "tidemark", 3);
                Coordination client = PostgresCoordination.open(
                        pool, "switched", Clients.patient().build())) {
            try (Connection first = pool.getConnection();
                    Connection second = pool.getConnection();
                    Connection third = pool.getConnection()) {
                for (Connection connection : List.of(first, second, third)) {
                    connection.createStatement().execute("SET default_transaction_read_only = on");
                }
            }
            committed(client.commit(creation("/a")));
        }
    }

    @Test
    void shouldUseTwoConnectionsOfAPoolAndReturnThemUnchanged() throws SQLException {
        try (HikariDataSource pool = new CustomPool()) {
            pool.setJdbcUrl("jdbc:postgresql://127.0.0.1:" + server.port() + "/tidemark?user=tidemark");
            pool.setAutoCommit(false);
            pool.setTransactionIsolation("TRANSACTION_REPEATABLE_READ");
            pool.setMaximumPoolSize(2);
            CoordinationConfig config = Clients.patient().build();
            assertSays(
                    "maximumPoolSize=2",
                    assertThrows(
                            IllegalArgumentException.class, () -> PostgresCoordination.open(pool, "pool", config)));
            pool.setMaximumPoolSize(3);
            WatchView view = watch(clients.open(server.uri("pool")));

            try (Connection application = pool.getConnection();
                    Coordination client = PostgresCoordination.open(pool, "pool", config)) {
                owning(client, "/a", TTL);
                application.rollback();
                awaitKeys(view, "/a");
                Await.until(
                        () -> "both connections",
                        () -> pool.getHikariPoolMXBean().getActiveConnections() == 3);
            }
            awaitKeys(view);
            assertEquals(0, pool.getHikariPoolMXBean().getActiveConnections());
            try (Connection first = pool.getConnection();
                    Connection second = pool.getConnection();
                    Connection third = pool.getConnection()) {
                for (Connection connection : List.of(first, second, third)) {
                    assertFalse(connection.getAutoCommit());
                    assertFalse(connection
                            .createStatement()
                            .executeQuery("SELECT pg_listening_channels()")
                            .next());
                }
            }
        }
    }

    @Test
    void shouldContinueAfterAnErrorOnEitherThread() throws Exception {
        InjectedError injected = new InjectedError();
        Coordination client = injected.call(() -> clients.open(server.uri("errors")));
        WatchView view = watch(client);
        Session session = owning(client, "/owned", Duration.ofSeconds(30));
        Coordination writer = clients.open(server.uri("errors"));
        for (String thread : List.of("-calls", "-sessions")) {
            injected.arm(thread, 1, new OutOfMemoryError(thread), 2);
            createKey(writer, "/" + thread, "");
            Await.until(view::toString, () -> injected.hasThrown() && view.has(Key.of("/" + thread)));
        }
        Await.until(
                () -> "a new snapshot",
                () -> view.snapshots() > 1 && read(client, "/owned").isPresent());
        assertTrue(session.isValid(Duration.ZERO));
    }
}
