package io.tidemark.log.read;

import io.tidemark.log.OffsetOutOfRangeException;
import io.tidemark.log.StorageException;
import io.tidemark.log.archive.remote.RemoteReader;
import io.tidemark.log.archive.upload.Entry;
import io.tidemark.log.format.BatchDescriptor;
import io.tidemark.log.segment.LogView;
import io.tidemark.log.segment.SliceLease;
import io.tidemark.log.state.LogContext;
import io.tidemark.log.state.LogOwners;
import io.tidemark.log.state.LogSegments;
import io.tidemark.log.state.LogStatus;
import io.tidemark.log.state.RemoteRange;

/** Answers reads and searches for the offsets that only a log's archive has. Thread-safe. */
final class ArchiveReads {
    private final LogContext context;
    private final LogStatus status;
    private final LogSegments segments;
    private final RemoteRange remote;

    ArchiveReads(LogOwners owners) {
        context = owners.context();
        status = owners.status();
        segments = owners.segments();
        remote = segments.remote();
    }

    /** Whether the archive has records before the view. */
    boolean precedes(LogView view) {
        return segments.startOffset() < view.startOffset();
    }

    /** See {@link RemoteReader#read}. */
    long read(long fromOffset, int maxBytes, long limitOffset, SliceLease into) {
        try {
            final long next = remote.reader().read(remote.file().manifest(), fromOffset, maxBytes, limitOffset, into);
            into.rememberSource(remote.source(), 0);
            return next;
        } catch (final OffsetOutOfRangeException e) {
            throw outOfRange(fromOffset, e.logStartOffset());
        } catch (final StorageException e) {
            status.requireOpen();
            throw fromOffset < segments.startOffset() ? outOfRange(fromOffset, 0) : e;
        }
    }

    OffsetOutOfRangeException outOfRange(long offset, long startOffsetMin) {
        return new OffsetOutOfRangeException(
                context.partition().toString(),
                offset,
                Math.max(Math.min(startOffsetMin, segments.view().startOffset()), segments.startOffset()),
                segments.view().endOffset());
    }

    long offsetForTimestamp(LogView view, long timestamp) {
        return precedes(view)
                ? remote.reader()
                        .offsetForTimestamp(
                                remote.file().manifest(), segments.startOffset(), view.startOffset(), timestamp)
                : BatchDescriptor.NO_OFFSET;
    }

    long maxTimestamp(LogView view) {
        return precedes(view)
                ? remote.file().manifest().contents().entries().stream()
                        .mapToLong(Entry::maxTimestamp)
                        .max()
                        .orElse(BatchDescriptor.NO_TIMESTAMP)
                : BatchDescriptor.NO_TIMESTAMP;
    }

    /** Returns the better of the view's result and the archive's. */
    long offsetOfMaxTimestamp(LogView view, long endOffset, RemoteReader.Found local) {
        final long end = Math.min(endOffset, view.startOffset());
        return segments.startOffset() < end
                ? remote.reader()
                        .maxTimestamp(remote.file().manifest(), segments.startOffset(), end, local)
                        .offset()
                : local.offset();
    }
}
