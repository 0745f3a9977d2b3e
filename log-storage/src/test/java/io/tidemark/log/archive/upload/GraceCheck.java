package io.tidemark.log.archive.upload;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.io.fake.MemoryObjectStore;
import java.io.IOException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Checks for the {@link ArchiveModel} that an object stays for the grace period after a manifest has dropped it. */
final class GraceCheck {
    private final MemoryObjectStore store;
    private final long graceMs;

    /** When the writer of the manifest that dropped an object began that write. */
    private final Map<String, Long> droppedAtMs = new HashMap<>();

    private Set<String> named = Set.of();
    private Manifest last;

    GraceCheck(MemoryObjectStore store, long graceMs) {
        this.store = store;
        this.graceMs = graceMs;
    }

    /** Runs after each request, with the store's manifest and the true time. */
    void check(Manifest manifest, long nowMs) throws IOException {
        if (!manifest.equals(last)) {
            final Set<String> next = new HashSet<>();
            collect(manifest.contents().entries(), manifest.startOffset(), next);
            named.forEach(key -> droppedAtMs.put(key, manifest.clock().storeMs()));
            droppedAtMs.keySet().removeAll(next);
            named = next;
            last = manifest;
        }
        droppedAtMs.values().removeIf(timeMs -> nowMs >= timeMs + graceMs);
        droppedAtMs
                .keySet()
                .forEach(key ->
                        assertTrue(store.objects().containsKey(key), () -> "deleted in its grace period: " + key));
    }

    private void collect(List<Entry> entries, long startOffset, Set<String> keys) throws IOException {
        for (final Entry entry : entries) {
            if (entry.endOffset() > startOffset && keys.add(entry.key()) && entry.level() > 0) {
                collect(new EntryTree(store).childrenOf(entry), startOffset, keys);
            }
        }
    }
}
