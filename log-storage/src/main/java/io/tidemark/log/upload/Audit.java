package io.tidemark.log.upload;

import io.tidemark.log.io.ObjectStore;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Checks that a store has the objects that a manifest names. It reads their indexes, but not their batches. */
public final class Audit {
    private static final int KEYS_MAX = 1_000;

    private Audit() {}

    /** Whether the store has the entries that are not yet known, and those below them. */
    static boolean hasNew(ObjectStore store, List<Entry> entries, List<Entry> known) throws IOException {
        for (final Entry entry : entries) {
            if (known.contains(entry)) {
                continue;
            }
            final byte[] index = indexOf(store, entry);
            if (index == null
                    || (entry.level() > 0
                            && !hasNew(store, Entry.parseAll(new String(index, StandardCharsets.UTF_8)), known))) {
                return false;
            }
        }
        return true;
    }

    private static byte @Nullable [] indexOf(ObjectStore store, Entry entry) throws IOException {
        try {
            return EntryTree.readIndex(store, entry);
        } catch (final DamagedObjectException e) {
            return null;
        }
    }

    static boolean has(ObjectStore store, Entry entry) throws IOException {
        return indexOf(store, entry) != null;
    }

    /** Throws {@link DamagedObjectException} for the first object that is missing. One listing covers many. */
    public static void requireAll(ObjectStore store, Manifest manifest) throws IOException {
        final EntryTree tree = new EntryTree(store);
        final List<Entry> entries = manifest.contents().entries();
        final NavigableSet<String> listed = new TreeSet<>();
        for (Entry entry = tree.find(entries, manifest.startOffset());
                entry != null;
                entry = tree.find(entries, entry.endOffset())) {
            if (listed.ceiling(entry.key()) == null) {
                listed.clear();
                listed.addAll(store.list(Entry.PREFIX, Entry.keysFrom(entry.endOffset()), KEYS_MAX));
            }
            if (!listed.contains(entry.key())) {
                EntryTree.readIndex(store, entry);
            }
        }
    }
}
