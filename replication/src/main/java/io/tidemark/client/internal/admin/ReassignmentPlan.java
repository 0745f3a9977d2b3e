package io.tidemark.client.internal.admin;

import io.tidemark.client.BrokerDescription;
import io.tidemark.client.PartitionDescription;
import io.tidemark.client.PartitionMove;
import io.tidemark.client.TopicDescription;
import io.tidemark.metadata.image.GrowthScope;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Plans reassignments with {@link Spread}: first the replicas, then the preferred leaders. A partition that is being
 * reassigned counts as being on its target. A closed broker keeps its replicas, but gets a new one only if the
 * partition would otherwise lack a replica or a rack. Deterministic.
 */
final class ReassignmentPlan {
    /** The brokers that may get replicas. */
    private final List<Integer> ids;

    private final Map<Integer, Integer> indexes = new HashMap<>();
    private final int[] racks;
    private final BitSet all = new BitSet();
    private final Set<Integer> closed;
    private final List<Row> rows = new ArrayList<>();

    private record Row(TopicDescription topic, int topicIndex, PartitionDescription partition, List<Integer> target) {}

    /**
     * What a partition needs.
     *
     * @param size its number of replicas
     * @param fixed the brokers that it must keep, which may include some that get no replicas
     * @param mayCopy whether it may get a broker that it does not have
     */
    private record Need(int size, List<Integer> fixed, List<Integer> held, boolean mayCopy) {}

    private ReassignmentPlan(List<TopicDescription> topics, List<BrokerDescription> brokers, Set<Integer> closed) {
        this.closed = closed;
        ids = brokers.stream().map(BrokerDescription::id).toList();
        ids.forEach(id -> indexes.put(id, indexes.size()));
        all.set(0, ids.size());
        final List<String> names = brokers.stream().map(BrokerDescription::rack).toList();
        // A broker without a rack shares none.
        racks = IntStream.range(0, ids.size())
                .map(i -> names.get(i).isEmpty() ? i : names.indexOf(names.get(i)))
                .toArray();
        for (int i = 0; i < topics.size(); i++) {
            for (PartitionDescription partition : topics.get(i).partitions()) {
                rows.add(new Row(topics.get(i), i, partition, target(partition)));
            }
        }
    }

    /** Returns the brokers that a partition has once its reassignment, if any, is complete. */
    static List<Integer> target(PartitionDescription partition) {
        return partition.isReassigning()
                ? holders(partition)
                        .filter(broker -> !partition.removing().contains(broker))
                        .toList()
                : partition.assignment();
    }

    static Stream<Integer> holders(PartitionDescription partition) {
        return Stream.concat(partition.assignment().stream(), partition.adding().stream());
    }

    static boolean hasCopy(PartitionDescription partition, int broker) {
        return partition.assignment().contains(broker) || partition.isr().contains(broker);
    }

    /**
     * Plans for exactly the wanted brokers. If that only removes brokers, only their replicas move.
     *
     * @throws IllegalArgumentException if a wanted broker is not live, or there are too few
     */
    static List<PartitionMove> moves(
            List<TopicDescription> topics, Collection<BrokerDescription> live, List<Integer> wanted) {
        final List<Integer> liveIds = live.stream().map(BrokerDescription::id).toList();
        for (int id : wanted) {
            if (!liveIds.contains(id)) {
                throw new IllegalArgumentException(
                        "unknown broker: broker=" + id + ", liveBrokers=" + liveIds + "; specify live brokers");
            }
        }
        final ReassignmentPlan plan = new ReassignmentPlan(
                topics,
                live.stream().filter(broker -> wanted.contains(broker.id())).toList(),
                Set.of());
        final Set<Integer> used =
                plan.rows.stream().flatMap(row -> row.target().stream()).collect(Collectors.toSet());
        final boolean onlyRemoves = used.containsAll(wanted) && !wanted.containsAll(used);
        return plan.plan(
                row -> new Need(
                        row.target().size(), onlyRemoves ? plan.eligible(row.target()) : List.of(), row.target(), true),
                !onlyRemoves);
    }

