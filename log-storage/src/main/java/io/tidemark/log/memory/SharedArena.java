package io.tidemark.log.memory;

import static java.lang.invoke.MethodType.methodType;

import java.io.IOException;
import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.ref.Cleaner;
import java.lang.ref.WeakReference;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.util.concurrent.atomic.AtomicLong;
import org.agrona.BitUtil;
import org.agrona.LangUtil;
import org.jspecify.annotations.Nullable;

/**
 * A shared {@code java.lang.foreign.Arena} with one segment, through method handles because the code compiles for JDK
 * 17. Thread-safe.
 */
final class SharedArena {
    private static final MethodHandle OF_SHARED;
    private static final MethodHandle ALLOCATE;
    private static final MethodHandle MAP;
    private static final MethodHandle AS_BYTE_BUFFER;

    /** The JDK never releases an arena that its owner does not close. */
    private static final Cleaner FORGOTTEN = Cleaner.create();

    private static final AtomicLong ALLOCATED_BYTES = new AtomicLong();
    private static final SpareArenas SPARE = new SpareArenas();
    private static final int SIZE_STEP = 1024;

    static {
        try {
            final MethodHandles.Lookup lookup = MethodHandles.publicLookup();
            final Class<?> arena = Class.forName("java.lang.foreign.Arena");
            final Class<?> segment = Class.forName("java.lang.foreign.MemorySegment");
            OF_SHARED = lookup.findStatic(arena, "ofShared", methodType(arena));
            ALLOCATE = lookup.findVirtual(arena, "allocate", methodType(segment, long.class));
            MAP = lookup.findVirtual(
                    FileChannel.class,
                    "map",
                    methodType(segment, FileChannel.MapMode.class, long.class, long.class, arena));
            AS_BYTE_BUFFER = lookup.findVirtual(segment, "asByteBuffer", methodType(ByteBuffer.class));
        } catch (final ReflectiveOperationException e) {
            throw new ExceptionInInitializerError(e);
        }
    }

    private final AutoCloseable arena;
    /** 0 for a mapping. */
    private final int allocatedBytes;
    /** Weak, so that a spare arena keeps neither its memory nor this class loader alive. */
    private WeakReference<@Nullable ByteBuffer> whole = new WeakReference<>(null);

    private Cleaner.@Nullable Cleanable registration;
    private boolean isClosed;

    @FunctionalInterface
    private interface SegmentSource {
        Object createIn(AutoCloseable arena) throws Throwable;
    }

    private SharedArena(AutoCloseable arena, int allocatedBytes) {
        this.arena = arena;
        this.allocatedBytes = allocatedBytes;
        ALLOCATED_BYTES.addAndGet(allocatedBytes);
    }

    static NativeMemory allocate(int size) {
        final int rounded = Math.max(size, BitUtil.align(size, SIZE_STEP));
        final SharedArena spare = SPARE.take(rounded);
        final ByteBuffer reused = spare == null ? null : spare.whole.get();
        return reused != null
                ? new NativeMemory(reused.slice(0, size), spare)
                : open(size, rounded, arena -> ALLOCATE.invoke(arena, (long) rounded));
    }

    static NativeMemory map(FileChannel channel, FileChannel.MapMode mode, int size) throws IOException {
        return open(size, 0, arena -> MAP.invoke(channel, mode, 0L, (long) size, arena));
    }

    static long usedBytes() {
        return ALLOCATED_BYTES.get() - SPARE.bytes();
    }

    /** Passes on whatever the source throws, including an {@link IOException}. */
    private static NativeMemory open(int size, int allocatedBytes, SegmentSource source) {
        SharedArena owner = null;
        try {
            owner = new SharedArena((AutoCloseable) OF_SHARED.invoke(), allocatedBytes);
            return new NativeMemory(owner.own(source.createIn(owner.arena)).slice(0, size), owner);
        } catch (final Throwable e) {
            if (owner != null) {
                owner.close();
            }
            LangUtil.rethrowUnchecked(e);
            throw new AssertionError(e);
        }
    }

    private synchronized ByteBuffer own(Object segment) throws Throwable {
        // Every view refers to the segment, but a view of a read-only buffer does not refer to that buffer.
        registration = FORGOTTEN.register(segment, this::close);
        final ByteBuffer bytes = (ByteBuffer) AS_BYTE_BUFFER.invoke(segment);
        whole = new WeakReference<>(bytes);
        return bytes;
    }

    int allocatedBytes() {
        return allocatedBytes;
    }

    /** Unmaps a file, or offers a direct buffer for reuse. */
    void release() {
        if (allocatedBytes == 0) {
            close();
        } else {
            SPARE.add(this);
        }
    }

    synchronized void close() {
        if (isClosed) {
            return;
        }
        try {
            arena.close();
        } catch (final IllegalStateException inUse) {
            // Another thread has passed a view to the operating system. The registration releases the memory later.
            return;
        } catch (final Exception e) {
            LangUtil.rethrowUnchecked(e);
        }
        isClosed = true;
        SPARE.remove(this);
        ALLOCATED_BYTES.addAndGet(-allocatedBytes);
        if (registration != null) {
            registration.clean();
        }
    }
}
