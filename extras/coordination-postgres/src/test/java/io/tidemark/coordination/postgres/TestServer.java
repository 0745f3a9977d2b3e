package io.tidemark.coordination.postgres;

import io.tidemark.coordination.Await;
import io.tidemark.coordination.FreePorts;
import io.tidemark.coordination.postgres.fixture.LocalPostgres;
import io.tidemark.coordination.thread.Runner;
import io.tidemark.testing.OptionalProgram;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.stream.Stream;

/** A real server, with a superuser for the tests. */
final class TestServer implements AutoCloseable {
    static final String TRUST = "host all all 127.0.0.1/32 trust\nhost replication all 127.0.0.1/32 trust\n";

    final LocalPostgres postgres;

    TestServer(LocalPostgres postgres) {
        this.postgres = postgres;
    }

    /** Creates a server in a new subdirectory. The settings are lines of {@code postgresql.conf}. */
    static TestServer create(Path parent, String... settings) {
        OptionalProgram.require(LocalPostgres.program().map(Path::toString).orElse("postgres"), LocalPostgres.ADVICE);
        int port = FreePorts.next();
        TestServer server = new TestServer(new LocalPostgres(parent.resolve("postgres-" + port), port).create());
        server.write("pg_hba.conf", TRUST);
        server.write("postgresql.auto.conf", String.join("\n", settings) + "\n");
        return server;
    }

    TestServer start() {
        postgres.start();
        return this;
    }

    /** Copies the files of this stopped server to a new one. */
    TestServer copy() {
        int port = FreePorts.next();
        Path target = postgres.data().resolveSibling("postgres-" + port);
        try (Stream<Path> files = Files.walk(postgres.data())) {
            for (Path file : files.toList()) {
                Files.copy(file, target.resolve(postgres.data().relativize(file)), StandardCopyOption.COPY_ATTRIBUTES);
            }
        } catch (IOException failed) {
            throw new UncheckedIOException(failed);
        }
        return new TestServer(new LocalPostgres(target, port));
    }

    /** Creates a standby of this stopped server. */
    TestServer standby() {
        TestServer standby = copy();
        standby.write("standby.signal", "");
        standby.write(
                "postgresql.auto.conf",
                "primary_conninfo = 'host=127.0.0.1 port=" + port()
                        + " user=postgres'\nwal_retrieve_retry_interval = 100ms\n");
        return standby;
    }

    void write(String file, String text) {
        try {
            Files.writeString(postgres.data().resolve(file), text);
        } catch (IOException failed) {
            throw new UncheckedIOException(failed);
        }
    }

    int port() {
        return postgres.port();
    }

    String uri(String cluster) {
        return postgres.uri(cluster);
    }

    Connection connect(String database) throws SQLException {
        return DriverManager.getConnection("jdbc:postgresql://127.0.0.1:" + port() + "/" + database, "postgres", "");
    }

    /** Runs SQL as the superuser, and returns the first value of the result or an empty string. */
    String sql(String text) {
        try (Connection connection = connect("tidemark");
                Statement statement = connection.createStatement()) {
            if (!statement.execute(text)) {
                return "";
            }
            ResultSet rows = statement.getResultSet();
            return rows.next() ? rows.getString(1) : "";
        } catch (SQLException failed) {
            throw new AssertionError(text, failed);
        }
    }

    void await(String sql, String expected) {
        Await.until(() -> sql + " to give " + expected, () -> expected.equals(sql(sql)), Runner::pause);
    }

    @Override
    public void close() {
        postgres.close();
    }
}
