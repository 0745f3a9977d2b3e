package io.tidemark.examples;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.zaxxer.hikari.HikariDataSource;
import io.tidemark.broker.Broker;
import io.tidemark.broker.BrokerConfig;
import io.tidemark.broker.OnCoordinationLoss;
import io.tidemark.client.Client;
import io.tidemark.client.Producer;
import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.CoordinationConfig;
import io.tidemark.coordination.CoordinationSecurity;
import io.tidemark.coordination.postgres.PostgresCoordination;
import io.tidemark.coordination.postgres.fixture.LocalPostgres;
import io.tidemark.testing.OptionalProgram;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.concurrent.ExecutionException;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A broker on the application's database. */
@Tag("slow")
@Timeout(100)
class SharedDatabaseTest {
    private static final String PASSWORD = "hush-4711";

    @TempDir
    Path directory;

    private LocalPostgres postgres;

    @BeforeEach
    void start() throws IOException, SQLException {
        OptionalProgram.require(LocalPostgres.program().map(Path::toString).orElse("postgres"), LocalPostgres.ADVICE);
        postgres = new LocalPostgres(directory.resolve("postgres"), DataSourceStarterTest.freePort()).create();
        Files.writeString(
                postgres.data().resolve("pg_hba.conf"),
                "host all postgres 127.0.0.1/32 trust\nhost all all 127.0.0.1/32 md5\n");
        postgres.start();
        sql("ALTER ROLE tidemark PASSWORD '" + PASSWORD + "'");
    }

    @AfterEach
    void stop() {
        if (postgres != null) {
            postgres.close();
        }
    }

    private String url() {
        return "jdbc:postgresql://127.0.0.1:" + postgres.port() + "/tidemark";
    }

    private void sql(String text) throws SQLException {
        try (Connection connection = DriverManager.getConnection(url(), "postgres", "")) {
            connection.createStatement().execute(text);
        }
    }

    private BrokerConfig.Builder config(String uri) {
        return BrokerConfig.builder()
                .brokerId(1)
                .dataDirectory(directory.resolve("data"))
                .sessionTtl(Duration.ofSeconds(2))
                .coordination(uri);
    }

    @Test
    void shouldStoreAndShowNoPasswordOfAUri() throws IOException {
        String uri = "postgres://tidemark:" + PASSWORD + "@127.0.0.1:" + postgres.port() + "/tidemark";
        String shown =
                assertThrows(RuntimeException.class, () -> Client.connect(uri)).getMessage();
        try (Broker broker = Broker.start(config("local:").build())) {
            broker.moveCoordination(uri, CoordinationSecurity.none());
            shown += broker.coordination();
        }
        BrokerConfig config = config(uri).build();
        try (Broker broker = Broker.start(config);
                Client client = Client.connect(uri)) {
            assertEquals(1, client.admin().describeCluster().brokers().size());
            shown += broker.coordination() + config;
        }
        assertFalse(shown.contains(PASSWORD), shown);
        try (Stream<Path> files = Files.walk(config.dataDirectory())) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                assertFalse(Files.readString(file, StandardCharsets.ISO_8859_1).contains(PASSWORD), file::toString);
            }
        }
    }

    /** A pool whose settings the back end does not use, and whose connections the test can withhold. */
    public static final class BusyPool extends HikariDataSource {
        private volatile boolean isExhausted;

        @Override
        public Connection getConnection() throws SQLException {
            if (isExhausted) {
                throw new SQLException("no connection is available");
            }
            return super.getConnection();
        }
    }

    @Test
    @Tag("long")
    void shouldFailWaitingSendsWhileTheBrokerWaitsForThePool() throws Exception {
        BrokerConfig config = config("datasource:shop")
                .onCoordinationLoss(OnCoordinationLoss.STOP)
                .build();
        try (BusyPool pool = new BusyPool()) {
            pool.setJdbcUrl(url() + "?user=tidemark&password=" + PASSWORD);
            try (Coordination store = PostgresCoordination.open(pool, "shop", CoordinationConfig.defaults());
                    Broker broker = Broker.start(config, store)) {
                Client client = broker.client();
                client.admin().createTopic("orders", 1, 1, 1);
                Producer producer = client.producer();
                pool.isExhausted = true;
                sql("SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = 'tidemark'");

                Throwable failure = assertThrows(ExecutionException.class, () -> {
                    while (pool.isExhausted) {
                        producer.send("orders", null, new byte[1]).get();
                    }
                });
                assertTrue(failure.getMessage().contains("the application's pool"), failure::toString);
            }
        }
    }
}
