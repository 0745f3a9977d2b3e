package io.tidemark.controller;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.metadata.image.BrokerRegistration;
import io.tidemark.metadata.image.ClusterImage;
import io.tidemark.metadata.image.TopicState;
import io.tidemark.metadata.image.VersionedState;
import io.tidemark.partition.Durability;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.PartitionState;
import io.tidemark.partition.Replica;
import io.tidemark.partition.StateVersion;
import io.tidemark.wire.GroupsTopic;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** How the controller adapts the groups topic, whose own min ISR is 1, to fsynced topics on five brokers. */
class GroupsReplicationTest {
    private static final String RETRIES = "t.g.tidemark-retry";
    private static final StateVersion VERSION = new StateVersion(1, 1, 1);
    private static final Map<Integer, BrokerRegistration> BROKERS = Fixtures.brokers(IntStream.rangeClosed(1, 5)
            .mapToObj(id -> Fixtures.broker(id, 1, 1))
            .toArray(BrokerRegistration[]::new));

    private final RecordedControl out = new RecordedControl();
    private ControllerCore core = newCore();
    private TopicState groups = GroupsTopicPolicy.topic(name -> false, 1, 1);
    private long requestId;
    private long nowNs;

    private ControllerCore newCore() {
        return new ControllerCore(7, new ControllerSettings(false, 10, 1, 1), new Random(1), out, true);
    }

    @BeforeEach
    void start() {
        core.start(ClusterImage.empty("c").toBuilder().brokers(BROKERS).build());
    }

    @Test
    void shouldRaiseTheMinIsrOnlyWhileAFsyncedTopicExists() {
        done(new CreateGroupsTopic(1));
        done(TopicRequests.create("plain", 1, 5, 4, Durability.REPLICATED));
        assertGroups(3, 1);
        done(TopicRequests.create("t", 1, 3, 2, Durability.FSYNCED));
        assertGroups(3, 2);
        done(new DeleteTopic("t", Optional.empty()));
        assertGroups(3, 1);
    }

    @Test
    void shouldNotRaiseTheMinIsrForARetryTopic() {
        done(new CreateGroupsTopic(1));
        done(TopicRequests.create(RETRIES, 1, 3, 2, Durability.FSYNCED));
        assertGroups(3, 1);
    }

    @Test
    void shouldCreateTheGroupsTopicWithTheRaisedMinIsr() {
        done(TopicRequests.create("t", 1, 3, 2, Durability.FSYNCED));
        done(new CreateGroupsTopic(1));
        assertGroups(3, 2);
    }

    @Test
    void shouldChangeBeforeTheFirstFsyncedTopicIsStored() {
        done(new CreateGroupsTopic(1));
        core.admin(++requestId, TopicRequests.create("t", 1, 3, 1, Durability.FSYNCED));
        out.creations.clear();
        settle();
        assertGroups(3, 1);
        core.onTopicNotStored(requestId, Optional.of("the store is full"));
        settle();
        assertGroups(3, 1);
    }

    @Test
    void shouldKeepWhatAnOperatorHasSet() {
        done(new CreateGroupsTopic(1));
        done(TopicRequests.create("t", 1, 3, 2, Durability.FSYNCED));
        done(TopicRequests.alter(GroupsTopic.NAME, Map.of("min.isr", "3")));
        done(TopicRequests.alter("t", Map.of("durability", "replicated")));
        assertGroups(3, 3);
    }

    @Test
    void shouldFollowTheReplicasAndAtMostAMajorityAsMinIsr() {
        done(new CreateGroupsTopic(1));
        ask(reassign(GroupsTopic.NAME, 1));
        assertGroups(1, 1);
        done(TopicRequests.create("t", 1, 3, 3, Durability.FSYNCED));
        assertGroups(3, 2);
        ask(reassign("t", 1, 2, 3, 4, 5));
        assertGroups(5, 3);
    }

    @Test
    void shouldRejectWhatWouldWeakenCommits() {
        done(new CreateGroupsTopic(1));
        done(TopicRequests.create("t", 1, 3, 2, Durability.FSYNCED));
        for (ControllerRequest request : List.of(
                TopicRequests.alter(GroupsTopic.NAME, Map.of("min.isr", "1")), reassign(GroupsTopic.NAME, 1, 2))) {
            String result =
                    assertInstanceOf(AdminResult.Rejected.class, ask(request)).toString();
            assertTrue(result.contains("min.isr=2, replicas=3; change the fsynced topics first"), result);
        }
        ask(reassign("t", 1, 2));
        ask(reassign(GroupsTopic.NAME, 1, 2));
        assertGroups(2, 2);
    }

