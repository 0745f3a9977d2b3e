package io.tidemark.broker;

import static io.tidemark.testing.TestDeadline.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerConfig;
import io.tidemark.client.NewTopic;
import io.tidemark.client.OffsetAndMetadata;
import io.tidemark.client.TidemarkException;
import io.tidemark.log.TopicPartition;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** More partitions move keys, so they are added only where that neither splits a key nor reorders its records. */
class AddedPartitionsTest extends ListenerCase {
    @ParameterizedTest
    @ValueSource(strings = {"compact", "compact,delete"})
    void shouldEnlargeACompactedTopicOnlyWhileItIsEmpty(String policy) {
        client.admin()
                .createTopic(NewTopic.builder("users")
                        .partitions(2)
                        .setting("cleanup.policy", policy)
                        .build());
        client.admin().addPartitions("users", 3);
        producer.send("users", 2, new byte[] {1}, new byte[] {2}).join();

        assertRejected("create a larger topic", () -> client.admin().addPartitions("users", 4));
        assertRejected(
                "tidemark consume users --json --timeout 10 | tidemark produce NEW --json",
                () -> client.admin().addPartitions("users", 4));
        assertRejected("topic=users", () -> client.admin().addPartitionsAllowingReordering("users", 4, List.of()));
        assertEquals(3, partitionsOf("users"));
    }

    @Test
    void shouldNeedConsentWhileAGroupHasUnreadRecords() {
        send(0, "a", "b", "c");
        commit("g", "in", 1);

        assertRejected("group=g, unread=2", () -> client.admin().addPartitions("in", 3));
        assertEquals(2, partitionsOf("in"));
        client.admin().addPartitionsAllowingReordering("in", 3, List.of());
        assertEquals(3, partitionsOf("in"));
    }

    @Test
    void shouldNeedConsentWhileAMemberHasCommittedNothing() {
        send(1, "a");
        try (Consumer member =
                client.consumer(ConsumerConfig.builder().groupId("g").build())) {
            member.subscribe("in");
            await("the record", () -> !member.poll(Duration.ofMillis(5)).isEmpty());
            assertRejected("group=g, unread=1", () -> client.admin().addPartitions("in", 3));

            member.commit();
            client.admin().addPartitions("in", 3);
        }
        assertEquals(3, partitionsOf("in"));
    }

    @Test
    void shouldIgnoreWhatGroupsHaveNotReadInOtherTopics() {
        send(0, "a");
        producer.send("out", 0, null, new byte[1]).join();
        commit("other", "out", 0);
        client.admin().addPartitions("in", 3);

        commit("other", "in", 1);
        client.admin().addPartitions("in", 4);
        assertEquals(4, partitionsOf("in"));
    }

    private void commit(String group, String topic, long offset) {
        client.admin()
                .alterConsumerGroupOffsets(group, Map.of(new TopicPartition(topic, 0), new OffsetAndMetadata(offset)));
    }

    private int partitionsOf(String topic) {
        return client.admin().describeTopic(topic).partitions().size();
    }

    private static void assertRejected(String text, Executable change) {
        String message = assertThrows(TidemarkException.class, change).getMessage();
        assertTrue(message.contains(text), message);
    }
}
