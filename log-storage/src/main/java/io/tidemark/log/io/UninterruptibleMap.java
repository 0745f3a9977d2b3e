package io.tidemark.log.io;

import io.tidemark.log.memory.NativeMemory;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.util.Objects;

/**
 * Calls {@link FileChannel#map} on a thread that the application does not interrupt. An interrupted call throws after
 * {@code mmap} but before it creates the buffer, so the mapping and the file's disk space would never be released.
 */
final class UninterruptibleMap {
    /** The name prefix of the library's own threads, which map directly. */
    private static final String OWN_THREAD = "tidemark-";

    private UninterruptibleMap() {}

    /** Maps the start of a file. Any helper thread has ended when this returns. */
    static NativeMemory map(FileChannel channel, FileChannel.MapMode mode, int size) throws IOException {
        if (Thread.currentThread().getName().startsWith(OWN_THREAD)) {
            return NativeMemory.map(channel, mode, size);
        }
        // If no thread is available, a possible leak is better than a failed log.
        return Objects.requireNonNull(
                HelperThread.call("mmap-for-tidemark", () -> NativeMemory.map(channel, mode, size)));
    }
}
