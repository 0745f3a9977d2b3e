package io.tidemark.client.internal.admin;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Comparator;
import java.util.List;
import java.util.stream.IntStream;

/**
 * Chooses brokers for items, which are the replicas or the leaders of partitions. In order of priority, each item gets
 * as many racks as possible, the brokers' loads are as even as possible, and the fewest choices are new. Remaining
 * ties are broken so that each topic is spread. Brokers are numbered from 0. Deterministic.
 *
 * <p>This is a minimum-cost flow, solved by successive shortest paths. Every item starts with its cheapest choice. Load
 * then moves from one broker to another along the cheapest chain of replacements, until no chain evens out the loads or
 * saves a new choice. The graph has a node per broker, so a search does not depend on the number of items.
 */
final class Spread {
    /** A replacement costs -1, 0 or 1 new choices. */
    private static final int COSTS = 3;

    /** Makes the number of steps decide only between chains of equal cost. */
    private static final long COST_WEIGHT = 1L << 20;

    private static final long UNREACHABLE = Long.MAX_VALUE;

    /**
     * What to choose for one partition.
     *
     * @param count the number of brokers, at least those that are fixed and at most those that are allowed
     * @param held the brokers that cost nothing
     * @param fixed the brokers that must be chosen
     * @param allowed the brokers that may be chosen
     */
    record Item(int topic, int count, BitSet held, BitSet fixed, BitSet allowed) {}

    private final int[] racks;
    private final List<Item> items;
    private final List<BitSet> chosen = new ArrayList<>();
    private final BitSet[] itemsOf;
    private final int[] load;
    private final int[][] topicLoad;
    /** The number of items that allow a replacement, by cost plus one, old broker and new broker. */
    private final int[][][] replacements;

    private Spread(int[] racks, List<Item> items) {
        this.racks = racks;
        this.items = items;
        itemsOf = new BitSet[racks.length];
        Arrays.setAll(itemsOf, broker -> new BitSet());
        load = new int[racks.length];
        topicLoad = new int[items.stream().mapToInt(Item::topic).max().orElse(0) + 1][racks.length];
        replacements = new int[COSTS][racks.length][racks.length];
    }

    /** Returns the brokers of each item, given each broker's rack. Lower broker numbers win ties. */
    static List<BitSet> choose(int[] racks, List<Item> items) {
        final Spread spread = new Spread(racks, items);
        spread.chooseCheapest();
        spread.evenOut();
        return spread.chosen;
    }

    private void chooseCheapest() {
        for (int i = 0; i < items.size(); i++) {
            count(i, items.get(i).held(), 1);
        }
        for (int i = 0; i < items.size(); i++) {
            final Item item = items.get(i);
            count(i, item.held(), -1);
            final BitSet brokers = (BitSet) item.fixed().clone();
            final Comparator<Integer> best = Comparator.<Integer, Boolean>comparing(b -> hasRack(brokers, b, -1))
                    .thenComparing(b -> !item.held().get(b))
                    .thenComparingInt(b -> topicLoad[item.topic()][b])
                    .thenComparingInt(b -> load[b]);
            while (brokers.cardinality() < item.count()) {
                brokers.set(item.allowed().stream()
                        .filter(broker -> !brokers.get(broker))
                        .boxed()
                        .min(best)
                        .orElseThrow());
            }
            chosen.add(brokers);
            account(i, 1);
        }
    }

    private void evenOut() {
        boolean hasChanged = true;
        while (hasChanged) {
            hasChanged = false;
            final BitSet open = new BitSet();
            open.set(0, racks.length);
            while (!open.isEmpty()) {
                final int fullest = open.stream()
                        .reduce((a, b) -> load[b] >= load[a] ? b : a)
                        .orElseThrow();
                if (relieve(fullest)) {
                    hasChanged = true;
                } else {
                    open.clear(fullest);
                }
            }
        }
    }

