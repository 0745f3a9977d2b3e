package io.tidemark.log.archive;

import io.tidemark.log.CorruptLogException;
import io.tidemark.log.archive.remote.RemoteReader;
import io.tidemark.log.archive.upload.Audit;
import io.tidemark.log.archive.upload.BatchInput;
import io.tidemark.log.archive.upload.LocalState;
import io.tidemark.log.archive.upload.Manifest;
import io.tidemark.log.archive.upload.Reclaim;
import io.tidemark.log.checkpoint.PositionsFile;
import io.tidemark.log.core.OpenLog;
import io.tidemark.log.format.LostBatch;
import io.tidemark.log.io.ObjectStore;
import io.tidemark.log.io.internal.LoggerNames;
import io.tidemark.log.memory.Buffers;
import io.tidemark.log.segment.SliceLease;
import io.tidemark.log.state.LogSegments;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.nio.file.Path;
import java.util.Map;
import java.util.function.Supplier;
import org.agrona.DirectBuffer;
import org.jspecify.annotations.Nullable;

/** Shows a log to a {@link Reclaim}, and appends what it lacks. Used before the application has the log. */
final class CatchUp {
    private final OpenLog log;
    private final LogSegments segments;
    private final UploadSource source;
    private final PositionsFile positions;

    CatchUp(OpenLog log, UploadSource source, Path positionsDirectory) {
        this.log = log;
        this.source = source;
        segments = log.owners().segments();
        positions = new PositionsFile(log.owners().context().files().fileSystem(), positionsDirectory);
    }

    UploadSource source() {
        return source;
    }

    /**
     * Returns the log as it relates to a store.
     *
     * @param former reads the archive at the location that the log has used so far
     */
    Reclaim.Directory in(ObjectStore store, Supplier<RemoteReader> former) {
        return new Reclaim.Directory() {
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
                return inputOf(former.get(), known());
            }

            @Override
            public void adopt(Manifest found) throws IOException {
                CatchUp.this.adopt(found);
            }

            @Override
            public void catchUp(Manifest found) throws IOException {
                CatchUp.this.catchUp(store, found);
            }
        };
    }

    private static BatchInput inputOf(RemoteReader reader, Manifest manifest) {
        final SliceLease slice = new SliceLease();
        return new BatchInput() {
            @Override
            public @Nullable DirectBuffer read(long offset) {
                return reader.read(manifest, offset, Integer.MAX_VALUE, Long.MAX_VALUE, slice) < 0
                        ? Buffers.wrap(slice.buffer(), slice.index(), slice.length())
                        : null;
            }

            @Override
            public void close() {
                slice.close();
            }
        };
    }

    private void adopt(Manifest found) throws IOException {
        segments.remote().update(file -> file.with(found), true);
    }

    private void catchUp(ObjectStore store, Manifest found) throws IOException {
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
        System.getLogger(LoggerNames.LOG)
                .log(
                        Level.WARNING,
                        "the log has taken records from its archive that the directory did not have: directory="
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
        return segments.remote().file().manifest().equals(found)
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
            // Compaction has removed the last records, whose offsets must not be reused.
            final byte[] empty = LostBatch.encodeEmpty(
                    end - 1, end, Math.max(0, found.contents().last().leaderEpoch()));
            log.writes().appendReplicated(Buffers.wrap(empty), 0, empty.length, Integer.MAX_VALUE);
        }
    }

    /** Otherwise the log could delete what a reader that began after the backup has not read. */
    private void addReaders(Manifest found) throws IOException {
        try {
            final Map<String, Long> all = positions.read();
            if (!all.keySet().containsAll(found.positions().keySet())) {
                found.positions().forEach(all::putIfAbsent);
                positions.write(all);
            }
        } catch (final CorruptLogException reportedByPositions) {
            // Salvage takes them from the manifest.
        }
    }
}
