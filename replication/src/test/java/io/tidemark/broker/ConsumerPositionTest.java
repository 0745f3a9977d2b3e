package io.tidemark.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.ConsumedRecord;
import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerConfig;
import io.tidemark.client.OffsetAndMetadata;
import io.tidemark.client.OffsetOutOfRangeException;
import io.tidemark.client.OffsetReset;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerConfig;
import io.tidemark.log.Compression;
import io.tidemark.log.TopicPartition;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Positions and commits cover only records that were delivered or skipped on purpose. */
class ConsumerPositionTest extends ConsumerFixture {
    private static ConsumerConfig.Builder group() {
        return ConsumerConfig.builder().groupId("g").heartbeatInterval(Duration.ofMillis(20));
    }

    private Consumer assigned(ConsumerConfig.Builder config) {
        Consumer consumer = client.consumer(config.build());
        consumer.assign(List.of(P0));
        return consumer;
    }

    private Consumer latestMember(String... topics) {
        Consumer consumer =
                client.consumer(group().autoOffsetReset(OffsetReset.LATEST).build());
        consumer.subscribe(topics);
        return consumer;
    }

    private Map<TopicPartition, OffsetAndMetadata> stored() {
        return client.admin().listConsumerGroupOffsets("g");
    }

    private void recreate() {
        client.admin().deleteTopic("t");
        client.admin().createTopic("t", 2, 1);
        produce(P0, 12);
    }

    private void restartBroker() {
        cluster.close(1);
        cluster.start(1);
    }

    @Test
    void shouldBoundAListByItsDecompressedSize() {
        try (Producer producer = client.producer(
                ProducerConfig.builder().compression(Compression.GZIP).build())) {
            for (int i = 0; i < 100; i++) {
                var unused = producer.send("t", 0, null, new byte[100_000]);
            }
        }
        Consumer consumer = assigned(ConsumerConfig.builder());
        consumer.seek(P0, 10);
        for (int count = 0; count < 100; ) {
            List<ConsumedRecord> records = consumer.poll(WAIT);
            assertTrue(records.size() <= 42, "records=" + records.size());
            assertEquals(10 + count, records.get(0).offset());
            count += records.size();
        }
    }

    @Test
    void shouldLimitThePollsOfAGroupByDefault() {
        ConsumerConfig plain = ConsumerConfig.builder().build();
        assertEquals(Integer.MAX_VALUE, plain.maxPollRecords());
        assertEquals(500, plain.toBuilder().groupId("g").build().maxPollRecords());
        assertEquals(
                Integer.MAX_VALUE,
                group().maxPollRecords(Integer.MAX_VALUE).build().toBuilder()
                        .build()
                        .maxPollRecords());
    }

    @Test
    void shouldRethrowWhatAHandlerThrowsAndCloseWithoutACommit() {
        Consumer consumer = assigned(group().enableAutoCommit(true).autoCommitInterval(Duration.ofHours(1)));
        InternalError failure = new InternalError("from the handler");
        assertSame(
                failure,
                assertThrows(
                        InternalError.class,
                        () -> consumer.poll(WAIT, record -> {
                            if (record.offset() == 4) {
                                throw failure;
                            }
                        })));
        assertEquals(4, consumer.position(P0));
        consumer.commit();
        read(consumer, 6);
        consumer.closeWithoutCommit();
        consumer.close();
        assertEquals(4, stored().get(P0).offset());
    }

    @Test
    void shouldReportARecreationAfterASeekOnce() {
        Consumer consumer = assigned(group());
        read(consumer, 10);
        recreate();
        consumer.seekToBeginning();
        consumer.seek(P0, 6);
        consumer.commit();
        assertThrows(OffsetOutOfRangeException.class, () -> consumer.poll(WAIT));
        assertEquals(Map.of(), stored());
        consumer.seek(P0, 6);
        assertEquals(6, read(consumer, 6).get(0).offset());
    }

