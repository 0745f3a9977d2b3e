package io.tidemark.group;

import io.tidemark.wire.GroupsTopic;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The transactional ids of one coordinator, within its part of the group memory.
 *
 * <p>Ids without an open transaction are removed only for room. They are kept in three lists, by whether they have had
 * no transaction, one or more, and the longest list loses its least recently used id. A flood of ids that are used once
 * therefore displaces only its own kind.
 */
final class TransactionIds {
    // Measured with compressed references, including the entries of the maps.
    private static final int ID_BYTES = 320;
    private static final int PARTITION_BYTES = 64;

    /** The ids of all coordinators without an open transaction take at most this fraction of the memory. */
    private static final int IDLE_FRACTION = 4;

    /** Keeps a list of the ids within one reply. */
    private static final long BYTES_MAX = 8 << 20;

    private static final int REMOVED_AT_ONCE = 16;

    private final GroupMemory memory;
    private final long idleBytesMax;
    private final Map<String, TransactionRecord> records = new LinkedHashMap<>();
    private final Map<Long, String> open = new LinkedHashMap<>();
    private final List<Set<String>> idle = List.of(new LinkedHashSet<>(), new LinkedHashSet<>(), new LinkedHashSet<>());
    private long bytes;
    private long idleBytes;

    TransactionIds(GroupMemory memory) {
        this.memory = memory;
        idleBytesMax = Math.min(BYTES_MAX / 2, memory.limitBytes() / IDLE_FRACTION / GroupsTopic.PARTITIONS);
    }

    @Nullable
    TransactionRecord get(String id) {
        return records.get(id);
    }

    /** Returns the id whose open transaction has this producer id, or null. */
    @Nullable
    String openOf(long producerId) {
        return open.get(producerId);
    }

    Map<String, TransactionRecord> all() {
        return Collections.unmodifiableMap(records);
    }

    /** Replaces the record of an id, or without one removes the id. */
    void set(String id, @Nullable TransactionRecord record, boolean isLoaded) {
        TransactionRecord before = record == null ? records.remove(id) : records.put(id, record);
        if (before != null && before.isOpen()) {
            open.remove(before.ref().producerId());
        } else if (before != null) {
            listOf(before).remove(id);
            idleBytes -= bytesOf(id, before);
        }
        if (record != null && record.isOpen()) {
            open.put(record.ref().producerId(), id);
        } else if (record != null) {
            listOf(record).add(id);
            idleBytes += bytesOf(id, record);
        }
        long added = bytesOf(id, record) - bytesOf(id, before);
        bytes += added;
        memory.add(added, isLoaded);
    }

    private Set<String> listOf(TransactionRecord record) {
        return idle.get(Math.min(record.ref().number(), idle.size() - 1));
    }

    /** Returns whether the memory allows the change. Only a new id or further partitions need any. */
    boolean hasRoom(String id, TransactionRecord record) {
        long added = bytesOf(id, record) - bytesOf(id, records.get(id));
        return added <= 0
                || (bytes + added <= BYTES_MAX && memory.usedBytes() + added <= memory.existingGroupsLimitBytes());
    }

    /** Returns the ids to remove before a new one is stored. */
    List<String> surplus() {
        if (idleBytes < idleBytesMax) {
            return List.of();
        }
        Set<String> longest = Collections.max(idle, Comparator.comparingInt(Set::size));
        return longest.stream()
                .limit(Math.min(REMOVED_AT_ONCE, longest.size() / REMOVED_AT_ONCE + 2L))
                .toList();
    }

    private static long bytesOf(String id, @Nullable TransactionRecord record) {
        return record == null
                ? 0
                : ID_BYTES
                        + GroupLimits.bytes(id)
                        + (long) PARTITION_BYTES * record.partitions().size();
    }

    void release() {
        memory.add(-bytes, true);
        bytes = 0;
    }
}
