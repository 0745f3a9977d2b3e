package io.tidemark.log.archive.upload;

import io.tidemark.log.io.ObjectStore;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.function.LongSupplier;

/**
 * Writes the objects for one change of the manifest. A retry with the same bytes uses the same key, and one with other
 * bytes deletes the object that it replaces, so failures leave no copies behind. Deterministic, and not thread-safe.
 */
final class Drafts {
    /** The sweep finds the keys beyond these. */
    private static final int UNWANTED_MAX = 10_000;

    private static final class Draft {
        final Entry entry;
        final long counter;
        boolean isStored;

        Draft(Entry entry, long counter) {
            this.entry = entry;
            this.counter = counter;
        }
    }

    private final ObjectStore store;
    private final Manifest.Writer writer;
    private final LongSupplier counters;

    /** In the order of their counters. */
    private final List<Draft> drafts = new ArrayList<>();

    private final Deque<String> unwanted = new ArrayDeque<>();

    Drafts(ObjectStore store, Manifest.Writer writer, LongSupplier counters) {
        this.store = store;
        this.writer = writer;
        this.counters = counters;
    }

    /** Stores an object, and returns its entry with a name. */
    Entry put(Entry unnamed, ObjectStore.Content content) throws IOException {
        final Draft draft = draftOf(unnamed);
        if (!draft.isStored) {
            final boolean isClean = deleteUnwanted();
            store.put(draft.entry.key(), draft.entry.objectBytes(), content);
            draft.isStored = true;
            if (!isClean && !deleteUnwanted()) {
                // The store takes objects but rejects deletions, which the sweep reports.
                unwanted.clear();
            }
        }
        return unnamed.named(draft.entry.name());
    }

    private Draft draftOf(Entry unnamed) {
        for (final Draft draft : List.copyOf(drafts)) {
            final Entry entry = draft.entry;
            if (entry.hasSameBytes(unnamed)) {
                return draft;
            }
            if (entry.level() == unnamed.level()
                    && entry.endOffset() > unnamed.baseOffset()
                    && entry.baseOffset() < unnamed.endOffset()) {
                drafts.remove(draft);
                reject(draft);
            }
        }
        final long counter = counters.getAsLong();
        final Draft draft = new Draft(unnamed.named(writer.generation() + "-" + writer.run() + "-" + counter), counter);
        drafts.add(draft);
        return draft;
    }

    private void reject(Draft draft) {
        if (unwanted.size() < UNWANTED_MAX) {
            unwanted.add(draft.entry.key());
        }
    }

    /** Returns false if the store fails, which must not keep the caller from its own request. */
    private boolean deleteUnwanted() {
        try {
            for (; !unwanted.isEmpty(); unwanted.removeFirst()) {
                store.delete(unwanted.getFirst());
            }
            return true;
        } catch (final IOException e) {
            return false;
        }
    }

    /** Returns the end of the object of batches that begins at an offset, or the largest number if there is none. */
    long endOffset(long baseOffset) {
        return drafts.stream()
                .map(draft -> draft.entry)
                .filter(entry -> entry.level() == 0 && entry.baseOffset() == baseOffset)
                .mapToLong(Entry::endOffset)
                .findAny()
                .orElse(Long.MAX_VALUE);
    }

    /** Returns the lowest counter of an object that is not yet in a manifest, or the largest number. */
    long firstCounter() {
        return drafts.isEmpty() ? Long.MAX_VALUE : drafts.get(0).counter;
    }

    /** Says that a manifest may name the objects from now on. */
    void publish() {
        drafts.clear();
    }

    /** Gives the change up, and deletes its objects. Returns false if it had none. */
    boolean discard() {
        final boolean hadAny = !drafts.isEmpty();
        drafts.forEach(this::reject);
        drafts.clear();
        return hadAny && deleteUnwanted();
    }
}
