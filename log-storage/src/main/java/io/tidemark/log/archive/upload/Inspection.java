package io.tidemark.log.archive.upload;

import io.tidemark.log.io.ObjectStore;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Compares some objects of a store with a manifest, and counts what that costs. What it finds is only suspect, because
 * the writer may have dropped the object since, or the store may be unmounted. Deterministic, and not thread-safe.
 */
final class Inspection {
    /** How closely objects are examined. */
    enum Depth {
        /** A listing finds missing objects, and often wrong sizes and cold ones. Pages are verified on the way. */
        KEYS,
        /** The index is at the end of an object, so it finds truncated ones. */
        INDEXES,
        /** The checksums find every change. */
        BLOCKS
    }

    /** Providers charge for requests too, so each counts as a download of this size. */
    private static final int REQUEST_BYTES = 4 << 10;

    private static final int KEYS_MAX = 1_000;

    /** The size of a key in a listing of S3, and of an entry in a page. */
    private static final int KEY_BYTES = 270;

    private static final int ENTRY_BYTES = 130;
    private static final int STEP_REQUESTS = 16;
    private static final int STEP_BYTES = 1 << 20;

    private final ObjectStore store;
    private final Manifest manifest;
    private final EntryTree tree;
    private final NavigableMap<String, ObjectStore.Listed> listed = new TreeMap<>();
    private boolean isListingComplete;
    private OffsetRanges suspects = OffsetRanges.NONE;
    private int requests;
    private long otherBytes;
    private long verifiedBytes;

    Inspection(ObjectStore store, Manifest manifest) {
        this.store = store;
        this.manifest = manifest;
        tree = new EntryTree(store);
    }

    OffsetRanges suspects() {
        return suspects;
    }

    int requests() {
        return requests;
    }

    /** Returns the size of the batches that were downloaded and are intact. */
    long verifiedBytes() {
        return verifiedBytes;
    }

    long costBytes() {
        return (long) requests * REQUEST_BYTES + otherBytes + verifiedBytes;
    }

    /** Whether this has done enough for one step of a background job. */
    boolean isSpent() {
        return requests >= STEP_REQUESTS || otherBytes + verifiedBytes >= STEP_BYTES;
    }

    /** Examines the object with an offset, or about 1 MiB of it, and returns the next offset. Offsets must rise. */
    long advance(Depth depth, long offset) throws IOException {
        try {
            final Entry entry = find(offset);
            if (entry == null) {
                return Long.MAX_VALUE;
            } else if (depth == Depth.BLOCKS) {
                return readBlocks(entry, offset, STEP_BYTES);
            } else if (depth == Depth.INDEXES) {
                readIndex(entry);
            } else if (!isListed(entry)) {
                suspects = suspects.with(offset, entry.endOffset());
            }
            return entry.endOffset();
        } catch (final DamagedObjectException e) {
            suspects = suspects.with(Math.max(offset, e.fromOffset()), e.nextOffset());
            return e.nextOffset();
        }
    }

    /**
     * Verifies the pages, the index and the block of an offset. Returns the end of its object, because an object is
     * always repaired as a whole.
     */
    long verify(long offset) throws IOException {
        final Entry entry = find(offset);
        if (entry == null) {
            return Long.MAX_VALUE;
        }
        readBlocks(entry, offset, 0);
        return entry.endOffset();
    }

    /** Verifies the pages and the index of an offset, and returns the first offset of its object. */
    long verifyIndex(long offset) throws IOException {
        final Entry entry = find(offset);
        if (entry == null) {
            return offset;
        }
        readIndex(entry);
        return entry.baseOffset();
    }

    @Nullable
    Entry find(long offset) throws IOException {
        try {
            otherBytes += ENTRY_BYTES;
            return tree.find(manifest.contents().entries(), offset);
        } catch (final DamagedObjectException e) {
            requests++;
            throw e;
        }
    }

    /** Whether a manifest that was read after a finding still needs the same object for the offset. */
    boolean isConfirmedBy(Manifest later, long offset) {
        return offset >= later.startOffset()
                && manifest.contents().entries().stream()
                        .filter(entry -> entry.endOffset() > offset)
                        .limit(1)
                        .anyMatch(later.contents().entries()::contains);
    }

    /** Whether a listing has an object, and does not suggest that a read would fail. Offsets must rise. */
    boolean isListed(Entry entry) throws IOException {
        String after = Entry.keysFrom(entry.endOffset());
        while (!isListingComplete && listed.ceilingKey(entry.key()) == null) {
            final List<ObjectStore.Listed> keys = store.listDetails(Entry.PREFIX, after, KEYS_MAX);
            requests++;
            otherBytes += (long) keys.size() * KEY_BYTES;
            listed.clear();
            keys.forEach(object -> listed.put(object.key(), object));
            isListingComplete = keys.isEmpty();
            after = keys.isEmpty() ? after : listed.lastKey();
        }
        final ObjectStore.Listed object = listed.get(entry.key());
        return object != null
                && !object.isCold()
                && (object.sizeBytes() < 0 || object.sizeBytes() == entry.objectBytes());
    }

    private BlockIndex readIndex(Entry entry) throws IOException {
        requests++;
        otherBytes += entry.indexBytes();
        return new BlockIndex(EntryTree.readIndex(store, entry));
    }

    /** Verifies the block of an offset, and as many more as fit a size. Returns the offset after them. */
    private long readBlocks(Entry entry, long offset, int bytesMax) throws IOException {
        final BlockIndex index = readIndex(entry);
        final int first = index.find(offset);
        if (first == index.blocks()) {
            return entry.endOffset();
        }
        int end = first + 1;
        while (end < index.blocks() && index.position(end + 1) - index.position(first) <= bytesMax) {
            end++;
        }
        requests++;
        final long length = index.position(end) - index.position(first);
        try (InputStream in = EntryTree.open(store, entry, index.position(first), length)) {
            final int intact = index.verify(in, first, end);
            verifiedBytes += index.position(intact) - index.position(first);
            otherBytes += index.position(end) - index.position(intact);
            if (intact < end) {
                final long from = intact == 0 ? entry.baseOffset() : index.endOffset(intact - 1);
                throw new DamagedObjectException("corrupt", store, entry, from, index.endOffset(intact));
            }
        }
        return end == index.blocks() ? entry.endOffset() : index.endOffset(end - 1);
    }
}
