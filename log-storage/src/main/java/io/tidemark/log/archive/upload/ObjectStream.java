package io.tidemark.log.archive.upload;

import io.tidemark.log.CorruptLogException;
import io.tidemark.log.WriterFencedException;
import io.tidemark.log.format.BatchDescriptor;
import io.tidemark.log.format.LostBatch;
import io.tidemark.log.io.ObjectStore;
import io.tidemark.log.memory.Buffers;
import io.tidemark.log.memory.BulkInputStream;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.function.Supplier;
import java.util.zip.CRC32C;
import org.agrona.DirectBuffer;
import org.jspecify.annotations.Nullable;

/**
 * The bytes of an object, made from the log's batches as they are read. A store needs the length first, so an object is
 * read twice: once to verify and measure it, and once to send it. The second fails before its end if the log has
 * changed. A store may close it from another thread.
 */
final class ObjectStream extends BulkInputStream {
    /**
     * The offsets that an object may cover.
     *
     * @param isLogStart whether {@code from} may lie within a batch
     */
    record Range(long from, long limit, long bytesMax, boolean isLogStart) {}

    /** An object, with its last batch if it has any. The entry has no name until the object is stored. */
    record Measured(Entry entry, Manifest.@Nullable LastBatch last, ObjectStore.Content content) {
        /** Whether it covers no offset. */
        boolean isEmpty() {
            return entry.endOffset() == entry.baseOffset();
        }
    }

    private final BatchInput input;
    private final Range range;
    private final byte @Nullable [] expectedIndex;
    private final BlockIndex.Builder index = new BlockIndex.Builder();
    private final CRC32C crc = new CRC32C();
    private DirectBuffer buffer = Buffers.empty();
    private int position;
    private int batchAt;
    private int size;
    private int left;
    private long nextOffset;
    private long bytes;
    private long maxTimestamp = BatchDescriptor.NO_TIMESTAMP;
    private Manifest.@Nullable LastBatch last;
    private @Nullable ByteArrayInputStream trailer;
    private boolean isClosed;

    private ObjectStream(BatchInput input, Range range, byte @Nullable [] expectedIndex) {
        this.input = input;
        this.range = range;
        this.expectedIndex = expectedIndex;
        nextOffset = range.from;
    }

    /** Verifies the first batches of a range. The object covers no offset if the limit lies within the first one. */
    static Measured measure(Supplier<BatchInput> log, Range range, long storedAtMs) throws IOException {
        try (ObjectStream measured = new ObjectStream(log.get(), range, null)) {
            measured.transferTo(OutputStream.nullOutputStream());
            final byte[] index = measured.index.build();
            final Entry entry = new Entry(
                    0,
                    range.from,
                    measured.nextOffset,
                    measured.bytes,
                    measured.maxTimestamp,
                    storedAtMs,
                    index.length,
                    Entry.crcOf(index, 0, index.length),
                    "");
            return new Measured(entry, measured.last, () -> new ObjectStream(log.get(), range, index));
        }
    }

    /** Writes an object again, unless the log now has other batches for it. */
    static boolean uploadAgain(ObjectStore store, Supplier<BatchInput> log, Entry entry) throws IOException {
        final Measured object = measure(log, new Range(entry.baseOffset(), entry.endOffset(), Long.MAX_VALUE, true), 0);
        if (object.entry.indexBytes() != entry.indexBytes() || object.entry.indexCrc() != entry.indexCrc()) {
            return false;
        }
        store.put(entry.key(), entry.objectBytes(), object.content);
        return true;
    }

    @Override
    public synchronized int read(byte[] into, int at, int length) throws IOException {
        if (isClosed) {
            throw new IOException("the stream is closed");
        }
        int done = 0;
        while (trailer == null && done < length && (left > 0 || beginBatch())) {
            done += copy(into, at + done, length - done);
        }
        if (done > 0 || length == 0) {
            return done;
        }
        if (trailer == null) {
            final byte[] built = index.build();
            if (expectedIndex != null && !Arrays.equals(built, expectedIndex)) {
                throw new IOException("the records changed during their upload: fromOffset=" + range.from);
            }
            trailer = new ByteArrayInputStream(built);
        }
        return trailer.read(into, at, length);
    }

