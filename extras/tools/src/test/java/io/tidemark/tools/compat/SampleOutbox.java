package io.tidemark.tools.compat;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidemark.broker.Broker;
import io.tidemark.client.Client;
import io.tidemark.client.ConsumedRecord;
import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerConfig;
import io.tidemark.client.IsolationLevel;
import io.tidemark.client.Listener;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.Topic;
import io.tidemark.client.ValueCodec;
import io.tidemark.coordination.Await;
import io.tidemark.jdbc.Inbox;
import io.tidemark.jdbc.Outbox;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import javax.sql.DataSource;

/**
 * {@code outbox.zip}: A broker and a database with an outbox and an inbox. The outbox has rows that wait, and rows that
 * its relay has published but not deleted. The inbox has billed some records of the outbox, and one that was sent
 * directly.
 */
final class SampleOutbox {
    static final String NAME = "shop";
    static final String GROUP = "billing";
    static final Topic<String> ORDERS = Topic.of("orders", ValueCodec.utf8());

    private SampleOutbox() {}

    static void write(Path directory, Path scratch) throws Exception {
        try (SamplePostgres database = new SamplePostgres(scratch, NAME);
                Broker broker = SampleBroker.start(directory)) {
            DataSource source = database.source();
            Client client = broker.client();
            run(source, "CREATE SCHEMA " + NAME + "; CREATE TABLE bills (value text)");
            client.admin().createTopic(ORDERS.name(), 1, 1);
            SampleCluster.send(client, ORDERS.name(), "direct");
            Outbox outbox = Outbox.builder(source, NAME).start(client);
            try (outbox) {
                send(outbox, source, order("billed-1"), order("billed-2"));
                awaitNoRows(source);
                // The rows must not expire while later releases are tested.
                try (Inbox inbox = Inbox.open(source, Duration.ofDays(36_500));
                        Listener listener = bill(inbox, client)) {
                    Await.until(
                            () -> "three bills: " + listener.status(),
                            () -> bills(source).size() == 3);
                }
                run(source, """
                        CREATE FUNCTION reject() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RAISE ''rejected''; END';
                        CREATE TRIGGER reject BEFORE DELETE ON tidemark_outbox
                        FOR EACH ROW EXECUTE FUNCTION reject()""");
                send(outbox, source, order("undeleted-1"), order("undeleted-2"));
                readUntil(client, "undeleted-2");
            }
            run(source, "DROP FUNCTION reject CASCADE");
            send(
                    outbox,
                    source,
                    order("pending-1").withHeader("trace", "a".getBytes(UTF_8)).withHeader("trace", null),
                    new ProducerRecord(ORDERS.name(), 0, "zo\u00eb".getBytes(UTF_8), null),
                    new ProducerRecord(ORDERS.name(), 0, null, "pending-2".getBytes(UTF_8)).withTimestamp(1_000),
                    order("pending-3"));
            database.dump(directory);
            Files.write(directory.resolve("bills.txt"), bills(source));
        }
    }

    static ProducerRecord order(String value) {
        return ORDERS.record("customer-1", value);
    }

    static void send(Outbox outbox, DataSource source, ProducerRecord... records) throws SQLException {
        try (Connection connection = source.getConnection()) {
            connection.setAutoCommit(false);
            for (ProducerRecord record : records) {
                outbox.send(connection, record);
            }
            connection.commit();
        }
    }

    static Listener bill(Inbox inbox, Client client) {
        return inbox.start(client.listen(ORDERS, GROUP), (connection, message) -> {
            try (PreparedStatement insert = connection.prepareStatement("INSERT INTO bills VALUES (?)")) {
                insert.setString(1, String.valueOf(message.value()));
                insert.executeUpdate();
            }
        });
    }

    static List<String> bills(DataSource source) {
        return run(source, "SELECT value FROM bills").stream().sorted().toList();
    }

    static void awaitNoRows(DataSource source) {
        Await.until(
                () -> "an empty outbox",
                () -> run(source, "SELECT id FROM tidemark_outbox").isEmpty());
    }

    /** Returns the committed orders, up to at least the one with this value. */
    static List<ConsumedRecord> readUntil(Client client, String value) {
        List<ConsumedRecord> records = new ArrayList<>();
        try (Consumer consumer = client.consumer(ConsumerConfig.builder()
                .isolationLevel(IsolationLevel.READ_COMMITTED)
                .build())) {
            consumer.assign(ORDERS.name());
            Await.until(() -> "the order " + value, () -> {
                consumer.poll(Duration.ofMillis(10)).forEach(records::add);
                return records.stream().anyMatch(record -> value.equals(SampleCluster.text(record.value())));
            });
        }
        return records;
    }

    /** Commits a statement, and returns its first column. */
    static List<String> run(DataSource source, String sql) {
        try (Connection connection = source.getConnection();
                Statement statement = connection.createStatement()) {
            List<String> column = new ArrayList<>();
            if (statement.execute(sql)) {
                for (ResultSet rows = statement.getResultSet(); rows.next(); ) {
                    column.add(rows.getString(1));
                }
            }
            return column;
        } catch (SQLException e) {
            throw new AssertionError(sql, e);
        }
    }
}
