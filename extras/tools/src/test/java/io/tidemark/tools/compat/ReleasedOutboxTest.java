package io.tidemark.tools.compat;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.broker.Broker;
import io.tidemark.client.Client;
import io.tidemark.client.ConsumedRecord;
import io.tidemark.client.Listener;
import io.tidemark.coordination.Await;
import io.tidemark.coordination.postgres.fixture.LocalPostgres;
import io.tidemark.jdbc.Inbox;
import io.tidemark.jdbc.Outbox;
import io.tidemark.testing.OptionalProgram;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The outbox and the inbox continue on the tables and the broker of {@link SampleOutbox}, as a release left them. */
@Tag("slow")
@Timeout(180)
class ReleasedOutboxTest {
    private static final List<String> VALUES = List.of(
            "direct",
            "billed-1",
            "billed-2",
            "undeleted-1",
            "undeleted-2",
            "pending-1",
            "null",
            "pending-2",
            "pending-3",
            "further");

    @TempDir
    Path directory;

    @ParameterizedTest
    @EnumSource(from = "SEVENTH")
    void shouldPublishAndBillEachOrderOnce(ReleasedFiles release, @TempDir Path scratch) throws Exception {
        OptionalProgram.require(LocalPostgres.program().map(Path::toString).orElse("postgres"), LocalPostgres.ADVICE);
        release.extract("outbox", directory);
        try (SamplePostgres database = new SamplePostgres(scratch, SampleOutbox.NAME);
                Broker broker = SampleBroker.start(directory)) {
            database.load(directory);
            DataSource source = database.source();
            assertEquals(Files.readAllLines(directory.resolve("bills.txt")), SampleOutbox.bills(source));

            assertPublishesOnce(source, broker.client());
            assertBillsOnce(source, broker.client());
        }
    }

    private static void assertPublishesOnce(DataSource source, Client client) throws Exception {
        try (Outbox outbox = Outbox.builder(source, SampleOutbox.NAME).start(client)) {
            SampleOutbox.awaitNoRows(source);
            SampleOutbox.send(outbox, source, SampleOutbox.order("further"));
            List<ConsumedRecord> records = SampleOutbox.readUntil(client, "further");

            assertEquals(
                    VALUES,
                    records.stream()
                            .map(record -> SampleCluster.text(record.value()))
                            .toList());
            // A later release may add headers of its own.
            assertEquals(
                    List.of("trace=a", "trace=null"),
                    SampleCluster.headers(records.get(VALUES.indexOf("pending-1"))).stream()
                            .filter(header -> !header.startsWith("tidemark."))
                            .toList());
            assertEquals(
                    "zo\u00eb",
                    SampleCluster.text(records.get(VALUES.indexOf("null")).key()));
            assertEquals(1_000, records.get(VALUES.indexOf("pending-2")).timestamp());
        }
    }

    /** The group loses its offsets, so only the release's rows in the inbox prevent a second bill. */
    private static void assertBillsOnce(DataSource source, Client client) throws Exception {
        client.admin().deleteConsumerGroup(SampleOutbox.GROUP);
        try (Inbox inbox = Inbox.open(source);
                Listener listener = SampleOutbox.bill(inbox, client)) {
            Await.until(
                    () -> "the last bill: " + listener.status(),
                    () -> SampleOutbox.bills(source).contains("further"));
        }
        assertEquals(VALUES.stream().sorted().toList(), SampleOutbox.bills(source));
    }
}
