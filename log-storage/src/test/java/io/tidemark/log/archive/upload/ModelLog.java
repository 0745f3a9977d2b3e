package io.tidemark.log.archive.upload;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidemark.log.BatchBuilder;
import io.tidemark.log.format.BatchDescriptor;
import io.tidemark.log.memory.Buffers;
import io.tidemark.log.retention.RetentionRules;
import java.nio.ByteBuffer;
import java.util.HashSet;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import org.agrona.DirectBuffer;

/**
 * The directory of a log in the {@link ArchiveModel}: one record in each batch, and no segments. A record's timestamp
 * is unique, and says which key it has and whether it is a tombstone.
 */
final class ModelLog implements BatchInput {
    private static final int KEYS = 5;
    private static final int IDS_PER_KEY_SET = 60;

    final String logId;
    final NavigableMap<Long, byte[]> batches = new TreeMap<>();

    /** Every batch that the log has had or inherited, which only the invariants look at. */
    final NavigableMap<Long, byte[]> history = new TreeMap<>();

    long start;
    long end;
    long flushed;
    long deletedBelow;
    Manifest.Compaction compaction = Manifest.Compaction.NONE;

    // The file tidemark.remote, and what the file system shows.
    Manifest known;
    Standing standing = Standing.OWNER;
    Origin origin = Origin.ORIGINAL;

    /** Whether the log has seen that another has its archive, and no operator has reclaimed it since. */
    boolean isDisowned;

    // What a restart forgets.
    String run;
    long inheritedEnd;
    long safeBelow;
    long appendsFrom;
    Uploader uploader;
    boolean isFenced;
    boolean isBusy;

    /** Where the archive ended when the log opened, if the log has to respect that. */
    long archivedAtOpen;

    ModelLog(String logId, Manifest known) {
        this.logId = logId;
        this.known = known;
        start = known == null ? 0 : known.endOffset();
        end = start;
        flushed = start;
    }

    /** Returns a copy of the directory. */
    ModelLog copy(Origin copyOrigin) {
        final ModelLog copy = new ModelLog(logId, known);
        copy.batches.putAll(batches);
        copy.history.putAll(history);
        copy.start = start;
        copy.end = end;
        copy.flushed = flushed;
        copy.deletedBelow = deletedBelow;
        copy.compaction = compaction;
        copy.standing = standing;
        copy.isDisowned = isDisowned;
        copy.origin = origin == Origin.ORIGINAL || !copyOrigin.mayClaim() ? copyOrigin : origin;
        return copy;
    }

    /** Loses power, and opens the log again. */
    void restart(String newToken, String newRun) {
        batches.tailMap(flushed).clear();
        history.tailMap(flushed).clear();
        end = flushed;
        inheritedEnd = end;
        standing = standing.opened(origin, end, newToken);
        run = standing.token() + newRun;
        safeBelow = 0;
        appendsFrom = origin == Origin.ORIGINAL && end >= known.endOffset() ? standing.archivedEnd() : Long.MAX_VALUE;
        uploader = null;
        isFenced = false;
    }

    /** Stores a manifest that this run has written. */
    void confirm(Manifest manifest) {
        known = manifest;
        standing = Standing.OWNER;
        origin = Origin.ORIGINAL;
        safeBelow = manifest.endOffset();
    }

    void append(long id) {
        final BatchBuilder builder = new BatchBuilder(128);
        builder.append(id, null, Long.toString(id).getBytes(UTF_8));
        final byte[] bytes = new byte[builder.build(-1, (short) -1, -1)];
        builder.buffer().getBytes(0, bytes);
        ByteBuffer.wrap(bytes).putLong(0, end);
        history.put(end, bytes);
        batches.put(end++, bytes);
    }

    void deleteBelow(long offset) {
        start = Math.max(start, offset);
        batches.headMap(start).clear();
    }

    private static long idOf(byte[] batch) {
        return BatchDescriptor.maxTimestamp(Buffers.wrap(batch), 0);
    }

    /** The keys change over time, so that some stay deleted. */
    private static long keyOf(byte[] batch) {
        return idOf(batch) / IDS_PER_KEY_SET * KEYS + idOf(batch) % KEYS;
    }

    private static boolean isTombstone(byte[] batch) {
        return idOf(batch) % 3 == 0;
    }

    /** Removes the replaced records below an offset, and the tombstones that an earlier pass has kept. */
    void compactBelow(long limit) {
        if (limit <= compaction.cleanedOffset()) {
            return;
        }
        final Set<Long> keys = new HashSet<>();
        long removedBelow = compaction.removedBelow();
        for (final long offset : new TreeMap<>(batches.headMap(limit)).descendingKeySet()) {
            final boolean isExpired = isTombstone(batches.get(offset)) && offset < compaction.cleanedOffset();
            final boolean isLatest = keys.add(keyOf(batches.get(offset)));
            removedBelow = isLatest && isExpired ? Math.max(removedBelow, offset + 1) : removedBelow;
            if (!isLatest || isExpired) {
                batches.remove(offset);
            }
        }
        compaction = new Manifest.Compaction(limit, limit, removedBelow);
    }

    /** Returns the current value of each key. */
    static Map<Long, Long> tableOf(Map<Long, byte[]> batches) {
        final Map<Long, Long> table = new TreeMap<>();
        batches.values()
                .forEach(batch -> table.compute(keyOf(batch), (k, old) -> isTombstone(batch) ? null : idOf(batch)));
        return table;
    }

    LocalState state(long limit, RetentionRules rules, Map<String, String> settings, long nowMs) {
        final long bytes =
                batches.values().stream().mapToLong(batch -> batch.length).sum();
        return new LocalState(
                start,
                deletedBelow,
                limit,
                bytes,
                rules,
                compaction,
                settings,
                Map.of("reader", flushed),
                nowMs,
                nowMs);
    }

    @Override
    public DirectBuffer read(long offset) {
        final Map.Entry<Long, byte[]> batch = batches.ceilingEntry(offset);
        return batch == null || offset < start ? null : Buffers.wrap(batch.getValue());
    }

    @Override
    public void close() {}
}
