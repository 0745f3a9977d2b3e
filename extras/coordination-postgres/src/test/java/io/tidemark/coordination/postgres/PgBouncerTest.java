package io.tidemark.coordination.postgres;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.zaxxer.hikari.HikariDataSource;
import io.tidemark.coordination.Await;
import io.tidemark.coordination.ContractCase;
import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.CoordinationFixture;
import io.tidemark.coordination.FreePorts;
import io.tidemark.coordination.IdleContract;
import io.tidemark.coordination.Key;
import io.tidemark.coordination.ServiceProcess;
import io.tidemark.coordination.ServiceSuite;
import io.tidemark.coordination.WatchView;
import io.tidemark.testing.OptionalProgram;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The contract behind PgBouncer in transaction mode, whose clients share two server connections. */
@Tag("slow")
@Tag("long")
class PgBouncerTest extends ServiceSuite implements IdleContract {
    private static final Queue<TestServer> SERVERS = new ConcurrentLinkedQueue<>();

    @TempDir
    static Path directory;

    @AfterAll
    static void closeServers() {
        SERVERS.forEach(TestServer::close);
    }

    @Override
    public int restarts() {
        return 2;
    }

    @Override
    protected CoordinationFixture openFixture() throws IOException {
        return pooled("");
    }

    private static Pooled pooled(String settings) throws IOException {
        // Debian installs it outside the PATH of ordinary users.
        Path debian = Path.of("/usr/sbin/pgbouncer");
        return new Pooled(
                OptionalProgram.require(
                        Files.exists(debian) ? debian.toString() : "pgbouncer",
                        "install it (Debian: apt-get install pgbouncer)"),
                settings);
    }

    @Test
    void shouldBorrowIfThePoolerRejectsMoreClients() throws Exception {
        assertBorrows("max_client_conn = 3");
    }

    @Test
    @Tag("long")
    void shouldBorrowIfThePoolerMakesMoreClientsWait() throws Exception {
        assertBorrows("pool_mode = session\ndefault_pool_size = 3");
    }

    private static void assertBorrows(String settings) throws Exception {
        try (Pooled pooler = pooled(settings);
                HikariDataSource pool = new HikariDataSource();
                Clients clients = new Clients()) {
            pool.setJdbcUrl("jdbc:postgresql://127.0.0.1:" + pooler.port() + "/tidemark?user=tidemark&loginTimeout=5");
            pool.setMaximumPoolSize(3);
            for (Connection used : List.of(pool.getConnection(), pool.getConnection(), pool.getConnection())) {
                used.createStatement().execute("SELECT 1");
                used.close();
            }
            Coordination client = clients.add(PostgresCoordination.open(
                    pool, pooler.cluster, Clients.patient().build()));
            Clients.owning(client, "/a", Clients.TTL);
        }
    }

    @Test
    void shouldLeaveNothingOnTheServerConnections() throws SQLException {
        Pooled fixture = (Pooled) fixture();
        Coordination client = openClient();
        WatchView view = new WatchView();
        Await.done(openClient().watch(Key.ROOT, view).ready());
        ContractCase.createEphemeral(client, "/a", "1", openSession(client));
        until(view::toString, () -> view.has(Key.of("/a")));

        String url = "jdbc:postgresql://127.0.0.1:" + fixture.port() + "/tidemark?assumeMinServerVersion=12";
        try (Connection first = DriverManager.getConnection(url, "tidemark", "");
                Connection second = DriverManager.getConnection(url, "tidemark", "")) {
            for (Connection connection : List.of(first, second)) {
                // An open transaction holds its server connection, so both are checked.
                connection.setAutoCommit(false);
                ResultSet row = connection
                        .createStatement()
                        .executeQuery("SELECT concat_ws(' ', (SELECT count(*) FROM pg_listening_channels()),"
                                + " (SELECT count(*) FROM pg_prepared_statements WHERE statement ~ 'tidemark_'),"
                                + " current_setting('lock_timeout'), current_setting('synchronous_commit'))");
                assertTrue(row.next());
                assertEquals("0 0 0 off", row.getString(1));
            }
        }
    }

    private static final class Pooled extends PostgresFixture {
        private final int port = FreePorts.next();
        private final ServiceProcess pooler;

        Pooled(Path program, String settings) throws IOException {
            super(SERVERS, directory);
            Path file = Files.writeString(directory.resolve(cluster + ".ini"), """
                    [databases]
                    tidemark = host=127.0.0.1 port=%d user=tidemark
                    [pgbouncer]
                    listen_addr = 127.0.0.1
                    listen_port = %d
                    unix_socket_dir =
                    auth_type = any
                    pool_mode = transaction
                    default_pool_size = 2
                    server_login_retry = 0.2
                    %s
                    %s
                    """.formatted(
                            server.port(),
                            port,
                            settings,
                            System.getProperty("user.name").equals("root") ? "user = nobody" : ""));
            pooler = new ServiceProcess(
                    List.of(program.toString(), file.toString()), directory.resolve(cluster + ".log"));
            pooler.start();
            assertTrue(pooler.awaitServing(() -> pooler.logText().contains("process up")), pooler::logText);
        }

        @Override
        int port() {
            return port;
        }

        @Override
        public void close() {
            closeClients();
            pooler.close();
            super.close();
        }
    }
}
