package io.tidemark.coordinator.transaction;

import io.tidemark.coordinator.group.GroupLimits;
import io.tidemark.coordinator.group.GroupLog;
import io.tidemark.coordinator.group.GroupMemory;
import io.tidemark.coordinator.group.GroupSettings;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.GroupReply;
import java.nio.BufferUnderflowException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * The transactional ids of one coordinator.
 *
 * <p>An id is either on the heap or in the index. The heap has those with an open transaction, which count against the
 * group memory, and a few that were used recently. For the others, the index has only the offset of the last record,
 * which is read back when it is needed. Every id counts against the memory for ids.
 */
final class TransactionIds {
    /** What {@link #list} returns after the last page. */
    static final long END = -1;

    // Measured with compressed references, including the entries of the maps.
    private static final int HEAP_ID_BYTES = 320;
    private static final int PARTITION_BYTES = 64;

    /** An entry of the index, and a share of the memory for recent ids. */
    private static final int ID_BYTES = 10;

    /** The recent ids of one coordinator take at most this fraction of the broker's memory for ids. */
    private static final int RECENT_FRACTION = 48;

    /** These keep a list of the ids on the heap within one reply. */
    private static final long OPEN_BYTES_MAX = 8 << 20;

    private static final long RECENT_BYTES_MAX = 4 << 20;

    /** Bounds a page of a list, and a step of the expiry. */
    private static final int SLICE_BYTES = 128 * 1024;

    private static final int REMOVED_AT_ONCE = 256;

    /** A read checks a whole batch, and ids cannot leave the heap before they are stored. */
    private static final int STORED_AT_ONCE = 32;

    private record Kept(TransactionRecord record, long offset) {}

    private final GroupMemory groupMemory;
    private final GroupMemory idMemory;
    private final IdLog log;
    private final ToLongFunction<String> hash;
    private final long recentBytesMax;
    private final IdIndex index = new IdIndex();
    private final Map<String, Kept> heap = new LinkedHashMap<>();
    private final Map<Long, String> open = new LinkedHashMap<>();
    /** The ids whose markers are committed, but whose record does not say so yet. */
    private final Set<String> unstored = new LinkedHashSet<>();
    /** The ids on the heap that are neither open nor unstored, the least recently changed or read back first. */
    private final Set<String> recent = new LinkedHashSet<>();

    /** Includes the unstored ids. */
    private long openBytes;

    private long recentBytes;
    private long chargedIds;
    private boolean isLoading = true;

    TransactionIds(GroupSettings settings, IdLog log, ToLongFunction<String> hash) {
        this.groupMemory = settings.memory();
        this.idMemory = settings.idMemory();
        this.log = log;
        this.hash = hash;
        recentBytesMax = Math.min(RECENT_BYTES_MAX, idMemory.limitBytes() / RECENT_FRACTION);
    }

    /** Applies a stored record before {@link #start}. Returns false if it is malformed or of another type. */
    boolean replay(GroupLog.Entry entry, long offset) {
        String id = idOf(entry);
        if (id != null) {
            Kept kept = entry.value() == null ? null : new Kept(TransactionRecord.decode(entry.value()), offset);
            // An earlier record of the id must leave the index. The load has just read it, so it is in memory.
            get(id);
            set(id, kept, true);
        }
        return id != null;
    }

    private static @Nullable String idOf(GroupLog.Entry entry) {
        try {
            return TransactionRecord.idOf(entry);
        } catch (BufferUnderflowException malformed) {
            return null;
        }
    }

    void start() {
        isLoading = false;
    }

    int size() {
        return heap.size() + index.size();
    }

    /** Returns whether {@link #get} would not wait for the disk. Otherwise has the record loaded; ask again later. */
    boolean prepare(String id) {
        return heap.containsKey(id) || readBack(id, false);
    }

    @Nullable
    TransactionRecord get(String id) {
        if (!heap.containsKey(id)) {
            readBack(id, true);
        }
        Kept kept = heap.get(id);
        return kept == null ? null : kept.record;
    }

