package io.tidemark.log.archive;

import io.tidemark.log.RemoteStoreException;
import io.tidemark.log.StorageException;
import io.tidemark.log.WriterFencedException;
import io.tidemark.log.archive.remote.FormerLocation;
import io.tidemark.log.archive.remote.Home;
import io.tidemark.log.archive.remote.RemoteAccess;
import io.tidemark.log.archive.remote.RemoteFile;
import io.tidemark.log.archive.upload.Audit;
import io.tidemark.log.archive.upload.Claim;
import io.tidemark.log.archive.upload.FencedException;
import io.tidemark.log.archive.upload.Manifest;
import io.tidemark.log.archive.upload.MissingManifest;
import io.tidemark.log.archive.upload.Origin;
import io.tidemark.log.archive.upload.Reclaim;
import io.tidemark.log.archive.upload.Standing;
import io.tidemark.log.core.OpenLog;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.NoDescriptorException;
import io.tidemark.log.io.NoSpaceException;
import io.tidemark.log.io.internal.Warnings;
import io.tidemark.log.layout.LogFile;
import io.tidemark.log.state.LogSegments;
import io.tidemark.log.state.LogStatus;
import io.tidemark.log.state.RemoteRange;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collections;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Finds out whether a log owns its archive, stores the answer, and holds appends back until it is known. {@link Claim}
 * and {@link Reclaim} make the decisions. Belongs to the thread that opens the log, and then to the uploader.
 */
public final class ArchiveOwnership {
    /** After this time, the original appends although its archive has not replied. */
    private static final long ORIGINAL_WAIT_NS = 3_000_000_000L;

    private static final long COPY_WAIT_NS = 30_000_000_000L;

    private final OpenLog log;
    private final FileSystem fileSystem;
    private final Path directory;
    private final LogStatus status;
    private final LogSegments segments;
    private final RemoteRange remote;
    private final RemoteAccess access;
    private final UploadSource source;
    private final CatchUp catchUp;
    private final String location;
    private final @Nullable RemoteFile known;
    private final Claim claim;

    /** The log end after a catch-up. */
    private long caughtUpEnd;

    private volatile boolean isSettled;
    private @Nullable WriterFencedException fence;

    ArchiveOwnership(OpenLog log, UUID topicId, @Nullable RemoteFile found, RemoteAccess access, UploadSource source)
            throws IOException {
        fileSystem = log.owners().context().files().fileSystem();
        directory = log.owners().context().files().directory();
        status = log.owners().status();
        segments = log.owners().segments();
        remote = segments.remote();
        location = log.config().remote().location();
        this.access = access;
        this.log = log;
        this.source = source;
        catchUp = new CatchUp(log, source, access.store(), access::reader);
        final Origin origin = found == null ? Origin.ORIGINAL : Home.originOf(fileSystem, directory, found);
        known = found == null ? null : beginRun(found, origin);
        final Standing standing = known == null ? Standing.OWNER : known.standing();
        claim = new Claim(
                access.store(),
                topicId.toString(),
                standing.token() + RemoteAccess.newRun(fileSystem),
                origin,
                standing);
    }

    /** A copy keeps the home of its original, so that each open decides again. */
    private RemoteFile beginRun(RemoteFile found, Origin origin) throws IOException {
        final Home home = origin == Origin.ORIGINAL ? Home.of(fileSystem, directory) : found.home();
        final long end = segments.view().endOffset();
        final RemoteFile next = found.with(home, found.standing().opened(origin, end, RemoteAccess.newRun(fileSystem)));
        try {
            next.write(fileSystem, directory);
            return next;
        } catch (final NoSpaceException | NoDescriptorException e) {
            return found.with(home, found.standing().opened(origin, end, Standing.spareToken(found.manifest())));
        }
    }

    Claim claim() {
        return claim;
    }

    /** Lets the log read its archive, and keeps it from deleting anything. Does not contact the store. */
    public void attach(boolean wasUsed) {
        if (known != null ? !known.location().equals(location) : !wasUsed) {
            throw new IllegalArgumentException("the log does not have this archive: location=" + location
                    + ", directory=" + directory + "; pass the store of the log's own archive, or none");
        }
        attachKnown();
    }

    private void attachKnown() {
        if (known == null) {
            remote.fence();
        } else {
            remote.attach(known, access.reader(), segments.view().endOffset());
        }
    }

