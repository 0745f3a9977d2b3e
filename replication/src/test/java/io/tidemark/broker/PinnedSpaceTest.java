package io.tidemark.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.client.Client;
import io.tidemark.client.NewTopic;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerConfig;
import io.tidemark.testing.Sampled;
import io.tidemark.wire.ErrorCode;
import java.io.File;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Open transactions on brokers that are short of space, on real logs. */
@Tag("slow")
class PinnedSpaceTest extends TransactionCase {
    private static final int LIMIT = 8 << 20;
    private static final byte[] KEY = {1};
    private static final String ORDER = "o".repeat(50_000);

    @ParameterizedTest
    @CsvSource({"delete, 1", "compact, 1", "delete, 3"})
    @Sampled
    void shouldAbortAPinningTransactionBeforeAnotherTopicLosesARecord(String policy, int brokers) {
        for (int id = 1; id <= brokers; id++) {
            cluster.start(
                    id,
                    settings ->
                            settings.dataBytesMax(LIMIT).segmentBytes(256 << 10).batchBytesMax(64 << 10));
        }
        cluster.awaitBrokersKnown();
        client = Client.connect(cluster.addresses());
        client.admin().createTopic("orders", 1, brokers);
        client.admin()
                .createTopic(NewTopic.builder("events")
                        .partitions(1)
                        .setting("cleanup.policy", policy)
                        .setting("retention.bytes", Integer.toString(LIMIT / 8))
                        .build());
        List<String> orders = Collections.nCopies(20, ORDER);

        try (Producer hung = longLived();
                Producer others = client.producer(ProducerConfig.builder().build())) {
            send(others, "orders", 0, orders.toArray(String[]::new));
            hung.beginTransaction();
            hung.send("events", 0, KEY, KEY).join();
            // The broker slows this producer down, so the test needs no pause for maintenance to keep up.
            while (client.admin().describeTransaction("hung").state().equals("Ongoing")) {
                others.send("events", 0, KEY, new byte[50_000]).join();
            }

            assertEquals(ErrorCode.TRANSACTION_ABORTED, reasonOf(hung::commitTransaction));
            Cluster.await(
                    "the size limit", () -> IntStream.rangeClosed(1, brokers).allMatch(id -> logBytes(id) <= LIMIT));
            hung.abortTransaction();
            commit(hung, "orders", 0, "after");
        }
        assertEquals(orders.size() + 1, read("orders", 0).size());
    }

    @Test
    void shouldCommitAndAbortOnAFullDisk() {
        start(1);
        client.close();
        client = Client.connect(cluster.addresses());
        try (Producer committing = producer("committing");
                Producer aborting = producer("aborting")) {
            committing.beginTransaction();
            send(committing, "out", 0, "kept");
            aborting.beginTransaction();
            send(aborting, "out", 0, "dropped");
            cluster.close(1);
            // A closed log has no preallocated space, so every later append needs the reserve.
            cluster.start(1, settings -> settings.reserveBytes(Long.MAX_VALUE / 4));

            aborting.abortTransaction();
            committing.commitTransaction();
        }
        Cluster.await("the markers", () -> read(committed().build(), "out", 0).equals(List.of("kept")));
    }

    private Producer longLived() {
        return client.producer(ProducerConfig.builder()
                .transactionalId("hung")
                .transactionTimeout(Duration.ofHours(1))
                .build());
    }

    private long logBytes(int broker) {
        return Stream.of("orders-0", "events-0")
                .map(name -> cluster.directory(broker).resolve(name).toFile())
                .flatMap(log -> Stream.of(log.listFiles((parent, name) -> name.endsWith(".log"))))
                .mapToLong(File::length)
                .sum();
    }
}
