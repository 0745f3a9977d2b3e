package io.tidemark.spring;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.micrometer.core.instrument.binder.MeterBinder;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tidemark.broker.Broker;
import io.tidemark.client.Client;
import io.tidemark.coordination.postgres.fixture.LocalPostgres;
import io.tidemark.statemachine.Replicated;
import io.tidemark.testing.OptionalProgram;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.SpringApplication;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.core.ResolvableType;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** A real PostgreSQL server for a test class, and the {@link DatabaseApplication} on it. */
abstract class DatabaseCase {
    @TempDir
    static Path directory;

    static LocalPostgres postgres;
    static String url;
    static JdbcTemplate sql;

    @BeforeAll
    static void startDatabase() throws IOException {
        OptionalProgram.require(LocalPostgres.program().map(Path::toString).orElse("postgres"), LocalPostgres.ADVICE);
        postgres = new LocalPostgres(directory.resolve("postgres"), freePort())
                .create()
                .start();
        url = "jdbc:postgresql://127.0.0.1:" + postgres.port() + "/tidemark?user=tidemark";
        sql = new JdbcTemplate(new DriverManagerDataSource(url));
        sql.execute("ALTER ROLE tidemark SET synchronous_commit = on; CREATE TABLE bills (who text, id text);"
                + " CREATE TABLE account AS SELECT 1 AS id, 0 AS version, 0 AS cents");
    }

    @AfterAll
    static void stopDatabase() {
        if (postgres != null) {
            postgres.close();
        }
    }

    static int freePort() throws IOException {
        try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            return socket.getLocalPort();
        }
    }

    static ConfigurableApplicationContext run(List<Class<?>> beans, String... settings) {
        return application(beans).run(settings);
    }

    static SpringApplication application(List<Class<?>> beans) {
        SpringApplication application = new SpringApplication(DatabaseApplication.class);
        application.addPrimarySources(beans);
        application.setDefaultProperties(Map.of(
                "url",
                url,
                "spring.main.lazy-initialization",
                true,
                "spring.main.banner-mode",
                "off",
                "management.health.tidemark.enabled",
                false,
                "tidemark.broker-id",
                1,
                "tidemark.coordination",
                "local:",
                "tidemark.data-directory",
                directory + "/${random.uuid}",
                "tidemark.listener-temporary-errors",
                "none"));
        return application;
    }

    static Supplier<HealthCheck.Result> healthOf(ConfigurableApplicationContext context) {
        return HealthCheck.of(
                context.getBeanProvider(Broker.class),
                context.getBeanProvider(Client.class),
                context.getBeanProvider(ResolvableType.forClass(Replicated.class)),
                context.getBeanProvider(ManagedOutbox.class));
    }

    static SimpleMeterRegistry metersOf(ConfigurableApplicationContext context) {
        SimpleMeterRegistry meters = new SimpleMeterRegistry();
        context.getBean(BeanNames.PREFIX + "tidemarkOutboxMetrics", MeterBinder.class)
                .bindTo(meters);
        return meters;
    }

    static void assertFails(String advice, Class<?> bean, String... settings) {
        Throwable failure = assertThrows(
                RuntimeException.class, () -> run(List.of(bean), settings).close());
        String message = NestedExceptionUtils.getMostSpecificCause(failure).getMessage();
        assertTrue(message.contains(advice), message);
    }
}
