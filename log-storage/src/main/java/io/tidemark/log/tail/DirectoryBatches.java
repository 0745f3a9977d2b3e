package io.tidemark.log.tail;

import io.tidemark.log.OffsetOutOfRangeException;
import io.tidemark.log.RecordBatch;
import io.tidemark.log.format.BatchDescriptor;
import io.tidemark.log.memory.Buffers;
import io.tidemark.log.readonly.DirectoryReader;
import java.util.function.Predicate;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.NanoClock;

/** Copies batches from the files of a log that another process may be writing. */
public final class DirectoryBatches implements BatchSource {
    private final DirectoryReader reader;
    private final NanoClock clock;
    private final String name;
    private final Runnable requireOpen;
    private final long generation;
    private long startOffset;
    private long truncatedTo;
    private long checkedNs;

    public DirectoryBatches(DirectoryReader reader, NanoClock clock, String name, Runnable requireOpen) {
        this.reader = reader;
        this.clock = clock;
        this.name = name;
        this.requireOpen = requireOpen;
        generation = reader.truncations().generation();
        startOffset = reader.startOffset();
    }

    @Override
    public DirectBuffer read(long fromOffset, long belowOffset) {
        final DirectBuffer batches = reader.read(fromOffset, false);
        int length = 0;
        while (length < batches.capacity() && BatchDescriptor.baseOffset(batches, length) < belowOffset) {
            length += (int) BatchDescriptor.sizeInBytes(batches, length);
        }
        return length == 0 ? Buffers.empty() : Buffers.wrap(batches, 0, length);
    }

    @Override
    public boolean scan(long fromOffset, Predicate<RecordBatch> isLast) {
        return reader.scan(fromOffset, isLast);
    }

    @Override
    public long check(long offset, boolean mustBeCurrent) {
        requireOpen.run();
        if (mustBeCurrent || clock.nanoTime() - checkedNs > DirectoryReader.REFRESH_NS) {
            if (!reader.stillStartsAt(startOffset)) {
                startOffset = reader.startOffset();
            }
            truncatedTo = reader.truncations().lowestEndSince(generation);
            checkedNs = clock.nanoTime();
        }
        if (truncatedTo < offset) {
            throw new OffsetOutOfRangeException(name, offset, startOffset, endOffset(), truncatedTo);
        }
        return startOffset;
    }

    @Override
    public long endOffset() {
        return reader.endOffset();
    }

    @Override
    public String name() {
        return name;
    }
}
