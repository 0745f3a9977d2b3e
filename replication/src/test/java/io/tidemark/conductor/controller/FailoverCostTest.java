package io.tidemark.conductor.controller;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.conductor.cluster.Records;
import io.tidemark.controller.AdminResult;
import io.tidemark.controller.TopicRequests;
import io.tidemark.metadata.MetadataJson;
import io.tidemark.metadata.MetadataKeys;
import io.tidemark.partition.Durability;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.PartitionState;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Measures the coordination calls of a failover: 1,000 partitions on 5 brokers, R=3. */
class FailoverCostTest {
    private static final int PARTITIONS = 1_000;
    private static final int BROKERS = 5;
    private static final int UNMERGED = 3;
    private static final int MERGED = 64;

    /** Brokers, topics, the controller key, the inboxes and the election. */
    private static final int WATCHES_MAX = 6;

    private static final int ELECTION_CALLS_MAX = 5;

    private final VirtualCluster cluster = new VirtualCluster();
    private final Map<Integer, Integer> leaderships = new TreeMap<>();

    @BeforeEach
    void create() {
        for (int id = 2; id <= BROKERS; id++) {
            Records.register(cluster, Records.broker(id, id));
        }
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    private ControllerNode elect(int id) {
        ControllerNode node = new ControllerNode(cluster, id);
        cluster.await("active controller", node.driver::isActive);
        return node;
    }

    private void createTopic(ControllerNode node) {
        createTopic(node, PARTITIONS);
    }

    private void createTopic(ControllerNode node, int partitions) {
        cluster.await("all brokers", () -> node.view.registrations().size() == BROKERS);
        List<AdminResult> results = node.admin(TopicRequests.create("t", partitions, 3, 2, Durability.REPLICATED));
        cluster.await("created", () -> !results.isEmpty());
        assertTrue(results.get(0) instanceof AdminResult.Done, results.toString());
        cluster.settle();
    }

    private void count(ControllerNode node) {
        leaderships.clear();
        for (PartitionId id : node.view.partitions()) {
            leaderships.merge(node.known(id).leader().broker(), 1, Integer::sum);
        }
    }

    private static int transactions(int states) {
        return UNMERGED + (states - UNMERGED + MERGED - 1) / MERGED;
    }

    private static void assertLed(ControllerNode node, int gone) {
        for (PartitionId id : node.view.partitions()) {
            PartitionState state = node.known(id);
            assertTrue(state.leader().broker() != gone, () -> id + ": " + state);
            assertTrue(state.isr().contains(state.leader()), () -> id + ": " + state);
        }
    }

    // C-08, CO-15: a few concurrent transactions, with no reads or new watches. A conflict costs one read,
    // and fails no other write. CP-16: leaderships spread over the remaining brokers.
    @Test
    void shouldMoveAllLeadershipsInOnePass() {
        ControllerNode node = elect(1);
        createTopic(node);
        count(node);
        int led = leaderships.getOrDefault(3, 0);
        Map<Integer, Integer> before = new TreeMap<>(leaderships);
        assertTrue(led >= PARTITIONS / BROKERS / 2, leaderships.toString());
        int writes = node.counted.writes;
        int reads = node.counted.reads;
        int watches = node.counted.watches;
        node.counted.hold();

        cluster.delete(MetadataKeys.brokerId(3));
        cluster.settle();

        assertEquals(transactions(led), node.counted.held(), "not all at once");
        assertEquals(transactions(led), node.counted.writes - writes);
        assertEquals(0, node.counted.reads - reads);
        assertEquals(0, node.counted.watches - watches);
        assertTrue(watches <= WATCHES_MAX, "watches=" + watches);

        PartitionId contested = node.view.partitions().stream()
                .filter(id -> node.known(id).leader().broker() == 3)
                .skip(MERGED)
                .findFirst()
                .orElseThrow();
        PartitionState state = node.known(contested);
        cluster.put(
                MetadataKeys.partitionState("t", contested),
                new String(MetadataJson.encode(state.withIsr(state.isr(), state.elr())), StandardCharsets.UTF_8));
        node.counted.release();
        cluster.settle();

        assertLed(node, 3);
        assertEquals(transactions(led) + MERGED + 1, node.counted.writes - writes);
        assertTrue(node.counted.reads - reads <= 1, "reads=" + (node.counted.reads - reads));
        count(node);
        List<Integer> gained = leaderships.entrySet().stream()
                .map(entry -> entry.getValue() - before.getOrDefault(entry.getKey(), 0))
                .toList();
        assertEquals(BROKERS - 1, gained.size());
        assertTrue(Collections.max(gained) <= 2 * Collections.min(gained), "gained=" + gained);
    }

    // CO-15: 5,000 partitions at 500 writes per second. No write is repeated, and the controller keeps its term.
    @Test
    @Tag("slow")
    void shouldMoveLeadershipsAsFastAsASlowServiceTakesWrites() {
        ControllerNode node = elect(1);
        createTopic(node, 5_000);
        count(node);
        int led = leaderships.getOrDefault(3, 0);
        int writes = node.counted.writes;
        node.counted.hold();
        cluster.delete(MetadataKeys.brokerId(3));
        cluster.settle();
        long beganNs = cluster.nowNs();

        while (node.counted.held() > 0) {
            cluster.advance(Duration.ofMillis(10));
            node.counted.release(5);
        }
        cluster.settle();

        assertLed(node, 3);
        assertEquals(transactions(led), node.counted.writes - writes);
        long tookMs = (cluster.nowNs() - beganNs) / 1_000_000;
        assertTrue(tookMs <= transactions(led) * 2L + 10, "tookMs=" + tookMs + ", led=" + led);
        assertTrue(node.driver.isActive());
    }

    // CP-13: a controller that starts among 1 000 partitions of which some have dead leaders writes these, and reads
    // all by one listing.
    @Test
    void shouldMoveAllLeadershipsOfADeadBrokerAtTakeOver() {
        ControllerNode first = elect(1);
        createTopic(first);
        count(first);
        int led = leaderships.getOrDefault(3, 0);
        first.kill();
        cluster.delete(MetadataKeys.brokerId(3));

        ControllerNode next = elect(6);
        cluster.settle();

        assertLed(next, 3);
        assertTrue(
                next.counted.writes <= transactions(led) + ELECTION_CALLS_MAX,
                "writes=" + next.counted.writes + ", led=" + led);
        assertTrue(next.counted.reads <= ELECTION_CALLS_MAX, "reads=" + next.counted.reads);
        assertTrue(next.counted.watches <= WATCHES_MAX, "watches=" + next.counted.watches);
    }
}
