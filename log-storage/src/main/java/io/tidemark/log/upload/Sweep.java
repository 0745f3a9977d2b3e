package io.tidemark.log.upload;

import io.tidemark.log.CorruptLogException;
import io.tidemark.log.io.ObjectStore;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Deletes the objects that a manifest omits: those below its start, and those from an offset on that a failed upload
 * has left. It never deletes one of a later writer. An incomplete listing only leaves garbage for the next sweep.
 */
final class Sweep {
    private static final int KEYS_MAX = 1_000;

    /** An upload waits for a step. */
    private static final int DELETIONS_MAX = 32;

    private final ObjectStore store;
    private final EntryTree tree;

    /** The last key that was looked at; null if no sweep is due. */
    private @Nullable String cursor;

    private long orphansFrom = Long.MAX_VALUE;

    Sweep(ObjectStore store, EntryTree tree) {
        this.store = store;
        this.tree = tree;
    }

    /** Starts over, and includes the objects that end at or above an offset. */
    void request(long fromOffset) {
        cursor = "";
        orphansFrom = Math.min(orphansFrom, fromOffset);
    }

    boolean isDue() {
        return cursor != null;
    }

    /** The manifest is the store's current one, and no write of it is in flight. */
    void step(Manifest manifest) throws IOException {
        final List<String> keys = store.list(Entry.PREFIX, Objects.requireNonNull(cursor), KEYS_MAX);
        int deletions = 0;
        for (final String key : keys) {
            final Entry.Key parsed = Entry.Key.parse(key);
            if (parsed != null && parsed.endOffset() > manifest.startOffset() && parsed.endOffset() < orphansFrom) {
                cursor = orphansFrom == Long.MAX_VALUE ? null : Entry.keysFrom(orphansFrom);
                return;
            }
            if (parsed != null && isGarbage(manifest, key, parsed)) {
                store.delete(key);
                deletions++;
            }
            cursor = key;
            if (deletions == DELETIONS_MAX) {
                return;
            }
        }
        if (keys.isEmpty()) {
            cursor = null;
            orphansFrom = Long.MAX_VALUE;
        }
    }

    private boolean isGarbage(Manifest manifest, String key, Entry.Key parsed) throws IOException {
        try {
            return parsed.generation() <= manifest.writer().generation()
                    && (parsed.endOffset() <= manifest.startOffset()
                            || !tree.contains(manifest.contents().entries(), key, parsed.endOffset()));
        } catch (final CorruptLogException unknown) {
            // The objects of a damaged page are kept. A read of them reports it.
            return false;
        }
    }
}
