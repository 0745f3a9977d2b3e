package io.tidemark.log.archive.upload;

import io.tidemark.log.CorruptLogException;
import io.tidemark.log.io.ObjectStore;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Deletes the saved manifests that have expired, and the objects that no other manifest needs. It lists only the keys
 * below the start and those of the offsets that have changed. It never deletes an object of a later writer. An
 * incomplete listing only leaves garbage for the next sweep. Deterministic, and not thread-safe.
 */
final class Sweep {
    /** A listing usually ends after a few keys, so its pages start small. */
    private static final int KEYS_MIN = 8;

    private static final int KEYS_MAX = 1_000;

    /** An upload waits for a step. */
    private static final int DELETIONS_MAX = 32;

    /**
     * What the writer needs.
     *
     * @param manifests the store's current manifest, and then those whose write may still arrive
     * @param draftsFrom the writer's objects from this counter on may yet be named
     */
    record Needed(List<Manifest> manifests, long draftsFrom) {
        Manifest current() {
            return manifests.get(0);
        }
    }

    /** {@code manifest} is null if it cannot be read. */
    private record Oldest(SavedManifest saved, @Nullable Manifest manifest) {}

    private final ObjectStore store;
    private final EntryTree tree;
    private final GracePeriod grace;
    private final Deque<String> listed = new ArrayDeque<>();

    /** The last key that was listed; null if no sweep is due. */
    private @Nullable String cursor;

    private Predicate<Entry.Key> wasNeverNamed = key -> false;
    private int pageKeys;
    private long deleted;
    private long fromOffset = Long.MAX_VALUE;
    private long toOffset = -1;
    private @Nullable Oldest oldest;

    /** The oldest manifest before the deletions from the history that are in progress. */
    private @Nullable Oldest expired;

    Sweep(ObjectStore store, EntryTree tree, GracePeriod grace) {
        this.store = store;
        this.tree = tree;
        this.grace = grace;
    }

    /** Starts over, and includes the objects that end in a range of offsets, whose limits are inclusive. */
    void request(long from, long to) {
        seek("");
        if (from <= to) {
            fromOffset = Math.min(fromOffset, from);
            toOffset = Math.max(toOffset, to);
        }
    }

    /** Includes the objects that a manifest names or was followed by, and that a later one omits. */
    void requestBetween(Manifest earlier, Manifest later) {
        request(earlier.firstChange(later) + 1, later.endOffset());
    }

    /** Includes what the last run has left if it ended during a merge or a rewrite, or before their sweep. */
    void requestAfterClaim(Manifest claimed) {
        final List<Entry> entries = claimed.contents().entries();
        final long generation = claimed.writer().generation() - 1;
        // A run publishes its copies in order, and only a later copy or the start drops one. A page follows its
        // entries.
        long lastCopy = -1;
        for (final Entry entry : entries) {
            final Entry.Key key = Entry.Key.parse(entry.key());
            if (key != null && key.generation() == generation && (key.isCopy() || entry.level() > 0)) {
                lastCopy = Math.max(lastCopy, key.counter());
            }
        }
        final long publishedUpTo = lastCopy;
        final long startOffset = claimed.startOffset();
        wasNeverNamed = key -> key.generation() == generation
                && key.isCopy()
                && key.counter() > publishedUpTo
                && key.endOffset() > startOffset;
        request(
                entries.stream()
                        .filter(entry -> entry.level() == 0 || claimed.compacts())
                        .mapToLong(Entry::baseOffset)
                        .findFirst()
                        .orElse(claimed.endOffset()),
                Long.MAX_VALUE);
    }

    private void seek(@Nullable String afterKey) {
        cursor = afterKey;
        pageKeys = KEYS_MIN;
        listed.clear();
        if (afterKey == null) {
            fromOffset = Long.MAX_VALUE;
            toOffset = -1;
        }
    }

    boolean isDue(long nowMs) {
        return cursor != null || expired != null || grace.isDue(nowMs);
    }

    void step(Needed needed, long nowMs) throws IOException {
        final SavedManifest saved = grace.oldest();
        if (saved != null && saved.expiryMs() <= nowMs) {
            if (!saved.precedes(needed.current())) {
                // A restore or a reclaim sets the clock back to that of the last write. If one has happened during
                // this step, the expiry is by the new writer's clock.
                Audit.currentManifest(store, needed.current().writer());
            }
            expire(saved);
            grace.deleteExpiredAfter(saved, needed.current(), nowMs);
            return;
        }
        final Oldest kept = saved == null ? null : load(saved);
        final List<Manifest> manifests = new ArrayList<>(needed.manifests());
        if (kept != null && kept.manifest() == null) {
            // It may name any object. Its expiry starts a whole sweep.
            expired = null;
            seek(null);
            return;
        } else if (kept != null) {
            manifests.add(Objects.requireNonNull(kept.manifest()));
        }
        final Manifest before = expired == null ? null : expired.manifest();
        if (before != null) {
            requestBetween(before, manifests.get(kept == null ? 0 : manifests.size() - 1));
        } else if (expired != null) {
            request(0, Long.MAX_VALUE);
        }
        expired = null;
        if (cursor != null) {
            deleteGarbage(new Needed(manifests, needed.draftsFrom()), saved);
        }
    }

