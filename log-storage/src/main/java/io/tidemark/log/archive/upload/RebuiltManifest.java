package io.tidemark.log.archive.upload;

import io.tidemark.log.io.ObjectStore;
import io.tidemark.log.io.ObjectStore.Listed;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.BinaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * A replacement for a manifest that is missing or corrupt: the newest saved manifest, continued with the objects that
 * the store lists. It suits only a log that is never compacted, and whose batches have one record. Deterministic.
 *
 * <p>The search goes backwards from the last upload, and takes the newest object that ends where the one before begins.
 * If 0-16 was merged from sixteen objects, it is newer than 15-16, so the parts are passed over. If a fenced writer has
 * left 16-17, the next writer's 16-17 has a higher generation. The search ends at the end of a saved entry.
 *
 * <p>Nothing shows whether later objects were lost with the manifest, so a caller must not use the result in silence.
 *
 * @param version of the corrupt manifest, or null if it is missing
 */
public record RebuiltManifest(Manifest manifest, @Nullable String version) {
    /** Their entries fit a manifest, whose next writer moves them to pages. */
    private static final int OBJECTS_MAX = 25_000;

    private static final int KEYS_MAX = 1_000;

    /** Writers that have claimed the archive and uploaded nothing have left no trace of their generations. */
    private static final int UNSEEN_GENERATIONS_MAX = 1_000;

    private static final Manifest EMPTY = new Manifest(
            0,
            new Manifest.Writer(0, "00000000-0000-0000-0000-000000000000", "0"),
            new Manifest.Clock(0, 0, 0),
            new Manifest.Contents(
                    0, 0, 0, Manifest.LastBatch.NONE, Manifest.Compaction.NONE, List.of(), Manifest.Drops.NONE),
            Map.of(),
            Map.of());

    private record Candidate(Listed listed, Entry.Key key) {}

    /** Returns null if the manifest can be read, or if the location has no archive. Writes nothing. */
    public static @Nullable RebuiltManifest of(ObjectStore store) throws IOException {
        final ObjectStore.Versioned found = store.get(Manifest.KEY, Manifest.BYTES_MAX);
        if (found == null ? !hasRemains(store) : Manifest.unseal(found, "location=" + store.location()) != null) {
            return null;
        }
        return new RebuiltManifest(continued(store, newestSaved(store)), found == null ? null : found.version());
    }

    /** Returns whether a location has objects of an archive, with or without its manifest. */
    private static boolean hasRemains(ObjectStore store) throws IOException {
        return !store.list(Entry.PREFIX, "", 1).isEmpty()
                || !store.list(SavedManifest.PREFIX, "", 1).isEmpty();
    }

    private static Manifest newestSaved(ObjectStore store) throws IOException {
        final Deque<SavedManifest> newest = new ArrayDeque<>();
        for (List<String> keys = store.list(SavedManifest.PREFIX, "", KEYS_MAX);
                !keys.isEmpty();
                keys = store.list(SavedManifest.PREFIX, keys.get(keys.size() - 1), KEYS_MAX)) {
            keys.stream().map(SavedManifest::parse).filter(Objects::nonNull).forEach(newest::addFirst);
            while (newest.size() > KEYS_MAX) {
                newest.removeLast();
            }
        }
        for (final SavedManifest saved : newest) {
            final Manifest manifest = Manifest.readSaved(store, saved);
            if (manifest != null) {
                return manifest;
            }
        }
        return EMPTY;
    }

    private static Manifest continued(ObjectStore store, Manifest saved) throws IOException {
        final NavigableMap<Long, Candidate> objects = newestByEnd(store, saved);
        final List<Entry> entries = entriesUpTo(store, saved, objects, endOf(objects, saved));
        final long generation = objects.values().stream()
                .mapToLong(object -> object.key().generation())
                .reduce(saved.writer().generation(), Math::max);
        final Manifest.Contents before = saved.contents();
        final long start = entries.isEmpty()
                ? before.startOffset()
                : Math.max(before.startOffset(), entries.get(0).baseOffset());
        final long end = entries.isEmpty()
                ? before.endOffset()
                : entries.get(entries.size() - 1).endOffset();
        return new Manifest(
                saved.sequence() + 1,
                new Manifest.Writer(
                        generation + UNSEEN_GENERATIONS_MAX,
                        saved.writer().logId(),
                        saved.writer().run()),
                saved.clock(),
                new Manifest.Contents(
                        start,
                        end,
                        entries.stream().mapToLong(Entry::bytes).sum(),
                        end == before.endOffset() ? before.last() : Manifest.LastBatch.NONE,
                        before.compaction(),
                        entries,
                        before.drops()),
                saved.settings(),
                saved.positions());
    }

