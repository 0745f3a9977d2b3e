package io.tidemark.log.archive.upload;

import io.tidemark.log.CorruptLogException;
import io.tidemark.log.OffsetOutOfRangeException;
import io.tidemark.log.io.ObjectStore;
import io.tidemark.log.io.internal.Advised;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Makes sure that a store has the records that are no longer on a log's disk, and returns the contents for a manifest.
 * The {@link Uploader} adds the others later. Deterministic, single use.
 */
final class Republication {
    private final ObjectStore store;
    private final Reclaim.Directory directory;
    private final Manifest known;
    private final LocalState local;
    private final EntryTree tree;
    private final Drafts drafts;
    private List<Entry> entries = List.of();
    private long start;
    private long next;
    private long objectsNamed;

    Republication(Claim claim, Reclaim.Directory directory, long generation) {
        this.directory = directory;
        store = claim.store();
        known = directory.known();
        local = directory.state();
        tree = new EntryTree(store);
        // The uploader of this run has the same names without the 0.
        drafts = new Drafts(
                store, new Manifest.Writer(generation, claim.logId(), claim.run() + "0"), () -> objectsNamed++);
        start = Math.min(local.startOffset(), Math.max(known.startOffset(), local.deletedBelow()));
        next = start;
    }

    /**
     * Returns the known contents, as far as their objects exist or can be made again.
     *
     * @param goneBelow the records below this offset may be given up if they cannot be read
     */
    Manifest.Contents of(long goneBelow) throws IOException {
        if (known.endOffset() <= local.flushedOffset()
                && local.startOffset() <= Math.max(known.endOffset(), local.deletedBelow())
                && isWhole()) {
            return known.contents();
        }
        return rebuild(true, goneBelow);
    }

    /** Returns the contents for another location. */
    Manifest.Contents copy() throws IOException {
        return rebuild(false, 0);
    }

    private boolean isWhole() throws IOException {
        try {
            Audit.requireAll(store, known);
            return true;
        } catch (final DamagedObjectException e) {
            return false;
        }
    }

    private Manifest.Contents rebuild(boolean mayHaveObjects, long goneBelow) throws IOException {
        if (known.compacts()) {
            // Old objects could have values whose tombstones the log no longer has.
            restartAt(local.startOffset());
        }
        while (next < local.startOffset()) {
            try {
                final Entry entry = mayHaveObjects ? existing() : null;
                add(entry != null ? entry : upload(mayHaveObjects));
            } catch (final OffsetOutOfRangeException e) {
                // The owner's retention has deleted them, and their grace period has ended.
                restartAt(Math.max(next + 1, e.logStartOffset()));
            } catch (final CorruptLogException e) {
                final long after = e instanceof DamagedObjectException damage ? damage.nextOffset() : Long.MAX_VALUE;
                if (after > goneBelow) {
                    throw new CorruptLogException(
                            "records of the log are neither on its disk nor in its archive: fromOffset=" + next
                                    + ", cause="
                                    + Advised.problemOf(e)
                                    + "; put the object back, or give up the records below offset "
                                    + Math.min(after, local.startOffset()) + " with deleteRecordsBefore",
                            e);
                }
                restartAt(Math.max(next + 1, after));
            }
        }
        final Manifest.LastBatch last = known.contents().last();
        return new Manifest.Contents(
                start,
                next,
                entries.stream().mapToLong(Entry::bytes).sum(),
                next == known.endOffset() ? last : new Manifest.LastBatch(-1, 0, last.leaderEpoch()),
                known.compacts() ? local.compaction() : known.contents().compaction(),
                entries,
                Manifest.Drops.NONE);
    }

    private void restartAt(long offset) {
        entries = List.of();
        start = Math.min(offset, local.startOffset());
        next = start;
    }

    private void add(Entry entry) throws IOException {
        entries = tree.splice(entries, entry.baseOffset(), entry.endOffset(), List.of(entry), drafts);
        drafts.publish();
        next = entry.endOffset();
    }

    private @Nullable Entry knownEntry() throws IOException {
        try {
            return tree.find(known.contents().entries(), next);
        } catch (final DamagedObjectException lostPage) {
            return null;
        }
    }

    private @Nullable Entry existing() throws IOException {
        final Entry entry = knownEntry();
        return entry != null
                        && (entry.baseOffset() == next || next == start)
                        && entry.endOffset() <= local.flushedOffset()
                        && Audit.has(store, entry)
                ? entry
                : null;
    }

    /** The object ends where a known one does, so that the next can be kept. */
    private Entry upload(boolean mayHaveObjects) throws IOException {
        final Entry old = mayHaveObjects ? knownEntry() : null;
        final long limit = Math.min(local.startOffset(), old == null ? Long.MAX_VALUE : old.endOffset());
        final ObjectStream.Range range =
                new ObjectStream.Range(next, limit, LocalState.objectBytes(local.retention()), next == start);
        final long storedAtMs = old == null ? known.clock().archiveMs() : old.storedAtMs();
        final ObjectStream.Measured object = ObjectStream.measure(directory::archived, range, storedAtMs);
        if (object.isEmpty()) {
            throw new IllegalStateException("an object of the archive ends within a batch: offset=" + next);
        }
        return drafts.put(object.entry(), object.content());
    }
}
