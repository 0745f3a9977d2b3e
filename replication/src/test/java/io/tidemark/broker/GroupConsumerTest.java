package io.tidemark.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.tidemark.client.Client;
import io.tidemark.client.CommitFailedException;
import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerConfig;
import io.tidemark.client.ConsumerRebalanceListener;
import io.tidemark.client.OffsetAndMetadata;
import io.tidemark.client.TidemarkException;
import io.tidemark.log.TopicPartition;
import io.tidemark.wire.ErrorCode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class GroupConsumerTest extends ConsumerFixture {
    private final List<String> events = new ArrayList<>();

    /** The session outlasts the test, so partitions move only because a member leaves. */
    private static ConsumerConfig.Builder config() {
        return ConsumerConfig.builder()
                .groupId("g")
                .sessionTimeout(Duration.ofMinutes(10))
                .heartbeatInterval(Duration.ofMillis(20));
    }

    private Consumer member(ConsumerConfig.Builder config) {
        Consumer consumer = client.consumer(config.build());
        consumer.subscribe("t");
        return consumer;
    }

    private Consumer committingMember(ConsumerConfig.Builder config) {
        Consumer consumer = client.consumer(config.build());
        consumer.subscribe(List.of("t"), new ConsumerRebalanceListener() {
            @Override
            public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
                consumer.commit();
                events.add("revoked " + partitions.size());
            }

            @Override
            public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
                events.add("assigned " + partitions.size());
            }

            @Override
            public void onPartitionsLost(Collection<TopicPartition> partitions) {
                events.add("lost " + partitions.size());
            }
        });
        return consumer;
    }

    @Test
    void shouldHandOverPartitionsAtTheCommittedOffsets() {
        Consumer first = committingMember(config());
        read(first, 20);
        try (Client other = Client.connect(cluster.addresses())) {
            Consumer second = other.consumer(config().build());
            second.subscribe("t");
            Cluster.await("the rebalance", () -> {
                assertEquals(List.of(), first.poll(Duration.ZERO));
                assertEquals(List.of(), second.poll(Duration.ZERO));
                return first.assignment().size() == 1 && second.assignment().size() == 1;
            });
            TopicPartition moved = second.assignment().iterator().next();
            produce(moved, 1);
            assertEquals(List.of(10L), offsets(second.poll(WAIT)));
            assertThrows(CommitFailedException.class, () -> first.commit(Map.of(moved, new OffsetAndMetadata(11))));
        }
        assertEquals(List.of(10L), offsets(first.poll(WAIT)));
        first.close();
        assertEquals(List.of("assigned 2", "revoked 2", "assigned 1", "revoked 1", "assigned 2", "revoked 2"), events);
    }

    @Test
    void shouldCloseAConsumerWhoseClientClosesMeanwhile() {
        Client other = Client.connect(cluster.addresses());
        Consumer consumer = other.consumer(config().build());
        consumer.subscribe(List.of("t"), new ConsumerRebalanceListener() {
            @Override
            public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
                other.close();
                events.add("revoked");
            }

            @Override
            public void onPartitionsAssigned(Collection<TopicPartition> partitions) {}
        });
        read(consumer, 20);

        consumer.close();

        assertEquals(List.of("revoked"), events);
    }

    @Test
    void shouldFenceAMemberThatStopsPolling() {
        Consumer stuck = committingMember(config().maxPollInterval(Duration.ofMillis(500)));
        assertFalse(stuck.poll(WAIT).isEmpty());
        Consumer next = member(config());
        read(next, 20);
        events.clear();
        assertThrows(CommitFailedException.class, stuck::commit);
        assertEquals(Map.of(), next.committed(List.of(P0, P1)));
        pollUntil(() -> events.contains("assigned 1"), stuck, next);
        assertEquals("lost 2", events.get(0));
    }

    @Test
    void shouldCommitInOrderAndResumeWithoutSubscribing() {
        List<CompletableFuture<?>> commits = new ArrayList<>();
        Consumer consumer = client.consumer(config().build());
        consumer.assign("t");
        commits.add(consumer.commitAsync(Map.of(P0, new OffsetAndMetadata(1))));
        commits.add(consumer.commitAsync(Map.of(P1, new OffsetAndMetadata(10, "done"))));
        for (int offset = 500; offset >= 8; offset--) {
            commits.add(consumer.commitAsync(Map.of(P0, new OffsetAndMetadata(offset))));
        }
        consumer.close();
        commits.forEach(CompletableFuture::join);

        Consumer resumed = client.consumer(config().build());
        assertEquals(Map.of(P1, new OffsetAndMetadata(10, "done")), resumed.committed(List.of(P1)));
        resumed.assign("t");
        assertEquals(List.of(8L, 9L), offsets(resumed.poll(WAIT)));
        assertEquals(
                new OffsetAndMetadata(10, cluster.state("t", 0).leaderEpoch(), ""),
                resumed.commitAsync().join().get(P0));
    }

    @Test
    void shouldCommitAutomaticallyOnlyWhatWasDelivered() {
        Duration forever = Duration.ofSeconds(Long.MAX_VALUE);
        try (Consumer consumer = member(config().enableAutoCommit(true)
                .autoCommitInterval(forever)
                .maxPollInterval(forever)
                .maxPollRecords(3))) {
            read(consumer, 3);
        }
        Consumer next = member(config().enableAutoCommit(true).autoCommitInterval(Duration.ofMillis(10)));
        read(next, 17);
        pollUntil(
                () -> next.committed(List.of(P0, P1)).values().stream()
                                .mapToLong(OffsetAndMetadata::offset)
                                .sum()
                        == 20,
                next);
    }

    @Test
    void shouldPickUpNewAndRecreatedTopics() {
        Consumer consumer = client.consumer(config().build());
        consumer.subscribe("t", "u");
        read(consumer, 20);
        consumer.commit();
        consumer.pause(List.of(P1));
        client.admin().createTopic("u", 1, 1);
        pollUntil(() -> consumer.assignment().size() == 3, consumer);
        assertEquals(Set.of(P1), consumer.paused());

        client.admin().deleteTopic("t");
        client.admin().createTopic("t", 1, 1);
        produce(P0, 12);
        assertEquals(0, read(consumer, 12).get(0).offset());
    }

    @Test
    void shouldReplaceAStaticMemberAndAssignPartitionsAddedWhileItWasDown() {
        Consumer first = member(config().groupInstanceId("a"));
        read(first, 20);
        Consumer second = member(config().groupInstanceId("a"));
        read(second, 20);
        assertEquals(
                ErrorCode.FENCED_INSTANCE_ID,
                assertThrows(TidemarkException.class, () -> first.poll(WAIT)).reason());
        second.close();

        client.admin().addPartitionsAllowingReordering("t", 3, List.of());
        Consumer third = member(config().groupInstanceId("a"));
        pollUntil(() -> third.assignment().size() == 3, third);
    }
}
