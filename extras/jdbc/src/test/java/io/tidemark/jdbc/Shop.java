package io.tidemark.jdbc;

import io.tidemark.client.Client;
import io.tidemark.client.Listener;
import io.tidemark.client.Topic;
import io.tidemark.client.ValueCodec;
import io.tidemark.coordination.fixture.Processes;
import io.tidemark.log.thread.Runner;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.sql.DataSource;

/** A process of {@link OutboxFaultTest}, which takes orders and bills them. */
final class Shop {
    static final Topic<String> ORDERS = Topic.of("orders", ValueCodec.utf8());
    private static final Duration TAKEOVER = Duration.ofSeconds(2);

    private Shop() {}

    /** Takes the test's directory, the database's port and a broker's address. */
    public static void main(String[] arguments) throws SQLException {
        Processes.watchParent(System.in, () -> Runtime.getRuntime().halt(0));
        Path directory = Path.of(arguments[0]);
        DataSource pool = Sql.pool(Integer.parseInt(arguments[1]), "public");
        Client client = Client.connect(arguments[2]);
        Steps steps = step -> signalIfAsked(directory, step);
        Outbox outbox = Outbox.builder(steps.watch(DataSource.class, pool), "shop")
                .takeover(TAKEOVER)
                .start(steps.watch(Client.class, client));
        Steps inboxSteps = step -> steps.after("inbox." + step);
        Listener.Builder<String> billing = client.listen(ORDERS, "billing")
                .stopTimeout(TAKEOVER)
                .consumer(config -> config.sessionTimeout(TAKEOVER)
                        .groupInstanceId("shop-" + ProcessHandle.current().pid() + "-"));
        Inbox.open(inboxSteps.watch(DataSource.class, pool)).start(billing, (connection, message) -> {
            Sql.run(
                    connection,
                    "INSERT INTO bills (id, customer) VALUES (" + message.value() + ", '" + message.key() + "')");
            inboxSteps.after("handler");
        });
        for (int i = 0; i < 2; i++) {
            String customer = ProcessHandle.current().pid() + "-" + i;
            new Thread(() -> takeOrders(pool, outbox, customer)).start();
        }
    }

    private static void takeOrders(DataSource pool, Outbox outbox, String customer) {
        while (true) {
            Runner.pause();
            try (Connection connection = pool.getConnection()) {
                connection.setAutoCommit(false);
                for (String id : Sql.run(connection, "INSERT INTO orders SELECT FROM open RETURNING id")) {
                    outbox.send(connection, ORDERS.record(customer, id));
                    // Lets later ids commit first.
                    Sql.run(connection, "SELECT pg_sleep(" + id + " % 7 * 0.01)");
                    if (Long.parseLong(id) % 5 != 0) {
                        connection.commit();
                    }
                }
                connection.rollback();
            } catch (SQLException e) {
                System.out.println("an order failed: " + e);
            }
        }
    }

    /** The process that deletes the request carries it out. */
    private static void signalIfAsked(Path directory, String step) throws Exception {
        for (String signal : List.of("KILL", "STOP")) {
            String fault = signal + " " + step;
            if (directory.resolve(fault).toFile().delete()) {
                Files.createFile(hit(directory, fault, ProcessHandle.current().pid()));
                signal(signal, Stream.of(ProcessHandle.current()));
            }
        }
    }

    /** Returns the file by which a process reports that it has carried out a request. */
    static Path hit(Path directory, String fault, long pid) {
        return directory.resolve(fault + " in " + pid);
    }

    static void signal(String signal, Stream<ProcessHandle> processes) throws Exception {
        String ids = processes.map(process -> " " + process.pid()).collect(Collectors.joining());
        new ProcessBuilder("sh", "-c", "kill -" + signal + ids).start().waitFor();
    }
}
