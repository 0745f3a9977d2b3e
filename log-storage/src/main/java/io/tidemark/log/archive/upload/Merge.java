package io.tidemark.log.archive.upload;

import io.tidemark.log.CorruptLogException;
import io.tidemark.log.OffsetOutOfRangeException;
import io.tidemark.log.format.BatchDescriptor;
import io.tidemark.log.io.ObjectStore;
import io.tidemark.log.memory.Buffers;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.Arrays;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.agrona.DirectBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Combines small objects that the manifest names directly. Deterministic, and not thread-safe.
 *
 * <p>Retention deletes whole objects, so only the objects of one <i>group</i> are combined: they were uploaded in the
 * same short period, and are small together. While a group grows, a merge puts each record into an object at least
 * eight times as large, which bounds how often it is copied. A complete group is merged once more.
 */
final class Merge {
    private static final long PERIOD_MS_MAX = 6 * 3_600_000L;
    private static final int PARTS_OF_RETENTION = 24;
    private static final long BYTES_MAX = 16 << 20;

    /** Records that are not on the local disk pass through the heap. */
    private static final long DOWNLOAD_BYTES_MAX = 2 << 20;

    private static final int OBJECTS_MIN = 16;
    private static final int GROWTH_MIN = 8;

    private final ObjectStore store;
    private final Supplier<BatchInput> log;

    /** An object below this offset could not be merged. */
    private long fromOffset;

    Merge(ObjectStore store, Supplier<BatchInput> log) {
        this.store = store;
        this.log = log;
    }

    /** Returns the next object to write in place of several, or null. */
    ObjectStream.@Nullable Measured next(Manifest manifest, LocalState local, long bytesMax) throws IOException {
        // Compaction changes the local records, while the archive's must stay as the manifest describes them.
        final long localFrom = manifest.compacts() ? Long.MAX_VALUE : local.startOffset();
        final List<Entry> parts = choose(manifest, local, localFrom, bytesMax);
        if (parts.isEmpty()) {
            return null;
        }
        ObjectStream.Measured merged = parts.get(0).baseOffset() >= localFrom ? measure(log, parts) : null;
        if (merged == null && bytesOf(parts) <= DOWNLOAD_BYTES_MAX) {
            merged = download(parts);
        }
        if (merged == null) {
            // The audit reports a corrupt object. The others need not wait for its repair.
            fromOffset = parts.get(parts.size() - 1).endOffset();
        }
        return merged;
    }

    private List<Entry> choose(Manifest manifest, LocalState local, long localFrom, long bytesMax) {
        final long periodMs =
                Math.max(1, Math.min(PERIOD_MS_MAX, local.retention().ageMaxMs() / PARTS_OF_RETENTION));
        final long from = Math.max(fromOffset, Math.max(manifest.startOffset(), local.deletedBelow()));
        final List<Entry> entries = manifest.contents().entries();
        for (int first = 0, end; first < entries.size(); first = end) {
            final Entry head = entries.get(first);
            end = first + 1;
            if (head.level() > 0 || head.baseOffset() < from) {
                continue;
            }
            final long groupBytesMax = Math.min(
                    Math.min(bytesMax, local.retention().bytesMax() / PARTS_OF_RETENTION),
                    head.baseOffset() >= localFrom ? BYTES_MAX : DOWNLOAD_BYTES_MAX);
            for (long bytes = head.bytes(); end < entries.size(); end++) {
                final Entry next = entries.get(end);
                bytes += next.bytes();
                if (next.level() > 0
                        || bytes > groupBytesMax
                        || next.storedAtMs() / periodMs != head.storedAtMs() / periodMs) {
                    break;
                }
            }
            final List<Entry> parts = partsOf(entries.subList(first, end), end < entries.size(), groupBytesMax);
            if (!parts.isEmpty()) {
                return parts;
            }
        }
        return List.of();
    }

    /** Returns the longest end of a group that is worth merging. */
    private static List<Entry> partsOf(List<Entry> group, boolean isComplete, long groupBytesMax) {
        int from = group.size();
        long bytes = 0;
        long largest = 0;
        for (int i = group.size() - 1; i >= 0; i--) {
            final int count = group.size() - i;
            bytes += group.get(i).bytes();
            largest = Math.max(largest, group.get(i).bytes());
            if (isComplete
                    ? count > 1 && 3 * largest <= 2 * bytes && bytes / count <= groupBytesMax / GROWTH_MIN
                    : count >= OBJECTS_MIN && GROWTH_MIN * largest <= bytes) {
                from = i;
            }
        }
        return group.subList(from, group.size());
    }

    private static long bytesOf(List<Entry> parts) {
        return parts.stream().mapToLong(Entry::bytes).sum();
    }

    /** Returns null unless the source has the batches of the parts. Salvage may have replaced some on the disk. */
    private static ObjectStream.@Nullable Measured measure(Supplier<BatchInput> source, List<Entry> parts)
            throws IOException {
        final long endOffset = parts.get(parts.size() - 1).endOffset();
        try {
            final ObjectStream.Measured merged = ObjectStream.measure(
                    source,
                    new ObjectStream.Range(parts.get(0).baseOffset(), endOffset, Long.MAX_VALUE, true),
                    parts.stream().mapToLong(Entry::storedAtMs).max().orElseThrow());
            return merged.entry().endOffset() == endOffset && merged.entry().bytes() == bytesOf(parts) ? merged : null;
        } catch (final CorruptLogException | OffsetOutOfRangeException e) {
            return null;
        }
    }

    private ObjectStream.@Nullable Measured download(List<Entry> parts) throws IOException {
        final NavigableMap<Long, DirectBuffer> batches = new TreeMap<>();
        for (final Entry part : parts) {
            final byte[] object = new byte[(int) part.objectBytes()];
            try (InputStream in = store.read(part.key(), 0, object.length)) {
                if (in == null || in.readNBytes(object, 0, object.length) < object.length || !isIntact(part, object)) {
                    return null;
                }
            }
            batches.put(part.endOffset(), Buffers.wrap(object, 0, (int) part.bytes()));
        }
        return measure(() -> offset -> batchesFrom(batches, offset), parts);
    }

    private static boolean isIntact(Entry entry, byte[] object) throws IOException {
        final BlockIndex index = new BlockIndex(Arrays.copyOfRange(object, (int) entry.bytes(), object.length));
        return Entry.crcOf(object, (int) entry.bytes(), entry.indexBytes()) == entry.indexCrc()
                && index.verify(new ByteArrayInputStream(object), 0, index.blocks()) == index.blocks();
    }

    /** Reads the batches of objects, which are given by their end offsets. */
    private static @Nullable DirectBuffer batchesFrom(NavigableMap<Long, DirectBuffer> objects, long offset) {
        for (final DirectBuffer batches : objects.tailMap(offset, false).values()) {
            for (int at = 0; at < batches.capacity(); at += (int) BatchDescriptor.sizeInBytes(batches, at)) {
                if (BatchDescriptor.lastOffset(batches, at) >= offset) {
                    return Buffers.wrap(batches, at, batches.capacity() - at);
                }
            }
        }
        return null;
    }
}
