package io.tidemark.coordinator.group;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidemark.wire.GroupOffset;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Predicate;

/** The offsets of one group, including those that are appended but not yet replicated. */
final class GroupOffsets {
    private record Key(UUID topicId, int firstPartition) {
        static Key of(UUID topicId, int partition) {
            return new Key(topicId, partition - Math.floorMod(partition, OffsetBlock.PARTITIONS));
        }
    }

    private final Map<Key, OffsetBlock> blocks = new LinkedHashMap<>(2);
    private Set<UUID> missingTopics = Set.of();
    private long bytes;
    private long longBytes;
    private long replyBytes;

    void put(GroupOffset offset) {
        change(Key.of(offset.topicId(), offset.partition()), block -> block.put(offset));
    }

    void remove(UUID topicId, int partition) {
        change(Key.of(topicId, partition), block -> block.remove(partition));
    }

    private void change(Key key, Consumer<OffsetBlock> change) {
        OffsetBlock block = blocks.computeIfAbsent(key, missing -> new OffsetBlock());
        bytes -= block.bytes();
        longBytes -= block.longBytes();
        replyBytes -= block.replyBytes();
        change.accept(block);
        bytes += block.bytes();
        longBytes += block.longBytes();
        replyBytes += block.replyBytes();
        if (block.isEmpty()) {
            blocks.remove(key);
        }
    }

    /** Estimates what storing the offsets adds. Larger numbers do not count, so a group can always advance. */
    GroupLimits.Growth growth(List<GroupOffset> offsets) {
        Set<Key> added = new HashSet<>();
        long heap = 0;
        long reply = 0;
        for (GroupOffset offset : offsets) {
            Key key = Key.of(offset.topicId(), offset.partition());
            OffsetBlock block = blocks.get(key);
            int metadataBefore = block == null ? -1 : block.metadataBytesOf(offset.partition());
            int metadata = Math.max(0, offset.metadata().getBytes(UTF_8).length - Math.max(0, metadataBefore));
            // A block has one name, so a longer one counts for every offset in it.
            long longerName = block == null
                    ? 0
                    : Math.max(0, offset.topic().length() - block.topic().length());
            heap += metadata + longerName + (metadataBefore < 0 ? OffsetBlock.ENTRY_BYTES_MIN : 0);
            heap += block == null && added.add(key) ? GroupLimits.blockBytes(offset.topic()) : 0;
            reply += metadata + longerName * OffsetBlock.PARTITIONS;
            reply += metadataBefore < 0 ? GroupLimits.offsetReplyBytes(offset.topic()) : 0;
        }
        return new GroupLimits.Growth(heap, reply);
    }

    /** Returns the offsets of topics that were also missing in the previous call. Metadata can lag behind a commit. */
    List<GroupOffset> ofDeletedTopics(Predicate<UUID> topicExists) {
        Set<UUID> missing = new HashSet<>();
        List<GroupOffset> deleted = new ArrayList<>();
        blocks.forEach((key, block) -> {
            if (!topicExists.test(key.topicId)) {
                missing.add(key.topicId);
                if (missingTopics.contains(key.topicId)) {
                    block.addTo(deleted, key.topicId, key.firstPartition);
                }
            }
        });
        missingTopics = Set.copyOf(missing);
        return deleted;
    }

    List<GroupOffset> all() {
        List<GroupOffset> all = new ArrayList<>();
        blocks.forEach((key, block) -> block.addTo(all, key.topicId, key.firstPartition));
        return all;
    }

    boolean hasTopic(Predicate<UUID> isWanted) {
        return blocks.keySet().stream().anyMatch(key -> isWanted.test(key.topicId));
    }

    boolean isEmpty() {
        return blocks.isEmpty();
    }

    long bytes() {
        return bytes;
    }

    /** Returns the part of {@link #bytes} that is long metadata, such as a listener's failing keys. */
    long longBytes() {
        return longBytes;
    }

    long replyBytes() {
        return replyBytes;
    }
}
