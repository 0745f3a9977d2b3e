package io.tidemark.tools.compat;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.coordination.FreePorts;
import io.tidemark.coordination.postgres.fixture.LocalPostgres;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import javax.sql.DataSource;
import org.postgresql.ds.PGSimpleDataSource;

/** A PostgreSQL server for a sample, whose schema is stored as a plain SQL dump. */
final class SamplePostgres implements AutoCloseable {
    private final LocalPostgres server;
    private final String schema;

    /** Starts an empty server for a {@link SampleCluster}. */
    SamplePostgres(Path scratch) {
        this(scratch, "coordination");
    }

    /** Starts an empty server. */
    SamplePostgres(Path scratch, String schema) {
        this.schema = schema;
        server = new LocalPostgres(scratch.resolve("postgres"), FreePorts.next())
                .create()
                .start();
    }

    String uri() {
        return server.uri("shop") + "&schema=" + schema;
    }

    DataSource source() {
        PGSimpleDataSource source = new PGSimpleDataSource();
        source.setUrl("jdbc:postgresql://" + address() + "&currentSchema=" + schema);
        return source;
    }

    /** Writes the tables, their rows and the routines into a sample's directory. */
    void dump(Path directory) throws IOException, InterruptedException {
        Process process = new ProcessBuilder(
                        LocalPostgres.program()
                                .orElseThrow()
                                .toRealPath()
                                .resolveSibling("pg_dump")
                                .toString(),
                        "--schema=" + schema,
                        "--inserts",
                        "--no-owner",
                        "postgresql://" + address())
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        // Only psql knows the commands with a backslash, and the settings differ between versions of the server.
        List<String> statements = new String(process.getInputStream().readAllBytes(), UTF_8)
                .lines()
                .filter(line -> !line.startsWith("\\") && !line.startsWith("SET "))
                .toList();
        assertEquals(0, process.waitFor(), "pg_dump");
        Files.write(directory.resolve(schema + ".sql"), statements);
    }

    /** Runs the dump in a sample's directory. It creates the routines before the tables that they use. */
    void load(Path directory) throws IOException, SQLException {
        try (Connection connection = DriverManager.getConnection("jdbc:postgresql://" + address());
                Statement statement = connection.createStatement()) {
            statement.execute(
                    "SET check_function_bodies = false;\n" + Files.readString(directory.resolve(schema + ".sql")));
        }
    }

    private String address() {
        return "127.0.0.1:" + server.port() + "/tidemark?user=tidemark";
    }

    @Override
    public void close() {
        server.close();
    }
}
