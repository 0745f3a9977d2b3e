package io.tidemark.broker;

import static io.tidemark.testing.TestDeadline.DEADLINE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.Admin;
import io.tidemark.client.AppendCondition;
import io.tidemark.client.Client;
import io.tidemark.client.ClientClosedException;
import io.tidemark.client.ConsumedRecord;
import io.tidemark.client.Consumer;
import io.tidemark.client.OffsetMismatchException;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerConfig;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.RecordPosition;
import io.tidemark.client.TidemarkException;
import io.tidemark.client.UnknownTopicException;
import io.tidemark.log.Compression;
import io.tidemark.wire.ErrorCode;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Conditional appends and record deletion, with real brokers. */
class AppendIfTest {
    private static List<ProducerRecord> records(int count) {
        return IntStream.range(0, count)
                .mapToObj(i -> new ProducerRecord("t", new byte[] {(byte) i})
                        .withTimestamp(7)
                        .withHeader("h", new byte[300]))
                .toList();
    }

    private static TidemarkException rejection(CompletableFuture<RecordPosition> append) {
        TidemarkException failure = assertInstanceOf(
                TidemarkException.class,
                assertThrows(CompletionException.class, append::join).getCause());
        assertFalse(failure.outcomeUnknown(), failure::toString);
        return failure;
    }

    @Test
    @Tag("slow")
    void shouldRejectOnlyTheCallWhoseConditionFails(@TempDir Path dir) {
        try (Cluster cluster = new Cluster(dir)) {
            Client client = cluster.start(1).client();
            client.admin().createTopic("t", 1, 1);
            Producer producer = client.producer(ProducerConfig.builder()
                    .compression(Compression.GZIP)
                    .bufferBytes(1 << 17)
                    .build());
            var noPartition = producer.appendIf("t", 9, 0, records(1));
            var noTopic = producer.appendIf("u", 0, 0, List.of(new ProducerRecord("u", null)));
            var otherTopic = client.producer()
                    .appendIf("t", 0, AppendCondition.inLeaderEpoch(0).withTopicId(new UUID(1, 2)), records(1));
            assertEquals(0, producer.appendIf("t", 0, 0, records(3)).join().offset());
            for (long offset : new long[] {0, 1, 4, Long.MAX_VALUE}) {
                assertEquals(
                        3,
                        assertInstanceOf(
                                        OffsetMismatchException.class,
                                        rejection(producer.appendIf("t", 0, offset, records(3))))
                                .endOffset());
            }
            assertEquals(3, producer.send(records(1).get(0)).join().offset());
            assertThrows(IllegalArgumentException.class, () -> producer.appendIf("t", 0, 4, List.of()));
            assertThrows(IllegalArgumentException.class, () -> producer.appendIf("t", 0, -1, records(1)));
            assertThrows(IllegalArgumentException.class, () -> producer.appendIf("u", 0, 4, records(1)));
            assertEquals(
                    ErrorCode.BATCH_TOO_LARGE,
                    rejection(client.producer()
                                    .appendIf("t", 0, 4, List.of(new ProducerRecord("t", new byte[2 << 20]))))
                            .reason());
            for (var unknown : List.of(noPartition, noTopic, otherTopic)) {
                assertInstanceOf(UnknownTopicException.class, rejection(unknown));
            }

            var larger = producer.appendIf("t", 0, 4, records(996));
            producer.flush();
            assertTrue(larger.isDone());
            var queued = IntStream.range(1000, 1500)
                    .mapToObj(offset -> producer.appendIf("t", 0, offset, records(1)))
                    .toList();
            producer.close();
            assertTrue(queued.stream().allMatch(append -> append.isDone() && !append.isCompletedExceptionally()));
            assertThrows(ClientClosedException.class, () -> producer.appendIf("t", 0, 1500, records(1)));
            ConsumedRecord first = first(client);
            assertEquals(7, first.timestamp());
            assertEquals("h", first.headers().get(0).key());
        }
    }

    @Test
    @Tag("slow")
    void shouldKeepRecordsDeletedOnAReplicaThatWasOffline(@TempDir Path dir) {
        try (Cluster cluster = new Cluster(dir)) {
            cluster.startAll(2);
            try (Client client = Client.connect(cluster.addresses())) {
                Admin admin = client.admin();
                admin.createTopic("t", 1, 2, 1);
                cluster.awaitSettled("t");
                Producer producer = client.producer();
                producer.appendIf("t", 0, 0, records(10)).join();
                assertEquals(
                        ErrorCode.OFFSET_OUT_OF_RANGE,
                        assertThrows(TidemarkException.class, () -> admin.deleteRecords("t", 0, 11))
                                .reason());
                assertThrows(UnknownTopicException.class, () -> admin.deleteRecords("t", 1, 0));
                assertEquals(4, admin.deleteRecords("t", 0, 4));
                int leader = cluster.state("t", 0).leader().broker();
                cluster.close(leader);
                assertEquals(4, first(client).offset());

                // The returning replica must restart its log inside a batch.
                producer.appendIf("t", 0, 10, records(10)).join();
                assertEquals(15, admin.deleteRecords("t", 0, 15));
                cluster.start(leader);
                Cluster.await(
                        "a full ISR",
                        () -> admin.describeTopic("t").partitions().get(0).isr().size() == 2);
                assertEquals(15, admin.deleteRecords("t", 0, 15));
                cluster.close(3 - leader);
                assertEquals(15, first(client).offset());

                assertEquals(20, admin.deleteRecords("t", 0, -1));
                assertInstanceOf(OffsetMismatchException.class, rejection(producer.appendIf("t", 0, 10, records(1))));
                cluster.start(3 - leader);
                Cluster.await("a full ISR", () -> cluster.state("t", 0).isr().size() == 2);
                assertEquals(
                        20, producer.appendIf("t", 0, 20, records(1)).join().offset());
            }
        }
    }

    private static ConsumedRecord first(Client client) {
        try (Consumer consumer = client.consumer()) {
            consumer.assign("t");
            consumer.seekToBeginning();
            return consumer.poll(DEADLINE).get(0);
        }
    }
}
