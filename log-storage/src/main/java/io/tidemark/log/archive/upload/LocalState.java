package io.tidemark.log.archive.upload;

import io.tidemark.log.retention.RetentionRules;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * What an {@link Uploader} knows about its log for one step.
 *
 * @param startOffset the first offset on the local disk
 * @param deletedBelow the records below this offset are to be deleted from the archive too
 * @param flushedOffset only records below it are uploaded; no truncation goes below it
 * @param retention what the archive keeps
 * @param positions null if they cannot be read
 * @param storeMs the time by the store's clock
 */
public record LocalState(
        long startOffset,
        long deletedBelow,
        long flushedOffset,
        long sizeBytes,
        RetentionRules retention,
        Manifest.Compaction compaction,
        Map<String, String> settings,
        @Nullable Map<String, Long> positions,
        long storeMs,
        long wallMs) {
    private static final long OBJECT_BYTES_MAX = 64 << 20;
    private static final int OBJECTS_IN_RETENTION = 4;

    /** Returns the first offset that is on the disk and is not to be deleted. */
    long firstOffset() {
        return Math.max(startOffset, deletedBelow);
    }

    /** Returns the positions for a manifest that ends at an offset. Those of an earlier one replace unreadable ones. */
    Map<String, Long> positionsUpTo(long endOffset, Manifest earlier) {
        final Map<String, Long> limited = new TreeMap<>(Objects.requireNonNullElse(positions, earlier.positions()));
        limited.replaceAll((name, offset) -> Math.min(offset, endOffset));
        return limited;
    }

    /** Returns the size of a full object. Retention deletes only whole ones. */
    public static long objectBytes(RetentionRules retention) {
        return Math.min(
                OBJECT_BYTES_MAX, Math.max(BlockIndex.BLOCK_BYTES, retention.bytesMax() / OBJECTS_IN_RETENTION));
    }
}
