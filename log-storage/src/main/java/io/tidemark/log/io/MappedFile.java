package io.tidemark.log.io;

import io.tidemark.log.memory.Buffers;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.invoke.ConstantBootstraps;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.nio.MappedByteBuffer;
import java.util.function.BooleanSupplier;
import org.agrona.MutableDirectBuffer;

/**
 * A thread-safe, reference-counted file mapping. The count starts at one, and the last {@link #release()} unmaps
 * immediately. Accessing an unmapped page crashes the JVM, so hold a reference during every access.
 */
public final class MappedFile {
    private static final VarHandle REFERENCES = ConstantBootstraps.fieldVarHandle(
            MethodHandles.lookup(), "references", VarHandle.class, MappedFile.class, int.class);

    private final ByteBuffer bytes;
    private final MutableDirectBuffer buffer;
    private final Runnable unmap;
    private final BooleanSupplier isEvicted;

    @SuppressWarnings("UnusedVariable") // by REFERENCES
    private volatile int references = 1;

    /**
     * Takes ownership of a mapping.
     *
     * @param bytes the mapped memory
     * @param unmap called once, by the thread that releases the last reference
     */
    public MappedFile(ByteBuffer bytes, Runnable unmap) {
        this(bytes, Buffers.wrap(bytes), unmap, () -> false);
    }

    /**
     * Returns a lease on a buffer that stands for a file that is not mapped. Its {@link #newView()} is empty.
     *
     * @param release called once, by the thread that releases the last reference
     */
    public static MappedFile standingFor(MutableDirectBuffer buffer, Runnable release) {
        return new MappedFile(ByteBuffer.allocate(0), buffer, release, () -> true);
    }

    private MappedFile(ByteBuffer bytes, MutableDirectBuffer buffer, Runnable unmap, BooleanSupplier isEvicted) {
        this.isEvicted = isEvicted;
        this.bytes = bytes;
        this.buffer = buffer;
        this.unmap = unmap;
    }

    /**
     * Returns the mapped bytes.
     *
     * @return a buffer over the whole mapping, to be touched with a reference held only
     */
    public MutableDirectBuffer contents() {
        return buffer;
    }

    /**
     * Returns a new view for writing to a channel.
     *
     * @return a read-only view of the whole mapping, to be touched with a reference held only
     */
    public ByteBuffer newView() {
        return bytes.asReadOnlyBuffer();
    }

    /**
     * Returns whether all pages of a range are in memory, without loading them. Windows always answers false. Requires
     * a reference.
     */
    public boolean isResident(int index, int length) {
        return !isEvicted.getAsBoolean()
                && (!(bytes instanceof MappedByteBuffer mapped)
                        || mapped.slice(index, length).isLoaded());
    }

    /**
     * Returns a mapping of the same bytes for a file system that simulates a page cache. It takes over the caller's
     * reference, and is not {@linkplain #isResident resident} while the condition is true.
     */
    public MappedFile evictedWhen(BooleanSupplier condition) {
        return new MappedFile(bytes, buffer, this::release, condition);
    }

    /**
     * Calls msync on the first bytes. Returns false for a mapping on which that has no effect. Requires a reference.
     */
    boolean tryForce(int length) throws IOException {
        if (!(bytes instanceof MappedByteBuffer mapped) || mapped.isReadOnly()) {
            return false;
        }
        try {
            mapped.force(0, length);
            return true;
        } catch (final UncheckedIOException e) {
            throw e.getCause();
        }
    }

    /** Acquires a reference, or returns false if the file is already unmapped. */
    public boolean tryRetain() {
        int current;
        do {
            current = references;
            if (current == 0) {
                return false;
            }
        } while (!REFERENCES.compareAndSet(this, current, current + 1));
        return true;
    }

    /**
     * Releases a reference, and unmaps if it was the last.
     *
     * @throws IllegalStateException if there was none
     */
    public void release() {
        int current;
        do {
            current = references;
            if (current == 0) {
                throw new IllegalStateException("a mapping was released more often than it was retained");
            }
        } while (!REFERENCES.compareAndSet(this, current, current - 1));
        if (current == 1) {
            unmap.run();
        }
    }

    /**
     * Returns whether the mapping is gone.
     *
     * @return true after the last release
     */
    public boolean isUnmapped() {
        return references == 0;
    }
}
