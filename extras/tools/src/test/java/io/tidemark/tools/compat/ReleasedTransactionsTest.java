package io.tidemark.tools.compat;

import static io.tidemark.client.IsolationLevel.READ_COMMITTED;
import static io.tidemark.client.IsolationLevel.READ_UNCOMMITTED;
import static io.tidemark.tools.compat.SampleTransactions.OPEN_ID;
import static io.tidemark.tools.compat.SampleTransactions.lines;
import static io.tidemark.tools.compat.SampleTransactions.read;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.broker.Broker;
import io.tidemark.client.Client;
import io.tidemark.client.ConsumedRecord;
import io.tidemark.client.Producer;
import io.tidemark.client.TransactionDescription;
import io.tidemark.coordination.Await;
import io.tidemark.tools.CommandRun;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The transactions of {@link SampleTransactions}, as a release wrote them, stay committed, aborted or open. */
@Tag("slow")
@Timeout(180)
class ReleasedTransactionsTest {
    @TempDir
    Path directory;

    @ParameterizedTest
    @EnumSource(from = "FOURTH")
    void shouldKeepTheOpenTransactionAfterACleanStop(ReleasedFiles release) throws IOException {
        release.extract("transactions", directory);
        assertKeepsTheOpenTransactionUntilItsSuccessorStarts();
    }

    @Test
    void shouldKeepTheOpenTransactionAfterARollback() throws IOException {
        ReleasedFiles.FOURTH.extract("transactions", directory);
        dropTransactionsFromSnapshots();
        assertKeepsTheOpenTransactionUntilItsSuccessorStarts();
    }

    private void assertKeepsTheOpenTransactionUntilItsSuccessorStarts() throws IOException {
        try (Broker broker = SampleBroker.start(directory.resolve("closed"))) {
            Client client = broker.client();
            awaitMarkers(client);
            List<ConsumedRecord> stored = read(client, READ_UNCOMMITTED);
            assertEquals(expected("closed/records.txt"), lines(stored));
            assertEquals(expected("closed/transactions.txt"), SampleTransactions.describe(client.admin()));
            TransactionDescription open = client.admin().describeTransaction(OPEN_ID);
            assertEquals("Ongoing", open.state());
            assertEquals(committed(beforeTheOpenTransaction(stored)), lines(read(client, READ_COMMITTED)));

            assertContinuesWithoutTheOpenTransaction(client, stored);

            TransactionDescription next = client.admin().describeTransaction(OPEN_ID);
            assertEquals(open.producerId(), next.producerId());
            assertTrue(next.producerEpoch() > open.producerEpoch());
        }
    }

    /** Release 0.3 writes only the entries of batches, whose last offset is not negative. */
    private void dropTransactionsFromSnapshots() throws IOException {
        try (Stream<Path> files = Files.walk(directory.resolve("closed"))) {
            for (Path file :
                    files.filter(each -> each.toString().endsWith(".snapshot")).toList()) {
                ByteBuffer all = ByteBuffer.wrap(Files.readAllBytes(file));
                ByteBuffer kept = ByteBuffer.allocate(all.limit()).put(all.slice(0, 10));
                for (int at = 10; at + 46 <= all.limit(); at += 46) {
                    kept.put(all.slice(at, all.getLong(at + 14) >= 0 ? 46 : 0));
                }
                kept.putInt(6, kept.position() / 46).put(all.slice(all.limit() - 8, 8));
                CRC32C crc = new CRC32C();
                crc.update(kept.array(), 6, kept.position() - 6);
                Files.write(
                        file, Arrays.copyOf(kept.putInt(2, (int) crc.getValue()).array(), kept.position()));
            }
        }
    }

