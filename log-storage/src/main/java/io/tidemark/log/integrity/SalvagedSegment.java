package io.tidemark.log.integrity;

import io.tidemark.log.LogConfig;
import io.tidemark.log.format.BatchDescriptor;
import io.tidemark.log.format.LostBatch;
import io.tidemark.log.io.FileHandle;
import io.tidemark.log.recovery.BatchSearch;
import io.tidemark.log.recovery.BatchSearch.Frame;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.SortedMap;
import org.agrona.DirectBuffer;

/** Writes the salvaged copy of a segment. Not thread-safe. */
final class SalvagedSegment implements SegmentWalk.Sink {
    private static final int CHUNK_BYTES = 256 * 1024;
    private static final long LOST_OFFSETS_MAX = 1L << 30;

    private static final int RANGES_MAX = 10_000;

    /** Bytes of the source. The end is exclusive. */
    record Range(long from, long to) {}

    private final FileHandle source;
    private final FileHandle target;
    private final NavigableMap<Long, byte[]> newMarkers;
    private final ByteBuffer chunk = ByteBuffer.allocate(CHUNK_BYTES);
    private final List<Range> unused = new ArrayList<>();
    private long written;
    /** The unchanged bytes of the source that are still to be copied. */
    private long from;

    private long to;

    /** The new markers, by offset, replace the last offsets of lost ranges. */
    SalvagedSegment(FileHandle source, FileHandle target, NavigableMap<Long, byte[]> newMarkers) {
        this.newMarkers = newMarkers;
        this.source = source;
        this.target = target;
    }

    static boolean isChanged(Frame batch, long baseOffset, int epoch) {
        return batch.isRebuilt()
                || baseOffset != batch.baseOffset()
                || epoch != batch.epoch()
                || !batch.hasLength()
                || batch.magic() != BatchDescriptor.MAGIC_VALUE;
    }

    @Override
    public void keep(Frame batch, long baseOffset, int epoch) throws IOException {
        final DirectBuffer head = batch.transactionHead();
        if (head != null && batch.isRebuilt()) {
            writeMarker(head.byteArray(), baseOffset, epoch);
            return;
        }
        long start = batch.position();
        if (isChanged(batch, baseOffset, epoch)) {
            write(ByteBuffer.allocate(BatchDescriptor.CRC)
                    .putLong(baseOffset)
                    .putInt(batch.size() - BatchDescriptor.LENGTH_OVERHEAD)
                    .putInt(epoch)
                    .put(BatchDescriptor.MAGIC_VALUE)
                    .flip());
            start += BatchDescriptor.CRC;
        }
        if (start != to) {
            copy();
            skipTo(start);
            from = start;
        }
        to = batch.end();
    }

    @Override
    public void lose(long fromOffset, long nextOffset, int epoch) throws IOException {
        final SortedMap<Long, byte[]> markers = newMarkers.subMap(fromOffset, nextOffset);
        final long lostEnd = nextOffset - markers.size();
        for (long base = fromOffset; base < lostEnd; ) {
            final long end = base + Math.min(lostEnd - base, LOST_OFFSETS_MAX);
            write(ByteBuffer.wrap(LostBatch.encode(base, end, epoch)));
            base = end;
        }
        for (final Map.Entry<Long, byte[]> marker : markers.entrySet()) {
            writeMarker(marker.getValue(), marker.getKey(), epoch);
        }
    }

    private void writeMarker(byte[] marker, long offset, int epoch) throws IOException {
        write(ByteBuffer.wrap(marker.clone())
                .putLong(BatchDescriptor.BASE_OFFSET, offset)
                .putInt(BatchDescriptor.LEADER_EPOCH, epoch));
    }

    @Override
    public void fill(DirectBuffer buffer, int index, int size) throws IOException {
        copy();
        if (written + size > LogConfig.SEGMENT_BYTES_MAX) {
            throw new IOException("the records of the archive do not fit in the segment; restore the log instead");
        }
        for (int done = 0; done < size; done += CHUNK_BYTES) {
            final int count = Math.min(CHUNK_BYTES, size - done);
            buffer.getBytes(index + done, chunk.array(), 0, count);
            append(chunk.clear().limit(count));
        }
    }

    /** Writes what is left, fsyncs the copy, and returns the parts of the source that it lacks. */
    List<Range> finish(long sourceSize) throws IOException {
        copy();
        target.force();
        // The unused rest of an active segment may be a large hole, but a batch also ends with a few zeros.
        final long dataEnd = new BatchSearch(source, sourceSize).dataEnd(to);
        skipTo(dataEnd == to ? to : Math.min(sourceSize, dataEnd + BatchDescriptor.HEADER_LENGTH));
        return unused;
    }

    /** Beyond the limit, the last range grows and also covers bytes that the copy has. */
    private void skipTo(long position) {
        if (position > to) {
            final long start = unused.size() < RANGES_MAX
                    ? to
                    : unused.remove(RANGES_MAX - 1).from();
            unused.add(new Range(start, position));
        }
    }

    /** Writes and fsyncs these parts of the source instead of a segment. */
    void copyOnly(List<Range> ranges) throws IOException {
        for (final Range range : ranges) {
            from = range.from();
            to = range.to();
            copy();
        }
        target.force();
    }

    private void write(ByteBuffer bytes) throws IOException {
        copy();
        append(bytes);
    }

    private void copy() throws IOException {
        while (from < to) {
            final int length = (int) Math.min(CHUNK_BYTES, to - from);
            if (source.read(chunk.clear().limit(length), from) != length) {
                throw new IOException("segment became shorter while it was copied: position=" + from);
            }
            append(chunk.flip());
            from += length;
        }
    }

    private void append(ByteBuffer bytes) throws IOException {
        final int length = bytes.remaining();
        target.write(bytes, written);
        written += length;
    }
}
