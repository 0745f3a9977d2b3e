package io.tidemark.log.archive.remote;

import io.tidemark.log.CorruptLogException;
import io.tidemark.log.InvalidBatchException;
import io.tidemark.log.MissingCodecException;
import io.tidemark.log.OffsetOutOfRangeException;
import io.tidemark.log.archive.upload.Audit;
import io.tidemark.log.archive.upload.BlockIndex;
import io.tidemark.log.archive.upload.Claim;
import io.tidemark.log.archive.upload.DamagedObjectException;
import io.tidemark.log.archive.upload.Entry;
import io.tidemark.log.archive.upload.EntryTree;
import io.tidemark.log.archive.upload.Manifest;
import io.tidemark.log.codec.SharedRecordStreams;
import io.tidemark.log.format.BatchDescriptor;
import io.tidemark.log.io.MappedFile;
import io.tidemark.log.io.ObjectStore;
import io.tidemark.log.segment.SliceLease;
import java.io.IOException;
import java.util.List;
import org.agrona.DirectBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Reads the records that a manifest names. An object that is missing or corrupt is an error, unless the store has a
 * later manifest that does not need it. Thread-safe.
 */
public final class RemoteReader {
    /** A record that a search has found. */
    public record Found(long offset, long timestamp) {}

    /** Receives one batch, which is valid during the call. */
    @FunctionalInterface
    public interface BatchSink {
        void accept(DirectBuffer buffer, int index, int size) throws IOException;
    }

    @FunctionalInterface
    private interface Query<T> {
        T run(Manifest manifest) throws IOException;
    }

    private final ObjectStore store;
    private final EntryTree tree;
    private final Blocks blocks;

    /** A manifest that a read had to fetch, because the caller's was out of date. */
    private volatile @Nullable Manifest fetched;

    RemoteReader(ObjectStore store, DownloadCache cache) {
        this.store = store;
        tree = new EntryTree(store);
        blocks = new Blocks(store, tree, cache);
    }

    /** Returns the store for downloads that bypass the cache. Its calls do not delay uploads. */
    public ObjectStore store() {
        return store;
    }

    private <T> T query(Manifest known, Query<T> query) {
        final Manifest seen = fetched;
        Manifest manifest = seen != null && seen.sequence() > known.sequence() ? seen : known;
        try {
            while (true) {
                try {
                    return query.run(manifest);
                } catch (final CorruptLogException e) {
                    final Manifest current = Audit.currentManifest(store);
                    if (current.sequence() <= manifest.sequence()
                            || !mayExplain(manifest, current)
                            || !Claim.continues(store, current, manifest)) {
                        throw e;
                    }
                    manifest = current;
                    fetched = manifest;
                }
            }
        } catch (final IOException e) {
            throw RemoteAccess.failed("records cannot be read from the archive", store, e);
        }
    }

    /** Whether a later manifest may lack an object of an earlier one, or reach further. */
    private boolean mayExplain(Manifest earlier, Manifest later) {
        return later.startOffset() > earlier.startOffset()
                || (later.endOffset() > earlier.endOffset() && !earlier.equals(fetched))
                || !later.contents().entries().containsAll(earlier.contents().entries())
                || !later.contents().compaction().equals(earlier.contents().compaction());
    }

    /**
     * Reads whole batches, at least one and at most a block. Returns the offset at which to continue instead if the
     * archive has no batch from the offset on, or {@code NO_OFFSET} otherwise. The slice stays closed if the batch
     * reaches the limit.
     */
    public long read(Manifest known, long fromOffset, int maxBytes, long limitOffset, SliceLease into) {
        into.close();
        return query(known, manifest -> {
            if (fromOffset < manifest.startOffset()) {
                throw new OffsetOutOfRangeException(
                        store.location(), fromOffset, manifest.startOffset(), manifest.endOffset());
            }
            if (fromOffset >= manifest.endOffset()) {
                throw new CorruptLogException("records are neither on the disk nor in the archive: location="
                        + store.location() + ", fromOffset=" + fromOffset + "; restore the log or the archive");
            }
            final List<Entry> entries = manifest.contents().entries();
            for (Entry entry = tree.find(entries, fromOffset);
                    entry != null;
                    entry = tree.find(entries, entry.endOffset())) {
                final BlockIndex index = blocks.indexOf(entry);
                final int number = index.find(fromOffset);
                if (number < index.blocks()) {
                    take(blocks.open(entry, index, number), fromOffset, maxBytes, limitOffset, into);
                    if (into.isOpen()) {
                        blocks.onRead(entries, entry, index.position(number + 1), fromOffset, into.nextOffset());
                    }
                    return BatchDescriptor.NO_OFFSET;
                }
            }
            return manifest.endOffset();
        });
    }

    /** Passes on the batches from the one that holds an offset, up to the last that ends at or below a limit. */
    public void forEach(Manifest known, long fromOffset, long limitOffset, BatchSink sink) throws IOException {
        try (SliceLease slice = new SliceLease()) {
            long next = fromOffset;
            while (next < limitOffset
                    && read(known, next, Integer.MAX_VALUE, limitOffset, slice) < 0
                    && slice.isOpen()) {
                int at = slice.index();
                while (at < slice.index() + slice.length()) {
                    final int size = (int) BatchDescriptor.sizeInBytes(slice.buffer(), at);
                    sink.accept(slice.buffer(), at, size);
                    at += size;
                }
                next = slice.nextOffset();
            }
        }
    }

