package io.tidemark.client.internal.admin;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.BrokerDescription;
import io.tidemark.client.NewTopic;
import io.tidemark.client.PartitionDescription;
import io.tidemark.client.PartitionMove;
import io.tidemark.client.TopicDescription;
import java.util.ArrayList;
import java.util.Collections;
import java.util.IntSummaryStatistics;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.function.IntFunction;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class ReassignmentPlanTest {
    private static final long SEED = Long.getLong("seed", 1);

    /** Makes the evenness of the loads count before the number of copies. */
    private static final long EVENNESS = 1000;

    @Test
    @Tag("slow")
    void shouldMatchAnExhaustiveSearch() {
        System.out.println("ReassignmentPlanTest: replay with -Dseed=" + SEED);
        Random random = new Random(SEED);
        for (int run = 0; run < Integer.getInteger("runs", 300); run++) {
            int rackCount = random.nextInt(4);
            List<BrokerDescription> brokers =
                    brokers(3 + random.nextInt(3), id -> rackCount == 0 ? "" : "r" + random.nextInt(rackCount));
            List<List<Integer>> before = new ArrayList<>();
            for (int i = random.nextInt(5); i >= 0; i--) {
                // The last id is that of a broker to remove.
                List<Integer> ids = new ArrayList<>(ids(Math.max(3, random.nextInt(brokers.size() + 2))));
                Collections.shuffle(ids, random);
                before.add(ids.subList(0, 1 + random.nextInt(3)));
            }
            String where = "run=" + run + ", before=" + before + ", brokers=" + brokers;
            List<TopicDescription> topics = List.of(topic("t", before));
            List<List<Integer>> after = applied("t", before, ReassignmentPlan.rebalance(topics, brokers, Set.of()));
            assertOptimal(before, after, brokers, false, where);
            assertEquals(List.of(), ReassignmentPlan.rebalance(List.of(topic("t", after)), brokers, Set.of()), where);
            List<List<List<Integer>>> leaders = after.stream()
                    .map(replicas -> replicas.stream().map(List::of).toList())
                    .toList();
            assertEquals(search(leaders, new ArrayList<>(), after), score(leadersOf(after), after), where);

            Set<Integer> gone = Set.of(brokers.size());
            after = applied("t", before, ReassignmentPlan.drain(topics, brokers, Set.of(), gone, gone));
            assertOptimal(before, after, brokers, true, where);
        }
    }

    @Test
    @Tag("slow")
    @Tag("long")
    void shouldGiveNewBrokersTheirShareOfEachOfManyTopics() {
        List<List<Integer>> before = roundRobin(1000, 6);
        List<TopicDescription> topics =
                ids(10).stream().map(i -> topic("t" + i, before)).toList();
        List<PartitionMove> moves = ReassignmentPlan.rebalance(topics, brokers(12, id -> "r" + id % 3), Set.of());
        List<List<Integer>> all = new ArrayList<>();
        long copies = 0;
        for (TopicDescription topic : topics) {
            List<List<Integer>> after = applied(topic.name(), before, moves);
            assertTrue(range(after, 12) <= 4, topic.name() + ": " + range(after, 12));
            assertTrue(range(leadersOf(after), 12) <= 4, topic.name() + ": " + range(leadersOf(after), 12));
            copies += copies(after, before);
            all.addAll(after);
        }
        assertEquals(List.of(15_000L, 0, 1), List.of(copies, range(all, 12), range(leadersOf(all), 12)));
    }

    @Test
    void shouldCopyOnlyTheReplicasOfABrokerThatIsLeftOut() {
        List<List<Integer>> before = roundRobin(48, 8);
        List<PartitionMove> moves = ReassignmentPlan.moves(List.of(topic("t", before)), brokers(8, id -> ""), ids(7));
        List<List<Integer>> after = applied("t", before, moves);
        assertEquals(List.of(18, 18L, 1), List.of(moves.size(), copies(after, before), range(after, 7)));
        assertThrows(
                IllegalArgumentException.class,
                () -> ReassignmentPlan.moves(List.of(topic("t", before)), brokers(8, id -> ""), List.of(1, 2, 2)));
    }

    @Test
    void shouldKeepReplicasThatAreInSyncWhenLoweringTheFactor() {
        TopicDescription topic = new TopicDescription(
                "t",
                new UUID(0, 1),
                List.of(partition(0, List.of(0, 1, 2), List.of(2), List.of(), List.of())),
                Map.of(),
                false);
        assertEquals(
                List.of(new PartitionMove("t", 0, List.of(2))),
                ReassignmentPlan.resize(topic, 1, List.of(topic), brokers(3, id -> ""), Set.of(), Set.of()));
    }

    @Test
    void shouldReplaceATargetThatIsDownOrDrained() {
        List<TopicDescription> topics = List.of(new TopicDescription(
                "t",
                new UUID(0, 1),
                List.of(partition(0, List.of(0, 7), List.of(0, 7), List.of(8), List.of(7))),
                Map.of(),
                false));
        List<PartitionMove> expected = List.of(new PartitionMove("t", 0, List.of(0, 1)));
        assertEquals(expected, ReassignmentPlan.drain(topics, brokers(2, id -> ""), Set.of(), Set.of(7), Set.of(7)));
        assertEquals(expected, ReassignmentPlan.drain(topics, brokers(2, id -> ""), Set.of(), Set.of(8), Set.of(7, 8)));
    }

    @Test
    void shouldKeepTheReplicasOfAClosedBrokerAndAddOnlyThoseThatHaveNoOtherPlace() {
        List<TopicDescription> topics = List.of(topic("t", List.of(List.of(0, 1), List.of(0, 7), List.of(0, 7))));
        Set<Integer> gone = Set.of(7);
        assertEquals(
                List.of(Set.of(0, 1), Set.of(0, 1)),
                targets(ReassignmentPlan.drain(topics, brokers(3, id -> ""), Set.of(2), gone, gone)));
        assertEquals(
                List.of(Set.of(0, 1), Set.of(0, 1)),
                targets(ReassignmentPlan.drain(topics, brokers(2, id -> ""), Set.of(1), gone, gone)));
        assertEquals(
                List.of(Set.of(0, 2), Set.of(0, 2)),
                targets(ReassignmentPlan.drain(topics, brokers(3, id -> "r" + id / 2), Set.of(2), gone, gone)));

        List<TopicDescription> even = List.of(topic("t", List.of(List.of(0), List.of(0), List.of(1), List.of(1))));
        assertEquals(List.of(), ReassignmentPlan.rebalance(even, brokers(3, id -> ""), Set.of(1, 2)));
    }

    private static List<Set<Integer>> targets(List<PartitionMove> moves) {
        return moves.stream().map(move -> Set.copyOf(move.replicas())).toList();
    }

    @Test
    void shouldNotEndTheGrowthOfAPartitionEarly() {
        TopicDescription topic = topic("t", List.of(List.of(0), List.of(0)));
        List<PartitionMove> moves = ReassignmentPlan.rebalance(
                List.of(new TopicDescription("t", topic.topicId(), topic.partitions(), Map.of(), true)),
                brokers(4, id -> ""),
                Set.of());
        assertEquals(
                List.of(3, 3),
                moves.stream().map(move -> move.replicas().size()).toList());
    }

    private static void assertOptimal(
            List<List<Integer>> before,
            List<List<Integer>> after,
            List<BrokerDescription> brokers,
            boolean keepsReplicas,
            String where) {
        List<List<List<Integer>>> options = new ArrayList<>();
        for (int i = 0; i < before.size(); i++) {
            List<Integer> old = before.get(i);
            List<Integer> kept = old.stream()
                    .filter(id -> keepsReplicas && id < brokers.size())
                    .toList();
            options.add(withMostRacks(brokers, ids -> ids.size() == old.size() && ids.containsAll(kept)));
            assertTrue(options.get(i).contains(after.get(i).stream().sorted().toList()), where + ", after=" + after);
        }
        assertEquals(search(options, new ArrayList<>(), before), score(after, before), where + ", after=" + after);
    }

    private static List<List<Integer>> withMostRacks(List<BrokerDescription> brokers, Predicate<List<Integer>> fits) {
        List<List<Integer>> subsets = IntStream.range(0, 1 << brokers.size())
                .mapToObj(mask -> ids(brokers.size()).stream()
                        .filter(id -> (mask >> id & 1) == 1)
                        .toList())
                .filter(fits)
                .toList();
        long most = subsets.stream().mapToLong(ids -> racks(ids, brokers)).max().orElseThrow();
        return subsets.stream().filter(ids -> racks(ids, brokers) == most).toList();
    }

    private static long racks(List<Integer> ids, List<BrokerDescription> brokers) {
        return ids.stream().map(id -> brokers.get(id).rack()).distinct().count();
    }

    private static long search(List<List<List<Integer>>> options, List<List<Integer>> chosen, List<List<Integer>> old) {
        if (chosen.size() == options.size()) {
            return score(chosen, old);
        }
        long best = Long.MAX_VALUE;
        for (List<Integer> option : options.get(chosen.size())) {
            chosen.add(option);
            best = Math.min(best, search(options, chosen, old));
            chosen.remove(chosen.size() - 1);
        }
        return best;
    }

    private static long score(List<List<Integer>> after, List<List<Integer>> before) {
        return EVENNESS * IntStream.of(loads(after, 5)).map(load -> load * load).sum() + copies(after, before);
    }

    private static long copies(List<List<Integer>> after, List<List<Integer>> before) {
        long copies = 0;
        for (int i = 0; i < after.size(); i++) {
            for (int id : after.get(i)) {
                copies += before.get(i).contains(id) ? 0 : 1;
            }
        }
        return copies;
    }

    private static int[] loads(List<List<Integer>> assignment, int brokers) {
        int[] loads = new int[brokers];
        assignment.forEach(replicas -> replicas.forEach(id -> loads[id]++));
        return loads;
    }

    private static int range(List<List<Integer>> assignment, int brokers) {
        IntSummaryStatistics loads = IntStream.of(loads(assignment, brokers)).summaryStatistics();
        return loads.getMax() - loads.getMin();
    }

    private static List<List<Integer>> leadersOf(List<List<Integer>> assignment) {
        return assignment.stream().map(replicas -> replicas.subList(0, 1)).toList();
    }

    private static List<List<Integer>> applied(String topic, List<List<Integer>> before, List<PartitionMove> moves) {
        List<List<Integer>> after = new ArrayList<>(before);
        moves.stream()
                .filter(move -> move.topic().equals(topic))
                .forEach(move -> after.set(move.partition(), move.replicas()));
        return after;
    }

    private static List<List<Integer>> roundRobin(int partitions, int brokers) {
        return IntStream.range(0, partitions)
                .mapToObj(i -> List.of(i % brokers, (i + 1) % brokers, (i + 2) % brokers))
                .toList();
    }

    private static List<Integer> ids(int count) {
        return IntStream.range(0, count).boxed().toList();
    }

    private static List<BrokerDescription> brokers(int count, IntFunction<String> rack) {
        return IntStream.range(0, count)
                .mapToObj(id -> new BrokerDescription(id, 1, "host", 1, rack.apply(id), false, 1))
                .toList();
    }

    private static TopicDescription topic(String name, List<List<Integer>> assignment) {
        return new TopicDescription(
                name,
                new UUID(0, 1),
                IntStream.range(0, assignment.size())
                        .mapToObj(i -> partition(i, assignment.get(i), assignment.get(i), List.of(), List.of()))
                        .toList(),
                Map.of(),
                false);
    }

    private static PartitionDescription partition(
            int number, List<Integer> replicas, List<Integer> isr, List<Integer> adding, List<Integer> removing) {
        return new PartitionDescription(
                number,
                isr.get(0),
                1,
                0,
                0,
                isr,
                List.of(),
                replicas,
                1,
                NewTopic.Durability.REPLICATED,
                adding,
                removing,
                "");
    }
}
