package io.tidemark.log.archive;

import io.tidemark.log.CorruptLogException;
import io.tidemark.log.archive.remote.RemoteReader;
import io.tidemark.log.archive.upload.Audit;
import io.tidemark.log.archive.upload.BatchInput;
import io.tidemark.log.archive.upload.LocalState;
import io.tidemark.log.archive.upload.Manifest;
import io.tidemark.log.archive.upload.Reclaim;
import io.tidemark.log.core.OpenLog;
import io.tidemark.log.io.ObjectStore;
import io.tidemark.log.io.internal.Warnings;
import io.tidemark.log.memory.Buffers;
import io.tidemark.log.segment.SliceLease;
import io.tidemark.log.state.LogSegments;
import java.io.IOException;
import java.util.Map;
import java.util.function.Supplier;

/** Shows a log to a {@link Reclaim}, and appends what it lacks. Used before the application has the log. */
final class CatchUp implements Reclaim.Directory {
    private final OpenLog log;
    private final LogSegments segments;
    private final UploadSource source;
    private final ObjectStore store;
    private final Supplier<RemoteReader> former;

    /** {@code former} reads the archive at the location that the log has used so far. */
    CatchUp(OpenLog log, UploadSource source, ObjectStore store, Supplier<RemoteReader> former) {
        this.log = log;
        this.source = source;
        this.store = store;
        this.former = former;
        segments = log.owners().segments();
    }

    @Override
    public Manifest known() {
        return segments.remote().file().manifest();
    }

    @Override
    public LocalState state() {
        log.flusher().flush();
        return source.state();
    }

    @Override
    public BatchInput get() {
        return source.get();
    }

    @Override
    public BatchInput archived() {
        final RemoteReader reader = former.get();
        final Manifest known = known();
        return new SliceInput(
                new SliceLease(), (at, slice) -> reader.read(known, at, Integer.MAX_VALUE, Long.MAX_VALUE, slice) < 0);
    }

    @Override
    public void adopt(Manifest found) throws IOException {
        segments.remote().update(file -> file.with(found), true);
    }

    @Override
    public void catchUp(Manifest found) throws IOException {
        final long fromOffset = segments.view().endOffset();
        try {
            if (mayLeaveInArchive(found)) {
                Audit.requireAll(store, found);
                log.truncate(found.endOffset(), true, () -> {});
            } else {
                download(found);
            }
        } finally {
            log.ownership().releaseOwnership();
        }
        log.flusher().flush();
        addReaders(found);
        Warnings.ofLog("the log has taken records from its archive that the directory did not have: directory="
                + log.owners().context().files().directory() + ", fromOffset=" + fromOffset
                + ", nextOffset=" + found.endOffset()
                + "; it keeps its own settings and reader positions");
    }

    /** The missing records may be more than the disk holds. Local retention would delete the present ones anyway. */
    private boolean mayLeaveInArchive(Manifest found) {
        final long missingBytes = found.contents().entries().stream()
                .filter(entry -> entry.endOffset() > segments.view().endOffset())
                .mapToLong(entry -> entry.bytes())
                .sum();
        return known().equals(found)
                && !log.config().cleanupPolicy().compacts()
                && found.startOffset() <= segments.view().startOffset()
                && missingBytes
                        > Math.min(
                                log.config().remote().localRetentionBytes(),
                                log.owners().context().reserve().roomForAppends() / 2);
    }

    void download(Manifest found) throws IOException {
        final long end = found.endOffset();
        segments.remote()
                .reader()
                .forEach(
                        found,
                        segments.view().endOffset(),
                        end,
                        (buffer, index, size) -> log.writes().appendReplicated(buffer, index, size, Integer.MAX_VALUE));
        if (segments.view().endOffset() < end) {
            final byte[] empty = found.emptyLastBatch();
            log.writes().appendReplicated(Buffers.wrap(empty), 0, empty.length, Integer.MAX_VALUE);
        }
    }

    /** Otherwise the log could delete what a reader that began after the backup has not read. */
    private void addReaders(Manifest found) throws IOException {
        try {
            final Map<String, Long> all = source.positions().read();
            if (!all.keySet().containsAll(found.positions().keySet())) {
                found.positions().forEach(all::putIfAbsent);
                source.positions().write(all);
            }
        } catch (final CorruptLogException reportedByPositions) {
            // Salvage takes them from the manifest.
        }
    }
}