    /**
     * Attaches the log. A location that it has not used before is checked and claimed at once, so that a wrong one is
     * an error and is not stored. A log that may be behind its archive catches up. No other thread can see the log yet.
     *
     * @param wasUsed whether the stored settings have the location, which must then have the archive
     * @return null if the uploader has to {@link #resume}
     */
    Manifest.@Nullable Stored connect(boolean wasUsed) throws IOException {
        attachKnown();
        if (known == null || !known.location().equals(location)) {
            final Manifest.Stored claimed = claimNewLocation(wasUsed);
            if (claimed != null) {
                return own(claimed);
            }
            remote.update(file -> file.at(location), true);
        }
        if (fence != null) {
            fenced(fence);
            return null;
        }
        fence = claim.standingFence(0);
        final boolean hasLostTail =
                segments.view().endOffset() < remote.file().manifest().endOffset();
        if (fence == null && hasLostTail) {
            final Manifest.Stored claimed = resumeNow();
            if (claimed != null) {
                return own(claimed);
            }
        }
        if (!isSettled) {
            holdAppends(claim.origin() != Origin.ORIGINAL || hasLostTail);
        }
        return null;
    }

    private Manifest.@Nullable Stored resumeNow() {
        try {
            return new Reclaim(claim, catchUp).resume();
        } catch (final WriterFencedException e) {
            fenced(e);
        } catch (final IOException | StorageException e) {
            status.requireWritable();
            warn("the log may be older than its archive, and cannot catch up: cause=" + e.getMessage());
        }
        caughtUpEnd = segments.view().endOffset();
        return null;
    }

    private void holdAppends(boolean mayBeOlder) {
        if (mayBeOlder) {
            remote.gate().rejectBelow(Long.MAX_VALUE, offset -> unknownEnd());
        } else if (fence != null) {
            rejectArchivedOffsets(fence);
        }
        final long timeoutNs =
                TimeUnit.NANOSECONDS.convert(log.config().remote().remoteTimeout());
        remote.gate().startWaiting(Math.min(timeoutNs, mayBeOlder ? COPY_WAIT_NS : ORIGINAL_WAIT_NS));
    }

    private RemoteStoreException unknownEnd() {
        return new RemoteStoreException(
                "the directory is a copy or has lost records, and cannot append until its archive has said where it"
                        + " ends: location=" + location + ", directory=" + directory + "; append again when the"
                        + " archive is reachable; to continue with only the records on the disk, close the log and"
                        + " run 'tidemark remote detach --discard' or ArchiveAdmin.discard().detach()",
                null);
    }

    private Manifest.Stored own(Manifest.Stored claimed) throws IOException {
        final long deletedBelow = known == null ? 0 : known.deletedBelow();
        final RemoteFile file = new RemoteFile(
                location, deletedBelow, claimed.manifest(), Home.of(fileSystem, directory), Standing.OWNER);
        file.write(fileSystem, directory);
        remote.attach(file, access.reader(), segments.view().endOffset());
        isSettled = true;
        return claimed;
    }

    /** Returns null if the location may be the old one under another name, and the log may not claim it. */
    private Manifest.@Nullable Stored claimNewLocation(boolean wasUsed) {
        try {
            final Manifest.Stored found = Manifest.read(claim.store());
            if (found == null && wasUsed) {
                throw MissingManifest.error(claim.store());
            }
            if (known == null) {
                return claimWithoutFile(found, wasUsed);
            }
            try (FormerLocation former = new FormerLocation(known, fileSystem)) {
                final Reclaim reclaim = new Reclaim(claim, new CatchUp(log, source, claim.store(), former::reader));
                return found == null ? fork(reclaim, known) : move(reclaim, found.manifest(), known, former);
            }
        } catch (final IOException e) {
            throw RemoteAccess.failed(
                    "the log needs its store to open at a new location, or without its file " + LogFile.REMOTE.text(),
                    claim.store(),
                    e);
        }
    }

    private Manifest.Stored claimWithoutFile(Manifest.@Nullable Stored found, boolean wasUsed) throws IOException {
        if (found != null && !claim.isOwn(found.manifest(), null)) {
            throw claim.foreign();
        }
        if (found != null && !wasUsed) {
            Audit.requireAll(claim.store(), found.manifest());
        }
        access.probe(claim.run());
        try {
            return found == null
                    ? claim.create(catchUp.state())
                    : claim.resume(null, segments.view().endOffset(), catchUp::state, catchUp);
        } catch (final FencedException e) {
            // Without its own manifest, the log has nothing to reclaim the archive with.
            throw claim.foreign();
        }
    }

    private Manifest.Stored fork(Reclaim reclaim, RemoteFile old) throws IOException {
        access.probe(claim.run());
        try {
            return reclaim.fork();
        } catch (final FormerLocation.Unsupported e) {
            throw new IllegalArgumentException(onlyInArchive(old, "copy the archive to the new location first"), e);
        } catch (final WriterFencedException e) {
            throw e;
        } catch (final RemoteStoreException e) {
            throw new RemoteStoreException(onlyInArchive(old, "open the log again when both are reachable"), e);
        }
    }

