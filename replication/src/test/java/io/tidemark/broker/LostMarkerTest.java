package io.tidemark.broker;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.Client;
import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerConfig;
import io.tidemark.client.IsolationLevel;
import io.tidemark.client.Producer;
import io.tidemark.client.RecordsLostException;
import io.tidemark.log.Log;
import io.tidemark.log.SalvageReport;
import io.tidemark.log.TopicPartition;
import io.tidemark.wire.GroupsTopic;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Brokers whose transaction markers are corrupt or gone. */
@Tag("slow")
class LostMarkerTest extends TransactionCase {
    private static final TopicPartition OUT = new TopicPartition("out", 0);
    private static final String SEGMENT = "00000000000000000000.log";
    private static final int MARKER_BYTES = 86;
    private static final int OUTCOME = 69;

    @Test
    void shouldNeedNoUncleanElectionForARebuiltMarker() throws IOException {
        start(1);
        try (Producer producer = producer("p")) {
            commit(producer, "out", 0, "a");
            abort(producer, "out", 0, "b");
        }
        stop();
        overwrite(1, 1, OUTCOME, new byte[] {0});
        overwrite(1, 3, OUTCOME, new byte[] {1});

        assertEquals(0, Log.salvage(log(1)).lostOffsets());

        client = cluster.start(1).client();
        assertEquals(List.of("a"), read("out", 0));
        assertTrue(cluster.state("out", 0).loss().isNone());
    }

    // The markers at 1 and 5 are gone. The one between them bounds the numbers, and so does the producer snapshot.
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldTakeTheOutcomeFromTheCoordinatorsRecords(boolean commits) throws IOException {
        start(1);
        try (Producer producer = producer("p")) {
            end(producer, commits, "a");
            commit(producer, "out", 0, "b");
            end(producer, commits, "c");
        }
        stop();
        erase(1, 5);

        assertEquals(List.of(), salvage().hiddenTransactions());

        restart();
        assertEquals(commits ? List.of("a", "b", "c") : List.of("b"), readPastLosses(committed()));
    }

    @Test
    void shouldTakeACommitFromAnotherPartitionAndReportTheRest() throws IOException {
        start(1);
        client.close();
        client = Client.connect(cluster.addresses());
        try (Producer producer = producer("p")) {
            producer.beginTransaction();
            send(producer, "out", 0, "debit");
            send(producer, "out", 1, "credit");
            producer.commitTransaction();
            commit(producer, "out", 0, "b");
            abort(producer, "out", 0, "unknown");
            long producerId = client.admin().describeTransaction("p").producerId();
            awaitMarkers();
            cluster.close(1);
            erase(1, 5);
            // As if another broker were the coordinator.
            Path groups = cluster.directory(1)
                    .resolve("__groups-" + GroupsTopic.partitionOf("p"))
                    .resolve(SEGMENT);
            Path away = Files.move(groups, groups.resolveSibling("away"));

            List<SalvageReport.HiddenTransaction> hidden =
                    List.of(new SalvageReport.HiddenTransaction(OUT, producerId, 4, 5, 1));
            assertEquals(hidden, salvage().hiddenTransactions());
            assertEquals(hidden, Log.verify(log(1)).hiddenTransactions());

            Files.move(away, groups);
            cluster.start(1);
            electUnclean();
            // The producer's next marker must not cover the hidden record.
            commit(producer, "out", 0, "c");
        }
        assertEquals(List.of("debit", "b", "c"), readPastLosses(committed()));
        assertEquals(
                List.of("debit", "b", "unknown", "c"),
                readPastLosses(ConsumerConfig.builder().isolationLevel(IsolationLevel.READ_UNCOMMITTED)));
    }

    @Test
    void shouldLeaveAnOpenTransactionOpen() throws IOException {
        start(1);
        client.close();
        client = Client.connect(cluster.addresses());
        try (Producer open = producer("open");
                Producer other = producer("p")) {
            open.beginTransaction();
            send(open, "out", 0, "a");
            commit(other, "out", 0, "b");
            awaitMarkers();
            cluster.close(1);
            erase(2);

            assertEquals(List.of(), salvage().hiddenTransactions());

            cluster.start(1);
            electUnclean();
            open.commitTransaction();
        }
        assertEquals(List.of("a", "b"), readPastLosses(committed()));
    }

    @Test
    void shouldFetchTheMarkerFromAnotherReplica() throws IOException {
        start(3);
        try (Producer producer = producer("p")) {
            commit(producer, "out", 0, "a");
            commit(producer, "out", 0, "b");
        }
        awaitMarkers();
        cluster.awaitSettled("out");
        int leader = cluster.state("out", 0).leader().broker();
        int epoch = cluster.state("out", 0).leaderEpoch();
        overwrite(leader, 1, OUTCOME, new byte[] {0});

        assertEquals(List.of("a", "b"), read("out", 0));
        Cluster.await("a failover", () -> cluster.state("out", 0).leaderEpoch() > epoch);
        cluster.awaitSettled("out");
        assertTrue(cluster.state("out", 0).loss().isNone());
    }

    private static void end(Producer producer, boolean commits, String value) {
        if (commits) {
            commit(producer, "out", 0, value);
        } else {
            abort(producer, "out", 0, value);
        }
    }

    private void stop() {
        awaitMarkers();
        client.close();
        cluster.close(1);
    }

    private void restart() {
        client = cluster.start(1).client();
        electUnclean();
    }

    private void electUnclean() {
        Cluster.await("a leader", () -> {
            client.admin().electUnclean("out");
            return !cluster.state("out", 0).loss().isNone();
        });
    }

    private SalvageReport salvage() {
        SalvageReport preview = Log.verify(log(1));
        SalvageReport report = Log.salvage(log(1));
        assertEquals(preview.problems(), report.problems());
        assertEquals(preview.hiddenTransactions(), report.hiddenTransactions());
        return report;
    }

    private Path log(int broker) {
        return cluster.directory(broker).resolve("out-0");
    }

    private void erase(long... offsets) throws IOException {
        for (int i = offsets.length - 1; i >= 0; i--) {
            overwrite(1, offsets[i], 0, new byte[MARKER_BYTES]);
        }
    }

    /** Each batch has one offset. */
    private void overwrite(int broker, long offset, int at, byte[] bytes) throws IOException {
        try (RandomAccessFile file =
                new RandomAccessFile(log(broker).resolve(SEGMENT).toFile(), "rw")) {
            while (file.readLong() < offset) {
                file.skipBytes(file.readInt());
            }
            file.seek(file.getFilePointer() - Long.BYTES + at);
            file.write(bytes);
        }
    }

    private List<String> readPastLosses(ConsumerConfig.Builder config) {
        awaitMarkers();
        List<String> values = new ArrayList<>();
        try (Consumer consumer = client.consumer(config.build())) {
            consumer.assign(List.of(OUT));
            consumer.seekToBeginning();
            long end = consumer.endOffsets(List.of(OUT)).get(OUT);
            Cluster.await("offset " + end, () -> {
                try {
                    consumer.poll(Duration.ofMillis(5))
                            .forEach(record -> values.add(new String(record.value(), UTF_8)));
                } catch (RecordsLostException e) {
                    consumer.seek(OUT, e.toOffset());
                }
                return consumer.position(OUT) >= end;
            });
        }
        return values;
    }
}
