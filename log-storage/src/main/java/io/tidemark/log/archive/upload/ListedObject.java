package io.tidemark.log.archive.upload;

import io.tidemark.log.format.BatchDescriptor;
import io.tidemark.log.io.ObjectStore;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Derives the entry of an object of batches from the object itself, for a {@link RebuiltManifest}. */
final class ListedObject {
    private static final int INDEX_BYTES_MAX = 1 << 20;

    /** An index ends with its last block's end position and CRC. That position is where the index begins. */
    private static final int TAIL_BYTES = Long.BYTES + Integer.BYTES;

    private ListedObject() {}

    /** Returns null if the object is gone or malformed. Reads verify its batches against the index as usual. */
    static @Nullable Entry entryOf(ObjectStore store, ObjectStore.Listed object, long endOffset, long storedAtMs)
            throws IOException {
        final String key = object.key();
        final long size = object.sizeBytes() >= 0 ? object.sizeBytes() : sizeOf(store, key);
        final long bytes = size < TAIL_BYTES ? -1 : numberAt(store, key, size - TAIL_BYTES);
        final long indexBytes = size - bytes;
        if (bytes <= 0
                || indexBytes < BlockIndex.ENTRY_BYTES
                || indexBytes > INDEX_BYTES_MAX
                || indexBytes % BlockIndex.ENTRY_BYTES != Integer.BYTES) {
            return null;
        }
        final byte[] text = read(store, key, bytes, (int) indexBytes);
        final BlockIndex index = new BlockIndex(text);
        final long baseOffset = numberAt(store, key, 0);
        if (text.length < indexBytes
                || index.endOffset(index.blocks() - 1) != endOffset
                || baseOffset < 0
                || baseOffset >= Math.min(endOffset, index.endOffset(0))) {
            return null;
        }
        return new Entry(
                0,
                baseOffset,
                endOffset,
                bytes,
                IntStream.range(0, index.blocks())
                        .mapToLong(index::maxTimestamp)
                        .max()
                        .orElseThrow(),
                storedAtMs,
                text.length,
                Entry.crcOf(text, 0, text.length),
                key.substring(Entry.keysFrom(endOffset).length() + 1, key.length() - Entry.DATA_SUFFIX.length()));
    }

    /** Returns an entry that no object has, so that reads of its offsets report a missing object. */
    static Entry missing(long baseOffset, long endOffset, long storedAtMs) {
        return new Entry(
                0, baseOffset, endOffset, 0, BatchDescriptor.NO_TIMESTAMP, storedAtMs, Integer.BYTES, 0, "0-0-0");
    }

    /** For a store whose listings have no sizes. */
    private static long sizeOf(ObjectStore store, String key) throws IOException {
        try (InputStream in = store.read(key, 0, Integer.MAX_VALUE)) {
            return in == null ? 0 : in.transferTo(OutputStream.nullOutputStream());
        }
    }

    /** Returns -1 if the object has no such bytes. */
    private static long numberAt(ObjectStore store, String key, long position) throws IOException {
        final byte[] bytes = read(store, key, position, Long.BYTES);
        return bytes.length < Long.BYTES ? -1 : ByteBuffer.wrap(bytes).getLong();
    }

    private static byte[] read(ObjectStore store, String key, long position, int length) throws IOException {
        try (InputStream in = store.read(key, position, length)) {
            return in == null ? new byte[0] : in.readNBytes(length);
        }
    }
}
