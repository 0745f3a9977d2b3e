package io.tidemark.log.archive.upload;

import io.tidemark.log.WriterFencedException;
import java.io.IOException;
import java.util.function.Supplier;

/**
 * Makes a directory the owner of an archive whose manifest it has not written. It appends the records with which the
 * archive continues the log. If the archive has other records, or has lost some, it publishes the log's own manifest
 * again. One conditional write does that, so a crash changes the archive wholly or not at all. Deterministic, single
 * use.
 */
public final class Reclaim {
    /** The log, which takes no other appends meanwhile. As a supplier, it reads the records on the disk. */
    public interface Directory extends Supplier<BatchInput> {
        /** Returns the last manifest that the log has stored. */
        Manifest known();

        /** Returns the state after a flush. */
        LocalState state();

        /** Reads the records of the known manifest, from where the log has read them so far. */
        BatchInput archived();

        /** Durably replaces the known manifest. */
        void adopt(Manifest found) throws IOException;

        /** Durably extends the log to the end of an archive. */
        void catchUp(Manifest found) throws IOException;
    }

    /** What may happen to the records of the other writer. */
    public enum Others {
        /** They are kept if they continue the log. Otherwise only the original may drop them. */
        KEEP,
        /** They are kept if they continue the log, and otherwise dropped. */
        KEEP_IF_POSSIBLE,
        /** They are dropped, and so are own records that are neither on the disk nor in the archive. */
        DROP
    }

    private final Claim claim;
    private final Directory directory;
    private long droppedFrom;
    private long droppedEnd;

    public Reclaim(Claim claim, Directory directory) {
        this.claim = claim;
        this.directory = directory;
    }

    private Comparison comparison() {
        final LocalState local = directory.state();
        return new Comparison(claim, directory.known(), local.flushedOffset(), local, directory);
    }

    /** Claims without an operator. Before that, a log that has lost its tail catches up. */
    public Manifest.Stored resume() throws IOException {
        final Manifest.Stored stored = Manifest.read(claim.store());
        final Comparison before = comparison();
        if (stored != null && mayCatchUp(stored.manifest(), before)) {
            directory.adopt(stored.manifest());
            directory.catchUp(stored.manifest());
        }
        return claim.resume(directory.known(), directory.state().flushedOffset(), directory::state, directory);
    }

    private boolean mayCatchUp(Manifest found, Comparison comparison) throws IOException {
        return found.endOffset() > comparison.endOffset()
                && comparison.mayCatchUp(found)
                && claim.objection(found, comparison.known()) == null
                && comparison.canReach(found)
                && comparison.agreesWith(found);
    }

    /** Claims at an operator's request, whoever owns the archive. */
    public Manifest.Stored run(Others others) throws IOException {
        return claim.write(found -> next(MissingManifest.require(claim.store(), found), others));
    }

    private Manifest next(Manifest found, Others others) throws IOException {
        final Comparison comparison = comparison();
        final Manifest known = directory.known();
        final boolean isAhead = found.endOffset() > comparison.endOffset();
        final boolean isKept =
                !(isAhead && others == Others.DROP) && comparison.canReach(found) && comparison.agreesWith(found);
        droppedFrom = Math.max(found.startOffset(), Math.min(known.endOffset(), comparison.endOffset()));
        droppedEnd = isKept ? droppedFrom : Math.max(droppedFrom, found.endOffset());
        if (droppedEnd > droppedFrom && others == Others.KEEP && claim.origin() != Origin.ORIGINAL) {
            throw wouldDrop(found, comparison);
        }
        final boolean isAdopted = isKept && !hasLostRecords(found, comparison, others);
        if (isKept && isAhead) {
            if (isAdopted) {
                directory.adopt(found);
            }
            directory.catchUp(found);
        }
        if (isAdopted) {
            return claim.after(found, known, found.contents(), directory.state());
        }
        final long generation = Claim.generationAfter(found, known);
        final long goneBelow = others == Others.DROP ? Long.MAX_VALUE : found.startOffset();
        return claim.after(
                found, known, new Republication(claim, directory, generation).of(goneBelow), directory.state());
    }

    private WriterFencedException wouldDrop(Manifest found, Comparison comparison) {
        final String cause = comparison.canReach(found)
                ? "it has other records than its archive"
                : "records that follow its end were deleted from its archive or compacted";
        return new WriterFencedException("the directory is a copy, and " + cause + ": location="
                + claim.store().location() + ", logEndOffset=" + comparison.endOffset() + ", remoteStartOffset="
                + found.startOffset() + ", remoteEndOffset=" + found.endOffset()
                + "; nothing was changed; to continue with the archive's records, restore it into an empty directory"
                + " with 'tidemark remote restore' or Log.restore; to continue with this directory's records and lose"
                + " those that only the archive has at the offsets " + droppedFrom + " to " + (droppedEnd - 1)
                + ", add --discard or call ArchiveAdmin.discard");
    }

    /** A copy accepts what the owner has deleted. The original does not accept what a copy has deleted. */
    private boolean hasLostRecords(Manifest found, Comparison comparison, Others others) {
        final Manifest known = directory.known();
        return found.endOffset() < known.endOffset()
                || comparison.local().startOffset()
                        > Math.max(found.endOffset(), comparison.local().deletedBelow())
                || ((claim.origin() == Origin.ORIGINAL || others == Others.DROP) && comparison.hasOtherRemoved(found));
    }

    /** Creates an archive at an empty location, with a copy of the records that only the old one has. */
    public Manifest.Stored fork() throws IOException {
        final Manifest known = directory.known();
        final long generation = Claim.generationAfter(known, known);
        for (final String key : claim.store().list(Entry.PREFIX, "", 1)) {
            // An attempt that was interrupted has left objects of this generation.
            final Entry.Key parsed = Entry.Key.parse(key);
            if (parsed == null || parsed.generation() != generation) {
                throw MissingManifest.error(claim.store());
            }
        }
        return claim.write(found -> {
            if (found != null) {
                throw claim.foreign();
            }
            return claim.after(known, known, new Republication(claim, directory, generation).copy(), directory.state());
        });
    }

    /** Returns the first offset at which the archive may have had records of the other writer that are now dropped. */
    public long droppedFrom() {
        return droppedFrom;
    }

    /** Returns the offset after the dropped records, which equals {@link #droppedFrom} if there are none. */
    public long droppedEnd() {
        return droppedEnd;
    }
}