    /** Moves one unit of load off a broker, and returns false if that would improve nothing. */
    private boolean relieve(int source) {
        final int[] previous = new int[racks.length];
        final long[] distance = distances(source, previous);
        final int target = IntStream.range(0, racks.length)
                .filter(b -> distance[b] != UNREACHABLE)
                .filter(b -> load[source] - load[b] > (distance[b] < 0 ? 0 : 1))
                .boxed()
                .min(Comparator.<Integer>comparingInt(b -> load[b]).thenComparingLong(b -> distance[b]))
                .orElse(-1);
        if (target < 0) {
            return false;
        }
        // Every step is chosen first: a shortest chain stays valid even if it changes one item twice.
        final List<int[]> steps = new ArrayList<>();
        for (int to = target; to != source; to = previous[to]) {
            steps.add(new int[] {bestItem(previous[to], to), previous[to], to});
        }
        for (int[] step : steps) {
            account(step[0], -1);
            chosen.get(step[0]).clear(step[1]);
            chosen.get(step[0]).set(step[2]);
            account(step[0], 1);
        }
        return true;
    }

    /** Bellman-Ford. The choices are always the cheapest for their loads, so no cycle has a negative cost. */
    private long[] distances(int source, int[] previous) {
        final long[] distance = new long[racks.length];
        Arrays.fill(distance, UNREACHABLE);
        distance[source] = 0;
        BitSet changed = new BitSet();
        changed.set(source);
        for (int round = 0; round < racks.length && !changed.isEmpty(); round++) {
            final BitSet next = new BitSet();
            for (int from = changed.nextSetBit(0); from >= 0; from = changed.nextSetBit(from + 1)) {
                for (int to = 0; to < racks.length; to++) {
                    final int cost = cheapest(from, to);
                    final long through = distance[from] + cost * COST_WEIGHT + 1;
                    if (cost <= 1 && through < distance[to]) {
                        distance[to] = through;
                        previous[to] = from;
                        next.set(to);
                    }
                }
            }
            changed = next;
        }
        return distance;
    }

    /** Returns the lowest cost of a replacement, or 2 if no item allows it. */
    private int cheapest(int from, int to) {
        int index = 0;
        while (index < COSTS && replacements[index][from][to] == 0) {
            index++;
        }
        return index - 1;
    }

    /** Of the items with the cheapest replacement, returns the one whose topic gains most. */
    private int bestItem(int from, int to) {
        final int cost = cheapest(from, to);
        int best = -1;
        int bestGain = Integer.MIN_VALUE;
        for (int i = itemsOf[from].nextSetBit(0); i >= 0; i = itemsOf[from].nextSetBit(i + 1)) {
            final int[] ofTopic = topicLoad[items.get(i).topic()];
            final int gain = ofTopic[from] - ofTopic[to];
            if (gain > bestGain && cost(i, from, to) == cost && mayReplace(i, from, to)) {
                best = i;
                bestGain = gain;
            }
        }
        return best;
    }

    private int cost(int item, int from, int to) {
        final BitSet held = items.get(item).held();
        return (held.get(from) ? 1 : 0) - (held.get(to) ? 1 : 0);
    }

    private boolean mayReplace(int item, int from, int to) {
        final BitSet brokers = chosen.get(item);
        return !brokers.get(to)
                && !items.get(item).fixed().get(from)
                && items.get(item).allowed().get(to)
                && (!hasRack(brokers, to, from) || hasRack(brokers, from, from));
    }

    /** Whether one of the brokers, apart from {@code ignored}, is in the rack of {@code broker}. */
    private boolean hasRack(BitSet brokers, int broker, int ignored) {
        for (int other = brokers.nextSetBit(0); other >= 0; other = brokers.nextSetBit(other + 1)) {
            if (other != ignored && racks[other] == racks[broker]) {
                return true;
            }
        }
        return false;
    }

    /** Adds an item's choice to the loads and the graph, or with a sign of -1 removes it. */
    private void account(int item, int sign) {
        final BitSet brokers = chosen.get(item);
        count(item, brokers, sign);
        for (int from = brokers.nextSetBit(0); from >= 0; from = brokers.nextSetBit(from + 1)) {
            itemsOf[from].set(item, sign > 0);
            for (int to = 0; to < racks.length; to++) {
                if (mayReplace(item, from, to)) {
                    replacements[cost(item, from, to) + 1][from][to] += sign;
                }
            }
        }
    }

    private void count(int item, BitSet brokers, int sign) {
        for (int broker = brokers.nextSetBit(0); broker >= 0; broker = brokers.nextSetBit(broker + 1)) {
            load[broker] += sign;
            topicLoad[items.get(item).topic()][broker] += sign;
        }
    }
}
