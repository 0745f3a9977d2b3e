package io.tidemark.transport;

import io.netty.util.internal.PlatformDependent;

/** The JVM's limit on direct memory, from which socket buffers are allocated. */
public final class DirectMemory {
    private DirectMemory() {}

    /** Returns {@code -XX:MaxDirectMemorySize}, or the maximum heap if that is not set or cannot be read. */
    public static long bytesMax() {
        return PlatformDependent.maxDirectMemory();
    }
}
