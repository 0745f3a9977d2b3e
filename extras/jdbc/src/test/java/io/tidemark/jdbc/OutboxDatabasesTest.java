package io.tidemark.jdbc;

import static java.nio.file.StandardCopyOption.COPY_ATTRIBUTES;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.zaxxer.hikari.HikariDataSource;
import io.tidemark.client.Listener;
import io.tidemark.coordination.fixture.Ports;
import io.tidemark.coordination.postgres.fixture.LocalPostgres;
import io.tidemark.jdbc.internal.Outages;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.postgresql.ds.PGSimpleDataSource;

/** One data source leads to several servers: by a failover, a restore or a tenant. */
@Tag("slow")
class OutboxDatabasesTest extends DatabaseCase {
    @TempDir
    Path directory;

    private static PGSimpleDataSource connect(LocalPostgres server, String user) {
        PGSimpleDataSource source = new PGSimpleDataSource();
        source.setUrl("jdbc:postgresql://127.0.0.1:" + server.port() + "/tidemark?user=" + user);
        return source;
    }

    private static DataSource routing(Supplier<DataSource> target) {
        return new PGSimpleDataSource() {
            @Override
            public Connection getConnection() throws SQLException {
                return target.get().getConnection();
            }
        };
    }

    private LocalPostgres server(String label) {
        return closing(new LocalPostgres(directory.resolve(label), Ports.findFree()));
    }

    private void place(Outbox outbox, DataSource shop, int from, int to) throws SQLException {
        for (int order = from; order < to; order++) {
            send(outbox, shop, topic.record("customer", Integer.toString(order)));
        }
    }

    // The standby gets the rows of 20 orders, and stops replicating before the relay deletes them.
    @Test
    void shouldBillOnceAfterAFailoverToALaggingStandby() throws IOException, SQLException {
        LocalPostgres primary = server("primary").create();
        LocalPostgres standby = server("standby");
        createStandby(primary, standby);
        DataSource first = connect(primary.start(), "tidemark");
        DataSource second = connect(standby.start(), "tidemark");
        DataSource admin = connect(standby, "postgres");
        HikariDataSource shop = closing(new HikariDataSource());
        shop.setJdbcUrl("jdbc:postgresql://127.0.0.1:%d,127.0.0.1:%d/tidemark?user=tidemark&targetServerType=primary"
                        .formatted(primary.port(), standby.port())
                + "&hostRecheckSeconds=0");
        shop.setMaximumPoolSize(3);
        Outbox outbox = closing(Outbox.builder(shop, name).start(client));
        sql("CREATE TABLE bills (id int)");
        // The relay holds the rows of a missing topic.
        client.admin().deleteTopic(name);
        place(outbox, shop, 0, 20);
        await(List.of("t"), () -> Sql.run(second, "SELECT to_regclass('tidemark_outbox') IS NOT NULL"));
        await(List.of("20"), () -> Sql.run(second, "SELECT count(*) FROM tidemark_outbox"));
        assertTrue(new Outages(() -> List.of(first, second)).explainsReadOnlyError());
        assertFalse(new Outages(() -> List.of(first)).explainsReadOnlyError());
        standby.stop(/* isCrash= */ false);

        client.admin().createTopic(name, 1, 1);
        Listener billing = closing(closing(Inbox.open(pool))
                .start(
                        client.listen(topic, name),
                        (connection, message) ->
                                Sql.run(connection, "INSERT INTO bills VALUES (" + message.value() + ")")));
        // Only the primary has these, and the standby will use their row ids again.
        place(outbox, shop, 20, 60);
        await(60L, () -> billing.status().handled());
        await(List.of(), () -> Sql.run(first, "SELECT id FROM tidemark_outbox"));
        primary.stop(/* isCrash= */ true);
        standby.start();
        Sql.run(admin, "SELECT pg_promote()");
        shop.getHikariPoolMXBean().softEvictConnections();
        place(outbox, shop, 60, 100);

        await(List.of("99"), () -> sql("SELECT id FROM bills WHERE id = 99"));
        assertEquals(
                IntStream.range(0, 100).mapToObj(Integer::toString).toList(), sql("SELECT id FROM bills ORDER BY id"));
        assertEquals(120, records(name).size());
    }