    /** Spreads all replicas and preferred leaders over the brokers. */
    static List<PartitionMove> rebalance(
            List<TopicDescription> topics, List<BrokerDescription> brokers, Set<Integer> closed) {
        final ReassignmentPlan plan = new ReassignmentPlan(topics, brokers, closed);
        return plan.plan(row -> new Need(plan.grownSize(row), List.of(), row.target(), true), true);
    }

    /** Moves only the partitions on {@code emptied}, and of those only the replicas on {@code drained}. */
    static List<PartitionMove> drain(
            List<TopicDescription> topics,
            List<BrokerDescription> brokers,
            Set<Integer> closed,
            Collection<Integer> emptied,
            Set<Integer> drained) {
        final ReassignmentPlan plan = new ReassignmentPlan(topics, brokers, closed);
        return plan.plan(
                row -> holders(row.partition()).anyMatch(emptied::contains)
                        ? new Need(plan.grownSize(row), plan.remaining(row, drained), row.target(), true)
                        : new Need(row.target().size(), row.target(), row.target(), false),
                false);
    }

    /** Adds or removes replicas of one topic. Removal keeps those in sync. Emptier brokers win ties. */
    static List<PartitionMove> resize(
            TopicDescription topic,
            int factor,
            List<TopicDescription> topics,
            List<BrokerDescription> brokers,
            Set<Integer> closed,
            Set<Integer> drained) {
        final Map<Integer, Long> loads = topics.stream()
                .flatMap(other -> other.partitions().stream())
                .flatMap(partition -> target(partition).stream())
                .collect(Collectors.groupingBy(Function.identity(), Collectors.counting()));
        final ReassignmentPlan plan = new ReassignmentPlan(
                List.of(topic),
                brokers.stream()
                        .sorted(Comparator.comparing(broker -> loads.getOrDefault(broker.id(), 0L)))
                        .toList(),
                closed);
        return plan.plan(row -> plan.resized(row, factor, drained), false);
    }

    private Need resized(Row row, int factor, Set<Integer> drained) {
        final List<Integer> remaining = remaining(row, drained);
        if (remaining.size() <= factor) {
            return new Need(factor, remaining, remaining, true);
        }
        final List<Integer> live = eligible(remaining);
        final List<Integer> inSync =
                live.stream().filter(row.partition().isr()::contains).toList();
        if (inSync.size() >= factor) {
            return new Need(factor, List.of(), inSync, false);
        }
        final List<Integer> best = Stream.of(inSync, live, remaining)
                .flatMap(List::stream)
                .distinct()
                .limit(factor)
                .toList();
        return new Need(factor, best, best, false);
    }

    /** An operator's reassignment ends the growth of a partition, so it must include the replicas still to come. */
    private int grownSize(Row row) {
        return Math.max(
                row.target().size(),
                row.topic().isGrowing()
                        ? Math.min(GrowthScope.REPLICAS, open(row).cardinality())
                        : 0);
    }

    /** Leaves out drained brokers, and those that went down or were closed while they were being added. */
    private List<Integer> remaining(Row row, Set<Integer> drained) {
        return row.target().stream()
                .filter(broker -> !drained.contains(broker))
                .filter(broker -> indexes.containsKey(broker)
                        || row.partition().assignment().contains(broker))
                .filter(broker -> !closed.contains(broker) || hasCopy(row.partition(), broker))
                .toList();
    }

    private List<Integer> eligible(List<Integer> brokers) {
        return brokers.stream().filter(indexes::containsKey).toList();
    }

