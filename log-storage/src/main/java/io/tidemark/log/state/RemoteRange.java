package io.tidemark.log.state;

import io.tidemark.log.archive.remote.Home;
import io.tidemark.log.archive.remote.RemoteFile;
import io.tidemark.log.archive.remote.RemoteReader;
import io.tidemark.log.archive.upload.Manifest;
import io.tidemark.log.archive.upload.Standing;
import io.tidemark.log.io.NoDescriptorException;
import io.tidemark.log.io.NoSpaceException;
import io.tidemark.log.segment.Segment;
import java.io.IOException;
import java.util.Objects;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Owns what a log knows about its archive: which offsets can be read from it, and which may therefore be deleted from
 * the disk. Thread-safe; changes take the flush lock.
 */
public final class RemoteRange {
    private final LogContext context;
    private final LogStatus status;
    private final LogSettings settings;

    private final AppendGate gate = new AppendGate();

    /** Null without an archive. */
    private volatile @Nullable Attached attached;

    private volatile long safeBelow = Long.MAX_VALUE;
    private volatile long truncationFloor;
    private volatile long wantedBelow;
    private volatile long checkedBelow;
    private volatile boolean isCheckBlocked;

    /** Whether the file is behind {@link #attached}. Guarded by the flush lock. */
    private boolean isUnwritten;

    /** {@code source} stands for the segment of a remote read. */
    private record Attached(RemoteFile file, RemoteReader reader, Segment source) {}

    RemoteRange(LogContext context, LogStatus status, LogSettings settings) {
        this.context = context;
        this.status = status;
        this.settings = settings;
    }

    /** Connects the log to its archive while it opens. Nothing is safe until {@link #confirm}. */
    public void attach(RemoteFile file, RemoteReader reader, long logEndOffset) {
        final Segment source = Segment.empty(context.files(), 0);
        source.allowGaps();
        safeBelow = 0;
        truncationFloor = logEndOffset;
        attached = new Attached(file, reader, source);
    }

    public AppendGate gate() {
        return gate;
    }

    public boolean isEnabled() {
        return attached != null;
    }

    public RemoteFile file() {
        return Objects.requireNonNull(attached).file;
    }

    public RemoteReader reader() {
        return Objects.requireNonNull(attached).reader;
    }

    public Segment source() {
        return Objects.requireNonNull(attached).source;
    }

    /** Returns the log start, given the first offset on the disk. A compacted log has all its records there. */
    public long startOffset(long localStartOffset) {
        final Attached now = attached;
        return now == null || settings.config().cleanupPolicy().compacts()
                ? localStartOffset
                : Math.min(localStartOffset, now.file.startOffset());
    }

    /** Returns the offset from which retention and compaction must leave the records alone. */
    public long safeBelow() {
        return safeBelow;
    }

    /**
     * Returns how far retention may delete now, if it wants to go up to an offset. Before records leave the disk, the
     * uploader checks that their objects are still there.
     */
    public long deletableBelow(long wantedOffset) {
        if (!LogSettings.isTiered(settings.config()) || wantedOffset <= checkedBelow) {
            return wantedOffset;
        }
        if (wantedOffset > wantedBelow) {
            wantedBelow = wantedOffset;
            status.changed().set();
        }
        return checkedBelow;
    }

    public boolean isCheckDue() {
        return checkedBelow < wantedBelow && !isCheckBlocked;
    }

    public long checkedBelow() {
        return checkedBelow;
    }

    /** Records that the archive has its objects up to an offset, or lacks the one there. For the uploader only. */
    public void checked(long offset, boolean isMissing) {
        checkedBelow = Math.max(checkedBelow, Math.min(offset, wantedBelow));
        isCheckBlocked = isMissing;
        status.changed().set();
    }

    /** Whether the archive lacks records that retention wants to delete from the disk. */
    public boolean isCheckBlocked() {
        return isCheckBlocked;
    }

    /** Records a manifest that this run has written. The log needs no disk space to free some by it. */
    public void confirm(Manifest manifest) throws IOException {
        synchronized (status.flushLock()) {
            final Attached now = Objects.requireNonNull(attached);
            if (!status.isUsable() || (!isUnwritten && manifest.equals(now.file.manifest()))) {
                return;
            }
            final Home home = now.file.standing().equals(Standing.OWNER) ? now.file.home() : home();
            final RemoteFile next = now.file.with(manifest).with(home, Standing.OWNER);
            attached = new Attached(next, now.reader, now.source);
            isUnwritten = true;
            try {
                store(next);
            } catch (final NoSpaceException e) {
                if (manifest.compacts()) {
                    // The next claim could not compare a compacted batch.
                    throw e;
                }
            }
            safeBelow = manifest.endOffset();
        }
        status.changed().set();
    }

    /** Stops retention and compaction, because the archive no longer belongs to this log. */
    public void fence() {
        safeBelow = 0;
    }

    /** Replaces the file without allowing any deletion. Unless it must be durable, it also applies on a full disk. */
    public void update(UnaryOperator<RemoteFile> change, boolean mustBeDurable) throws IOException {
        synchronized (status.flushLock()) {
            final Attached now = Objects.requireNonNull(attached);
            final RemoteFile next = change.apply(now.file);
            if (!isUnwritten && next.equals(now.file)) {
                return;
            }
            try {
                store(next);
            } catch (final NoSpaceException | NoDescriptorException e) {
                if (mustBeDurable) {
                    throw e;
                }
                isUnwritten = true;
            }
            attached = new Attached(next, now.reader, now.source);
        }
    }

    /** Records a clean close, after which a copy of the original's directory may be a move. */
    public void recordClose() throws IOException {
        final Attached now = attached;
        if (now != null
                && now.file
                        .home()
                        .isOf(context.files().fileSystem(), context.files().directory())) {
            update(file -> file.with(home().closed(true), file.standing()), false);
        }
    }

    private Home home() {
        return Home.of(context.files().fileSystem(), context.files().directory());
    }

    private void store(RemoteFile file) throws IOException {
        file.write(context.files().fileSystem(), context.files().directory());
        isUnwritten = false;
    }

    /** Deletes records from the archive, with the next upload. The caller holds the flush lock and has flushed them. */
    public void deleteBelow(long offset) throws IOException {
        final Attached now = attached;
        if (now != null && offset > now.file.deletedBelow()) {
            final RemoteFile next = new RemoteFile(
                    now.file.location(), offset, now.file.manifest(), now.file.home(), now.file.standing());
            store(next);
            attached = new Attached(next, now.reader, now.source);
        }
    }

    /** Says that the archive has, or may get, the records below an offset and no others. Requires the flush lock. */
    public void limitTruncation(long offset) {
        truncationFloor = offset;
    }

    /** Rejects a truncation that would change the archive. Requires the flush lock. */
    public void requireTruncatable(long offset, boolean isFull, long logEndOffset) {
        final Attached now = attached;
        final long floor = now == null ? 0 : Math.max(truncationFloor, now.file.deletedBelow());
        // A log that is behind its archive may continue at the archive's end.
        final boolean isCatchUp = now != null
                && offset > logEndOffset
                && offset == now.file.manifest().endOffset();
        if (now != null && !isCatchUp && (isFull || offset < Math.min(floor, logEndOffset))) {
            throw new IllegalStateException("records that are, or may be, in the archive cannot be truncated: log="
                    + context.partition() + ", offset=" + offset + ", lowest=" + floor
                    + "; use deleteRecordsBefore, or copy the log up to the offset with RemoteLog.copyTo");
        }
    }
}
