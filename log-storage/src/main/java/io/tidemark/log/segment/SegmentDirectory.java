package io.tidemark.log.segment;

import io.tidemark.log.LogConfig;
import io.tidemark.log.StorageException;
import io.tidemark.log.format.BatchDescriptor;
import io.tidemark.log.io.FileHandle;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.FileSystem.OpenMode;
import io.tidemark.log.io.internal.Denials;
import io.tidemark.log.io.internal.WholeTransfer;
import io.tidemark.log.layout.LogFile;
import io.tidemark.log.memory.Buffers;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.zip.CRC32C;
import org.agrona.DirectBuffer;
import org.jspecify.annotations.Nullable;

/**
 * The directory of one log and the services that its segments share. Immutable; any thread.
 *
 * @param fileSystem the file system that holds the directory
 * @param directory the directory
 * @param cache the cache that bounds the mappings
 * @param indexBytesMax maximum size of an index file
 * @param indexIntervalBytes bytes of batches between two entries of an index
 */
public record SegmentDirectory(
        FileSystem fileSystem, Path directory, MappingCache cache, int indexBytesMax, int indexIntervalBytes) {
    private static final int COPY_BYTES = 1 << 18;

    /** The entries of an index as they are in its file. */
    @FunctionalInterface
    interface EntrySource {
        int encode(int from, ByteBuffer into);
    }

    /** For reading a log that is not open. */
    public static SegmentDirectory unmapped(FileSystem fileSystem, Path directory) {
        final LogConfig config = LogConfig.defaults();
        return new SegmentDirectory(
                fileSystem, directory, new MappingCache(1, 0, false), config.indexBytes(), config.indexIntervalBytes());
    }

    OffsetIndex newOffsetIndex() {
        return new OffsetIndex(indexBytesMax, cache.memory());
    }

    TimeIndex newTimeIndex() {
        return new TimeIndex(indexBytesMax, cache.memory());
    }

    public Path path(long baseOffset, LogFile kind) {
        return directory.resolve(kind.nameAt(baseOffset));
    }

    /**
     * Reads an offset index file.
     *
     * @return the index; null when the file is missing, unreadable or impossible
     */
    @Nullable
    OffsetIndex readIndex(long baseOffset, int sizeBytes) {
        final ByteBuffer content = readDerived(baseOffset, LogFile.INDEX, indexSizeMax(sizeBytes));
        return content == null ? null : OffsetIndex.decode(content, sizeBytes, indexBytesMax, cache.memory());
    }

    /**
     * Reads a time index file, if the summary of the segment verifies it.
     *
     * @return the index; null when one of the files is missing, unreadable or not of this segment
     */
    @Nullable
    TimeIndex readTimes(Segment segment) {
        final SegmentSummary summary = readSummary(segment);
        final ByteBuffer content = summary == null
                ? null
                : readDerived(segment.baseOffset(), LogFile.TIME_INDEX, indexSizeMax(segment.size()));
        return summary == null || content == null ? null : decodeTimes(content, summary);
    }

    @Nullable
    TimeIndex decodeTimes(ByteBuffer content, SegmentSummary summary) {
        return SegmentSummary.crcOf(content) != summary.timeIndexCrc()
                ? null
                : TimeIndex.decode(content, summary.maxTimestamp(), indexBytesMax, cache.memory());
    }

    /**
     * Reads the summary of a segment.
     *
     * @return the summary; null when it is missing, unreadable, corrupt or not of this segment as it is now
     */
    @Nullable
    SegmentSummary readSummary(Segment segment) {
        final SegmentSummary summary = readPrefixSummary(segment.baseOffset(), segment.size());
        return summary != null && summary.sizeBytes() == segment.size() ? summary : null;
    }

    /** Like {@link #readSummary}, but the summary may end before the segment does. */
    @Nullable
    SegmentSummary readPrefixSummary(long baseOffset, int sizeBytes) {
        final ByteBuffer content = readDerived(baseOffset, LogFile.SUMMARY, SegmentSummary.BYTES);
        final SegmentSummary summary = content == null ? null : SegmentSummary.decode(content);
        if (summary == null) {
            return null;
        }
        try {
            final DirectBuffer header = readHeader(baseOffset, summary.lastPosition());
            return summary.endsWith(header) && summary.sizeBytes() <= sizeBytes ? summary : null;
        } catch (final IOException e) {
            return null;
        }
    }

    DirectBuffer readHeader(long baseOffset, int position) throws IOException {
        final byte[] header = new byte[BatchDescriptor.HEADER_LENGTH];
        try (FileHandle file = fileSystem.open(path(baseOffset, LogFile.SEGMENT), OpenMode.READ)) {
            file.read(ByteBuffer.wrap(header), position);
        }
        return Buffers.wrap(header);
    }

    /** Returns the end offset of a closed segment of this size, or -1 if it has no summary that matches it. */
    public long summarizedEnd(long baseOffset, int sizeBytes) {
        final SegmentSummary summary = readSummary(new Segment(this, baseOffset, sizeBytes, null, null, true));
        return summary == null ? -1 : summary.lastOffset() + 1;
    }

    /** Returns the position of a closed segment's first or last offset without loading its index, and otherwise -1. */
    public int edgeOf(Segment segment, DirectBuffer buffer, long offset) {
        if (!segment.isSealed()) {
            return -1;
        }
        if (offset <= segment.baseOffset()) {
            final boolean isSound = BatchOrder.sizeAt(buffer, 0, segment.size()) > 0;
            return isSound && BatchDescriptor.lastOffset(buffer, 0) >= offset ? 0 : -1;
        }
        final SegmentSummary summary = readSummary(segment);
        return summary != null && summary.lastOffset() == offset ? summary.lastPosition() : -1;
    }

    /** No index has more entries than the segment has room for headers, so a huge file is not even read. */
    static int indexSizeMax(int sizeBytes) {
        return Math.max(TimeIndex.ENTRY_BYTES, sizeBytes / 4);
    }

    /**
     * Returns the content of a derived file. A missing or corrupt one only costs a scan.
     *
     * @return null when it is missing, unreadable or larger
     */
    public @Nullable ByteBuffer readDerived(long baseOffset, LogFile kind, int bytesMax) {
        final Path path = path(baseOffset, kind);
        if (!fileSystem.exists(path)) {
            return null;
        }
        try (FileHandle file = fileSystem.open(path, OpenMode.READ)) {
            final long bytes = file.size();
            if (bytes > bytesMax) {
                return null;
            }
            final ByteBuffer content = ByteBuffer.allocate((int) bytes);
            file.read(content, 0);
            return content.flip();
        } catch (final IOException e) {
            return null;
        }
    }

    void writeIndexes(Segment segment, OffsetIndex index, TimeIndex times) throws IOException {
        final byte[] chunk = cache.memory().takeChunk();
        try {
            writeIndexes(segment, index, times, chunk);
        } finally {
            cache.memory().giveBack(chunk);
        }
    }

    private void writeIndexes(Segment segment, OffsetIndex index, TimeIndex times, byte[] chunk) throws IOException {
        final int size = segment.size();
        final long baseOffset = segment.baseOffset();
        writeEntries(baseOffset, LogFile.INDEX, (from, into) -> index.encode(from, size, into), 0, new CRC32C(), chunk);
        final CRC32C timesCrc = new CRC32C();
        final EntrySource byTime = (from, into) -> times.encode(from, times.entryCount(), into);
        writeEntries(baseOffset, LogFile.TIME_INDEX, byTime, 0, timesCrc, chunk);
        final int crc = (int) timesCrc.getValue();
        final SegmentSummary summary = size == 0
                ? new SegmentSummary(0, 0, 0, -1, times.maxTimestamp(), crc)
                : summaryOf(segment, index, times.maxTimestamp(), crc, chunk);
        if (summary != null && segment.hasAllTimes()) {
            writeDerived(baseOffset, LogFile.SUMMARY, summary.encode());
        }
    }

    /** Writes an index from an entry on, in pieces because it can take megabytes. Returns the entries in the file. */
    int writeEntries(long baseOffset, LogFile kind, EntrySource source, int first, CRC32C crc, byte[] chunk)
            throws IOException {
        final ByteBuffer entries = ByteBuffer.wrap(chunk);
        try (FileHandle file = fileSystem.open(path(baseOffset, kind), OpenMode.CREATE)) {
            long at = (long) first * (kind == LogFile.INDEX ? OffsetIndex.ENTRY_BYTES : TimeIndex.ENTRY_BYTES);
            int next = source.encode(first, entries);
            while (entries.flip().hasRemaining()) {
                final int bytes = entries.remaining();
                crc.update(chunk, 0, bytes);
                file.write(entries, at);
                at += bytes;
                next = source.encode(next, entries.clear());
            }
            // Last, because freeing blocks and allocating them again takes milliseconds.
            file.truncate(at);
            return next;
        }
    }

    /** Builds the summary by scanning from the last index entry. */
    private @Nullable SegmentSummary summaryOf(
            Segment segment, OffsetIndex index, long maxTimestamp, int crc, byte[] chunk) throws IOException {
        final int size = segment.size();
        final int from = index.startAtOrBelow(size - 1L);
        try (FileHandle file = fileSystem.open(segment.path(), OpenMode.READ)) {
            final BatchScanner scanner = new BatchScanner(file, from, size, false, ByteBuffer.wrap(chunk));
            while (scanner.next()) {
                if (scanner.position() + scanner.sizeInBytes() == size) {
                    return new SegmentSummary(
                            size,
                            (int) scanner.position(),
                            scanner.storedChecksum(),
                            scanner.lastOffset(),
                            maxTimestamp,
                            crc);
                }
            }
            return null;
        }
    }

    public void writeDerived(long baseOffset, LogFile kind, ByteBuffer content) throws IOException {
        try (FileHandle file = fileSystem.open(path(baseOffset, kind), OpenMode.CREATE)) {
            final int bytes = content.remaining();
            file.write(content, 0);
            file.truncate(bytes);
        }
    }

    /**
     * Durably trims a truncated segment and removes its marker. A leased file is instead replaced by a copy of its live
     * part, and stays readable until the last lease is released. So is one with further hard links.
     */
    public void cutTail(long baseOffset, int sizeBytes, boolean isLeased) throws IOException {
        final Path path = path(baseOffset, LogFile.SEGMENT);
        if (isLeased || fileSystem.linkCount(path) > 1) {
            final Path copy = LogFile.UNFINISHED.beside(path);
            copy(path, copy, sizeBytes);
            fileSystem.rename(copy, path);
            fileSystem.syncDirectory(directory);
        } else {
            try (FileHandle file = fileSystem.open(path, OpenMode.WRITE)) {
                file.truncate(sizeBytes);
                file.force();
            }
        }
        if (fileSystem.delete(path(baseOffset, LogFile.TRUNCATED))) {
            fileSystem.syncDirectory(directory);
        }
    }

    private void copy(Path from, Path to, int sizeBytes) throws IOException {
        final ByteBuffer chunk = ByteBuffer.allocate(Math.min(COPY_BYTES, sizeBytes));
        try (FileHandle source = fileSystem.open(from, OpenMode.READ);
                FileHandle target = fileSystem.open(to, OpenMode.CREATE)) {
            target.truncate(0);
            WholeTransfer.copy(source, from, 0, sizeBytes, target, chunk);
            target.force();
        }
    }

    /** Builds the indexes from the batches that are intact and in order. */
    public IndexBuilder buildIndexes(Segment segment) {
        final IndexBuilder builder = new IndexBuilder(this, segment.baseOffset());
        try (FileHandle file = fileSystem.open(segment.path(), OpenMode.READ)) {
            final int size = segment.size();
            final OrderedScanner scanner =
                    new OrderedScanner(file, 0, size, segment.baseOffset(), Long.MAX_VALUE, (batch, expected) -> true);
            do {
                addBatches(scanner, size, builder);
                if (!scanner.isAtLimit()) {
                    builder.markIncomplete();
                }
            } while (scanner.skipCorruptionBelow(Long.MAX_VALUE));
        } catch (final IOException e) {
            throw new StorageException(
                    "segment cannot be read to rebuild its indexes: file=" + segment.path() + "; "
                            + Denials.adviceFor(e),
                    e);
        }
        builder.finish();
        return builder;
    }

    private static void addBatches(OrderedScanner scanner, int size, IndexBuilder builder) throws IOException {
        for (long expected = scanner.nextOffset(); scanner.next(); expected = scanner.nextOffset()) {
            final BatchScanner batch = scanner.batch();
            if (batch.baseOffset() != expected && batch.position() + batch.sizeInBytes() == size) {
                builder.addUnconfirmed(batch.lastOffset(), batch.maxTimestamp());
            } else {
                builder.add(batch.lastOffset(), (int) batch.position(), batch.sizeInBytes(), batch.maxTimestamp());
            }
        }
    }
}
