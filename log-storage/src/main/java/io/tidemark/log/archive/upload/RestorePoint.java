package io.tidemark.log.archive.upload;

import io.tidemark.log.CorruptLogException;
import io.tidemark.log.io.ObjectStore;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.function.LongFunction;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * The state of an archive at an earlier time or offset, from the manifests that its {@link GracePeriod} has saved.
 *
 * @param manifest has the start, settings and positions of that state. Unless it is the current one, its sequence is
 *     the largest number, so that no reader replaces it, and its entries may overlap.
 * @param endOffset the records below this offset belong to the state
 * @param warning says what the state may lack, or is null
 */
public record RestorePoint(
        Manifest manifest, long endOffset, @Nullable String warning) {
    /** A time by the wall clock, with the way to show times in a message. */
    public record Time(long wallMs, LongFunction<String> dates) {
        @Override
        public String toString() {
            return dates.apply(wallMs);
        }
    }

    /** Whether the manifest is a saved one, whose objects no writer replaces. */
    public boolean isSaved() {
        return manifest.sequence() == Long.MAX_VALUE;
    }

    /**
     * Returns the state when the archive reached an offset, or the oldest one since then that it still has.
     *
     * @throws IllegalArgumentException if it has none
     */
    public static RestorePoint atOffset(ObjectStore store, Manifest current, long offset) throws IOException {
        if (offset == Long.MAX_VALUE) {
            return new RestorePoint(current, current.endOffset(), null);
        }
        final Listing history = new Listing(store, current);
        SavedManifest oldest = null;
        SavedManifest chosen = null;
        for (SavedManifest saved = history.next(); saved != null; saved = history.next()) {
            oldest = saved.isRewound() ? null : oldest == null ? saved : oldest;
            chosen = saved.isRewound() ? null : chosen == null && saved.endOffset() >= offset ? saved : chosen;
        }
        final Manifest manifest = history.read(chosen);
        if (offset < lowestEnd(manifest) || offset > manifest.endOffset()) {
            final Manifest first = offset > manifest.endOffset() ? history.read(oldest) : manifest;
            final long lowest = lowestEnd(first);
            throw new IllegalArgumentException("the archive cannot be copied up to the offset: location="
                    + store.location() + ", offset=" + offset + "; "
                    + (lowest > current.endOffset()
                            ? "it has no records, and the grace period of the deleted ones has passed"
                            : "choose one from " + lowest + " to " + current.endOffset())
                    + (lowest > first.startOffset() + 1 ? ", because compaction has removed earlier values" : ""));
        }
        return new RestorePoint(chosen == null ? current : fixed(manifest, manifest.contents()), offset, null);
    }

    /** A copy that ends earlier would lack values that were current then, or all its records. */
    private static long lowestEnd(Manifest manifest) {
        final long cleanedOffset = manifest.contents().compaction().cleanedOffset();
        return Math.max(
                manifest.startOffset() == 0 ? 0 : manifest.startOffset() + 1,
                Math.min(cleanedOffset, manifest.endOffset()));
    }

    /**
     * Returns the state at a time, up to the first record with a later timestamp.
     *
     * @param firstAfter returns the offset of that record in a manifest, or a negative number
     * @throws IllegalArgumentException if the archive no longer has that state
     */
    public static RestorePoint atTime(
            ObjectStore store, Manifest current, Time time, ToLongFunction<Manifest> firstAfter) throws IOException {
        final Listing history = new Listing(store, current);
        SavedManifest saved = history.next();
        while (saved != null && saved.replacedWallMs() < time.wallMs) {
            saved = history.next();
        }
        Manifest then = history.read(saved);
        SavedManifest following = saved == null ? null : history.next();
        Manifest later = history.read(following);
        while (saved != null && later.clock().wallMs() < time.wallMs) {
            // The write that was to replace it has failed, or its writer was already fenced.
            saved = following;
            then = later;
            following = history.next();
            later = history.read(following);
        }
        Manifest state = saved == null ? current : fixed(then, then.contents());
        long after = firstAfter.applyAsLong(state);
        // Records of that time may have been uploaded later.
        while (after < 0 && saved != null && !saved.isRewound()) {
            state = extended(store, state, later, time);
            after = firstAfter.applyAsLong(state);
            saved = following;
            following = history.next();
            later = history.read(following);
        }
        return checked(store, state, after < 0 ? state.endOffset() : after, time, current);
    }

    private static Manifest extended(ObjectStore store, Manifest state, Manifest later, Time time) {
        final Manifest.Contents contents = state.contents();
        if (later.endOffset() <= contents.endOffset()) {
            return state;
        }
        final List<Entry> added = later.contents().entries().stream()
                .filter(entry -> entry.endOffset() > contents.endOffset())
                .toList();
        if (added.isEmpty() || added.get(0).baseOffset() > contents.endOffset()) {
            throw new IllegalArgumentException("the archive may lack records of that time, because those from offset "
                    + contents.endOffset() + " on were deleted before their upload: location=" + store.location()
                    + ", time=" + time + "; to get all records before them, copy up to offset " + contents.endOffset());
        }
        final List<Entry> entries = new ArrayList<>(contents.entries());
        entries.addAll(added);
        return fixed(
                state,
                new Manifest.Contents(
                        contents.startOffset(),
                        later.endOffset(),
                        contents.bytes()
                                + added.stream().mapToLong(Entry::bytes).sum(),
                        later.contents().last(),
                        contents.compaction(),
                        entries,
                        contents.drops()));
    }

    private static Manifest fixed(Manifest saved, Manifest.Contents contents) {
        return new Manifest(
                Long.MAX_VALUE, saved.writer(), saved.clock(), contents, saved.settings(), saved.positions());
    }

    private static RestorePoint checked(
            ObjectStore store, Manifest state, long endOffset, Time time, Manifest current) {
        final Manifest.Drops drops = state.contents().drops();
        final long changedMs = Math.max(drops.expiredWallMs(), drops.deletedWallMs());
        // A manifest that does not say when it lost records has been valid at least since it was written.
        final long validFromMs = changedMs > 0 ? changedMs : state.clock().wallMs();
        final String validFrom = time.dates.apply(validFromMs);
        final boolean isExact = time.wallMs >= validFromMs;
        final long cleanedOffset = Math.min(state.contents().compaction().cleanedOffset(), state.endOffset());
        final String problem;
        if (endOffset < cleanedOffset) {
            problem = "compaction has removed values of that time";
        } else if (drops.deletedWallMs() > 0 && time.wallMs < drops.deletedWallMs()) {
            problem = "records were deleted after that time, and their grace period has passed";
        } else if (endOffset == state.startOffset() && (endOffset == 0 ? current.endOffset() > 0 : !isExact)) {
            problem = "the first record of the archive is after the time";
        } else {
            return new RestorePoint(
                    state,
                    endOffset,
                    isExact || state.startOffset() == 0
                            ? null
                            : "the copy starts at offset " + state.startOffset()
                                    + ", and lacks any earlier records that retention has deleted since that time:"
                                    + " location=" + store.location() + ", time=" + time + ", completeFrom="
                                    + validFrom);
        }
        throw new IllegalArgumentException("the archive cannot be copied up to the time, because " + problem
                + ": location=" + store.location() + ", time=" + time + "; choose a later time, from " + validFrom
                + " on"
                + (endOffset >= lowestEnd(state) && endOffset > 0
                        ? ", or copy up to offset " + endOffset + " to get the records that are left"
                        : ""));
    }

    /** The saved manifests before the current one, from the oldest. */
    private static final class Listing {
        private static final int KEYS_MAX = 1_000;

        private final ObjectStore store;
        private final Manifest current;
        private final Deque<String> keys = new ArrayDeque<>();

        /** Null at the end. */
        private @Nullable String cursor = "";

        Listing(ObjectStore store, Manifest current) {
            this.store = store;
            this.current = current;
        }

        @Nullable
        SavedManifest next() throws IOException {
            while (cursor != null) {
                if (keys.isEmpty()) {
                    keys.addAll(list(cursor));
                }
                cursor = keys.pollFirst();
                final SavedManifest saved = cursor == null ? null : SavedManifest.parse(cursor);
                if (saved != null && saved.sequence() > 0 && saved.sequence() < current.sequence()) {
                    return saved;
                }
            }
            return null;
        }

        /** A reader without permission to list can still copy an archive that has never lost a record. */
        private List<String> list(String afterKey) throws IOException {
            try {
                return store.list(SavedManifest.PREFIX, afterKey, KEYS_MAX);
            } catch (final IOException e) {
                if (lowestEnd(current) > 0) {
                    throw e;
                }
                return List.of();
            }
        }

        /** Returns the current manifest for null. */
        Manifest read(@Nullable SavedManifest saved) throws IOException {
            final Manifest manifest = saved == null ? current : Manifest.readSaved(store, saved);
            if (manifest == null) {
                throw new CorruptLogException("a saved manifest is corrupt, or has just expired: location="
                        + store.location() + ", key=" + (saved == null ? "" : saved.key())
                        + "; copy again, and delete that object if the error stays");
            }
            return manifest;
        }
    }
}