    private static void createStandby(LocalPostgres primary, LocalPostgres standby) throws IOException {
        Files.writeString(
                primary.data().resolve("pg_hba.conf"),
                "host all all 127.0.0.1/32 trust\nhost replication all 127.0.0.1/32 trust\n");
        try (Stream<Path> files = Files.walk(primary.data())) {
            for (Path file : files.toList()) {
                Files.copy(file, standby.data().resolve(primary.data().relativize(file)), COPY_ATTRIBUTES);
            }
        }
        Files.createFile(standby.data().resolve("standby.signal"));
        Files.writeString(
                standby.data().resolve("postgresql.auto.conf"),
                "primary_conninfo = 'host=127.0.0.1 user=postgres port=" + primary.port() + "'\n");
    }

    @Test
    void shouldRejectASendToADatabaseOfAnotherName() throws IOException, SQLException {
        LocalPostgres server = server("tenants").create();
        Files.writeString(server.data().resolve("pg_hba.conf"), "host all all 127.0.0.1/32 trust\n");
        Sql.run(connect(server.start(), "postgres"), "CREATE DATABASE tenant OWNER tidemark");
        PGSimpleDataSource tenant = connect(server, "tidemark");
        tenant.setDatabaseName("tenant");
        closing(Inbox.open(tenant));
        Outbox outbox =
                closing(Outbox.builder(connect(server, "tidemark"), name).start(client));

        Exception e = assertThrows(IllegalStateException.class, () -> send(outbox, tenant, topic.record("k", "no")));
        assertTrue(e.getMessage().contains("database=tenant, relayDatabase=tidemark"), e::toString);
        assertEquals(List.of(), Sql.run(tenant, "SELECT id FROM tidemark_outbox"));
    }

    // Both servers have a database of the same name.
    @Test
    void shouldRejectASendToAnotherServerUnlessItHasTheRelaysDatabase() throws SQLException {
        LocalPostgres server = server("second").create().start();
        DataSource first = connect(postgres, "tidemark");
        DataSource second = connect(server, "tidemark");
        closing(Inbox.open(second));
        AtomicReference<DataSource> standard = new AtomicReference<>(first);
        Outbox outbox = closing(Outbox.builder(routing(standard::get), name).start(client));

        Exception e = assertThrows(IllegalStateException.class, () -> send(outbox, second, topic.record("k", "no")));
        assertTrue(e.getMessage().contains("server=127.0.0.1:" + server.port()), e::toString);
        // Now the second server has an outbox of its own.
        Sql.run(second, "INSERT INTO tidemark_outbox_group (name) VALUES ('" + name + "')");
        assertThrows(IllegalStateException.class, () -> send(outbox, second, topic.record("k", "no")));

        // It replaces the first, as in an upgrade by a dump, and the send reaches it before the relay.
        String suffix = Sql.run(first, "SELECT suffix FROM tidemark_outbox_group WHERE name = '" + name + "'")
                .get(0);
        Sql.run(second, "UPDATE tidemark_outbox_group SET suffix = '" + suffix + "'");
        send(outbox, second, topic.record("k", "a"));
        standard.set(second);
        await(List.of("a"), () -> values(name));
    }

    @Test
    void shouldSendWhileTheRowWithTheSuffixIsMissing() throws SQLException {
        Outbox outbox = closing(Outbox.builder(pool, name).start(client));
        try (Connection connection = pool.getConnection()) {
            Sql.run(connection, "DELETE FROM tidemark_outbox_group");
            outbox.send(connection, topic.record("k", "a"));
            connection.commit();
        }
        await(List.of("a"), () -> values(name));
    }
}