    /** Continues the current batch, and adds whole ones of its block. Small batches so share a copy and a checksum. */
    private int copy(byte[] into, int at, int length) {
        final int copied = Math.min(Math.min(length, buffer.capacity() - position), left + index.room());
        buffer.getBytes(position, into, at, copied);
        int done = 0;
        do {
            final int count = Math.min(left, copied - done);
            if (expectedIndex == null) {
                verify(into, at + done, count);
            }
            position += count;
            left -= count;
            done += count;
        } while (done < copied && beginCopiedBatch(copied - done));
        index.update(into, at, done);
        last = Manifest.LastBatch.at(buffer, batchAt);
        return done;
    }

    /** Leaves a batch at any boundary to {@link #beginBatch}. */
    private boolean beginCopiedBatch(int copied) {
        final long batchBytes = BatchDescriptor.sizeInBytes(buffer, position);
        final long endOffset = BatchDescriptor.lastOffset(buffer, position) + 1;
        final long baseOffset = BatchDescriptor.baseOffset(buffer, position);
        if (batchBytes > copied
                || bytes >= range.bytesMax
                || baseOffset < nextOffset
                || baseOffset >= range.limit
                || endOffset > range.limit) {
            return false;
        }
        begin((int) batchBytes, endOffset);
        return true;
    }

    private void verify(byte[] copy, int at, int count) {
        final int unchecked = Math.max(0, BatchDescriptor.ATTRIBUTES - (size - left));
        if (count > unchecked) {
            crc.update(copy, at + unchecked, count - unchecked);
        }
        if (count == left) {
            if ((int) crc.getValue() != buffer.getInt(batchAt + BatchDescriptor.CRC, ByteOrder.BIG_ENDIAN)) {
                throw new CorruptLogException("a batch is corrupt, so it is not uploaded: baseOffset="
                        + BatchDescriptor.baseOffset(buffer, batchAt) + "; run 'tidemark log salvage' or Log.salvage");
            }
            crc.reset();
        }
    }

    private boolean beginBatch() {
        if (nextOffset >= range.limit || bytes >= range.bytesMax) {
            return false;
        }
        if (position >= buffer.capacity()) {
            final DirectBuffer read = input.read(nextOffset);
            if (read == null) {
                nextOffset = range.limit;
                return false;
            }
            buffer = read;
            position = 0;
        }
        final long baseOffset = BatchDescriptor.baseOffset(buffer, position);
        if (baseOffset >= range.limit) {
            nextOffset = range.limit;
            return false;
        }
        final boolean crossesLimit = BatchDescriptor.lastOffset(buffer, position) >= range.limit;
        if ((baseOffset < nextOffset || crossesLimit) && LostBatch.is(buffer, position)) {
            clipLostBatch(baseOffset);
        } else if (crossesLimit) {
            return false;
        } else if (baseOffset < nextOffset && !range.isLogStart) {
            throw new WriterFencedException("the archive ends within a batch of the log: remoteEndOffset=" + nextOffset
                    + "; restore the log, or give it a new location");
        }
        begin((int) BatchDescriptor.sizeInBytes(buffer, position), BatchDescriptor.lastOffset(buffer, position) + 1);
        return true;
    }

    private void begin(int batchBytes, long endOffset) {
        final long timestamp = BatchDescriptor.maxTimestamp(buffer, position);
        batchAt = position;
        size = batchBytes;
        left = size;
        bytes += size;
        nextOffset = endOffset;
        maxTimestamp = Math.max(maxTimestamp, timestamp);
        index.begin(size, nextOffset, timestamp);
    }

    /** Salvage may have declared a loss across the boundary of an object. */
    private void clipLostBatch(long baseOffset) {
        final long endOffset = Math.min(range.limit, BatchDescriptor.lastOffset(buffer, position) + 1);
        buffer = Buffers.wrap(LostBatch.encode(
                Math.max(baseOffset, nextOffset), endOffset, BatchDescriptor.leaderEpoch(buffer, position)));
        position = 0;
    }

    @Override
    public synchronized void close() {
        isClosed = true;
        input.close();
    }
}
