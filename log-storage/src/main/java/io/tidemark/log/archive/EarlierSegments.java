package io.tidemark.log.archive;

import io.tidemark.log.LogConfig;
import io.tidemark.log.format.BatchDescriptor;
import io.tidemark.log.format.LostBatch;
import io.tidemark.log.io.FileHandle;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.NoSpaceException;
import io.tidemark.log.layout.LogFile;
import io.tidemark.log.memory.Buffers;
import io.tidemark.log.state.LogContext;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.agrona.DirectBuffer;
import org.jspecify.annotations.Nullable;

/** Writes consecutive batches as segment files before the first segment of a closed log. Not thread-safe. */
final class EarlierSegments implements AutoCloseable {
    private static final int BUFFER_BYTES = 256 << 10;
    private static final int SEGMENT_BYTES_MAX = 64 << 20;

    private final LogContext context;
    private final FileSystem fileSystem;
    private final long segmentBytes;
    private final long endOffset;
    private final ByteBuffer pending = ByteBuffer.allocate(BUFFER_BYTES);
    private @Nullable FileHandle file;
    private long base;
    private long position;
    private long nextOffset;
    private int epoch;
    private boolean isFinished;

    EarlierSegments(LogContext context, LogConfig config, long startOffset, long endOffset) throws IOException {
        this.context = context;
        fileSystem = context.files().fileSystem();
        segmentBytes = Math.min(config.segmentBytes(), SEGMENT_BYTES_MAX);
        nextOffset = startOffset;
        this.endOffset = endOffset;
        // The files of deleted segments may still be there.
        context.cleanup().run(context.files().directory());
        deleteAll();
    }

    void add(DirectBuffer buffer, int index, int size) throws IOException {
        epoch = BatchDescriptor.leaderEpoch(buffer, index);
        fillUpTo(BatchDescriptor.baseOffset(buffer, index));
        write(buffer, index, size);
    }

    /** Covers a gap that compaction has left, which recovery would mistake for a lost file. */
    private void fillUpTo(long offset) throws IOException {
        while (nextOffset < offset) {
            final long end = Math.min(offset, nextOffset + Integer.MAX_VALUE);
            final byte[] empty = LostBatch.encodeEmpty(nextOffset, end, epoch);
            write(Buffers.wrap(empty), 0, empty.length);
        }
    }

    private void write(DirectBuffer buffer, int index, int size) throws IOException {
        final long lastOffset = BatchDescriptor.lastOffset(buffer, index);
        if (file == null
                || position + pending.position() + size > segmentBytes
                || lastOffset - base > Integer.MAX_VALUE) {
            closeSegment();
            base = BatchDescriptor.baseOffset(buffer, index);
            position = 0;
            file = fileSystem.open(context.files().path(base, LogFile.SEGMENT), FileSystem.OpenMode.CREATE_NEW);
        }
        for (int done = 0; done < size; ) {
            final int count = Math.min(size - done, pending.remaining());
            buffer.getBytes(index + done, pending, count);
            done += count;
            if (!pending.hasRemaining()) {
                drain(file);
            }
        }
        nextOffset = lastOffset + 1;
    }

    private void drain(FileHandle into) throws IOException {
        final int count = pending.flip().remaining();
        if (context.reserve().roomForAppends() < count) {
            throw new NoSpaceException("only the disk reserve is left: directory="
                    + context.files().directory());
        }
        into.write(pending, position);
        position += count;
        pending.clear();
    }

    private void closeSegment() throws IOException {
        try (FileHandle last = file) {
            file = null;
            if (last != null) {
                drain(last);
                last.force();
            }
        }
    }

    /** Makes the files durable, so that they end where the log's first segment begins. */
    void finish() throws IOException {
        fillUpTo(endOffset);
        closeSegment();
        fileSystem.syncDirectory(context.files().directory());
        isFinished = true;
    }

    /** Deletes the files unless they are complete. */
    @Override
    public void close() throws IOException {
        if (file != null) {
            file.close();
        }
        if (!isFinished) {
            deleteAll();
        }
    }

    private void deleteAll() throws IOException {
        for (final Path path : fileSystem.list(context.files().directory())) {
            final String name = path.getFileName().toString();
            final boolean isEarlier = Stream.concat(Stream.of(LogFile.SEGMENT), LogFile.OF_SEGMENT.stream())
                    .mapToLong(kind -> kind.offsetOf(name))
                    .anyMatch(offset -> offset >= 0 && offset < endOffset);
            if (isEarlier) {
                fileSystem.delete(path);
            }
        }
    }
}