    /** Ends the grace period of the oldest saved manifests. Returns false if there is none. */
    boolean cutShort(int count) throws IOException {
        for (int done = 0; done < count; done++) {
            final SavedManifest saved = grace.oldest();
            if (saved == null) {
                return done > 0;
            }
            expire(saved);
        }
        return true;
    }

    /** Takes all steps that are due, and returns whether they have deleted an object. */
    boolean finish(Needed needed, long nowMs) throws IOException {
        final long before = deleted;
        while (isDue(nowMs)) {
            step(needed, nowMs);
        }
        return deleted > before;
    }

    private void expire(SavedManifest saved) throws IOException {
        if (expired == null || saved.isRewound()) {
            expired = load(saved);
        }
        grace.deleteOldest(saved);
    }

    private Oldest load(SavedManifest saved) throws IOException {
        if (oldest == null || !oldest.saved().equals(saved)) {
            oldest = new Oldest(saved, saved.isRewound() ? null : Manifest.readSaved(store, saved));
        }
        return oldest;
    }

    private void deleteGarbage(Needed needed, @Nullable SavedManifest saved) throws IOException {
        if (listed.isEmpty()) {
            listed.addAll(store.list(Entry.PREFIX, Objects.requireNonNull(cursor), pageKeys));
            pageKeys = Math.min(KEYS_MAX, 2 * pageKeys);
            if (listed.isEmpty()) {
                seek(null);
                return;
            }
            cursor = listed.getLast();
        }
        final long startOffset = needed.manifests().stream()
                .mapToLong(Manifest::startOffset)
                .min()
                .orElseThrow();
        for (int deletions = 0; deletions < DELETIONS_MAX && !listed.isEmpty(); listed.removeFirst()) {
            final String key = listed.getFirst();
            final Entry.Key parsed = Entry.Key.parse(key);
            if (parsed == null) {
                continue;
            }
            if (parsed.endOffset() > startOffset
                    && (parsed.endOffset() < fromOffset || parsed.endOffset() > toOffset)) {
                seek(parsed.endOffset() > toOffset ? null : Entry.keysFrom(fromOffset));
                return;
            }
            if (isGarbage(needed, saved, key, parsed)) {
                store.delete(key);
                deletions++;
                deleted++;
            }
        }
    }

    private boolean isGarbage(Needed needed, @Nullable SavedManifest saved, String key, Entry.Key parsed)
            throws IOException {
        final long generation = needed.current().writer().generation();
        if (parsed.generation() > generation || parsed.isTemporary()) {
            return parsed.generation() <= generation;
        }
        if ((parsed.generation() == generation
                        && parsed.counter() >= needed.draftsFrom()
                        && parsed.endOffset() > needed.current().startOffset())
                || (saved != null && saved.isOlderThan(parsed) && !wasNeverNamed.test(parsed))) {
            return false;
        }
        try {
            for (final Manifest manifest : needed.manifests()) {
                if (parsed.endOffset() > manifest.startOffset()
                        && tree.contains(manifest.contents().entries(), key, parsed.endOffset())) {
                    return false;
                }
            }
            return true;
        } catch (final CorruptLogException unknown) {
            // The objects of a damaged page are kept. A read of them reports it.
            return false;
        }
    }

    /** Deletes what earlier runs have uploaded beyond the end of a claimed manifest. No manifest has named it. */
    void deleteUnfinished(Manifest claimed) throws IOException {
        final List<String> keys = store.list(Entry.PREFIX, Entry.keysFrom(claimed.endOffset() + 1), DELETIONS_MAX);
        final SavedManifest saved = keys.isEmpty() ? null : grace.oldest();
        if (keys.isEmpty() || (saved != null && saved.isRewound())) {
            return;
        }
        // A reclaim may have published them again since the claim.
        Audit.currentManifest(store, claimed.writer());
        for (final String key : keys) {
            final Entry.Key parsed = Entry.Key.parse(key);
            if (parsed != null && parsed.generation() < claimed.writer().generation()) {
                store.delete(key);
            }
        }
    }

    /**
     * Deletes some objects that end at or below an offset, although the manifest still names them. Returns
     * false if there are none.
     */
    boolean deleteBelow(long offset, long generation) throws IOException {
        boolean hasDeleted = false;
        for (final String key : store.list(Entry.PREFIX, "", DELETIONS_MAX)) {
            final Entry.Key parsed = Entry.Key.parse(key);
            if (parsed != null && parsed.endOffset() <= offset && parsed.generation() <= generation) {
                store.delete(key);
                hasDeleted = true;
            }
        }
        return hasDeleted;
    }
}
