package io.tidemark.log.archive.upload;

import java.io.IOException;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A copy of a compacted log that replaces the archive's objects. Usually it replaces all of them at once. In a full
 * store it replaces one at a time, from the oldest, so that it needs room only for the live records of that one.
 * A <i>repair</i> replaces one lost object or page of another log. Deterministic, and not thread-safe.
 */
final class Rewrite {
    private final EntryTree tree;
    private final Supplier<BatchInput> log;
    private final boolean isPiecewise;
    private final long endOffset;
    private final long safeBelow;

    /** What a repair replaces; null otherwise. */
    private final @Nullable Entry lost;

    /** The objects of the piece that is being copied, which replace those from {@link #pieceOffset} on. */
    private List<Entry> entries = List.of();

    private long pieceOffset;
    private long nextOffset;
    private boolean isDone;

    /** The end of the piece, or 0 between pieces. */
    private long limit;

    Rewrite(EntryTree tree, Supplier<BatchInput> log, Manifest manifest, LocalState local, boolean isPiecewise) {
        this.tree = tree;
        this.log = log;
        this.isPiecewise = isPiecewise;
        nextOffset = manifest.startOffset();
        endOffset = manifest.endOffset();
        safeBelow = local.compaction().safeBelow();
        lost = null;
    }

    /** Creates a repair. */
    Rewrite(EntryTree tree, Supplier<BatchInput> log, Manifest manifest, LocalState local, Entry lost) {
        this.tree = tree;
        this.log = log;
        this.lost = lost;
        isPiecewise = false;
        pieceOffset = lost.baseOffset();
        nextOffset = Math.max(manifest.startOffset(), lost.baseOffset());
        endOffset = lost.endOffset();
        safeBelow = local.compaction().safeBelow();
    }

    boolean isRepair() {
        return lost != null;
    }

    /** A value leaves the archive when its tombstone leaves the log, or when most of the archive is garbage. */
    static boolean isDue(Manifest manifest, LocalState local) {
        final Manifest.Compaction archived = manifest.contents().compaction();
        return manifest.compacts()
                && (local.compaction().removedBelow() > archived.safeBelow()
                        || (local.compaction().cleanedOffset() > archived.cleanedOffset()
                                && manifest.contents().bytes() > 2 * local.sizeBytes()));
    }

    /** Starts over if a rewrite is due. A full store always needs one. */
    @Nullable
    Rewrite again(Manifest manifest, LocalState local) {
        return isPiecewise || isDue(manifest, local) ? new Rewrite(tree, log, manifest, local, isPiecewise) : null;
    }

    boolean isPiecewise() {
        return isPiecewise;
    }

    /** Whether the copy may have a value without the tombstone that deletes it, or a repair may lack records. */
    boolean isOvertaken(LocalState local) {
        if (lost != null) {
            // Records that have left the disk, or that compaction has removed, would be missing without a trace.
            return local.startOffset() > Math.max(nextOffset, local.deletedBelow())
                    || local.compaction().cleanedOffset() > lost.baseOffset();
        }
        return local.compaction().removedBelow() > safeBelow;
    }

    /** Returns the next object to write, or null if the piece is complete. */
    ObjectStream.@Nullable Measured next(Manifest manifest, LocalState local, long bytesMax, long nowMs)
            throws IOException {
        final long from = Math.max(nextOffset, local.firstOffset());
        final boolean isLogStart = from <= local.firstOffset();
        if (limit == 0) {
            limit = isPiecewise ? endOfChangedObject(manifest, from) : endOffset;
        }
        final long first = entries.isEmpty() ? Math.max(from, pieceOffset) : from;
        if (first >= limit) {
            return null;
        }
        final long storedAtMs = lost == null ? nowMs : lost.storedAtMs();
        return ObjectStream.measure(log, new ObjectStream.Range(first, limit, bytesMax, isLogStart), storedAtMs);
    }

    /** Skips the objects from which compaction has removed nothing. */
    private long endOfChangedObject(Manifest manifest, long from) throws IOException {
        final List<Entry> archived = manifest.contents().entries();
        for (Entry old = tree.find(archived, from);
                old != null && old.endOffset() <= endOffset;
                old = tree.find(archived, old.endOffset())) {
            if (old.baseOffset() < from || liveBytes(old) != old.bytes()) {
                return old.endOffset();
            }
            pieceOffset = old.endOffset();
        }
        return endOffset;
    }

    /** Returns the size of the batches that the log still has for an object. */
    private long liveBytes(Entry entry) throws IOException {
        final ObjectStream.Range range =
                new ObjectStream.Range(entry.baseOffset(), entry.endOffset(), Long.MAX_VALUE, true);
        return ObjectStream.measure(log, range, 0).entry().bytes();
    }

    void add(Entry entry, Drafts drafts) throws IOException {
        entries = tree.splice(entries, entry.baseOffset(), entry.endOffset(), List.of(entry), drafts);
        nextOffset = entry.endOffset();
    }

    /** Returns contents with the complete piece. */
    Manifest.Contents apply(Manifest.Contents before, LocalState local, Drafts drafts) throws IOException {
        // A pass in progress has not recorded its end, which is at most that of the archive.
        final Manifest.Compaction compaction = new Manifest.Compaction(
                Math.max(before.endOffset(), local.compaction().cleanedOffset()),
                limit == endOffset ? safeBelow : Math.max(before.compaction().safeBelow(), Math.min(safeBelow, limit)),
                local.compaction().removedBelow());
        return before.with(
                tree.splice(before.entries(), pieceOffset, limit, entries, drafts),
                lost == null ? compaction : before.compaction());
    }

    /** Continues after a piece that a manifest names. */
    void beginNextPiece() {
        isDone = limit >= endOffset;
        entries = List.of();
        pieceOffset = limit;
        nextOffset = limit;
        limit = 0;
    }

    boolean isDone() {
        return isDone;
    }
}
