package io.tidemark.log.tail;

import io.tidemark.log.InvalidBatchException;
import io.tidemark.log.RecordBatch;
import io.tidemark.log.format.BatchDescriptor;
import io.tidemark.log.memory.Buffers;
import io.tidemark.log.read.LogReader;
import io.tidemark.log.segment.LogView;
import io.tidemark.log.segment.SliceLease;
import io.tidemark.log.state.LogContext;
import io.tidemark.log.state.LogOwners;
import io.tidemark.log.state.LogSegments;
import io.tidemark.log.state.LogStatus;
import java.util.function.Predicate;
import org.agrona.DirectBuffer;

/** Copies batches from the segments of an open log. Holds no lease between calls. */
public final class OpenLogBatches implements BatchSource {
    private final LogContext context;
    private final LogStatus status;
    private final LogSegments segments;
    private final LogReader reader;
    private final RecordBatch batch = new RecordBatch();
    private final PendingFault fault = new PendingFault();
    private final long generation;

    public OpenLogBatches(LogOwners owners, LogReader reader) {
        context = owners.context();
        status = owners.status();
        segments = owners.segments();
        this.reader = reader;
        generation = segments.view().generation();
    }

    @Override
    public DirectBuffer read(long fromOffset, long belowOffset) {
        try (SliceLease slice = new SliceLease()) {
            return reader.read(fromOffset, BackwardSearch.READ_BYTES, Long.MAX_VALUE, slice)
                    ? copy(slice, belowOffset)
                    : Buffers.empty();
        } catch (final InternalError e) {
            throw context.unreadable("fromOffset=" + fromOffset, e);
        }
    }

    private DirectBuffer copy(SliceLease slice, long belowOffset) {
        final DirectBuffer file = slice.buffer();
        final int from = slice.index();
        int at = 0;
        try {
            while (at < slice.length() && BatchDescriptor.baseOffset(file, from + at) < belowOffset) {
                at += batch.wrap(file, from + at, slice.length() - at).sizeInBytes();
            }
            final byte[] bytes = new byte[at];
            file.getBytes(from, bytes);
            final DirectBuffer copy = Buffers.wrap(bytes);
            for (at = 0; at < bytes.length; at += batch.sizeInBytes()) {
                batch.wrap(copy, at, bytes.length - at).ensureValid();
            }
            return copy;
        } catch (final InvalidBatchException e) {
            fault.raise();
            slice.source().verified().forget();
            throw slice.errorAt(from + at, e);
        }
    }

    @Override
    public boolean scan(long fromOffset, Predicate<RecordBatch> isLast) {
        try {
            return reader.scan(fromOffset, isLast);
        } catch (final InternalError e) {
            throw context.unreadable("fromOffset=" + fromOffset, e);
        }
    }

    @Override
    public long check(long offset, boolean mustBeCurrent) {
        status.requireOpen();
        final LogView view = segments.view();
        if (view.generation() != generation) {
            final long truncatedTo = segments.truncationHistory().lowestEndSince(generation);
            if (truncatedTo < offset) {
                throw segments.truncated(offset, truncatedTo);
            }
        }
        return segments.startOffset();
    }

    @Override
    public long endOffset() {
        return segments.view().endOffset();
    }

    @Override
    public String name() {
        return context.partition().toString();
    }
}
