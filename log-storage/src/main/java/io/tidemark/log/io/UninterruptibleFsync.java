package io.tidemark.log.io;

import java.io.IOException;
import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import java.nio.channels.AsynchronousFileChannel;
import org.agrona.LangUtil;
import org.jspecify.annotations.Nullable;

/**
 * Fsyncs through an {@link AsynchronousFileChannel}, which ignores interrupts. That call runs on the calling thread,
 * and the JDK adds no spare carrier for it. So a virtual thread leaves it to a helper thread, and parks meanwhile.
 */
final class UninterruptibleFsync {
    /** {@code Thread.isVirtual}, which JDK 17 lacks. */
    private static final @Nullable MethodHandle IS_VIRTUAL = findIsVirtual();

    private UninterruptibleFsync() {}

    private static @Nullable MethodHandle findIsVirtual() {
        try {
            return MethodHandles.publicLookup()
                    .findVirtual(Thread.class, "isVirtual", MethodType.methodType(boolean.class));
        } catch (final NoSuchMethodException | IllegalAccessException e) {
            return null;
        }
    }

    static boolean isCallerVirtual() {
        try {
            return IS_VIRTUAL != null && (boolean) IS_VIRTUAL.invokeExact(Thread.currentThread());
        } catch (final Throwable e) {
            LangUtil.rethrowUnchecked(e);
            return false;
        }
    }

    static void force(AsynchronousFileChannel channel, boolean metaData) throws IOException {
        if (isCallerVirtual()) {
            HelperThread.call("fsync-for-tidemark", () -> {
                channel.force(metaData);
                return null;
            });
        } else {
            channel.force(metaData);
        }
    }
}