    /** Moves the id to the heap if it is in the index. Returns false if that must wait for the disk. */
    private boolean readBack(String id, boolean mayWait) {
        long idHash = hash.applyAsLong(id);
        for (long at = index.find(idHash, 0); at != IdIndex.NONE; at = index.find(idHash, at + 1)) {
            if (!mayWait && !log.prepareRead(at)) {
                return false;
            }
            GroupLog.Entry entry = entryAt(at);
            if (entry == null) {
                // Compaction has replaced the record by one that the load has not applied yet.
                index.remove(idHash, at);
                charge();
            } else if (Arrays.equals(entry.key(), TransactionRecord.key(id))) {
                Kept kept = new Kept(TransactionRecord.decode(Objects.requireNonNull(entry.value())), at);
                index.remove(idHash, at);
                set(id, kept, true);
                break;
            }
        }
        return true;
    }

    private GroupLog.@Nullable Entry entryAt(long offset) {
        List<GroupLog.Entry> found = new ArrayList<>();
        log.read(offset, 1, (entry, at) -> {
            if (at == offset) {
                found.add(entry);
            }
        });
        return found.isEmpty() ? null : found.get(0);
    }

    /** Returns the id whose open transaction has this producer id, or null. */
    @Nullable
    String openOf(long producerId) {
        return open.get(producerId);
    }

    void forEachOpen(BiConsumer<String, TransactionRecord> action) {
        open.values().forEach(id -> action.accept(id, kept(id).record));
    }

    /** As {@link #prepare}, for {@link #list}. */
    boolean prepareList(long from) {
        long first = index.first(from);
        return first == IdIndex.NONE || log.prepareRead(first);
    }

    /**
     * Passes on a page of the ids whose last record is at the offset or later. Returns the offset of the next page, or
     * {@link #END}. A change only moves an id to a later page, so the pages together omit none.
     */
    long list(long from, BiConsumer<String, TransactionRecord> action) {
        long first = index.first(from);
        long to = first == IdIndex.NONE
                ? first
                : readIndexed(first, IdIndex.NONE, (id, value) -> action.accept(id, TransactionRecord.decode(value)));
        heap.forEach((id, kept) -> {
            if (kept.offset >= from && kept.offset < to) {
                action.accept(id, kept.record);
            }
        });
        return first == IdIndex.NONE ? END : to;
    }

    /** Passes on the ids of the index, with their values, from one slice of the log. Returns the offset after it. */
    private long readIndexed(long from, long limit, BiConsumer<String, byte[]> action) {
        long to = log.read(from, SLICE_BYTES, (entry, at) -> {
            String id = at < limit ? idOf(entry) : null;
            if (id != null && index.find(hash.applyAsLong(id), at) == at) {
                action.accept(id, Objects.requireNonNull(entry.value()));
            }
        });
        return Math.min(limit, Math.max(to, from + 1));
    }

    /** Returns the rejection of a change that the memory does not allow, or null. */
    private @Nullable GroupReply checkRoom(String id, TransactionRecord record) {
        TransactionRecord before = get(id);
        if (before == null && idMemory.usedBytes() + ID_BYTES > idMemory.limitBytes()) {
            idMemory.onRejected(false);
            // The coordinator can stay full for days, so the client is not told to retry.
            return GroupReply.of(
                    ErrorCode.GROUP_MAX_SIZE_REACHED,
                    GroupReply.FULL + " of transactional ids: transactionalId=" + id + ", ids="
                            + idMemory.usedBytes() / ID_BYTES
                            + "; reuse ids, raise transactional.id.memory.bytes,"
                            + " or lower transactional.id.expiration.ms");
        }
        long added = (record.isOpen() ? bytesOf(id, record) : 0)
                - (before == null || recent.contains(id) ? 0 : bytesOf(id, before));
        return added <= 0
                        || (openBytes + added <= OPEN_BYTES_MAX
                                && groupMemory.usedBytes() + added <= groupMemory.existingGroupsLimitBytes())
                ? null
                : GroupReply.of(
                        ErrorCode.COORDINATOR_NOT_AVAILABLE,
                        GroupReply.FULL + ": transactionalId=" + id + "; retry, or raise group.memory.bytes");
    }

