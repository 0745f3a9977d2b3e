package io.tidemark.tools.compat;

import static io.tidemark.tools.compat.SampleOutbox.NAME;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.broker.Broker;
import io.tidemark.client.Client;
import io.tidemark.client.ConsumedRecord;
import io.tidemark.client.Listener;
import io.tidemark.client.OutboxId;
import io.tidemark.coordination.Await;
import io.tidemark.coordination.postgres.fixture.LocalPostgres;
import io.tidemark.jdbc.Inbox;
import io.tidemark.jdbc.Outbox;
import io.tidemark.testing.OptionalProgram;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The rows of {@link SampleOutboxIds} keep the ids and the clusters that a release has given them. */
@Tag("slow")
@Timeout(180)
class ReleasedOutboxIdsTest {
    private static final List<String> OF_FIRST =
            List.of("restored", "billed", "restored", "first-by-id", "first-by-token");
    private static final List<String> OF_SECOND = List.of("second-by-token", "second-by-id");
    private static final String LAST = "further";

    @TempDir
    Path directory;

    @TempDir
    Path scratch;

    @BeforeEach
    void requirePostgres() {
        OptionalProgram.require(LocalPostgres.program().map(Path::toString).orElse("postgres"), LocalPostgres.ADVICE);
    }

    @ParameterizedTest
    @EnumSource(from = "EIGHTH")
    void shouldPublishEachRowInItsClusterAndBillEachIdOnce(ReleasedFiles release) throws Exception {
        release.extract("outbox-ids", directory);
        try (SamplePostgres database = new SamplePostgres(scratch, NAME);
                Broker first = SampleBroker.start(directory.resolve(SampleOutboxIds.FIRST));
                Broker second = SampleBroker.start(directory.resolve(SampleOutboxIds.SECOND))) {
            database.load(directory);
            DataSource source = database.source();

            assertPublishes(OF_FIRST, Outbox.builder(source, NAME), source, first.client());
            assertPublishes(OF_SECOND, Outbox.builder(source, NAME), source, second.client());
            SampleOutbox.awaitNoRows(source);
            assertBillsOnce(source, first.client());
        }
    }

    @Tag("long")
    @ParameterizedTest
    @EnumSource(from = "EIGHTH")
    void shouldAdoptTheRowsOfTheOtherCluster(ReleasedFiles release) throws Exception {
        release.extract("outbox-ids", directory);
        try (SamplePostgres database = new SamplePostgres(scratch, NAME);
                Broker first = SampleBroker.start(directory.resolve(SampleOutboxIds.FIRST))) {
            database.load(directory);
            DataSource source = database.source();

            assertPublishes(
                    Stream.concat(OF_FIRST.stream(), OF_SECOND.stream()).toList(),
                    Outbox.builder(source, NAME).adoptRows(true),
                    source,
                    first.client());
        }
    }

    /** Checks that the topic has these values before a further one, and that each has its id as its only header. */
    private void assertPublishes(List<String> values, Outbox.Builder builder, DataSource source, Client client)
            throws IOException, SQLException {
        List<ConsumedRecord> records;
        try (Outbox outbox = builder.start(client)) {
            SampleOutbox.send(outbox, source, SampleOutbox.order(LAST));
            records = SampleOutbox.readUntil(client, LAST);
        }
        List<ConsumedRecord> released = records.subList(0, records.size() - 1);
        assertEquals(
                values,
                released.stream()
                        .map(record -> SampleCluster.text(record.value()))
                        .toList());
        List<String> ids = Files.readAllLines(directory.resolve("ids.txt"));
        for (ConsumedRecord record : released) {
            String line = SampleCluster.text(record.value()) + " " + String.join(" ", SampleCluster.headers(record));
            assertTrue(ids.contains(line), () -> line + " is not in " + ids);
            assertTrue(line.contains(OutboxId.of(record).orElseThrow().value().toString()), line);
        }
    }

    /**
     * The group first continues behind the release's two records, so only the release's row for the id prevents a
     * second bill for the restored one. It then loses its offsets, and gets all records again at their positions.
     */
    private static void assertBillsOnce(DataSource source, Client client) throws SQLException {
        assertEquals(List.of("billed", "restored"), SampleOutbox.bills(source));
        assertEquals(
                1, client.admin().listConsumerGroupOffsets(SampleOutbox.GROUP).size());
        assertEquals(
                List.of("billed", "first-by-id", "first-by-token", LAST, "restored"), billUntil(LAST, source, client));

        client.admin().deleteConsumerGroup(SampleOutbox.GROUP);
        SampleCluster.send(client, SampleOutbox.ORDERS.name(), "direct");
        assertEquals(
                List.of("billed", "direct", "first-by-id", "first-by-token", LAST, "restored"),
                billUntil("direct", source, client));
    }

    private static List<String> billUntil(String value, DataSource source, Client client) throws SQLException {
        try (Inbox inbox = Inbox.open(source);
                Listener listener = SampleOutbox.bill(inbox, client)) {
            Await.until(
                    () -> "the bill " + value + ": " + listener.status(),
                    () -> SampleOutbox.bills(source).contains(value));
        }
        return SampleOutbox.bills(source);
    }
}
