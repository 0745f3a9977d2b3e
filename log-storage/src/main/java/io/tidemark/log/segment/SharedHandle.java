package io.tidemark.log.segment;

import io.tidemark.log.io.FileHandle;
import io.tidemark.log.io.MappedFile;
import io.tidemark.log.io.NoDescriptorException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * A segment's open file, which several threads may fsync. The system reports a write error to only one of them, so
 * fsyncs run one at a time and all fail once one has. The last user closes the file, because closing would wait for an
 * fsync in flight. Thread-safe.
 */
final class SharedHandle implements FileHandle {
    private final FileHandle file;
    private final AtomicInteger users = new AtomicInteger(1);
    /** Guarded by this. */
    private @Nullable IOException failure;
    /** Counts the writable mappings, each of which may have made the file longer. */
    private final AtomicInteger resizes = new AtomicInteger();
    /** The count when the last fsync of the whole file began. Guarded by this. */
    private int forcedResizes = -1;

    SharedHandle(FileHandle file) {
        this.file = file;
    }

    /** Adds a user, who must call {@link #close} once. Another user must keep the file open during this call. */
    SharedHandle retain() {
        users.incrementAndGet();
        return this;
    }

    @Override
    public void force() throws IOException {
        force(null, 0);
    }

    /** Flushes the whole file instead if its size may not be durable, so that the range always is. */
    @Override
    public void forceRange(MappedFile mapping, int length) throws IOException {
        force(mapping, length);
    }

    private synchronized void force(@Nullable MappedFile mapping, int length) throws IOException {
        if (failure != null) {
            throw new IOException("an earlier fsync of the file failed: " + failure.getMessage(), failure);
        }
        final int resizesNow = resizes.get();
        try {
            if (mapping != null && resizesNow == forcedResizes) {
                file.forceRange(mapping, length);
            } else {
                file.force();
                forcedResizes = resizesNow;
            }
        } catch (final NoDescriptorException e) {
            throw e;
        } catch (final IOException e) {
            failure = e;
            throw e;
        }
    }

    @Override
    public int read(ByteBuffer target, long position) throws IOException {
        return file.read(target, position);
    }

    @Override
    public void write(ByteBuffer source, long position) throws IOException {
        file.write(source, position);
    }

    @Override
    public long size() throws IOException {
        return file.size();
    }

    @Override
    public void truncate(long size) throws IOException {
        file.truncate(size);
    }

    @Override
    public MappedFile map(int size, boolean writable) throws IOException {
        final MappedFile mapping = file.map(size, writable);
        if (writable) {
            // Afterwards, because an fsync that began meanwhile may have missed the new size.
            resizes.incrementAndGet();
        }
        return mapping;
    }

    @Override
    public void close() throws IOException {
        if (users.decrementAndGet() == 0) {
            file.close();
        }
    }
}