    @Test
    void shouldFsyncTheGroupsAndRetriesThatAnOlderControllerLeft() {
        groups = groups.with(1, Durability.REPLICATED, groups.config());
        TopicState plain = new TopicState("t", new UUID(1, 1), 1, 3, 2, Durability.REPLICATED);
        TopicState retries = new TopicState(RETRIES, new UUID(1, 2), 1, 3, 2, Durability.REPLICATED);
        List<Integer> replicas = List.of(1, 2, 3);
        List<Replica> isr = replicas.stream().map(id -> new Replica(id, 1)).toList();
        ClusterImage.Builder image = ClusterImage.empty("c").toBuilder().brokers(BROKERS);
        for (TopicState topic : List.of(groups, plain, retries)) {
            image.topic(topic);
            PartitionState state = PartitionState.initial(replicas, isr, topic.minIsr(), topic.durability(), 1);
            for (int i = 0; i < topic.partitions(); i++) {
                image.partition(new PartitionId(topic.topicId(), i), new VersionedState(state, VERSION));
            }
        }
        core = newCore();
        core.start(image.build());
        settle();

        assertGroups(Durability.FSYNCING, 3, 1);
        assertEquals(Durability.FSYNCING, stateOf(retries, 0).durability());
        assertEquals(Durability.REPLICATED, stateOf(plain, 0).durability());
    }

    @Test
    void shouldNeverLetGroupsOrRetriesBeReplicated() {
        done(new CreateGroupsTopic(1));
        // As a listener of release 0.9 asks for it.
        AdminResult created = ask(TopicRequests.create(RETRIES, 1, 3, 1, Durability.REPLICATED));
        TopicState retries = assertInstanceOf(AdminResult.Done.class, created).topic();
        assertEquals(Durability.FSYNCED, stateOf(retries, 0).durability());

        for (String topic : List.of(GroupsTopic.NAME, RETRIES)) {
            AdminResult result = ask(TopicRequests.alter(topic, Map.of("durability", "replicated")));
            String message =
                    assertInstanceOf(AdminResult.Rejected.class, result).message();
            assertTrue(message.contains("always fsynced: topic=" + topic), message);
        }
    }

    private static PartitionChanges reassign(String topic, Integer... brokers) {
        return new PartitionChanges(
                PartitionChanges.Kind.REASSIGN,
                IntStream.range(0, topic.equals("t") ? 1 : GroupsTopic.PARTITIONS)
                        .mapToObj(i -> new PartitionChanges.Target(topic, i, List.of(brokers)))
                        .toList());
    }

    private PartitionState stateOf(TopicState topic, int partition) {
        return core.partition(new PartitionId(topic.topicId(), partition))
                .orElseThrow()
                .state();
    }

    private void assertGroups(int replicas, int minIsr) {
        assertGroups(Durability.FSYNCED, replicas, minIsr);
    }

    private void assertGroups(Durability durability, int replicas, int minIsr) {
        for (int i = 0; i < GroupsTopic.PARTITIONS; i++) {
            PartitionState state = stateOf(groups, i);
            assertEquals(
                    List.of(durability, replicas, minIsr),
                    List.of(state.durability(), state.assignment().size(), state.minIsr()));
        }
    }

    private void done(ControllerRequest request) {
        assertInstanceOf(AdminResult.Done.class, ask(request));
    }

    private AdminResult ask(ControllerRequest request) {
        core.admin(++requestId, request);
        settle();
        return out.reply(requestId);
    }

    /** Completes the controller's writes, and lets added replicas catch up at once. */
    private void settle() {
        while (core.tick(nowNs += 100_000_000) > 0
                || out.writes.size() + out.creations.size() + out.deletions.size() > 0) {
            List.copyOf(out.deletions.keySet()).forEach(core::onTopicDeleted);
            out.deletions.clear();
            while (!out.creations.isEmpty()) {
                RecordedControl.Creation change = out.creations.remove(0);
                groups = change.topic().isInternal() ? change.topic() : groups;
                core.onTopicStored(change.requestId(), change.stored(VERSION));
            }
            while (!out.writes.isEmpty()) {
                RecordedControl.Write write = out.writes.remove(0);
                PartitionState state = write.state();
                List<Replica> isr = new ArrayList<>(state.isr());
                state.adding().stream()
                        .filter(broker -> state.isrIncarnation(broker) < 0)
                        .forEach(broker -> isr.add(new Replica(broker, 1)));
                core.onWriteCommitted(write.id(), state, VERSION);
                if (isr.size() > state.isr().size()) {
                    core.onPartitionState(write.id(), state.withIsr(isr, List.of()), VERSION);
                }
            }
        }
    }
}
