package io.tidemark.log.archive.remote;

import io.tidemark.log.CorruptLogException;
import io.tidemark.log.archive.upload.BlockIndex;
import io.tidemark.log.archive.upload.DamagedObjectException;
import io.tidemark.log.archive.upload.Entry;
import io.tidemark.log.archive.upload.EntryTree;
import io.tidemark.log.format.BatchDescriptor;
import io.tidemark.log.io.MappedFile;
import io.tidemark.log.io.ObjectStore;
import io.tidemark.log.io.internal.ScratchFile;
import io.tidemark.log.memory.NativeMemory;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.lang.ref.SoftReference;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/** Downloads and verifies the blocks of an archive's objects, ahead of a reader that goes forward. Thread-safe. */
final class Blocks {
    /** A larger block, which is one batch, is kept outside the heap. */
    private static final int HEAP_BYTES_MAX = 2 << 20;

    private static final int INDEXES_MAX = 8;
    private static final int READERS_MAX = 16;

    @SuppressWarnings("ArrayRecordComponent")
    private record Block(Entry entry, int number, byte[] bytes) {}

    private final ObjectStore store;
    private final EntryTree tree;
    private final DownloadCache cache;

    /** In access order. Guarded by itself. Soft, as is the last block, because a JVM may have hundreds of logs. */
    private final Map<Entry, SoftReference<BlockIndex>> indexes = new LinkedHashMap<>(16, 0.75f, true);

    /** Where the last reads ended, to recognize one that continues. Guarded by itself. */
    private final long[] readEnds = new long[READERS_MAX];

    private int nextReader;
    private volatile SoftReference<@Nullable Block> last = new SoftReference<>(null);

    Blocks(ObjectStore store, EntryTree tree, DownloadCache cache) {
        this.store = store;
        this.tree = tree;
        this.cache = cache;
        Arrays.fill(readEnds, BatchDescriptor.NO_OFFSET);
    }

    BlockIndex indexOf(Entry entry) throws IOException {
        synchronized (indexes) {
            final SoftReference<BlockIndex> kept = indexes.get(entry);
            final BlockIndex known = kept == null ? null : kept.get();
            if (known != null) {
                return known;
            }
        }
        final BlockIndex index = new BlockIndex(
                entry.objectBytes() <= DownloadCache.CHUNK_BYTES || cache.has(entry, entry.bytes())
                        ? verified(entry, entry.bytes(), entry.indexBytes(), entry.indexCrc())
                        : EntryTree.readIndex(store, entry));
        synchronized (indexes) {
            indexes.put(entry, new SoftReference<>(index));
            if (indexes.size() > INDEXES_MAX) {
                indexes.remove(indexes.keySet().iterator().next());
            }
        }
        return index;
    }

    private byte[] verified(Entry entry, long position, int length, int crc) throws IOException {
        final byte[] cached = cache.read(entry, position, length);
        if (cached != null && Entry.crcOf(cached, 0, length) == crc) {
            return cached;
        }
        if (cached != null) {
            cache.forget(entry, position, length);
        }
        return EntryTree.readVerified(store, entry, position, length, crc);
    }

    /** Returns a verified block, for the caller to release. */
    MappedFile open(Entry entry, BlockIndex index, int number) throws IOException {
        try {
            return index.length(number) > HEAP_BYTES_MAX
                    ? openLarge(entry, index, number)
                    : openSmall(entry, index, number);
        } catch (final DamagedObjectException e) {
            final long fromOffset = number == 0 ? entry.baseOffset() : index.endOffset(number - 1);
            throw new DamagedObjectException("missing or corrupt", store, entry, fromOffset, index.endOffset(number));
        }
    }

    private MappedFile openSmall(Entry entry, BlockIndex index, int number) throws IOException {
        Block block = last.get();
        if (block == null || block.number != number || !block.entry.equals(entry)) {
            block = new Block(
                    entry, number, verified(entry, index.position(number), index.length(number), index.crc(number)));
            last = new SoftReference<>(block);
        }
        return new MappedFile(ByteBuffer.wrap(block.bytes), () -> {});
    }

    private MappedFile openLarge(Entry entry, BlockIndex index, int number) throws IOException {
        final CRC32C crc = new CRC32C();
        final NativeMemory copy;
        try (InputStream in = EntryTree.open(store, entry, index.position(number), index.length(number))) {
            copy = ScratchFile.map(index.length(number), (position, into, length) -> {
                try {
                    if (in.readNBytes(into, 0, length) < length) {
                        throw new DamagedObjectException("corrupt", store, entry);
                    }
                    crc.update(into, 0, length);
                } catch (final IOException e) {
                    throw new UncheckedIOException(e);
                }
            });
        } catch (final UncheckedIOException e) {
            throw e.getCause();
        }
        if ((int) crc.getValue() != index.crc(number)) {
            copy.close();
            throw new DamagedObjectException("corrupt", store, entry);
        }
        return new MappedFile(copy.bytes(), copy::close);
    }

    /** Records a read up to the end of a block. If it continues an earlier one, downloads what follows. */
    void onRead(List<Entry> entries, Entry entry, long position, long fromOffset, long nextOffset) {
        synchronized (readEnds) {
            int reader = 0;
            while (reader < READERS_MAX && readEnds[reader] != fromOffset) {
                reader++;
            }
            if (reader == READERS_MAX) {
                readEnds[nextReader] = nextOffset;
                nextReader = (nextReader + 1) % READERS_MAX;
                return;
            }
            readEnds[reader] = nextOffset;
        }
        try {
            Entry next = entry;
            long at = position - position % DownloadCache.CHUNK_BYTES;
            for (int ahead = cache.chunksAheadMax(); ahead > 0 && next != null; ahead--) {
                at += DownloadCache.CHUNK_BYTES;
                if (at >= next.objectBytes()) {
                    next = tree.find(entries, next.endOffset());
                    at = 0;
                }
                if (next != null && next.bytes() / next.indexBytes() < HEAP_BYTES_MAX / BlockIndex.ENTRY_BYTES) {
                    cache.prefetch(next, at);
                }
            }
        } catch (final IOException | CorruptLogException e) {
            // The read that gets there reports it.
        }
    }
}
