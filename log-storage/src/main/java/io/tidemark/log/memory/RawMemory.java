package io.tidemark.log.memory;

import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import java.nio.ByteOrder;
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
        return Buffers.IS_UNSAFE ? buffer.byteArray() : buffer;
    }

    public static long address(DirectBuffer buffer) {
        return Buffers.IS_UNSAFE ? buffer.addressOffset() : 0;
    }

    public static byte getByte(@Nullable Object base, long address) {
        return Buffers.IS_UNSAFE
                ? Unchecked.getByte(base, address)
                : ((DirectBuffer) java.util.Objects.requireNonNull(base)).getByte((int) address);
    }

    public static int getInt(@Nullable Object base, long address) {
        return Buffers.IS_UNSAFE
                ? Unchecked.getInt(base, address)
                : ((DirectBuffer) java.util.Objects.requireNonNull(base)).getInt((int) address, ByteOrder.BIG_ENDIAN);
    }

    public static long getLong(@Nullable Object base, long address) {
        return Buffers.IS_UNSAFE
                ? Unchecked.getLong(base, address)
                : ((DirectBuffer) java.util.Objects.requireNonNull(base)).getLong((int) address, ByteOrder.BIG_ENDIAN);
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
                final int bits = (int) GET_INT.invokeExact(base, address);
                return IS_BIG_ENDIAN ? bits : Integer.reverseBytes(bits);
            } catch (final Throwable e) {
                throw asError(e);
            }
        }

        static long getLong(@Nullable Object base, long address) {
            try {
                final long bits = (long) GET_LONG.invokeExact(base, address);
                return IS_BIG_ENDIAN ? bits : Long.reverseBytes(bits);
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
