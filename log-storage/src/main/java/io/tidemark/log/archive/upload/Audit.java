package io.tidemark.log.archive.upload;

import io.tidemark.log.io.ObjectStore;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;

/** Checks that a store has the objects that a manifest names. It reads their indexes, but not their batches. */
public final class Audit {
    /** Lists the offsets that the writer has found lost. It is only a hint where to look, so any writer may put it. */
    static final String LOST_KEY = "lost";

    private static final int LOST_BYTES_MAX = 128 << 10;
    private static final int KEYS_MAX = 1_000;

    private Audit() {}

    /** Whether the store has the entries that are not yet known, and those below them. */
    static boolean hasNew(ObjectStore store, List<Entry> entries, List<Entry> known) throws IOException {
        try {
            for (final Entry entry : entries) {
                if (!known.contains(entry) && !hasNew(store, EntryTree.readEntries(store, entry), known)) {
                    return false;
                }
            }
            return true;
        } catch (final DamagedObjectException e) {
            return false;
        }
    }

    static boolean has(ObjectStore store, Entry entry) throws IOException {
        return hasNew(store, List.of(entry), List.of());
    }

    public static Manifest currentManifest(ObjectStore store) throws IOException {
        return MissingManifest.require(store, Manifest.read(store)).manifest();
    }

    /** Fails unless a writer still has the archive. */
    static Manifest currentManifest(ObjectStore store, Manifest.Writer writer) throws IOException {
        final Manifest manifest = currentManifest(store);
        if (!manifest.writer().equals(writer)) {
            throw new IOException("another process has taken over the archive");
        }
        return manifest;
    }

    /** Returns the offsets that a writer's {@link Auditor} has last reported as lost. */
    public static OffsetRanges readLost(ObjectStore store) throws IOException {
        final ObjectStore.Versioned found = store.get(LOST_KEY, LOST_BYTES_MAX);
        return found == null
                ? OffsetRanges.NONE
                : OffsetRanges.parse(new String(found.bytes(), StandardCharsets.UTF_8));
    }

    static void writeLost(ObjectStore store, OffsetRanges lost) throws IOException {
        final byte[] text = lost.encode().getBytes(StandardCharsets.UTF_8);
        if (lost.isEmpty()) {
            store.delete(LOST_KEY);
        } else {
            store.put(LOST_KEY, text.length, () -> new ByteArrayInputStream(text));
        }
    }

    /**
     * Writes a known manifest if the store has none, and returns whether it did. The store must have the manifest's
     * last object, which shows that it is mounted. It must have no later object of another run, which would show that
     * the lost manifest was a later one.
     */
    public static boolean replaceLostManifest(ObjectStore store, Manifest known, String run) throws IOException {
        final List<Entry> entries = known.contents().entries();
        if (entries.isEmpty()) {
            return false;
        }
        final Entry last = entries.get(entries.size() - 1);
        boolean hasLast = false;
        for (List<String> keys = store.list(Entry.PREFIX, Entry.keysFrom(last.endOffset()), KEYS_MAX);
                !keys.isEmpty();
                keys = store.list(Entry.PREFIX, keys.get(keys.size() - 1), KEYS_MAX)) {
            for (final String key : keys) {
                final Entry.Key parsed = Entry.Key.parse(key);
                if (parsed != null
                        && !key.contains("-" + run + "-")
                        && (parsed.endOffset() > last.endOffset()
                                || parsed.generation() > known.writer().generation())) {
                    return false;
                }
                hasLast |= key.equals(last.key());
            }
        }
        return hasLast && known.replace(store, null) != null;
    }

    /** Throws {@link DamagedObjectException} for the first object that is missing. One listing covers many. */
    public static void requireAll(ObjectStore store, Manifest manifest) throws IOException {
        final Inspection inspection = new Inspection(store, manifest);
        for (Entry entry = inspection.find(manifest.startOffset());
                entry != null;
                entry = inspection.find(entry.endOffset())) {
            if (!inspection.isListed(entry)) {
                EntryTree.readIndex(store, entry);
            }
        }
    }
}
