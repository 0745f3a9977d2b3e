package io.tidemark.group;

import io.tidemark.wire.GroupOffset;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.function.Predicate;

/** The offsets of one group, including those that are appended but not yet replicated. */
final class GroupOffsets {
    private record Key(UUID topicId, int partition) {}

    private final Map<Key, GroupOffset> offsets = new LinkedHashMap<>();
    private Set<UUID> missingTopics = Set.of();
    private long bytes;

    void put(GroupOffset offset) {
        bytes += growth(offset);
        offsets.put(new Key(offset.topicId(), offset.partition()), offset);
    }

    void remove(UUID topicId, int partition) {
        GroupOffset removed = offsets.remove(new Key(topicId, partition));
        bytes -= removed == null ? 0 : GroupLimits.bytes(removed);
    }

    /** Returns the change in {@link #bytes()} that storing the offset would cause. */
    long growth(GroupOffset offset) {
        GroupOffset before = offsets.get(new Key(offset.topicId(), offset.partition()));
        return GroupLimits.bytes(offset) - (before == null ? 0 : GroupLimits.bytes(before));
    }

    /** Returns the offsets of topics that were also missing in the previous call. Metadata can lag behind a commit. */
    List<GroupOffset> ofDeletedTopics(Predicate<UUID> topicExists) {
        Set<UUID> missing = new HashSet<>();
        List<GroupOffset> deleted = new ArrayList<>();
        for (GroupOffset offset : offsets.values()) {
            if (!topicExists.test(offset.topicId())) {
                missing.add(offset.topicId());
                if (missingTopics.contains(offset.topicId())) {
                    deleted.add(offset);
                }
            }
        }
        missingTopics = Set.copyOf(missing);
        return deleted;
    }

    List<GroupOffset> all() {
        return List.copyOf(offsets.values());
    }

    boolean isEmpty() {
        return offsets.isEmpty();
    }

    long bytes() {
        return bytes;
    }
}