    private static void take(MappedFile block, long fromOffset, int maxBytes, long limitOffset, SliceLease into) {
        final DirectBuffer buffer = block.contents();
        int from = 0;
        while (BatchDescriptor.lastOffset(buffer, from) < fromOffset) {
            from += (int) BatchDescriptor.sizeInBytes(buffer, from);
        }
        int at = from;
        long nextOffset = fromOffset;
        while (at < buffer.capacity()
                && BatchDescriptor.lastOffset(buffer, at) < limitOffset
                && (at == from || at - from + BatchDescriptor.sizeInBytes(buffer, at) <= maxBytes)) {
            nextOffset = BatchDescriptor.lastOffset(buffer, at) + 1;
            at += (int) BatchDescriptor.sizeInBytes(buffer, at);
        }
        if (at == from) {
            block.release();
        } else {
            into.take(block, from, at - from, BatchDescriptor.baseOffset(buffer, from), nextOffset);
        }
    }

    /** Returns the first offset of a range whose record is not older than a timestamp, or {@code NO_OFFSET}. */
    public long offsetForTimestamp(Manifest known, long startOffset, long endOffset, long timestamp) {
        return query(known, manifest -> {
            final List<Entry> entries = manifest.contents().entries();
            final long start = Math.max(startOffset, manifest.startOffset());
            Entry entry = tree.find(entries, start, timestamp);
            while (entry != null && entry.baseOffset() < endOffset) {
                final BlockIndex index = blocks.indexOf(entry);
                for (int number = index.find(start); number < index.blocks(); number++) {
                    final long found = index.maxTimestamp(number) < timestamp
                            ? BatchDescriptor.NO_OFFSET
                            : find(entry, index, number, start, timestamp, (offset, time) -> time >= timestamp);
                    if (found >= 0) {
                        return found < endOffset ? found : BatchDescriptor.NO_OFFSET;
                    }
                }
                entry = tree.find(entries, entry.endOffset(), timestamp);
            }
            return BatchDescriptor.NO_OFFSET;
        });
    }

    /** Returns the first record of a range with the largest timestamp, if it is at least as late as {@code later}. */
    public Found maxTimestamp(Manifest known, long startOffset, long endOffset, Found later) {
        return query(known, manifest -> {
            final Found[] best = {later};
            searchBackwards(
                    manifest.contents().entries(), Math.max(startOffset, manifest.startOffset()), endOffset, best);
            return best[0];
        });
    }

    /** Timestamps mostly rise, so the last block usually rules out all others. */
    private void searchBackwards(List<Entry> entries, long start, long end, Found[] best) throws IOException {
        for (int i = entries.size() - 1; i >= 0; i--) {
            final Entry entry = entries.get(i);
            if (entry.endOffset() <= start || entry.baseOffset() >= end || entry.maxTimestamp() < best[0].timestamp) {
                continue;
            }
            if (entry.level() > 0) {
                searchBackwards(tree.childrenOf(entry), start, end, best);
                continue;
            }
            final BlockIndex index = blocks.indexOf(entry);
            for (int number = Math.min(index.find(end - 1), index.blocks() - 1);
                    number >= index.find(start);
                    number--) {
                if (index.maxTimestamp(number) >= Math.max(0, best[0].timestamp)) {
                    find(entry, index, number, start, best[0].timestamp, (offset, time) -> {
                        if (offset < end
                                && (time > best[0].timestamp
                                        || (time == best[0].timestamp && offset < best[0].offset))) {
                            best[0] = new Found(offset, time);
                        }
                        return false;
                    });
                }
            }
        }
    }

    /** Returns the first offset from {@code start} on that a test accepts, in the batches that reach a timestamp. */
    private long find(
            Entry entry, BlockIndex index, int number, long start, long timestamp, SharedRecordStreams.Visitor test)
            throws IOException {
        final MappedFile block = blocks.open(entry, index, number);
        try {
            final DirectBuffer buffer = block.contents();
            long found = BatchDescriptor.NO_OFFSET;
            for (int at = 0; found < 0 && at < buffer.capacity(); at += (int) BatchDescriptor.sizeInBytes(buffer, at)) {
                if (BatchDescriptor.maxTimestamp(buffer, at) >= timestamp
                        && BatchDescriptor.lastOffset(buffer, at) >= start) {
                    found = findInBatch(buffer, at, start, test);
                }
            }
            return found;
        } catch (final InvalidBatchException e) {
            throw new DamagedObjectException("corrupt", store, entry);
        } finally {
            block.release();
        }
    }

    private static long findInBatch(DirectBuffer buffer, int at, long start, SharedRecordStreams.Visitor test) {
        try {
            final int size = (int) BatchDescriptor.sizeInBytes(buffer, at);
            return SharedRecordStreams.find(
                    buffer, at, size, (offset, time) -> offset >= start && test.isFound(offset, time));
        } catch (final MissingCodecException e) {
            // Without the codec, the batch's start stands for its records, so that a reader misses nothing.
            final long offset = Math.max(start, BatchDescriptor.baseOffset(buffer, at));
            return test.isFound(offset, BatchDescriptor.maxTimestamp(buffer, at)) ? offset : BatchDescriptor.NO_OFFSET;
        }
    }
}