    /** Lists the objects after the saved pages. The objects in a page are never merged. */
    private static NavigableMap<Long, Candidate> newestByEnd(ObjectStore store, Manifest saved) throws IOException {
        final long from = saved.contents().entries().stream()
                .filter(entry -> entry.level() > 0)
                .mapToLong(Entry::endOffset)
                .reduce(saved.startOffset(), Math::max);
        final BinaryOperator<Candidate> newer = BinaryOperator.maxBy(
                Comparator.<Candidate>comparingLong(object -> object.key().generation())
                        .thenComparingLong(object -> object.key().counter()));
        final NavigableMap<Long, Candidate> objects = new TreeMap<>();
        for (List<Listed> page = store.listDetails(Entry.PREFIX, Entry.keysFrom(from + 1), KEYS_MAX);
                !page.isEmpty();
                page = store.listDetails(Entry.PREFIX, page.get(page.size() - 1).key(), KEYS_MAX)) {
            for (final Listed object : page) {
                final Entry.Key key = Entry.Key.parse(object.key());
                if (key != null && object.key().endsWith(Entry.DATA_SUFFIX)) {
                    objects.merge(key.endOffset(), new Candidate(object, key), newer);
                }
            }
            if (objects.size() > OBJECTS_MAX) {
                throw new IOException(
                        "the manifest cannot be read, and too many objects follow the last saved one: max="
                                + OBJECTS_MAX + "; put the object '" + Manifest.KEY + "' back");
            }
        }
        return objects;
    }

    /** An earlier writer's object that ends above those of the last one was never named by a manifest. */
    private static long endOf(NavigableMap<Long, Candidate> objects, Manifest saved) {
        final long lastUploader = objects.values().stream()
                .map(Candidate::key)
                .filter(key -> !key.isCopy())
                .mapToLong(Entry.Key::generation)
                .reduce(saved.writer().generation(), Math::max);
        return objects.values().stream()
                .map(Candidate::key)
                .filter(key -> key.generation() >= lastUploader)
                .mapToLong(Entry.Key::endOffset)
                .reduce(saved.endOffset(), Math::max);
    }

    private static List<Entry> entriesUpTo(
            ObjectStore store, Manifest saved, NavigableMap<Long, Candidate> objects, long endOffset)
            throws IOException {
        final NavigableMap<Long, Entry> known = new TreeMap<>();
        saved.contents().entries().forEach(entry -> known.put(entry.endOffset(), entry));
        final long nowMs = saved.clock().archiveMs();
        final Deque<Entry> added = new ArrayDeque<>();
        long offset = endOffset;
        while (offset > saved.startOffset() && !known.containsKey(offset)) {
            final Candidate object = objects.get(offset);
            Entry entry = object == null ? null : ListedObject.entryOf(store, object.listed(), offset, nowMs);
            if (entry == null) {
                final long below = Math.max(
                        Objects.requireNonNullElse(objects.lowerKey(offset), 0L),
                        Objects.requireNonNullElse(known.lowerKey(offset), saved.startOffset()));
                if (below == 0 && object == null && saved.equals(EMPTY)) {
                    // The earlier offsets have expired.
                    break;
                }
                entry = ListedObject.missing(below, offset, nowMs);
            }
            added.addFirst(entry);
            offset = entry.baseOffset();
        }
        final List<Entry> entries = new ArrayList<>(known.headMap(offset, true).values());
        entries.addAll(added);
        return List.copyOf(entries);
    }
}
