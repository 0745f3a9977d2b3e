package io.tidemark.log.archive.upload;

import io.tidemark.log.WriterFencedException;
import io.tidemark.log.archive.upload.Manifest.Drops;
import io.tidemark.log.io.ObjectStore;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Makes a process the writer of an archive. A claim raises the generation, so every write of an earlier writer then
 * fails its condition. Deterministic.
 *
 * <p>A claim asks for the time after it has read the manifest. That manifest's clock may already include the time since
 * an earlier reading. The archive would count that time twice, and end grace periods and retention early.
 *
 * @param logId the topic id of the claiming log
 * @param run differs for each open of a log
 * @param standing what the log had stored when this run began
 */
public record Claim(ObjectStore store, String logId, String run, Origin origin, Standing standing) {
    private static final int ATTEMPTS_MAX = 20;

    /** Makes the next manifest from the store's. */
    @FunctionalInterface
    interface Change {
        Manifest apply(@Nullable Manifest found) throws IOException;
    }

    /** For a log without a past. */
    public Claim(ObjectStore store, String logId, String run) {
        this(store, logId, run, Origin.ORIGINAL, Standing.OWNER);
    }

    /**
     * Claims the archive of a log that has written it.
     *
     * @param known the last manifest that the log has stored, if it has one
     * @param inheritedEnd the log end when the log was opened
     */
    public Manifest.Stored resume(
            @Nullable Manifest known, long inheritedEnd, Supplier<LocalState> state, Supplier<BatchInput> log)
            throws IOException {
        return write(state, stored -> {
            final Manifest found = MissingManifest.require(store, stored);
            final LocalState local = state.get();
            final FencedException fence = contradiction(found, new Comparison(this, known, inheritedEnd, local, log));
            if (fence != null) {
                throw fence;
            }
            final Manifest.Clock then = found.clock();
            // A log that was moved to another store has another clock.
            final long passedMs = Math.min(local.storeMs() - then.storeMs(), local.wallMs() - then.wallMs());
            return claimed(found, Math.max(0, passedMs), local.storeMs(), local.wallMs());
        });
    }

    /** Creates an empty archive at the log's start. */
    public Manifest.Stored create(LocalState local) throws IOException {
        if (!store.list(Entry.PREFIX, "", 1).isEmpty()
                || !store.list(SavedManifest.PREFIX, "", 1).isEmpty()) {
            throw MissingManifest.error(store);
        }
        final long start = local.startOffset();
        return write(found -> {
            if (found != null) {
                throw foreign();
            }
            return new Manifest(
                    1,
                    new Manifest.Writer(1, logId, run),
                    new Manifest.Clock(0, local.storeMs(), local.wallMs()),
                    new Manifest.Contents(
                            start, start, 0, Manifest.LastBatch.NONE, local.compaction(), List.of(), Drops.NONE),
                    local.settings(),
                    Map.of());
        });
    }

    /** Claims the archive of another log, for a restore. The time without a writer does not age the records. */
    public Manifest.Stored takeOver(LongSupplier storeMs, LongSupplier wallMs) throws IOException {
        return write(
                found -> claimed(MissingManifest.require(store, found), 0, storeMs.getAsLong(), wallMs.getAsLong()));
    }

    private Manifest claimed(Manifest found, long passedMs, long storeMs, long wallMs) {
        return new Manifest(
                found.sequence() + 1,
                new Manifest.Writer(found.writer().generation() + 1, logId, run),
                new Manifest.Clock(found.clock().archiveMs() + passedMs, storeMs, wallMs),
                found.contents(),
                found.settings(),
                found.positions());
    }

    /** Returns the manifest of a {@link Reclaim}, which follows both the store's and the log's own. */
    Manifest after(Manifest found, Manifest known, Manifest.Contents contents, LocalState local) {
        final long archiveMs = Math.max(found.clock().archiveMs(), known.clock().archiveMs());
        return new Manifest(
                Math.max(found.sequence(), known.sequence()) + 1,
                new Manifest.Writer(generationAfter(found, known), logId, run),
                new Manifest.Clock(archiveMs, local.storeMs(), local.wallMs()),
                contents,
                local.settings(),
                local.positionsUpTo(contents.endOffset(), known));
    }

    static long generationAfter(Manifest found, Manifest known) {
        return Math.max(found.writer().generation(), known.writer().generation()) + 1;
    }

    Manifest.Stored write(Change change) throws IOException {
        return write(null, change);
    }

    /**
     * A write that reports failure may have succeeded, so only the next read decides.
     *
     * @param resuming the state of a log that continues its own archive, and may therefore free space in it
     */
    private Manifest.Stored write(@Nullable Supplier<LocalState> resuming, Change change) throws IOException {
        for (int attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
            final Manifest.Stored found = Manifest.read(store);
            if (found != null && found.manifest().writer().run().equals(run)) {
                return found;
            }
            final Manifest next = change.apply(found == null ? null : found.manifest());
            final Manifest.Stored written = found != null && resuming != null
                    ? FullStore.claim(store, found, next, resuming.get())
                    : replace(found, next);
            if (written != null) {
                return written;
            }
        }
        throw new IOException("the manifest keeps changing; stop the process that writes it");
    }