    private List<PartitionMove> plan(Function<Row, Need> needs, boolean mayReorderAll) {
        final List<List<Integer>> replicas =
                chooseReplicas(rows.stream().map(needs).toList());
        final List<Spread.Item> items = new ArrayList<>();
        for (int i = 0; i < rows.size(); i++) {
            final Row row = rows.get(i);
            final BitSet first = bits(replicas.get(i).subList(0, 1));
            // The order of a target in progress is unknown, so it is never the only reason for a move.
            final boolean mayReorder = !replicas.get(i).equals(row.target())
                    || (mayReorderAll && !row.partition().isReassigning());
            final BitSet allowed = mayReorder ? bits(replicas.get(i)) : first;
            items.add(new Spread.Item(
                    row.topicIndex(),
                    allowed.isEmpty() ? 0 : 1,
                    bits(row.target().subList(0, 1)),
                    new BitSet(),
                    allowed));
        }
        final List<BitSet> leaders = Spread.choose(new int[ids.size()], items);
        final List<PartitionMove> moves = new ArrayList<>();
        for (int i = 0; i < rows.size(); i++) {
            final List<Integer> ordered = Stream.concat(brokers(leaders.get(i)), replicas.get(i).stream())
                    .distinct()
                    .toList();
            final Row row = rows.get(i);
            if (!ordered.equals(row.target())) {
                moves.add(new PartitionMove(row.topic().name(), row.partition().partition(), ordered));
            }
        }
        return moves;
    }

    /** Returns each partition's brokers: those that it keeps in their order, and then the new ones. */
    private List<List<Integer>> chooseReplicas(List<Need> needs) {
        final List<Spread.Item> items = new ArrayList<>();
        for (int i = 0; i < rows.size(); i++) {
            final Need need = needs.get(i);
            final BitSet fixed = bits(need.fixed());
            final int count = need.size() - (need.fixed().size() - fixed.cardinality());
            if (count > ids.size()) {
                final String topic = rows.get(i).topic().name();
                throw new IllegalArgumentException("too few brokers: topic=" + topic + ", replicas=" + need.size()
                        + ", brokers=" + ids.stream().sorted().toList() + "; the plan needs " + need.size()
                        + " running brokers that are not drained, so start, add or name more,"
                        + " or choose a lower replication factor for the topic");
            }
            final BitSet held = bits(need.held());
            BitSet allowed = held;
            if (need.mayCopy()) {
                allowed = open(rows.get(i));
                held.and(allowed);
                final boolean losesRack =
                        held.cardinality() < count && rackCount(allowed) < Math.min(count, rackCount(all));
                allowed = losesRack || allowed.cardinality() < count ? all : allowed;
            }
            items.add(new Spread.Item(rows.get(i).topicIndex(), count, held, fixed, allowed));
        }
        final List<BitSet> chosen = Spread.choose(racks, items);
        final List<List<Integer>> replicas = new ArrayList<>();
        for (int i = 0; i < rows.size(); i++) {
            final List<Integer> brokers = Stream.concat(needs.get(i).fixed().stream(), brokers(chosen.get(i)))
                    .toList();
            replicas.add(Stream.concat(rows.get(i).target().stream().filter(brokers::contains), brokers.stream())
                    .distinct()
                    .toList());
        }
        return replicas;
    }

    /** Returns the brokers that have the partition or can copy it. */
    private BitSet open(Row row) {
        final BitSet open = (BitSet) all.clone();
        open.andNot(bits(closed.stream()
                .filter(broker -> !hasCopy(row.partition(), broker))
                .toList()));
        return open;
    }

    private long rackCount(BitSet brokers) {
        return brokers.stream().map(broker -> racks[broker]).distinct().count();
    }

    private BitSet bits(List<Integer> brokers) {
        final BitSet bits = new BitSet();
        for (int broker : brokers) {
            final Integer index = indexes.get(broker);
            if (index != null) {
                bits.set(index);
            }
        }
        return bits;
    }

    private Stream<Integer> brokers(BitSet bits) {
        return bits.stream().mapToObj(ids::get);
    }
}