    /** Appends the record, and applies it if that succeeds. Only a new id or an open transaction needs room. */
    GroupReply store(String id, TransactionRecord record) {
        GroupReply full = checkRoom(id, record);
        if (full != null) {
            return full;
        }
        long offset = log.endOffset();
        GroupLog.Result result = log.append(List.of(record.toEntry(id)));
        if (result.appended() > 0) {
            set(id, new Kept(record, offset), true);
        }
        return result.reply();
    }

    /** Completes a decided transaction without storing that. Returns whether {@link #storeCompleted} is due at once. */
    boolean complete(String id) {
        Kept decided = kept(id);
        set(id, new Kept(decided.record.completed(), decided.offset), false);
        return unstored.size() >= STORED_AT_ONCE;
    }

    /** Returns whether all completions are stored. */
    boolean storeCompleted() {
        while (!unstored.isEmpty()) {
            List<String> due = unstored.stream().limit(STORED_AT_ONCE).toList();
            long offset = log.endOffset();
            int stored = log.append(
                            due.stream().map(id -> kept(id).record.toEntry(id)).toList())
                    .appended();
            for (String id : due.subList(0, stored)) {
                set(id, new Kept(kept(id).record, offset++), true);
            }
            if (stored < due.size()) {
                return false;
            }
        }
        return true;
    }

    /**
     * Removes some of the ids without an open transaction whose last record is below the offset. Returns false if there
     * are none, or if the log rejects the tombstones.
     */
    boolean removeSomeBelow(long limit) {
        long first = index.first(0);
        List<String> due = new ArrayList<>();
        long to = 0;
        if (first >= limit) {
            recent.stream()
                    .filter(id -> kept(id).offset < limit)
                    .limit(REMOVED_AT_ONCE)
                    .forEach(due::add);
        } else if (log.prepareRead(first)) {
            to = readIndexed(first, limit, (id, value) -> due.add(id));
        }
        int removed = log.append(due.stream()
                        .map(id -> new GroupLog.Entry(TransactionRecord.key(id), null))
                        .toList())
                .appended();
        if (removed < due.size()) {
            return false;
        }
        index.removeBelow(to);
        due.forEach(id -> set(id, null, true));
        charge();
        return first < limit || removed > 0;
    }

    private Kept kept(String id) {
        return Objects.requireNonNull(heap.get(id));
    }

    /** Replaces the record of an id that is not in the index, or without one removes the id. */
    private void set(String id, @Nullable Kept kept, boolean isStored) {
        long openBytesBefore = openBytes;
        Kept before = kept == null ? heap.remove(id) : heap.put(id, kept);
        if (before != null && recent.remove(id)) {
            recentBytes -= bytesOf(id, before.record);
        } else if (before != null) {
            open.remove(before.record.ref().producerId());
            unstored.remove(id);
            openBytes -= bytesOf(id, before.record);
        }
        if (kept != null && kept.record.isOpen()) {
            open.put(kept.record.ref().producerId(), id);
            openBytes += bytesOf(id, kept.record);
        } else if (kept != null && !isStored) {
            unstored.add(id);
            openBytes += bytesOf(id, kept.record);
        } else if (kept != null) {
            // Evicting first keeps the id on the heap for the request that uses it.
            evict();
            recent.add(id);
            recentBytes += bytesOf(id, kept.record);
        }
        groupMemory.add(openBytes - openBytesBefore, isLoading);
        charge();
    }

    private void evict() {
        while (recentBytes > recentBytesMax) {
            String id = recent.iterator().next();
            Kept kept = kept(id);
            index.add(hash.applyAsLong(id), kept.offset);
            recent.remove(id);
            heap.remove(id);
            recentBytes -= bytesOf(id, kept.record);
        }
    }

    private void charge() {
        idMemory.add((size() - chargedIds) * ID_BYTES, false);
        chargedIds = size();
    }

    private static long bytesOf(String id, TransactionRecord record) {
        return HEAP_ID_BYTES
                + GroupLimits.bytes(id)
                + (long) PARTITION_BYTES * record.partitions().size();
    }

    void release() {
        groupMemory.add(-openBytes, true);
        idMemory.add(-chargedIds * ID_BYTES, false);
        openBytes = 0;
        chargedIds = 0;
    }
}