    private String onlyInArchive(RemoteFile old, String advice) {
        return "the log has records that only its archive has, and cannot copy them: location=" + old.location()
                + ", newLocation=" + location + "; " + advice + ", or give those records up with 'tidemark remote"
                + " detach --discard' or ArchiveAdmin.discard().detach()";
    }

    private Manifest.@Nullable Stored move(Reclaim reclaim, Manifest found, RemoteFile old, FormerLocation former)
            throws IOException {
        if (claim.objection(found, old.manifest()) == null && claim.isOwnWork(found, old.manifest())) {
            // The application may be about to delete the archive that this one was copied from.
            Audit.requireAll(claim.store(), found);
            access.probe(claim.run());
            return reclaim.resume();
        }
        final FormerLocation.Relation relation = former.relationTo(claim.store(), found, claim.run());
        if (relation == FormerLocation.Relation.UNUSED_COPY) {
            access.probe(claim.run());
            return reclaim.run(Reclaim.Others.KEEP_IF_POSSIBLE);
        }
        final boolean isRelated = claim.isOwn(found, old.manifest())
                || !Collections.disjoint(
                        found.contents().entries(), old.manifest().contents().entries());
        if (relation == FormerLocation.Relation.OTHER || (relation == FormerLocation.Relation.UNKNOWN && !isRelated)) {
            throw claim.foreign();
        }
        fence = Objects.requireNonNullElseGet(
                claim.objection(found, old.manifest()),
                () -> claim.lasting("another copy of the log has taken over the archive", found));
        return null;
    }

    /** Returns the fence that was known when the log had opened. */
    @Nullable
    WriterFencedException fence() {
        return fence;
    }

    /** Whether the log has claimed the archive in this run, or has seen why it may not. */
    boolean isSettled() {
        return isSettled;
    }

    /** Claims the archive for the uploader. */
    Manifest.Stored resume() throws IOException {
        final Manifest.Stored claimed = claim.resume(
                remote.file().manifest(), Math.max(caughtUpEnd, segments.recoveredEnd()), source::state, source);
        isSettled = true;
        remote.gate().rejectBelow(0, null);
        return claimed;
    }

    /** Stops deletions and the reuse of archived offsets, and stores a fence that lasts. */
    void fenced(WriterFencedException cause) {
        fence = cause;
        isSettled = true;
        remote.fence();
        rejectArchivedOffsets(cause);
        try {
            if (cause instanceof FencedException details && !status.isClosed()) {
                remote.update(file -> file.with(file.home(), file.standing().fenced(details)), false);
            }
        } catch (final IOException e) {
            warn("the fence cannot be stored, so the next open compares the log and its archive again: cause=" + e);
        }
    }

    private void rejectArchivedOffsets(WriterFencedException cause) {
        final long seenEnd = cause instanceof FencedException details ? details.archivedEnd() : 0;
        final long end = Math.max(remote.file().manifest().endOffset(), seenEnd);
        final String problem = "the record was not appended, because the archive has another one at its offset:"
                + " remoteEndOffset=" + end + ", directory=" + directory + ", offset=";
        remote.gate().rejectBelow(end, at -> new WriterFencedException(problem + at + "; " + cause.getMessage()));
    }

    /** Makes a log that was only {@linkplain #attach attached} the owner of its archive. */
    public Reclaim reclaim(Reclaim.Others others) throws IOException {
        if (claim.origin() == Origin.CLONE) {
            throw new WriterFencedException("the directory is a copy, and its original is still there: directory="
                    + directory + ", original=" + remote.file().home().path()
                    + "; nothing was changed; if the original is fenced, reclaim the original instead; to continue as"
                    + " a separate log, run 'tidemark remote detach' or ArchiveAdmin.detach; to replace the original,"
                    + " close it, move it to another path and reclaim this copy again");
        }
        final Reclaim reclaim = new Reclaim(claim, catchUp);
        final Manifest.Stored claimed;
        try {
            claimed = reclaim.run(others);
        } catch (final IOException e) {
            throw RemoteAccess.failed("the archive cannot be reclaimed", claim.store(), e);
        }
        own(claimed);
        return reclaim;
    }

    /** Downloads the uploaded records that are missing at the end of a log that was only attached. */
    public void regainTail() throws IOException {
        final Manifest manifest = remote.file().manifest();
        if (segments.view().endOffset() < manifest.endOffset()) {
            catchUp.download(manifest);
        }
    }

    private void warn(String message) {
        Warnings.ofLog(message + "; directory=" + directory);
    }
}