    @Test
    void shouldListTheFeatureWithoutANewTransactionAndHandTheDirectoryBack() throws IOException {
        ReleasedFiles.FOURTH.extract("transactions", directory);
        Path data = directory.resolve("closed/broker-1");
        Path state = data.resolve("tidemark.properties");
        try (Broker broker = SampleBroker.start(directory.resolve("closed"))) {
            assertEquals(
                    expected("closed/records.txt").size(),
                    read(broker.client(), READ_UNCOMMITTED).size());
        }
        assertEquals(
                List.of("version=2", "features=transactions"),
                Files.readAllLines(state).subList(0, 2));
        assertEquals(0, CommandRun.of("log", "verify", data.toString()).exitCode());

        assertEquals(
                1,
                CommandRun.of("log", "downgrade", data.toString(), "--to", "0.8")
                        .exitCode());
        assertEquals(
                0,
                CommandRun.of("log", "downgrade", data.toString(), "--to", "0.9")
                        .exitCode());
        assertEquals("version=2", Files.readAllLines(state).get(0));
        assertEquals(0, CommandRun.of("log", "verify", data.toString()).exitCode());
    }

    /** A copy of a killed broker's directory may lack records, so the coordinator aborts what was open. */
    @ParameterizedTest
    @EnumSource(from = "FOURTH")
    void shouldKeepEveryOutcomeAndAbortTheOpenTransactionAfterAKill(ReleasedFiles release) throws IOException {
        release.extract("transactions", directory);
        try (Broker broker = SampleBroker.start(directory.resolve("killed"))) {
            Client client = broker.client();
            awaitState(client, "CompleteAbort");
            awaitMarkers(client);
            List<ConsumedRecord> stored = read(client, READ_UNCOMMITTED);
            assertEquals(expected("killed/records.txt"), lines(stored));
            assertEquals(
                    withoutTheOpenId(expected("killed/transactions.txt")),
                    withoutTheOpenId(SampleTransactions.describe(client.admin())));
            assertEquals(committed(stored), lines(read(client, READ_COMMITTED)));

            assertContinuesWithoutTheOpenTransaction(client, stored);
        }
    }

    /** Commits with a new producer that has the id of the open transaction, which aborts that transaction. */
    private static void assertContinuesWithoutTheOpenTransaction(Client client, List<ConsumedRecord> stored) {
        try (Producer successor = SampleTransactions.producer(client, OPEN_ID)) {
            SampleTransactions.begin(successor, "committed");
            successor.commitTransaction();
        }
        awaitState(client, "CompleteCommit");

        List<ConsumedRecord> all = read(client, READ_UNCOMMITTED);
        assertEquals(stored.size() + SampleTransactions.PARTITIONS.size(), all.size());
        assertEquals(committed(all), lines(read(client, READ_COMMITTED)));
        assertEquals(
                SampleTransactions.COMMITTED_OFFSET,
                client.admin()
                        .listConsumerGroupOffsets(SampleTransactions.GROUP)
                        .get(SampleTransactions.INPUT)
                        .offset());
    }

    /** A coordinator that starts sends the markers again if it had not stored that they are complete. */
    private static void awaitMarkers(Client client) {
        Await.until(
                () -> "the markers: " + client.admin().listTransactions(),
                () -> client.admin().listTransactions().stream()
                        .noneMatch(each -> each.state().startsWith("Prepare")));
    }

    private static void awaitState(Client client, String state) {
        Await.until(
                () -> state + ": " + client.admin().describeTransaction(OPEN_ID),
                () -> client.admin().describeTransaction(OPEN_ID).state().equals(state));
    }

    private static List<String> withoutTheOpenId(List<String> lines) {
        return lines.stream().filter(line -> !line.startsWith(OPEN_ID)).toList();
    }

    private List<String> expected(String name) throws IOException {
        return Files.readAllLines(directory.resolve(name));
    }

    private static List<ConsumedRecord> beforeTheOpenTransaction(List<ConsumedRecord> records) {
        Set<Integer> blocked = new HashSet<>();
        List<ConsumedRecord> stable = new ArrayList<>();
        for (ConsumedRecord record : records) {
            if (outcome(record).equals("open")) {
                blocked.add(record.partition());
            } else if (!blocked.contains(record.partition())) {
                stable.add(record);
            }
        }
        return stable;
    }

    private static List<String> committed(List<ConsumedRecord> records) {
        return lines(records.stream()
                .filter(record -> Set.of("committed", "plain").contains(outcome(record)))
                .toList());
    }

    private static String outcome(ConsumedRecord record) {
        return SampleCluster.text(record.key());
    }
}
