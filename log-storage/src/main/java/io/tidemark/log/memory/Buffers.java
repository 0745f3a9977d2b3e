package io.tidemark.log.memory;

import java.nio.ByteBuffer;
import org.agrona.DirectBuffer;
import org.agrona.ExpandableArrayBuffer;
import org.agrona.MutableDirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;

/**
 * Creates every buffer that Tidemark uses: Agrona's where they work, and otherwise a {@link SafeBuffer}. The choice is
 * made once. A buffer from {@code wrap} is a view, and can wrap other bytes later.
 */
public final class Buffers {
    private static final String INTERNAL_PACKAGE = "jdk.internal.misc";
    private static final byte[] NO_BYTES = new byte[0];

    /** Whether the buffers are Agrona's. */
    static final boolean IS_UNSAFE = canUseUnsafe();

    private Buffers() {}

    /** Initializes no class of Agrona, because a class whose initialization failed stays unusable for the host. */
    private static boolean canUseUnsafe() {
        if (exists(agronaClassName("UnsafeApi"))) {
            return Object.class.getModule().isExported(INTERNAL_PACKAGE, DirectBuffer.class.getModule());
        }
        // Agrona 1.x uses a class that a runtime image may lack, and that JDK 23 and later can disable.
        return exists("sun.misc.Unsafe") && !"deny".equals(System.getProperty("sun.misc.unsafe.memory.access"));
    }

    /** Derives the name, because a host may have relocated Agrona. */
    static String agronaClassName(String simpleName) {
        return DirectBuffer.class.getPackageName() + "." + simpleName;
    }

    private static boolean exists(String className) {
        try {
            Class.forName(className, false, DirectBuffer.class.getClassLoader());
            return true;
        } catch (final ClassNotFoundException absent) {
            return false;
        }
    }

    /** Returns the message for something that only Agrona's buffers can do. */
    static String needsFlag(String what, String alternative) {
        final Module agrona = DirectBuffer.class.getModule();
        return what + " needs Agrona's UnsafeBuffer, which this JVM did not allow when Tidemark started; " + alternative
                + ", or start the JVM with --add-exports java.base/" + INTERNAL_PACKAGE + "="
                + (agrona.isNamed() ? agrona.getName() : "ALL-UNNAMED");
    }

    /** Returns a new view of no bytes. */
    public static MutableDirectBuffer empty() {
        return IS_UNSAFE ? new UnsafeBuffer(NO_BYTES) : new SafeBuffer();
    }

    public static MutableDirectBuffer wrap(byte[] bytes) {
        return wrap(bytes, 0, bytes.length);
    }

    public static MutableDirectBuffer wrap(byte[] bytes, int index, int length) {
        final MutableDirectBuffer buffer = empty();
        buffer.wrap(bytes, index, length);
        return buffer;
    }

    public static MutableDirectBuffer wrap(ByteBuffer bytes) {
        return wrap(bytes, 0, bytes.capacity());
    }

    public static MutableDirectBuffer wrap(ByteBuffer bytes, int index, int length) {
        final MutableDirectBuffer buffer = empty();
        buffer.wrap(bytes, index, length);
        return buffer;
    }

    public static MutableDirectBuffer wrap(DirectBuffer bytes, int index, int length) {
        final MutableDirectBuffer buffer = empty();
        buffer.wrap(bytes, index, length);
        return buffer;
    }

    /** Returns a buffer on the heap that grows when a write passes its end. */
    public static MutableDirectBuffer expandable(int initialCapacity) {
        return IS_UNSAFE ? new ExpandableArrayBuffer(initialCapacity) : new SafeBuffer(initialCapacity);
    }
}