    @Test
    void shouldCommitARewindToTheLogStart() {
        client.admin().deleteRecords("t", 0, 3);
        Consumer consumer = assigned(group().enableAutoCommit(true).autoCommitInterval(Duration.ofHours(1)));
        read(consumer, 7);
        consumer.seekToBeginning();
        var rewind = consumer.commitAsync();
        consumer.commit(Map.of(P0, new OffsetAndMetadata(8)));
        assertEquals(3, rewind.join().get(P0).offset());
        assertEquals(8, stored().get(P0).offset());
        consumer.seekToBeginning();
        consumer.close();
        assertEquals(3, stored().get(P0).offset());
    }

    @Test
    void shouldGivePositionsAndCommitsTheEpochOfThePreviousRecord() {
        for (int i = 0; i < 2; i++) {
            restartBroker();
            produce(P0, 10);
        }
        restartBroker();
        Consumer reader = assigned(group());
        List<ConsumedRecord> records = read(reader, 30);
        assertEquals(
                3, records.stream().map(ConsumedRecord::leaderEpoch).distinct().count());
        for (int offset : new int[] {1, 10, 11, 20, 30}) {
            OffsetAndMetadata expected =
                    new OffsetAndMetadata(offset, records.get(offset - 1).leaderEpoch(), "");
            reader.commit(Map.of(P0, new OffsetAndMetadata(offset)));
            assertEquals(expected, stored().get(P0));
            client.admin().alterConsumerGroupOffsets("g", Map.of(P0, new OffsetAndMetadata(offset)));
            assertEquals(expected, stored().get(P0));
            reader.seek(P0, offset);
            assertEquals(expected, reader.positionWithEpoch(P0));
        }
        Consumer other = assigned(ConsumerConfig.builder().maxPollRecords(1));
        read(other, 1);
        // Past the end of the only epoch that it has seen, which is not a loss.
        other.seek(P0, 25);
        assertEquals(25, read(other, 1).get(0).offset());
        other.seekToEnd();
        assertEquals(reader.positionWithEpoch(P0), other.positionWithEpoch(P0));
    }

    @Test
    void shouldStartANewLatestGroupAtTheEndAndSkipNothingAfterThat() {
        TopicPartition added = new TopicPartition("t", 2);
        TopicPartition created = new TopicPartition("u", 0);
        try (Consumer first = latestMember("t", "u");
                Consumer second = latestMember("t", "u")) {
            Cluster.await("the rebalance", () -> {
                assertEquals(List.of(), first.poll(Duration.ZERO));
                assertEquals(List.of(), second.poll(Duration.ZERO));
                return first.assignment().size() == 1 && second.assignment().size() == 1;
            });
        }
        produce(P1, 1);
        client.admin().addPartitionsAllowingReordering("t", 3, List.of());
        produce(added, 2);
        client.admin().createTopic("u", 1, 1);
        produce(created, 4);
        client.admin().createTopic("old", 1, 1);
        produce(new TopicPartition("old", 0), 8);

        Consumer restarted = latestMember("t", "u", "old");
        read(restarted, 7);
        assertEquals(8, restarted.position("old", 0));
    }

    @Test
    void shouldReadLaterPartitionsOfAnAssignedTopicFromTheirStart() {
        Consumer consumer = client.consumer(
                ConsumerConfig.builder().autoOffsetReset(OffsetReset.LATEST).build());
        consumer.assign("t");
        assertEquals(10, consumer.position(P0));
        assertEquals(10, consumer.position(P1));
        recreate();
        read(consumer, 12);
        client.admin().addPartitionsAllowingReordering("t", 3, List.of());
        produce(new TopicPartition("t", 2), 2);
        read(consumer, 2);
    }

    @Test
    void shouldReadAnAddedPartitionWithoutAResetPolicy() {
        client.admin()
                .alterConsumerGroupOffsets("g", Map.of(P0, new OffsetAndMetadata(9), P1, new OffsetAndMetadata(10)));
        Consumer consumer =
                client.consumer(group().autoOffsetReset(OffsetReset.NONE).build());
        consumer.subscribe("t");
        read(consumer, 1);
        consumer.commit();
        client.admin().addPartitionsAllowingReordering("t", 3, List.of());
        produce(new TopicPartition("t", 2), 2);
        read(consumer, 2);
    }
}
