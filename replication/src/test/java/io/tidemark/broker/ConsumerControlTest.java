package io.tidemark.broker;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.tidemark.client.Client;
import io.tidemark.client.ClientClosedException;
import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerConfig;
import io.tidemark.client.OffsetAndMetadata;
import io.tidemark.client.OffsetAndTimestamp;
import io.tidemark.client.OffsetOutOfRangeException;
import io.tidemark.client.OffsetReset;
import io.tidemark.client.TidemarkException;
import io.tidemark.client.UnknownTopicException;
import io.tidemark.client.WakeupException;
import io.tidemark.log.TopicPartition;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class ConsumerControlTest extends ConsumerFixture {
    private Consumer assigned(ConsumerConfig.Builder config, TopicPartition... partitions) {
        Consumer consumer = client.consumer(config.build());
        consumer.assign(List.of(partitions));
        return consumer;
    }

    @Test
    void shouldReadSeveralTopicsWithinTheRecordLimit() {
        TopicPartition other = new TopicPartition("u", 0);
        client.admin().createTopic("u", 1, 1);
        produce(other, 2);
        Consumer consumer = assigned(ConsumerConfig.builder().maxPollRecords(3), P0, other);
        consumer.pause(List.of(other));
        assertEquals(List.of(0L, 1L, 2L), offsets(consumer.poll(WAIT)));
        assertEquals(List.of(3L, 4L, 5L), offsets(consumer.poll(WAIT)));
        consumer.pause(List.of(P0));
        consumer.resume(List.of(other));
        assertEquals(Set.of(P0), consumer.paused());
        assertEquals("u", read(consumer, 2).get(0).topic());
        consumer.resume(List.of(P0));
        assertEquals(List.of(6L, 7L, 8L), offsets(consumer.poll(WAIT)));
        consumer.assign(List.of());
        assertEquals(List.of(), consumer.poll(Duration.ZERO));
    }

    @Test
    void shouldApplyCallsFromTheHandlerAtOnce() {
        // A seek must not wait for the read that is parked at the end of the log.
        Consumer consumer = assigned(ConsumerConfig.builder().fetchMaxWait(Duration.ofMinutes(1)), P0);
        assertEquals(1, consumer.poll(WAIT, record -> consumer.seek(P0, 4)));
        assertEquals(4, consumer.position(P0));
        assertEquals(1, consumer.poll(Duration.ofSeconds(45), record -> consumer.pause(List.of(P0))));
        consumer.resume(List.of(P0));
        assertEquals(1, consumer.poll(WAIT, record -> consumer.wakeup()));
        assertThrows(WakeupException.class, () -> consumer.poll(WAIT));
        assertThrows(IllegalStateException.class, () -> consumer.poll(WAIT, record -> consumer.poll(WAIT)));
        assertEquals(6, consumer.position(P0));
        assertEquals(1, consumer.poll(WAIT, record -> consumer.close()));
        assertThrows(ClientClosedException.class, () -> consumer.poll(WAIT));
    }

    @Test
    void shouldLookUpOffsets() {
        Consumer consumer = assigned(ConsumerConfig.builder(), P0);
        assertEquals(Map.of(P0, 0L, P1, 0L), consumer.beginningOffsets(List.of(P0, P1)));
        assertEquals(Map.of(P1, 10L), consumer.endOffsets(List.of(P1)));
        assertEquals(
                Map.of(P1, new OffsetAndTimestamp(4, FIRST_MS + 4000)),
                consumer.offsetsForTimes(Map.of(P0, Long.MAX_VALUE, P1, FIRST_MS + 3001)));
        consumer.seekToTime(Instant.ofEpochMilli(FIRST_MS + 8000));
        assertEquals(List.of(8L, 9L), offsets(consumer.poll(WAIT)));
        consumer.seekToTime(Instant.MIN);
        assertEquals(0, consumer.position(P0));
        consumer.seekToTime(Instant.MAX);
        assertEquals(10, consumer.position(P0));
    }

    @Test
    void shouldFollowTheResetPolicy() {
        Consumer earliest = assigned(ConsumerConfig.builder().autoOffsetReset(OffsetReset.EARLIEST), P0);
        earliest.seek(P0, Long.MAX_VALUE);
        assertEquals(0, read(earliest, 10).get(0).offset());

        Consumer latest = assigned(ConsumerConfig.builder().autoOffsetReset(OffsetReset.LATEST), P0);
        assertEquals(10, latest.position(P0));
        latest.seek(P0, 99);
        pollUntil(() -> latest.position(P0) == 10, latest);

        Consumer none = assigned(ConsumerConfig.builder().autoOffsetReset(OffsetReset.NONE), P0);
        assertThrows(OffsetOutOfRangeException.class, () -> none.position(P0));
        assertThrows(OffsetOutOfRangeException.class, () -> none.poll(WAIT));
        assertThrows(OffsetOutOfRangeException.class, () -> none.poll(Duration.ZERO));
        none.seek(P0, 9);
        assertEquals(List.of(9L), offsets(none.poll(WAIT)));
    }

    @Test
    @SuppressWarnings("NullAway")
    void shouldFailOnlyTheCallWithABadArgument() {
        Consumer consumer = assigned(ConsumerConfig.builder().groupId("g"), P0);
        assertThrows(NullPointerException.class, () -> consumer.assign((String) null));
        assertThrows(NullPointerException.class, () -> consumer.poll(WAIT, null));
        assertThrows(NullPointerException.class, () -> consumer.commit(Collections.singletonMap(P0, null)));
        assertThrows(NullPointerException.class, () -> client.consumer(null));
        assertThrows(UnknownTopicException.class, () -> consumer.assign("x".repeat(70_000)));
        assertThrows(IllegalArgumentException.class, () -> consumer.assign("t", -1, 0));
        assertThrows(IllegalArgumentException.class, () -> consumer.subscribe("a b"));
        assertThrows(IllegalStateException.class, () -> consumer.subscribe("t"));
        assertThrows(IllegalStateException.class, () -> consumer.pause(List.of(P0, P1)));
        assertThrows(IllegalStateException.class, () -> client.consumer().commit());
        assertThrows(
                TidemarkException.class,
                () -> consumer.commit(Map.of(P0, new OffsetAndMetadata(1, "x".repeat(70_000)))));
        assertEquals(10, consumer.poll(Duration.ofSeconds(Long.MAX_VALUE)).size());
        assertEquals(List.of(), consumer.poll(Duration.ofSeconds(Long.MIN_VALUE)));
    }

    @Test
    @Tag("slow")
    void shouldDeliverTheLargestRecordWithTheSmallestFetch() {
        int size = (15 << 20) - 100;
        cluster.close(1);
        Broker broker = cluster.start(1, config -> config.segmentBytes(32 << 20).batchBytesMax(15 << 20));
        try (Client remote = Client.connect(broker.address())) {
            remote.producer().send("t", 0, null, new byte[size]).join();
            for (Client reader : List.of(remote, broker.client())) {
                Consumer consumer = reader.consumer(
                        ConsumerConfig.builder().fetchMaxBytes(1024).build());
                consumer.assign("t", 0);
                assertArrayEquals(new byte[size], read(consumer, 11).get(10).value());
            }
        }
    }
}
