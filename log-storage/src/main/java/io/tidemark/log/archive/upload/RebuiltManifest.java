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
import java.util.NavigableSet;
import java.util.Objects;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BinaryOperator;
import java.util.stream.Stream;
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
 * @param version of the stored manifest, or null if it is missing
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

    /**
     * Returns the stored manifest with the parts of a merged object or of a page that the store lacks, or null if it
     * has none of them. A tool that lists a location at 12:00 and copies its manifest at 12:20 has copied the parts,
     * and not the object into which the writer has merged them at 12:10. Both have the same records.
     */
    public static @Nullable RebuiltManifest withPartsOf(ObjectStore store, Entry missing) throws IOException {
        final Entry.Key key = Entry.Key.parse(missing.key());
        if (key == null || !(key.isCopy() || missing.level() > 0)) {
            return null;
        }
        final Manifest.Stored found = MissingManifest.require(store, Manifest.read(store));
        final Manifest stored = found.manifest();
        final List<Entry> entries = new ArrayList<>(stored.contents().entries());
        final int index = entries.indexOf(missing);
        if (index < 0) {
            return null;
        }
        final NavigableMap<Long, Candidate> parts = newestByEnd(store, missing.baseOffset(), missing.endOffset());
        final Candidate last = parts.get(missing.endOffset());
        if (parts.isEmpty() || (last != null && last.listed().key().equals(missing.key()))) {
            return null;
        }
        final NavigableSet<Long> base = new TreeSet<>(List.of(missing.baseOffset()));
        entries.remove(index);
        entries.addAll(index, chain(store, parts, base, missing.endOffset(), missing.storedAtMs()));
        final Manifest.Contents contents =
                stored.contents().with(List.copyOf(entries), stored.contents().compaction());
        return new RebuiltManifest(
                new Manifest(
                        stored.sequence(),
                        stored.writer(),
                        stored.clock(),
                        contents,
                        stored.settings(),
                        stored.positions()),
                found.version());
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
        // The objects in a page are never merged.
        final long pagedBelow = saved.contents().entries().stream()
                .filter(entry -> entry.level() > 0)
                .mapToLong(Entry::endOffset)
                .reduce(saved.startOffset(), Math::max);
        final NavigableMap<Long, Candidate> objects = newestByEnd(store, pagedBelow, Long.MAX_VALUE);
        final List<Entry> entries = entriesOf(store, saved, objects);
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

    /** Lists the objects that end above {@code from}, and at or below {@code to}. */
    private static NavigableMap<Long, Candidate> newestByEnd(ObjectStore store, long from, long to) throws IOException {
        final BinaryOperator<Candidate> newer = BinaryOperator.maxBy(
                Comparator.<Candidate>comparingLong(object -> object.key().generation())
                        .thenComparingLong(object -> object.key().counter()));
        final NavigableMap<Long, Candidate> objects = new TreeMap<>();
        for (List<Listed> page = store.listDetails(Entry.PREFIX, Entry.keysFrom(from + 1), KEYS_MAX);
                !page.isEmpty();
                page = store.listDetails(Entry.PREFIX, page.get(page.size() - 1).key(), KEYS_MAX)) {
            for (final Listed object : page) {
                final Entry.Key key = Entry.Key.parse(object.key());
                if (key != null && key.endOffset() > to) {
                    return objects;
                } else if (key != null && object.key().endsWith(Entry.DATA_SUFFIX)) {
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

    private static List<Entry> entriesOf(ObjectStore store, Manifest saved, NavigableMap<Long, Candidate> objects)
            throws IOException {
        final NavigableSet<Long> known = new TreeSet<>(List.of(saved.startOffset()));
        saved.contents().entries().forEach(entry -> known.add(entry.endOffset()));
        final long end = endOf(objects, saved);
        final Deque<Entry> added =
                chain(store, objects, known, end, saved.clock().archiveMs());
        if (saved.equals(EMPTY) && !added.isEmpty() && added.getFirst().bytes() == 0) {
            // The offsets before the first object have expired.
            added.removeFirst();
        }
        final long from = added.isEmpty() ? end : added.getFirst().baseOffset();
        return Stream.concat(
                        saved.contents().entries().stream().filter(entry -> entry.endOffset() <= from), added.stream())
                .toList();
    }

    /** Returns consecutive entries, from one of some known offsets up to an end. Missing ones fill any holes. */
    private static Deque<Entry> chain(
            ObjectStore store,
            NavigableMap<Long, Candidate> objects,
            NavigableSet<Long> known,
            long end,
            long storedAtMs)
            throws IOException {
        final Deque<Entry> entries = new ArrayDeque<>();
        long offset = end;
        while (offset > known.first() && !known.contains(offset)) {
            final Candidate object = objects.get(offset);
            Entry entry = object == null ? null : ListedObject.entryOf(store, object.listed(), offset, storedAtMs);
            if (entry == null) {
                final long below = Math.max(
                        Objects.requireNonNullElse(objects.lowerKey(offset), 0L),
                        Objects.requireNonNull(known.lower(offset)));
                entry = ListedObject.missing(below, offset, storedAtMs);
            }
            entries.addFirst(entry);
            offset = entry.baseOffset();
        }
        return entries;
    }
}
