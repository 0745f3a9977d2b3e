package io.tidemark.coordinator.group;

import io.tidemark.wire.ConsumerProtocol;
import io.tidemark.wire.GroupRequest;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** One run of an assignor, which decides what partitions the members of an incremental group should have. */
final class Targets {
    /** Static members sort by instance id, so that they keep their ranges when they restart. */
    private static final Comparator<MemberShare> ORDER = Comparator.comparing(
                    (MemberShare share) -> share.member.join.instanceId().isEmpty())
            .thenComparing(share -> share.member.join.instanceId())
            .thenComparing(share -> share.member.id);

    private final List<MemberShare> shares;
    private final Map<MemberShare, Integer> indexes = new HashMap<>();
    /** By topic, the indexes of the members that subscribe to it. */
    private final Map<String, BitSet> readers = new TreeMap<>();

    private final int[] loads;
    private final Set<Integer> byLoad;

    Targets(Collection<MemberShare> members) {
        shares = members.stream().sorted(ORDER).toList();
        loads = new int[shares.size()];
        byLoad = new TreeSet<>(
                Comparator.<Integer>comparingInt(index -> loads[index]).thenComparingInt(index -> index));
        // Most members have the same lists, which are decoded once.
        Map<byte[], BitSet> byList = new TreeMap<>(Arrays::compare);
        for (int index = 0; index < shares.size(); index++) {
            indexes.put(shares.get(index), index);
            byLoad.add(index);
            for (byte[] list : shares.get(index).topicLists()) {
                byList.computeIfAbsent(list, key -> new BitSet()).set(index);
            }
        }
        byList.forEach((list, alike) -> ConsumerProtocol.decodeSubscription(list)
                .forEach(topic ->
                        readers.computeIfAbsent(topic, key -> new BitSet()).or(alike)));
    }

    /** Returns the assignor that most members name. Classic members count only while there are no others. */
    static String electAssignor(Collection<MemberShare> members) {
        boolean areClassic = members.stream().allMatch(MemberShare::isClassic);
        int lead = members.stream()
                .map(share -> areClassic ? share.classicProtocol : share.text(GroupRequest.Reconcile.ASSIGNOR))
                .filter(name -> !name.isEmpty())
                .mapToInt(name -> name.equals(GroupRequest.Reconcile.RANGE) ? 1 : -1)
                .sum();
        return lead > 0 ? GroupRequest.Reconcile.RANGE : GroupRequest.Reconcile.UNIFORM;
    }

    Set<String> topics() {
        return readers.keySet();
    }

    /** Sets the targets of the sorted partitions. Those that are not subscribed get none. */
    void assign(Collection<PartitionSlot> all, Predicate<PartitionSlot> isSubscribed) {
        all.stream().filter(isSubscribed.negate()).forEach(slot -> slot.target = null);
        List<PartitionSlot> slots = all.stream().filter(isSubscribed).toList();
        if (electAssignor(shares).equals(GroupRequest.Reconcile.RANGE)) {
            assignRanges(slots);
        } else {
            slots.forEach(slot -> slot.target = null);
            // In this order, a member gives up a part of each topic instead of whole topics.
            assignUniformly(slots.stream()
                    .sorted(Comparator.comparingInt(slot -> slot.name.partition()))
                    .toList());
        }
    }

    /** Topics with the same layout stay co-partitioned. */
    private record Layout(BitSet readers, int partitions) {}

    private void assignRanges(List<PartitionSlot> slots) {
        boolean isSticky = shares.stream().allMatch(Targets::allowsStickyRanges);
        Map<String, List<PartitionSlot>> topics = slots.stream()
                .collect(Collectors.groupingBy(slot -> slot.name.topic(), TreeMap::new, Collectors.toList()));
        Map<Layout, List<List<PartitionSlot>>> byLayout = topics.values().stream()
                .collect(Collectors.groupingBy(topic -> new Layout(readersOf(topic.get(0)), topic.size())));
        byLayout.forEach((layout, alike) -> {
            RangeTargets ranges = new RangeTargets(
                    layout.readers().stream().mapToObj(shares::get).toList(), alike);
            if (isSticky) {
                ranges.assignStickily();
            } else {
                ranges.assignConsecutively();
            }
            for (List<PartitionSlot> topic : alike) {
                for (int number = 0; number < topic.size(); number++) {
                    topic.get(number).target = ranges.targetOf(number);
                }
            }
        });
    }

    /**
     * A Kafka consumer that names {@code range} expects Kafka's result. A static member's range follows from its
     * instance id, so its process may rely on getting the same partition numbers in another group.
     */
    private static boolean allowsStickyRanges(MemberShare share) {
        return share.isClassic()
                && share.member.allowsIncremental()
                && share.member.join.instanceId().isEmpty();
    }

    private void assignUniformly(List<PartitionSlot> slots) {
        // A partition's rank is its target's load just after getting it. The most loaded members thus give first, and
        // they start with what they do not have yet.
        Map<PartitionSlot, Integer> ranks = new HashMap<>();
        for (PartitionSlot slot : slots) {
            Integer owner = indexes.get(slot.assignee());
            if (owner != null && readersOf(slot).get(owner)) {
                ranks.put(slot, give(slot, owner));
            }
        }
        slots.stream()
                .filter(slot -> slot.target == null)
                .sorted(Comparator.comparing(slot -> slot.name.topic()))
                .forEachOrdered(slot -> ranks.put(slot, give(slot, leastLoadedReader(slot))));
        balance(slots.stream()
                .sorted(Comparator.comparingInt(slot -> -ranks.getOrDefault(slot, 0)))
                .toList());
    }

    /** Ends because each move lowers the sum of the squared loads. */
    private void balance(List<PartitionSlot> candidates) {
        boolean hasMoved;
        do {
            hasMoved = false;
            for (PartitionSlot slot : candidates) {
                int from = Objects.requireNonNull(indexes.get(slot.target));
                int to = leastLoadedReader(slot);
                if (loads[from] > loads[to] + 1) {
                    addLoad(from, -1);
                    give(slot, to);
                    hasMoved = true;
                }
            }
        } while (hasMoved);
    }

    /** Returns the member's new load. */
    private int give(PartitionSlot slot, int member) {
        slot.target = shares.get(member);
        addLoad(member, 1);
        return loads[member];
    }

    private void addLoad(int member, int added) {
        byLoad.remove(member);
        loads[member] += added;
        byLoad.add(member);
    }

    private int leastLoadedReader(PartitionSlot slot) {
        return byLoad.stream().filter(readersOf(slot)::get).findFirst().orElseThrow();
    }

    private BitSet readersOf(PartitionSlot slot) {
        return Objects.requireNonNull(readers.get(slot.name.topic()));
    }
}
