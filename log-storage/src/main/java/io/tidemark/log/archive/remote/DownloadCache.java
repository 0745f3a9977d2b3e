package io.tidemark.log.archive.remote;

import io.tidemark.log.archive.upload.Entry;
import io.tidemark.log.archive.upload.EntryTree;
import io.tidemark.log.io.FileHandle;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.FileSystem.OpenMode;
import io.tidemark.log.io.ObjectStore;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.function.LongSupplier;
import org.agrona.concurrent.SystemNanoClock;
import org.jspecify.annotations.Nullable;

/**
 * Keeps pieces of objects, in files or on the heap, and drops those that were used least recently. Nothing in it is
 * trusted: a reader verifies what it gets, and downloads what it does not get. Thread-safe.
 */
final class DownloadCache implements AutoCloseable {
    static final int CHUNK_BYTES = TimedStore.PIECE_BYTES;

    private static final int COPY_BYTES = 64 << 10;

    /** Bounds the heap that the cache's own records take. */
    private static final int CHUNKS_MAX = 4_096;

    private static final int FILE_BYTES_MIN = 4_096;
    private static final int DISK_PART = 4;

    /** Threads that reading ahead leaves to the reads that are waited for. */
    private static final int SPARE_THREADS = 2;

    private record Key(Entry entry, long number) {
        long position() {
            return number * CHUNK_BYTES;
        }

        int length() {
            return (int) Math.min(CHUNK_BYTES, entry.objectBytes() - position());
        }

        int cost() {
            return Math.max(FILE_BYTES_MIN, length());
        }
    }

    private final ObjectStore store;
    private final StoreCalls calls;
    private final FileSystem fileSystem;
    private final @Nullable Path directory;
    private final LongSupplier bytesMax;

    // Guarded by this.
    private final Map<Key, Chunk> chunks = new LinkedHashMap<>(16, 0.75f, true);
    private long bytes;
    private long filesNamed;
    private boolean isClosed;

    /** A quarter of the free space, so that the cache does not keep appends from the disk. */
    private volatile long diskBytesMax = Long.MAX_VALUE;

    /** Without a directory, the pieces are on the heap. */
    DownloadCache(
            ObjectStore store,
            StoreCalls calls,
            FileSystem fileSystem,
            @Nullable Path directory,
            LongSupplier bytesMax) {
        this.store = store;
        this.calls = calls;
        this.fileSystem = fileSystem;
        this.directory = directory;
        this.bytesMax = bytesMax;
        deleteFiles();
    }

    /** Returns how many pieces a reader may download ahead without dropping those that it has yet to read. */
    int chunksAheadMax() {
        return (int) Math.min(RemoteAccess.DOWNLOAD_THREADS - SPARE_THREADS, limit() / CHUNK_BYTES / 2);
    }

    private long limit() {
        return Math.min(bytesMax.getAsLong(), diskBytesMax);
    }

    /** Starts to download the piece with a position, if a thread is free. */
    synchronized void prefetch(Entry entry, long position) {
        final Key key = new Key(entry, position / CHUNK_BYTES);
        if (!chunks.containsKey(key)) {
            measureDisk();
            final Chunk chunk = new Chunk(key);
            chunk.download = calls.tryStart(chunk::download, SPARE_THREADS);
            if (chunk.download != null) {
                add(chunk);
            }
        }
    }

    synchronized boolean has(Entry entry, long position) {
        return chunks.containsKey(new Key(entry, position / CHUNK_BYTES));
    }

    /** Returns a range of an object, or null if the cache cannot hold it. */
    byte @Nullable [] read(Entry entry, long position, int length) throws IOException {
        final byte[] into = new byte[length];
        int done = 0;
        while (done < length) {
            final Key key = new Key(entry, (position + done) / CHUNK_BYTES);
            final int from = (int) (position + done - key.position());
            final int count = Math.min(length - done, key.length() - from);
            final Chunk chunk = chunkOf(key);
            if (chunk == null || !chunk.copy(from, ByteBuffer.wrap(into, done, count))) {
                return null;
            }
            done += count;
        }
        return into;
    }

