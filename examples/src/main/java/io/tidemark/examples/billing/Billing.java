package io.tidemark.examples.billing;

import io.tidemark.client.Client;
import io.tidemark.coordination.postgres.fixture.LocalPostgres;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.core.env.Environment;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.util.FileSystemUtils;

/** Runs {@link Orders} on a temporary PostgreSQL server, rolls some orders back, and delivers the others twice. */
@SpringBootApplication(proxyBeanMethods = false)
@EnableTransactionManagement
public class Billing {
    private static final int ORDERS = 20;

    // Spring Boot's starter for JDBC would define these two beans, with a connection pool.
    @Bean
    JdbcTransactionManager transactionManager(Environment environment) {
        return new JdbcTransactionManager(
                new DriverManagerDataSource(environment.getRequiredProperty("spring.datasource.url")));
    }

    @Bean
    JdbcTemplate jdbc(JdbcTransactionManager manager) {
        JdbcTemplate jdbc = new JdbcTemplate(Objects.requireNonNull(manager.getDataSource()));
        jdbc.execute("CREATE TABLE orders (id text PRIMARY KEY, cents int); CREATE TABLE bills (id text, cents int)");
        return jdbc;
    }

    public static void main(String[] args) throws Exception {
        Path directory = Files.createTempDirectory("tidemark-example");
        try {
            System.out.println(run(directory));
        } finally {
            FileSystemUtils.deleteRecursively(directory);
        }
    }

    static String run(Path directory) throws IOException, InterruptedException {
        try (LocalPostgres postgres = new LocalPostgres(directory.resolve("postgres"), freePort())
                        .create()
                        .start();
                ConfigurableApplicationContext context = SpringApplication.run(
                        Billing.class,
                        "--spring.datasource.url=jdbc:postgresql://127.0.0.1:" + postgres.port()
                                + "/tidemark?user=tidemark",
                        "--tidemark.broker-id=1",
                        "--tidemark.data-directory=" + directory.resolve("broker"),
                        "--tidemark.coordination=local:",
                        "--tidemark.outbox.name=shop",
                        "--spring.main.banner-mode=off")) {
            int rolledBack = 0;
            for (int cents = -5; cents < ORDERS; cents++) {
                try {
                    context.getBean(Orders.class).place(new Orders.Order("order" + cents, cents));
                } catch (IllegalArgumentException negative) {
                    rolledBack++;
                }
            }
            Client client = context.getBean(Client.class);
            long deliveries = awaitOrders(client);
            // Without its offsets, the group reads every order again.
            context.stop();
            client.admin().deleteConsumerGroup("billing");
            context.start();
            deliveries += awaitOrders(client);
            JdbcTemplate jdbc = context.getBean(JdbcTemplate.class);
            return "orders=" + jdbc.queryForObject("SELECT count(*) FROM orders", Long.class) + ", rolledBack="
                    + rolledBack + ", deliveries=" + deliveries + ", bills="
                    + jdbc.queryForObject("SELECT count(*) FROM bills", Long.class);
        }
    }

    private static long awaitOrders(Client client) throws InterruptedException {
        for (int waitedMs = 0; waitedMs < 120_000; waitedMs += 20) {
            long handled = client.listeners().get(0).handled();
            if (handled >= ORDERS) {
                return handled;
            }
            Thread.sleep(20);
        }
        throw new IllegalStateException("the orders were not billed in time");
    }

    private static int freePort() throws IOException {
        try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            return socket.getLocalPort();
        }
    }
}
