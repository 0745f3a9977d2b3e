package io.tidemark.jdbc;

import static io.tidemark.testing.VirtualThreads.await;
import static io.tidemark.testing.VirtualThreads.get;
import static io.tidemark.testing.VirtualThreads.repeatAndCancel;
import static io.tidemark.testing.VirtualThreads.run;
import static io.tidemark.testing.VirtualThreads.startInterrupted;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.broker.Broker;
import io.tidemark.broker.BrokerConfig;
import io.tidemark.client.Client;
import io.tidemark.client.Listener;
import io.tidemark.client.Topic;
import io.tidemark.client.ValueCodec;
import io.tidemark.testing.TestDeadline;
import io.tidemark.testing.VirtualThreads;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.commons.dbcp2.BasicDataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** An outbox and an inbox on virtual threads that share one carrier. An interrupt closes such a thread's socket. */
@Tag("slow")
@Tag("long")
class OutboxVirtualThreadsTest {
    private static final Topic<String> ORDERS = Topic.of("orders", ValueCodec.utf8());

    @Test
    void runScenarios(@TempDir Path directory) throws Exception {
        try (var postgres = Sql.startServer(directory)) {
            Files.writeString(directory.resolve("port"), Integer.toString(postgres.port()));
            VirtualThreads.runScenarios(Scenarios.class, directory);
        }
    }

    static final class Scenarios {
        static void shouldHandleEachCommittedOrderOnceWhenTransactionsAreCancelled(Path directory) throws Exception {
            // HikariCP 7.1.0 can spin on the carrier when an interrupted thread returns a connection.
            BasicDataSource pool = new BasicDataSource();
            // Without a limit, a caller of this pool spins while another opens the last connection.
            pool.setMaxWait(TestDeadline.BEYOND_DEADLINE);
            String port = Files.readString(directory.resolveSibling("port"));
            pool.setUrl("jdbc:postgresql://127.0.0.1:" + port + "/tidemark?user=tidemark");
            Sql.run(pool, "CREATE TABLE orders (id bigint); CREATE TABLE bills (id bigint)");
            Broker broker = Broker.start(BrokerConfig.builder()
                    .brokerId(1)
                    .port(0)
                    .dataDirectory(directory)
                    .coordination("local:")
                    .build());
            Client client = broker.client();
            client.admin().createTopic(ORDERS.name(), 2, 1);
            Outbox outbox = get(() -> Outbox.builder(pool, "shop").start(client));
            Inbox inbox = get(() -> Inbox.open(pool));
            Listener listener = get(() -> inbox.start(
                    client.listen(ORDERS, "billing").workers(2).executor(VirtualThreads.executor()),
                    (connection, message) ->
                            Sql.run(connection, "INSERT INTO bills VALUES (" + message.value() + ")")));
            AtomicLong ids = new AtomicLong();
            Set<String> acknowledged = ConcurrentHashMap.newKeySet();

            repeatAndCancel(
                    () -> {
                        String id = Long.toString(ids.incrementAndGet());
                        try (Connection connection = pool.getConnection()) {
                            connection.setAutoCommit(false);
                            Sql.run(connection, "INSERT INTO orders VALUES (" + id + ")");
                            outbox.send(connection, ORDERS.record(id, id));
                            connection.commit();
                            acknowledged.add(id);
                        }
                        outbox.wake();
                    },
                    outbox::status);

            // An interrupted commit may still take effect, so the orders are read again each time.
            String missing = "SELECT id FROM orders EXCEPT SELECT id FROM bills";
            TestDeadline.await(
                    "all orders are billed", () -> Sql.run(pool, missing).isEmpty());
            assertTrue(acknowledged.size() >= 40);
            assertTrue(Sql.run(pool, "SELECT id FROM bills").containsAll(acknowledged));
            assertEquals(List.of(), Sql.run(pool, "SELECT id FROM bills EXCEPT ALL SELECT id FROM orders"));
            await(startInterrupted(listener::close));
            await(startInterrupted(inbox::close));
            await(startInterrupted(outbox::close));
            run(broker::close);
        }
    }
}
