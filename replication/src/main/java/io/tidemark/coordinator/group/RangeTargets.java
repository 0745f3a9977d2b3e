package io.tidemark.coordinator.group;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * One run of the {@code range} assignor over topics that have the same readers and partition count. It chooses one
 * member for each partition number, so the topics stay co-partitioned.
 */
final class RangeTargets {
    private final List<MemberShare> readers;
    private final List<List<PartitionSlot>> topics;
    /** By partition number. */
    private final @Nullable MemberShare[] chosen;
    /** How many more partition numbers each reader gets. */
    private final Map<MemberShare, Integer> room = new HashMap<>();

    /** Takes the readers in the order of their ranges, and the sorted partitions of each topic. */
    RangeTargets(List<MemberShare> readers, List<List<PartitionSlot>> topics) {
        this.readers = readers;
        this.topics = topics;
        chosen = new MemberShare[topics.get(0).size()];
    }

    /** Gives Kafka's result, which depends only on the order of the readers. */
    void assignConsecutively() {
        shareOut(readers);
        assignRest();
    }

    /** Gives shares of the same sizes, but moves as few partitions as possible. */
    void assignStickily() {
        // A topic that the members subscribe to one after the other has fewer holders, and follows the older topics.
        List<PartitionSlot> model = topics.stream()
                .max(Comparator.comparingInt(topic -> countByHolder(topic).size()))
                .orElseThrow();
        Map<MemberShare, Integer> held = countByHolder(model);
        List<MemberShare> byHeld = new ArrayList<>(readers);
        byHeld.sort(Comparator.comparingInt(reader -> -held.getOrDefault(reader, 0)));
        shareOut(byHeld);
        keep(model, PartitionSlot::assignee);
        keep(model, slot -> slot.target);
        assignRest();
    }

    /** A partition that is in no assignment counts for the member that waits for it. */
    private static Map<MemberShare, Integer> countByHolder(List<PartitionSlot> topic) {
        Map<MemberShare, Integer> counts = new HashMap<>();
        topic.stream()
                .map(slot -> slot.assignee() != null ? slot.assignee() : slot.target)
                .filter(Objects::nonNull)
                .forEach(holder -> counts.merge(holder, 1, Integer::sum));
        return counts;
    }

    /** The first members get the remainder. */
    private void shareOut(List<MemberShare> members) {
        for (int i = 0; i < members.size(); i++) {
            room.put(members.get(i), chosen.length / members.size() + (i < chosen.length % members.size() ? 1 : 0));
        }
    }

    private void keep(List<PartitionSlot> topic, Function<PartitionSlot, @Nullable MemberShare> holderOf) {
        for (int number = 0; number < chosen.length; number++) {
            MemberShare holder = holderOf.apply(topic.get(number));
            if (chosen[number] == null && holder != null && hasRoom(holder)) {
                choose(number, holder);
            }
        }
    }

    /** Fills the readers' shares in order. */
    private void assignRest() {
        int next = 0;
        for (int number = 0; number < chosen.length; number++) {
            if (chosen[number] == null) {
                while (!hasRoom(readers.get(next))) {
                    next++;
                }
                choose(number, readers.get(next));
            }
        }
    }

    /** Returns the member for a partition number, after one of the two ways to assign. */
    MemberShare targetOf(int number) {
        return Objects.requireNonNull(chosen[number]);
    }

    private boolean hasRoom(MemberShare member) {
        return room.getOrDefault(member, 0) > 0;
    }

    private void choose(int number, MemberShare member) {
        chosen[number] = member;
        room.merge(member, -1, Integer::sum);
    }
}
