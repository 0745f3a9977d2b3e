package io.tidemark.log.memory;

import static java.lang.invoke.MethodType.methodType;

import java.io.IOException;
import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.reflect.Field;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import org.agrona.BufferUtil;
import org.agrona.LangUtil;
import org.jspecify.annotations.Nullable;

/**
 * Owns a file mapping or a direct buffer, and releases it without waiting for the garbage collector. The collector
 * still releases memory that its owner never closes, once no view of it is reachable.
 */
public final class NativeMemory implements AutoCloseable {
    /**
     * {@code invokeCleaner} prints a warning from JDK 24 on, but that JDK's checksums and channels reject the buffers
     * of a shared arena (JDK-8357145). Where Agrona's classes work, so does its cleaner, which is the cheapest.
     */
    static final boolean USES_ARENAS = Runtime.version().feature() >= 25 && !Buffers.IS_UNSAFE;

    private static final @Nullable MethodHandle CLEANER = USES_ARENAS ? null : findCleaner();

    private final ByteBuffer bytes;
    private final @Nullable SharedArena arena;
    private boolean isClosed;

    NativeMemory(ByteBuffer bytes, @Nullable SharedArena arena) {
        this.bytes = bytes;
        this.arena = arena;
    }

    /** Allocates a direct buffer, whose content is undefined. */
    public static NativeMemory allocate(int size) {
        return USES_ARENAS ? SharedArena.allocate(size) : new NativeMemory(ByteBuffer.allocateDirect(size), null);
    }

    /** Maps the start of a file. */
    public static NativeMemory map(FileChannel channel, FileChannel.MapMode mode, int size) throws IOException {
        if (USES_ARENAS) {
            try {
                return SharedArena.map(channel, mode, size);
            } catch (final UnsupportedOperationException e) {
                // The channel of another file system provider may have only the older method.
            }
        }
        return new NativeMemory(channel.map(mode, 0, size), null);
    }

    /** Returns the allocated bytes in this JVM that its pool of direct buffers does not count. */
    public static long uncountedBytes() {
        return USES_ARENAS ? SharedArena.usedBytes() : 0;
    }

    /** Returns the memory, always as the same buffer. Using it or a view after {@link #close} can crash the JVM. */
    public ByteBuffer bytes() {
        return bytes;
    }

    /** Releases the memory. Idempotent, and for any thread. */
    @Override
    public synchronized void close() {
        if (isClosed) {
            return;
        }
        isClosed = true;
        if (arena != null) {
            arena.release();
        } else if (CLEANER != null) {
            try {
                CLEANER.invokeExact(bytes);
            } catch (final UnsupportedOperationException denied) {
                // --sun-misc-unsafe-memory-access=deny leaves the memory to the collector.
            } catch (final Throwable e) {
                LangUtil.rethrowUnchecked(e);
            }
        }
    }

    /** Returns null if the JVM lacks the module jdk.unsupported, or denies the access. */
    private static @Nullable MethodHandle findCleaner() {
        try {
            if (Buffers.IS_UNSAFE) {
                return MethodHandles.lookup()
                        .findStatic(BufferUtil.class, "free", methodType(void.class, ByteBuffer.class));
            }
            final Class<?> unsafe = Class.forName("sun.misc.Unsafe");
            final Field instance = unsafe.getDeclaredField("theUnsafe");
            instance.setAccessible(true);
            return MethodHandles.publicLookup()
                    .findVirtual(unsafe, "invokeCleaner", methodType(void.class, ByteBuffer.class))
                    .bindTo(instance.get(null));
        } catch (final ReflectiveOperationException | RuntimeException e) {
            return null;
        }
    }
}
