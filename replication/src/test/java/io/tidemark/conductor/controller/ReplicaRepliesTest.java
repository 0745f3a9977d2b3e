package io.tidemark.conductor.controller;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.conductor.cluster.Records;
import io.tidemark.conductor.cluster.StoredPartition;
import io.tidemark.controller.AdminResult;
import io.tidemark.controller.TopicChange;
import io.tidemark.metadata.image.TopicState;
import io.tidemark.partition.Durability;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.Replica;
import io.tidemark.partition.StateVersion;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** Broker 1 waits for brokers 2 and 3. */
class ReplicaRepliesTest {
    private final ReplicaReplies replies = new ReplicaReplies();
    private final List<Set<Integer>> ends = new ArrayList<>();

    @Test
    void shouldEndWhenEveryReplicaHasReplied() {
        replies.await(replies.listen(change(), 1), 100, ends::add);
        replies.acknowledged(2, List.of(partition(Records.TOPIC)));
        assertEquals(0, replies.tick(50));
        replies.acknowledged(3, List.of(partition(Records.TOPIC)));

        assertEquals(1, replies.tick(50));
        assertEquals(List.of(Set.of()), ends);
        assertFalse(replies.isBusy());
    }

    @Test
    void shouldAdviseToCheckTheAddressOfABrokerThatDoesNotReply() {
        PendingAdminRequests requests = new PendingAdminRequests(1);
        List<AdminResult> results = new ArrayList<>();
        long id = requests.begin(results::add, 0, 100);
        requests.awaitReplicas(id, change());
        requests.reply(id, new AdminResult.Done(Records.TOPIC));
        requests.tick(100);

        String message = ((AdminResult.Unanswered) results.get(0)).message();
        assertTrue(message.contains("advertised.host"), message);
    }

    @Test
    void shouldListBrokersThatTimedOut() {
        replies.await(replies.listen(change(), 1), 100, ends::add);
        replies.acknowledged(2, List.of(partition(Records.TOPIC)));
        assertEquals(0, replies.tick(99));
        assertTrue(replies.isBusy());

        assertEquals(1, replies.tick(100));
        assertEquals(List.of(Set.of(3)), ends);
    }

    // The watch delivers the states, and broker 2 acknowledges them, before the write returns.
    @Test
    void shouldCountAReplyThatCameBeforeTheWriteWasKnownToBeDone() {
        ReplicaReplies.Wait wait = replies.listen(change(), 1);
        replies.acknowledged(2, List.of(partition(Records.TOPIC)));
        assertFalse(replies.isBusy());
        assertEquals(0, replies.tick(200));

        replies.await(wait, 300, ends::add);
        replies.acknowledged(3, List.of(partition(Records.TOPIC)));

        assertEquals(1, replies.tick(250));
        assertEquals(List.of(Set.of()), ends);
    }

    @Test
    void shouldForgetAnAbandonedWait() {
        ReplicaReplies.Wait wait = replies.listen(change(), 1);
        replies.await(wait, 100, ends::add);
        replies.forget(wait);

        assertEquals(0, replies.tick(100));
        assertFalse(replies.isBusy());
        assertEquals(List.of(), ends);
    }

    @Test
    void shouldNotTakeAReplyForAnotherTopicOfTheSameName() {
        TopicState earlier = new TopicState("orders", new UUID(0x4000, 6), 1, 3, 2, Durability.REPLICATED);
        replies.await(replies.listen(change(), 1), 100, ends::add);
        replies.acknowledged(2, List.of(partition(earlier)));
        replies.acknowledged(3, List.of(partition(earlier)));

        replies.tick(100);

        assertEquals(List.of(Set.of(2, 3)), ends);
    }

    private static TopicChange change() {
        return new TopicChange(Records.TOPIC, -1, 0, List.of(Records.state(new Replica(1, 1))));
    }

    private static StoredPartition partition(TopicState topic) {
        return new StoredPartition(
                topic,
                new PartitionId(topic.topicId(), 0),
                Records.state(new Replica(1, 1)),
                new StateVersion(1, 1, 1));
    }
}