    private @Nullable Chunk chunkOf(Key key) throws IOException {
        final long sinceNs = SystemNanoClock.INSTANCE.nanoTime();
        while (true) {
            synchronized (this) {
                final Chunk known = chunks.get(key);
                if (known != null && !Objects.requireNonNull(known.download).hasFailed()) {
                    return known;
                }
                remove(key);
                measureDisk();
                if (key.cost() > limit()) {
                    return null;
                }
                final Chunk chunk = new Chunk(key);
                chunk.download = calls.tryStart(chunk::download, 0);
                if (chunk.download != null) {
                    add(chunk);
                    return chunk;
                }
            }
            calls.awaitThread(sinceNs);
        }
    }

    private void measureDisk() {
        try {
            if (directory != null) {
                diskBytesMax = (fileSystem.usableBytes(directory.resolveSibling("")) + bytes) / DISK_PART;
            }
        } catch (final IOException e) {
            diskBytesMax = 0;
        }
    }

    /** Frees the disk space of all pieces. */
    synchronized void clear() {
        while (!chunks.isEmpty()) {
            remove(chunks.keySet().iterator().next());
        }
    }

    private void add(Chunk chunk) {
        chunks.put(chunk.key, chunk);
        bytes += chunk.key.cost();
        while (bytes > limit() || chunks.size() > CHUNKS_MAX) {
            remove(chunks.keySet().iterator().next());
        }
    }

    /** Drops the pieces of a range, whose bytes were wrong. */
    synchronized void forget(Entry entry, long position, int length) {
        for (long number = position / CHUNK_BYTES; number * CHUNK_BYTES < position + length; number++) {
            remove(new Key(entry, number));
        }
    }

    private void remove(Key key) {
        final Chunk chunk = chunks.remove(key);
        if (chunk != null) {
            bytes -= key.cost();
            chunk.isDropped = true;
            if (chunk.path != null) {
                delete(chunk.path);
            }
        }
    }

    private void delete(Path path) {
        try {
            fileSystem.delete(path);
        } catch (final IOException e) {
            // The next open or close deletes it.
        }
    }

    private void deleteFiles() {
        try {
            if (directory != null && fileSystem.isDirectory(directory)) {
                fileSystem.list(directory).forEach(this::delete);
                delete(directory);
            }
        } catch (final IOException e) {
            // As above.
        }
    }

    @Override
    public synchronized void close() {
        isClosed = true;
        chunks.clear();
        deleteFiles();
    }

    private final class Chunk {
        final Key key;

        // Guarded by the cache.
        StoreCalls.@Nullable Call<Boolean> download;

        @Nullable
        Path path;

        boolean isDropped;
        private byte @Nullable [] content;

        Chunk(Key key) {
            this.key = key;
        }

        /** Returns false if the piece cannot be stored, for example on a full disk. */
        boolean download(StoreCalls.Progress progress) throws IOException {
            final byte[] buffer = new byte[directory == null ? key.length() : Math.min(COPY_BYTES, key.length())];
            try (InputStream in = EntryTree.open(store, key.entry, key.position(), key.length());
                    FileHandle file = create()) {
                int done = 0;
                while (done < key.length() && (file != null || directory == null)) {
                    final int at = file == null ? done : 0;
                    final int count = in.readNBytes(buffer, at, Math.min(COPY_BYTES, key.length() - done));
                    progress.made(count);
                    if (count == 0 || (file != null && !tryWrite(file, ByteBuffer.wrap(buffer, 0, count), done))) {
                        return false;
                    }
                    done += count;
                }
                content = directory == null ? buffer : null;
                return done == key.length();
            }
        }

        private @Nullable FileHandle create() {
            synchronized (DownloadCache.this) {
                if (directory == null || isClosed || isDropped) {
                    return null;
                }
                try {
                    if (!fileSystem.isDirectory(directory)) {
                        fileSystem.createDirectories(directory);
                    }
                    path = directory.resolve(Long.toString(filesNamed++));
                    return fileSystem.open(path, OpenMode.CREATE);
                } catch (final IOException e) {
                    return null;
                }
            }
        }

        private boolean tryWrite(FileHandle file, ByteBuffer source, long position) {
            try {
                file.write(source, position);
                return true;
            } catch (final IOException e) {
                return false;
            }
        }

        boolean copy(int from, ByteBuffer into) throws IOException {
            if (!Objects.requireNonNull(download).await(0)) {
                return false;
            }
            if (content != null) {
                into.put(content, from, into.remaining());
                return true;
            }
            try (FileHandle file = fileSystem.open(Objects.requireNonNull(path), OpenMode.READ)) {
                file.read(into, from);
                return true;
            } catch (final IOException dropped) {
                forget(key.entry, key.position(), 1);
                return false;
            }
        }
    }
}
