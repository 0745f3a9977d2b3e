package io.tidemark.examples;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.zaxxer.hikari.HikariDataSource;
import io.tidemark.client.Client;
import io.tidemark.coordination.postgres.fixture.LocalPostgres;
import io.tidemark.spring.TidemarkAutoConfiguration;
import io.tidemark.testing.OptionalProgram;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.core.env.Environment;

/** The starter with the PostgreSQL back end, which only this module has together. */
@Tag("slow")
class DataSourceStarterTest {
    @TempDir
    Path directory;

    @ImportAutoConfiguration(TidemarkAutoConfiguration.class)
    static class WithoutDataSource {}

    static class Application extends WithoutDataSource {
        @Bean
        HikariDataSource dataSource(Environment environment) {
            HikariDataSource pool = new HikariDataSource();
            pool.setJdbcUrl(environment.getProperty("url"));
            return pool;
        }
    }

    private ConfigurableApplicationContext run(Class<?> application, String url) {
        return SpringApplication.run(
                application,
                "--url=" + url,
                "--tidemark.broker-id=1",
                "--tidemark.port=0",
                "--tidemark.data-directory=" + directory.resolve("data"),
                "--tidemark.coordination=datasource:shop");
    }

    @Test
    void shouldCoordinateThroughTheDataSourceAndLeaveBeforeItCloses() throws SQLException {
        OptionalProgram.require(LocalPostgres.program().map(Path::toString).orElse("postgres"), LocalPostgres.ADVICE);
        try (LocalPostgres postgres = new LocalPostgres(directory.resolve("postgres"), freePort())
                .create()
                .start()) {
            String url = "jdbc:postgresql://127.0.0.1:" + postgres.port() + "/tidemark?user=tidemark";
            try (var context = run(Application.class, url)) {
                context.getBean(Client.class).admin().createTopic("orders", 1, 1, 1);
            }
            try (Connection connection = DriverManager.getConnection(url);
                    ResultSet row = connection
                            .createStatement()
                            .executeQuery("SELECT count(*) FILTER (WHERE key ~ 'orders'), count(session)"
                                    + " FROM tidemark_keys WHERE cluster = 'shop'")) {
                assertTrue(row.next() && row.getInt(1) > 0);
                assertEquals(0, row.getInt(2), "keys of the stopped broker's session");
            }
        }
    }

    static int freePort() {
        try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            return socket.getLocalPort();
        } catch (IOException failed) {
            throw new UncheckedIOException(failed);
        }
    }

    @Test
    void shouldSayThatItNeedsADataSource() {
        Throwable failure = assertThrows(RuntimeException.class, () -> run(WithoutDataSource.class, ""));
        String message = NestedExceptionUtils.getMostSpecificCause(failure).getMessage();
        assertTrue(message.contains("needs one DataSource"), message);
    }
}
