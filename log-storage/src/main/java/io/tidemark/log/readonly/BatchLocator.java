package io.tidemark.log.readonly;

import io.tidemark.log.format.BatchDescriptor;
import io.tidemark.log.io.FileHandle;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.layout.LogFile;
import io.tidemark.log.segment.BatchScanner;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.agrona.DirectBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Finds where to start scanning a segment, from batches seen earlier or from the index file. The active segment has no
 * current index, and any file may have been replaced, so each candidate is checked against the file. Thread-safe.
 */
final class BatchLocator {
    /** A scan starts with a read of this size. Later ones grow. */
    static final int FIRST_READ_BYTES = 4096;

    private static final int ENTRIES_MAX = 8192;
    /** A scan of half as many bytes takes less time than a search of the index file. */
    private static final int NEAR_BYTES = 64 << 10;

    private static final int INDEX_ENTRY_BYTES = 8;

    /** A batch boundary, and the lowest offset that a batch there may have. */
    record Start(long position, long offset) {}

    /** A batch that was valid when it was scanned. */
    record Seen(long position, int size, long baseOffset, long nextOffset, int checksum) {
        static Seen of(BatchScanner at) {
            return new Seen(at.position(), at.sizeInBytes(), at.baseOffset(), at.lastOffset() + 1, at.storedChecksum());
        }

        static Seen of(DirectBuffer bytes, int index, long position) {
            return new Seen(
                    position,
                    (int) BatchDescriptor.sizeInBytes(bytes, index),
                    BatchDescriptor.baseOffset(bytes, index),
                    BatchDescriptor.lastOffset(bytes, index) + 1,
                    bytes.getInt(index + BatchDescriptor.CRC, ByteOrder.BIG_ENDIAN));
        }

        long end() {
            return position + size;
        }

        boolean matches(ByteBuffer bytes, int index) {
            return bytes.getLong(index + BatchDescriptor.BASE_OFFSET) == baseOffset
                    && bytes.getInt(index + BatchDescriptor.CRC) == checksum;
        }

        /** Whether the file still has this batch's header, which is read into the buffer. */
        boolean isIn(FileHandle file, ByteBuffer header) throws IOException {
            return file.read(header.clear(), position) == header.capacity() && matches(header, 0);
        }
    }

    private final FileSystem fileSystem;
    private final Path directory;
    private final NavigableMap<Long, Seen> seen = new TreeMap<>();

    BatchLocator(FileSystem fileSystem, Path directory) {
        this.fileSystem = fileSystem;
        this.directory = directory;
    }

    synchronized void remember(Seen batch) {
        if (seen.size() >= ENTRIES_MAX) {
            final List<Long> offsets = List.copyOf(seen.keySet());
            for (int i = 0; i < offsets.size(); i += 2) {
                seen.remove(offsets.get(i));
            }
        }
        seen.put(batch.baseOffset(), batch);
    }

    /** Returns the batch of a segment that was seen to end at an offset, without checking the file. */
    synchronized @Nullable Seen endingAt(long base, long offset) {
        final Map.Entry<Long, Seen> entry = seen.lowerEntry(offset);
        return entry != null && entry.getKey() >= base && entry.getValue().nextOffset() == offset
                ? entry.getValue()
                : null;
    }

    /** Returns a boundary at or before the first batch that ends above the offset. */
    Start find(FileHandle file, long base, long nextBase, long limit, long offset) throws IOException {
        final Start known = fromMemory(file, base, limit, offset);
        if (known.offset() >= offset || positionAbove(offset, nextBase, limit) - known.position() <= NEAR_BYTES) {
            return known;
        }
        final Start indexed = fromIndex(file, base, limit, offset);
        return indexed != null && indexed.position() > known.position() ? indexed : known;
    }

    /** Returns a position in the segment up to which a scan for the offset should have to go at most. */
    private synchronized long positionAbove(long offset, long nextBase, long limit) {
        final Map.Entry<Long, Seen> entry = seen.higherEntry(offset);
        return entry != null && entry.getKey() < nextBase ? entry.getValue().position() : limit;
    }

    synchronized Start fromMemory(FileHandle file, long base, long limit, long offset) throws IOException {
        final ByteBuffer header = ByteBuffer.allocate(BatchDescriptor.HEADER_LENGTH);
        for (Map.Entry<Long, Seen> entry = seen.floorEntry(offset);
                entry != null && entry.getKey() >= base;
                entry = seen.floorEntry(offset)) {
            final Seen batch = entry.getValue();
            if (batch.end() <= limit && batch.isIn(file, header)) {
                return batch.nextOffset() <= offset
                        ? new Start(batch.end(), batch.nextOffset())
                        : new Start(batch.position(), batch.baseOffset());
            }
            seen.remove(entry.getKey());
        }
        return new Start(0, base);
    }

    private @Nullable Start fromIndex(FileHandle file, long base, long limit, long offset) throws IOException {
        final Path path = directory.resolve(LogFile.INDEX.nameAt(base));
        if (!fileSystem.exists(path)) {
            return null;
        }
        long lastOffset = -1;
        int position = 0;
        try (FileHandle index = fileSystem.open(path, FileSystem.OpenMode.READ)) {
            final ByteBuffer entry = ByteBuffer.allocate(INDEX_ENTRY_BYTES);
            long low = 0;
            long high = index.size() / INDEX_ENTRY_BYTES;
            while (low < high) {
                final long middle = (low + high) >>> 1;
                index.read(entry.clear(), middle * INDEX_ENTRY_BYTES);
                if (entry.getInt(Integer.BYTES) > 0 && base + entry.getInt(0) <= offset) {
                    lastOffset = base + entry.getInt(0);
                    position = entry.getInt(Integer.BYTES);
                    low = middle + 1;
                } else {
                    high = middle;
                }
            }
        }
        final BatchScanner scanner =
                new BatchScanner(file, position, limit, true, ByteBuffer.allocate(FIRST_READ_BYTES));
        return position > 0 && scanner.next() && scanner.lastOffset() == lastOffset
                ? new Start(position, scanner.baseOffset())
                : null;
    }
}
