package io.tidemark.tools.compat;

import static io.tidemark.tools.compat.SampleOutbox.NAME;
import static io.tidemark.tools.compat.SampleOutbox.ORDERS;
import static io.tidemark.tools.compat.SampleOutbox.awaitNoRows;
import static io.tidemark.tools.compat.SampleOutbox.order;
import static io.tidemark.tools.compat.SampleOutbox.run;
import static io.tidemark.tools.compat.SampleOutbox.send;

import io.tidemark.broker.Broker;
import io.tidemark.client.Client;
import io.tidemark.client.Listener;
import io.tidemark.coordination.Await;
import io.tidemark.jdbc.Inbox;
import io.tidemark.jdbc.Outbox;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import javax.sql.DataSource;

/**
 * {@code outbox-ids.zip}: Two clusters of one broker each, and their database, which names the first. The outbox has
 * pending rows with each kind of tag. One of them has returned as if by a restore, after the inbox had billed its
 * record. The file {@code ids.txt} has the value and the stored header {@code tidemark.id} of each row. For a record
 * with an id, the inbox of 0.8 has two rows, and that of later releases one.
 */
final class SampleOutboxIds {
    static final String FIRST = "first";
    static final String SECOND = "second";

    private static final String IDS = "SELECT convert_from(value, 'UTF8') || ' tidemark.id='"
            + " || substring(encode(headers, 'escape') FROM '[0-9a-f-]{36} [0-9a-f]+$') FROM tidemark_outbox";

    private SampleOutboxIds() {}

    static void write(Path directory, Path scratch) throws Exception {
        try (SamplePostgres database = new SamplePostgres(scratch, NAME);
                Broker first = SampleBroker.start(directory.resolve(FIRST));
                Broker second = SampleBroker.start(directory.resolve(SECOND))) {
            DataSource source = database.source();
            run(source, "CREATE SCHEMA " + NAME + "; CREATE TABLE bills (value text)");
            first.client().admin().createTopic(ORDERS.name(), 1, 1);
            Outbox stopped = Outbox.builder(source, NAME).start(first.client());
            try (stopped) {
                Await.until(() -> "a relay", () -> stopped.status().isRelay());
            }
            List<String> ids = new ArrayList<>(writeBilled(stopped, source, first.client()));
            send(stopped, source, order("first-by-id"));
            // Its close gives the token to the cluster that the database names.
            try (Outbox unconnected = start(source, new CompletableFuture<>())) {
                send(unconnected, source, order("first-by-token"));
            }
            writeForSecond(source, second);

            ids.addAll(run(source, IDS));
            Files.write(directory.resolve("ids.txt"), ids.stream().distinct().toList());
            database.dump(directory);
        }
    }

    /** Publishes and bills two rows, and puts the first one back. Returns their ids. */
    private static List<String> writeBilled(Outbox stopped, DataSource source, Client client) throws SQLException {
        send(stopped, source, order("restored"));
        run(source, "CREATE TABLE saved AS SELECT * FROM tidemark_outbox");
        List<String> ids = new ArrayList<>(publish(source, client));
        // The receipt of this batch replaces the one that names the saved row.
        send(stopped, source, order("billed"));
        ids.addAll(publish(source, client));
        // The rows must not expire while later releases are tested.
        try (Inbox inbox = Inbox.open(source, Duration.ofDays(36_500));
                Listener listener = SampleOutbox.bill(inbox, client)) {
            Await.until(
                    () -> "two bills: " + listener.status(),
                    () -> SampleOutbox.bills(source).size() == 2);
        }
        run(source, "INSERT INTO tidemark_outbox OVERRIDING SYSTEM VALUE SELECT * FROM saved; DROP TABLE saved");
        return ids;
    }

    @SuppressWarnings("try") // The relay runs by itself.
    private static List<String> publish(DataSource source, Client client) throws SQLException {
        List<String> ids = run(source, IDS);
        try (Outbox unused = Outbox.builder(source, NAME).start(client)) {
            awaitNoRows(source);
        }
        return ids;
    }

    /** The relay holds these rows, because their topic is created only after it has stopped. */
    private static void writeForSecond(DataSource source, Broker second) throws SQLException {
        CompletableFuture<String> address = new CompletableFuture<>();
        try (Outbox outbox = start(source, address)) {
            send(outbox, source, order("second-by-token"));
            address.complete(second.address());
            Await.until(() -> "a relay", () -> outbox.status().isRelay());
            send(outbox, source, order("second-by-id"));
        }
        second.client().admin().createTopic(ORDERS.name(), 1, 1);
    }

    private static Outbox start(DataSource source, CompletableFuture<String> address) throws SQLException {
        return Outbox.builder(source, NAME).start(() -> Client.connect(address.getNow("")));
    }
}
