package io.tidemark.log.memory;

import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.MappedByteBuffer;
import java.util.Objects;
import org.agrona.DirectBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Reads big-endian numbers from the memory of a buffer, with as few checks as the JVM allows. The caller checks the
 * range, and passes the buffer's {@link #base} and the sum of its {@link #address} and an index.
 */
public final class RawMemory {
    private static final boolean IS_BIG_ENDIAN = ByteOrder.nativeOrder() == ByteOrder.BIG_ENDIAN;

    private RawMemory() {}

    public static @Nullable Object base(DirectBuffer buffer) {
        if (Buffers.IS_UNSAFE) {
            return buffer.byteArray();
        }
        return buffer instanceof SafeBuffer safe ? safe.memory() : buffer;
    }

    public static long address(DirectBuffer buffer) {
        if (Buffers.IS_UNSAFE) {
            return buffer.addressOffset();
        }
        return buffer instanceof SafeBuffer safe ? safe.wrapAdjustment() : 0;
    }

    public static byte getByte(@Nullable Object base, long address) {
        if (Buffers.IS_UNSAFE) {
            return Unchecked.getByte(base, address);
        }
        if (base instanceof byte[] array) {
            return array[(int) address];
        }
        return base instanceof MappedByteBuffer direct
                ? direct.get((int) address)
                : other(base, address, Byte.BYTES).get();
    }

    /** Returns the eight bytes at an address for {@link #getByte(Object, long, int, long)}, if it needs them. */
    public static long readAhead(@Nullable Object base, long address) {
        return Buffers.IS_UNSAFE ? 0 : Long.reverseBytes(getLong(base, address));
    }

    /** Returns the byte at a distance from the address of a {@link #readAhead}. A shift is cheaper than the checks. */
    public static byte getByte(@Nullable Object base, long address, int distance, long ahead) {
        return Buffers.IS_UNSAFE || distance >= Long.BYTES
                ? getByte(base, address + distance)
                : (byte) (ahead >> (distance * Byte.SIZE));
    }

    public static int getInt(@Nullable Object base, long address) {
        if (Buffers.IS_UNSAFE) {
            final int bits = Unchecked.getInt(base, address);
            return IS_BIG_ENDIAN ? bits : Integer.reverseBytes(bits);
        }
        if (base instanceof byte[] array) {
            return (int) SafeBuffer.INTS.get(array, (int) address);
        }
        return base instanceof MappedByteBuffer direct
                ? direct.getInt((int) address)
                : other(base, address, Integer.BYTES).getInt();
    }

    public static long getLong(@Nullable Object base, long address) {
        if (Buffers.IS_UNSAFE) {
            final long bits = Unchecked.getLong(base, address);
            return IS_BIG_ENDIAN ? bits : Long.reverseBytes(bits);
        }
        if (base instanceof byte[] array) {
            return (long) SafeBuffer.LONGS.get(array, (int) address);
        }
        return base instanceof MappedByteBuffer direct
                ? direct.getLong((int) address)
                : other(base, address, Long.BYTES).getLong();
    }

    /** Copies from a read-only buffer on the heap, or from a buffer of the user's own class. */
    private static ByteBuffer other(@Nullable Object base, long address, int length) {
        final byte[] bytes = new byte[length];
        if (base instanceof ByteBuffer view) {
            view.get((int) address, bytes);
        } else {
            ((DirectBuffer) Objects.requireNonNull(base)).getBytes((int) address, bytes);
        }
        return ByteBuffer.wrap(bytes);
    }

    /** Agrona 1 and 2 offer these reads through different classes. The compiler inlines the constant handles. */
    private static final class Unchecked {
        private static final MethodHandle GET_BYTE = find("getByte", byte.class);
        private static final MethodHandle GET_INT = find("getInt", int.class);
        private static final MethodHandle GET_LONG = find("getLong", long.class);

        private static MethodHandle find(String name, Class<?> result) {
            final MethodType type = MethodType.methodType(result, Object.class, long.class);
            try {
                try {
                    return MethodHandles.publicLookup()
                            .findStatic(Class.forName(Buffers.agronaClassName("UnsafeApi")), name, type);
                } catch (final ClassNotFoundException isAgrona1) {
                    final Object unsafe = Class.forName(Buffers.agronaClassName("UnsafeAccess"))
                            .getField("UNSAFE")
                            .get(null);
                    return MethodHandles.publicLookup()
                            .findVirtual(unsafe.getClass(), name, type)
                            .bindTo(unsafe);
                }
            } catch (final ReflectiveOperationException e) {
                throw new LinkageError("this version of Agrona is not supported; use 1.21 or newer: method=" + name, e);
            }
        }

        static byte getByte(@Nullable Object base, long address) {
            try {
                return (byte) GET_BYTE.invokeExact(base, address);
            } catch (final Throwable e) {
                throw asError(e);
            }
        }

        static int getInt(@Nullable Object base, long address) {
            try {
                return (int) GET_INT.invokeExact(base, address);
            } catch (final Throwable e) {
                throw asError(e);
            }
        }

        static long getLong(@Nullable Object base, long address) {
            try {
                return (long) GET_LONG.invokeExact(base, address);
            } catch (final Throwable e) {
                throw asError(e);
            }
        }

        /** A read throws only errors, such as the {@link InternalError} for a mapped page that cannot be read. */
        private static Error asError(Throwable failure) {
            return failure instanceof Error error ? error : new AssertionError(failure);
        }
    }
}
