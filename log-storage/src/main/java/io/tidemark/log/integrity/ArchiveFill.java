package io.tidemark.log.integrity;

import io.tidemark.log.OffsetOutOfRangeException;
import io.tidemark.log.RemoteConfig;
import io.tidemark.log.RemoteStoreException;
import io.tidemark.log.archive.remote.RemoteAccess;
import io.tidemark.log.archive.remote.RemoteFile;
import io.tidemark.log.archive.upload.DamagedObjectException;
import io.tidemark.log.archive.upload.Manifest;
import io.tidemark.log.checkpoint.CleanerCheckpoint;
import io.tidemark.log.format.BatchDescriptor;
import io.tidemark.log.format.LostBatch;
import io.tidemark.log.io.ObjectStore;
import io.tidemark.log.layout.LogFile;
import io.tidemark.log.memory.Buffers;
import io.tidemark.log.recovery.BatchSearch.Frame;
import io.tidemark.log.segment.SegmentDirectory;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.util.Objects;
import org.agrona.DirectBuffer;
import org.jspecify.annotations.Nullable;

/** Replaces lost offsets with the batches of the log's archive, as far as it has them. Not thread-safe. */
public final class ArchiveFill implements AutoCloseable {
    private final SegmentDirectory logDir;
    private final @Nullable RemoteFile file;
    private final @Nullable ObjectStore store;
    private @Nullable RemoteAccess access;
    private @Nullable Manifest manifest;

    /** Without a file, it fills nothing. Contacts the store only if something is lost. */
    public ArchiveFill(SegmentDirectory logDir, @Nullable RemoteFile file, @Nullable ObjectStore store) {
        this.logDir = logDir;
        this.file = file;
        this.store = store;
    }

    /** Returns a sink that passes on only the losses that the archive cannot make up for. */
    SegmentWalk.Sink before(SegmentWalk.Sink sink) {
        return file == null ? sink : new Filler(sink, file);
    }

    private Manifest connect(RemoteFile known) {
        if (manifest != null) {
            return manifest;
        }
        final RemoteConfig config = known.config(store);
        access = new RemoteAccess(() -> config, logDir.fileSystem(), null);
        try {
            final Manifest.Stored found = Manifest.read(access.store());
            if (found == null) {
                throw new FileNotFoundException("the archive has no manifest");
            }
            // After a restore elsewhere, the later records are those of another log.
            final String logId = found.manifest().writer().logId();
            final boolean isOwn = logId.equals(known.manifest().writer().logId());
            manifest = isOwn && known.standing().fence().isEmpty() ? found.manifest() : known.manifest();
            return manifest;
        } catch (final IOException e) {
            throw new RemoteStoreException(
                    "the log is corrupt, and its archive, which may have the records, cannot be read: location="
                            + known.location() + ", cause=" + e.getMessage() + "; try again, or to give the corrupt"
                            + " records up, delete " + LogFile.REMOTE.in(logDir.directory()),
                    e);
        }
    }

    @Override
    public void close() {
        if (access != null) {
            access.close();
        }
    }

    private final class Filler implements SegmentWalk.Sink {
        private final SegmentWalk.Sink sink;
        private final RemoteFile known;
        private long next;
        private int latestEpoch;

        Filler(SegmentWalk.Sink sink, RemoteFile known) {
            this.sink = sink;
            this.known = known;
        }

        @Override
        public void keep(Frame batch, long baseOffset, int epoch) throws IOException {
            sink.keep(batch, baseOffset, epoch);
        }

        @Override
        public void corrupt(long position, long end) {
            sink.corrupt(position, end);
        }

        @Override
        public void fill(DirectBuffer buffer, int index, int size) throws IOException {
            sink.fill(buffer, index, size);
            next = BatchDescriptor.lastOffset(buffer, index) + 1;
        }

        @Override
        public void lose(long fromOffset, long nextOffset, int epoch) throws IOException {
            final Manifest archive = connect(known);
            final long removedBelow = CleanerCheckpoint.read(logDir, 0).removedBelow();
            // Otherwise a value could return whose tombstone the log no longer has.
            final boolean isSafe = removedBelow
                    <= Math.max(fromOffset, archive.contents().compaction().safeBelow());
            // What a copy has appended is not what the owner has uploaded at those offsets.
            final long sharedEnd = known.standing().hasWritten(archive, known.manifest())
                    ? archive.endOffset()
                    : Math.min(archive.endOffset(), known.standing().sharedEnd());
            final long end = isSafe ? Math.min(nextOffset, sharedEnd) : fromOffset;
            next = fromOffset;
            latestEpoch = Math.max(latestEpoch, epoch);
            long from = Math.max(fromOffset, archive.startOffset());
            while (from < end) {
                from = copy(archive, from, end);
            }
            loseUpTo(nextOffset);
        }

        /** Returns where to continue. */
        private long copy(Manifest archive, long from, long end) throws IOException {
            try {
                Objects.requireNonNull(access).reader().forEach(archive, from, end, (buffer, index, size) -> {
                    final long base = BatchDescriptor.baseOffset(buffer, index);
                    if (base >= next && !LostBatch.is(buffer, index)) {
                        loseUpTo(Math.min(from, base));
                        skipTo(base);
                        latestEpoch = Math.max(latestEpoch, BatchDescriptor.leaderEpoch(buffer, index));
                        fill(buffer, index, size);
                    } else {
                        loseUpTo(BatchDescriptor.lastOffset(buffer, index) + 1);
                    }
                });
                if (archive.contents().compaction().cleanedOffset() > next) {
                    loseUpTo(from);
                    skipTo(Math.min(end, archive.contents().compaction().cleanedOffset()));
                }
                return end;
            } catch (final DamagedObjectException e) {
                return e.nextOffset();
            } catch (final OffsetOutOfRangeException e) {
                return e.logStartOffset();
            }
        }

        /** Covers a gap that compaction has left in the archive. */
        private void skipTo(long offset) throws IOException {
            while (next < offset) {
                final byte[] empty =
                        LostBatch.encodeEmpty(next, Math.min(offset, next + Integer.MAX_VALUE), latestEpoch);
                fill(Buffers.wrap(empty), 0, empty.length);
            }
        }

        private void loseUpTo(long offset) throws IOException {
            if (next < offset) {
                sink.lose(next, offset, latestEpoch);
                next = offset;
            }
        }
    }
}
