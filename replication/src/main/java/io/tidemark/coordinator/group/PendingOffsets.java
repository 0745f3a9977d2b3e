package io.tidemark.coordinator.group;

import io.tidemark.partition.PartitionId;
import io.tidemark.wire.GroupOffset;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.stream.Stream;

/**
 * The offsets of open transactions in one partition of the groups topic. As in compaction, the record with the highest
 * position in the log wins, so a record that takes effect drops the pending ones before it.
 */
final class PendingOffsets {
    private static final int OFFSET_BYTES = 400;

    private record Pending(long producerId, GroupOffset offset) {
        long bytes() {
            return OFFSET_BYTES + GroupLimits.bytes(offset.topic(), offset.metadata());
        }
    }

    private final GroupMemory memory;

    /** The lists are in log order. */
    private final Map<String, Map<PartitionId, List<Pending>>> byGroup = new LinkedHashMap<>();

    private final Map<Long, Set<String>> groupsOfProducer = new HashMap<>();
    private long bytes;

    PendingOffsets(GroupMemory memory) {
        this.memory = memory;
    }

    boolean has(String group) {
        return byGroup.containsKey(group);
    }

    boolean has(String group, GroupOffset offset) {
        return byGroup.getOrDefault(group, Map.of()).containsKey(partitionOf(offset));
    }

    boolean hasRoomFor(List<GroupOffset> offsets) {
        long needed = offsets.stream()
                .mapToLong(offset -> new Pending(0, offset).bytes())
                .sum();
        return memory.usedBytes() + needed <= memory.existingGroupsLimitBytes();
    }

    void add(long producerId, String group, GroupOffset offset) {
        List<Pending> list = byGroup.computeIfAbsent(group, id -> new LinkedHashMap<>())
                .computeIfAbsent(partitionOf(offset), id -> new ArrayList<>(1));
        int earlier = indexOf(list, producerId);
        if (earlier >= 0) {
            drop(list.subList(earlier, earlier + 1));
        }
        list.add(new Pending(producerId, offset));
        charge(list.get(list.size() - 1).bytes());
        groupsOfProducer
                .computeIfAbsent(producerId, id -> new LinkedHashSet<>(2))
                .add(group);
    }

    /** Takes an offset or tombstone that was written outside any transaction. */
    void onWritten(String group, PartitionId partition) {
        Map<PartitionId, List<Pending>> partitions = byGroup.get(group);
        List<Pending> list = partitions == null ? null : partitions.remove(partition);
        if (partitions != null && list != null) {
            drop(list);
            byGroup.remove(group, Map.of());
        }
    }

    /** Removes a producer's offsets, and passes them on with their group if it commits. */
    void onMarker(long producerId, boolean commits, BiConsumer<String, GroupOffset> apply) {
        for (String group : Objects.requireNonNullElse(groupsOfProducer.remove(producerId), Set.<String>of())) {
            Map<PartitionId, List<Pending>> partitions = byGroup.get(group);
            if (partitions == null) {
                continue;
            }
            for (List<Pending> list : partitions.values()) {
                int own = indexOf(list, producerId);
                if (own >= 0) {
                    if (commits) {
                        apply.accept(group, list.get(own).offset);
                    }
                    drop(list.subList(commits ? 0 : own, own + 1));
                }
            }
            partitions.values().removeIf(List::isEmpty);
            byGroup.remove(group, Map.of());
        }
    }

    /** Replaces the offsets that an open transaction may change with {@link GroupOffset#UNSTABLE}. */
    List<GroupOffset> markUnstable(String group, List<GroupOffset> committed) {
        Map<PartitionId, List<Pending>> partitions = byGroup.getOrDefault(group, Map.of());
        return Stream.concat(
                        committed.stream().filter(offset -> !partitions.containsKey(partitionOf(offset))),
                        partitions.values().stream()
                                .map(list -> list.get(0).offset)
                                .map(at -> new GroupOffset(
                                        at.topic(), at.topicId(), at.partition(), GroupOffset.UNSTABLE, -1, "")))
                .toList();
    }

    private static PartitionId partitionOf(GroupOffset offset) {
        return new PartitionId(offset.topicId(), offset.partition());
    }

    private static int indexOf(List<Pending> list, long producerId) {
        int index = list.size() - 1;
        while (index >= 0 && list.get(index).producerId != producerId) {
            index--;
        }
        return index;
    }

    private void drop(List<Pending> dropped) {
        dropped.forEach(pending -> charge(-pending.bytes()));
        dropped.clear();
    }

    private void charge(long added) {
        bytes += added;
        memory.add(added, false);
    }

    void release() {
        charge(-bytes);
    }
}