    private Manifest.@Nullable Stored replace(Manifest.@Nullable Stored found, Manifest next) throws IOException {
        if (found != null) {
            GracePeriod.saveBeforeClaim(store, found.manifest(), next);
        }
        final String version = next.replace(store, found == null ? null : found.version());
        return version == null ? null : new Manifest.Stored(next, version);
    }

    /** Whether this log has written a manifest. A log whose topic id was corrupt has a new one. */
    public boolean isOwn(Manifest found, @Nullable Manifest known) {
        final String writer = found.writer().logId();
        return writer.equals(logId)
                || (known != null && writer.equals(known.writer().logId()));
    }

    /** Whether a manifest is the work of the known writer, or of a later run of this directory. */
    public boolean isOwnWork(Manifest found, @Nullable Manifest known) {
        return known == null || found.writer().equals(known.writer()) || standing.hasWritten(found, known);
    }

    /** Whether a later manifest has the records of an earlier one, as far as it shows. A reclaim can replace them. */
    public static boolean continues(ObjectStore store, Manifest later, Manifest earlier) throws IOException {
        final Manifest.LastBatch last = earlier.contents().last();
        return later.writer().equals(earlier.writer())
                || last.baseOffset()
                        < Math.max(
                                later.startOffset(),
                                later.contents().compaction().cleanedOffset())
                || last.equals(Comparison.archivedBatch(store, later, last.baseOffset()));
    }

    /** Returns the fence that holds whatever the archive has, if there is one. */
    public @Nullable FencedException standingFence(long archivedEnd) {
        final long end = Math.max(archivedEnd, standing.archivedEnd());
        if (!origin.mayClaim()) {
            return FencedException.copy(store, origin, end);
        }
        return standing.fence().isEmpty() ? null : FencedException.conflict(store, standing.fence(), true, end);
    }

    /** Returns the fence that follows from who has written a manifest, whatever records the log has. */
    public @Nullable FencedException objection(Manifest found, @Nullable Manifest known) {
        final long end = found.endOffset();
        final FencedException standingFence = standingFence(end);
        if (standingFence != null) {
            return standingFence;
        }
        if (!isOwn(found, known)) {
            return lasting("another log has taken over the archive, probably by a restore", found);
        }
        if (known == null) {
            return null;
        }
        if (found.sequence() < known.sequence()) {
            return FencedException.rolledBack(store);
        }
        // The last request of a run that has closed may arrive late.
        final boolean isUnchanged = found.writer().equals(known.writer())
                || (standing.hasWritten(found, known) && found.contents().equals(known.contents()));
        if (origin == Origin.MOVED && !isUnchanged) {
            return FencedException.copy(store, origin, end);
        }
        return end < known.endOffset() || found.startOffset() < known.startOffset()
                ? lasting("another copy of the log has taken over the archive", found)
                : null;
    }

    private @Nullable FencedException contradiction(Manifest found, Comparison comparison) throws IOException {
        final Manifest known = comparison.known();
        final LocalState local = comparison.local();
        final FencedException objection = objection(found, known);
        if (objection != null) {
            return objection;
        }
        if (comparison.hasOtherRemoved(found)) {
            return lasting(
                    "another copy of the log has taken over the archive and removed records, or this"
                            + " directory is an older copy",
                    found);
        }
        // Files of release 0.4 do not show whether they are a copy. A claim of that release may be one that this
        // directory has failed to record. A claim of a later release is not, because it would have this log's token.
        if (known != null
                && known.writer().isRelease04()
                && !found.writer().isRelease04()
                && !isOwnWork(found, known)) {
            return lasting("another copy of the log has opened the archive since release 0.4 used this one", found);
        }
        if (found.endOffset() > comparison.endOffset()) {
            // The next open of a log that may catch up by itself tries that again.
            return FencedException.conflict(
                    store,
                    "the archive has records up to offset " + found.endOffset() + " but the log only up to "
                            + comparison.endOffset() + ", so the directory is an older copy",
                    !comparison.mayCatchUp(found),
                    found.endOffset());
        }
        if (local.startOffset() > Math.max(found.endOffset(), local.deletedBelow())) {
            return lasting(
                    "the log starts at offset " + local.startOffset() + ", after the end of the archive at "
                            + found.endOffset(),
                    found);
        }
        return comparison.agreesWith(found) ? null : lasting("the log and the archive have different records", found);
    }

    /** Returns a fence that only an operator lifts, for a log that has not written the archive in this run. */
    public FencedException lasting(String problem, Manifest found) {
        return FencedException.conflict(store, problem, true, found.endOffset());
    }

    /** Returns the error for a location that the log cannot begin to use. */
    public WriterFencedException foreign() {
        return new WriterFencedException("the location has the archive of another log, or an outdated copy of this"
                + " log's: location=" + store.location() + "; to continue that log, use Log.restore or 'tidemark remote"
                + " restore' with an empty directory, or open an empty directory with"
                + " LogConfig.Builder.restoreIfEmpty; otherwise choose an empty location");
    }
}
