package io.tidemark.log.write;

import io.tidemark.log.io.FileInUseException;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.MappedFile;
import io.tidemark.log.io.NoSpaceException;
import io.tidemark.log.layout.LogFile;
import io.tidemark.log.recovery.MergeMarker;
import io.tidemark.log.segment.LogView;
import io.tidemark.log.segment.Segment;
import io.tidemark.log.state.DirectorySync;
import io.tidemark.log.state.LogContext;
import io.tidemark.log.state.LogOwners;
import io.tidemark.log.state.LogStatus;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.jspecify.annotations.Nullable;

/**
 * Removes segment files: renames them durably, then deletes them after the last lease. Missing files are ignored.
 * Requires the flush lock.
 */
public final class SegmentRemoval {
    private final LogContext context;
    private final LogStatus status;
    private final DirectorySync directorySync;
    /** Segments below the log start whose files remain, oldest first. */
    private final Queue<Expired> expired = new ConcurrentLinkedQueue<>();

    private volatile @Nullable Merge merge;
    /** An earlier view whose segments from {@code retired} to {@code dropped} are not yet queued. */
    private volatile @Nullable LogView expiring;

    private int retired;
    private int dropped;

    private record Merge(MergeMarker marker, List<Long> replaced) {}

    private record Expired(Segment segment, List<MappedFile> mappings) {}

    public SegmentRemoval(LogOwners owners) {
        context = owners.context();
        status = owners.status();
        directorySync = owners.flushPoint().directorySync();
    }

    /** Notes, without allocating, that a view's oldest segments have left. Call {@link #retireExpired} first. */
    public void expire(LogView before, int count) {
        retired = 0;
        dropped = count;
        expiring = before;
    }

    /** Retires those segments and queues them for {@link #removeExpired}. Can be repeated after an error. */
    public void retireExpired() throws IOException {
        final LogView before = expiring;
        for (; before != null && retired < dropped; retired++) {
            final Segment segment = before.segment(retired);
            expired.add(new Expired(segment, segment.retire()));
        }
        expiring = null;
    }

    /** Queues the marker and the replaced segments of a compaction for {@link #removeExpired}. */
    public void completeLater(MergeMarker marker, List<Long> replaced) {
        merge = new Merge(marker, replaced);
    }

    /** Removes each queued segment durably before the next, so that a power failure leaves no gap. */
    public void removeExpired() throws IOException {
        retireExpired();
        final Merge unfinished = merge;
        if (unfinished != null) {
            unfinished.marker.complete(context.files(), unfinished.replaced);
            merge = null;
        }
        for (Expired next = expired.peek(); next != null; next = expired.peek()) {
            if (!context.isStandalone()) {
                // Its successor becomes the oldest segment, which a power failure must not lose alone.
                directorySync.sync();
            }
            markDeleted(next.segment());
            deleteWhenUnleased(next.segment(), next.mappings());
            expired.remove();
        }
    }

    /** Continues a removal that lacked descriptors or memory, or found a file in use. Takes the flush lock itself. */
    public void resume() throws IOException {
        if (merge != null || expiring != null || !expired.isEmpty()) {
            synchronized (status.flushLock()) {
                if (status.isUsable()) {
                    removeUnlessInUse();
                }
            }
        }
    }

    private void removeUnlessInUse() throws IOException {
        try {
            removeExpired();
        } catch (final FileInUseException e) {
            // Another program can keep a file open for hours, and the log's flushes must go on.
        }
    }

    /** Durably renames a segment for deletion. */
    void markDeleted(Segment segment) throws IOException {
        final FileSystem fileSystem = context.files().fileSystem();
        final Path deleted = deletedPath(segment);
        context.cleanup().cancel(segment.path());
        try {
            fileSystem.rename(segment.path(), deleted);
        } catch (final NoSuchFileException e) {
            // Already gone; still remove the derived files.
        } catch (final NoSpaceException e) {
            // A new name can need a block of the directory. Readers keep their mappings of a deleted file.
            fileSystem.delete(segment.path());
        }
        fileSystem.delete(context.files().path(segment.baseOffset(), LogFile.INDEX));
        fileSystem.delete(context.files().path(segment.baseOffset(), LogFile.TIME_INDEX));
        fileSystem.delete(context.files().path(segment.baseOffset(), LogFile.SUMMARY));
        fileSystem.delete(context.files().path(segment.baseOffset(), LogFile.TRUNCATED));
        fileSystem.syncDirectory(context.files().directory());
        context.cleanup().renamed(segment.path(), deleted);
    }

    void deleteWhenUnleased(Segment segment, List<MappedFile> mappings) {
        final FileSystem fileSystem = context.files().fileSystem();
        final Path deleted = deletedPath(segment);
        context.cleanup().add(deleted, mappings, isLeased -> fileSystem.delete(deleted));
    }

    private Path deletedPath(Segment segment) {
        return LogFile.DELETED.beside(segment.path());
    }
}
