package io.tidemark.log.io;

import io.tidemark.log.memory.NativeMemory;
import io.tidemark.log.thread.Runner;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.util.Objects;
import org.agrona.LangUtil;
import org.jspecify.annotations.Nullable;

/**
 * Calls {@link FileChannel#map} on a thread that the application does not interrupt. An interrupted call throws after
 * {@code mmap} but before it creates the buffer, so the mapping and the file's disk space would never be released.
 */
final class UninterruptibleMap {
    /** The name prefix of the library's own threads, which map directly. */
    private static final String OWN_THREAD = "tidemark-";

    private @Nullable NativeMemory mapping;
    private @Nullable Throwable failure;

    private UninterruptibleMap() {}

    /** Maps the start of a file. Any helper thread has ended when this returns. */
    static NativeMemory map(FileChannel channel, FileChannel.MapMode mode, int size) throws IOException {
        if (Thread.currentThread().getName().startsWith(OWN_THREAD)) {
            return NativeMemory.map(channel, mode, size);
        }
        final UninterruptibleMap call = new UninterruptibleMap();
        final Thread helper =
                new Runner("mmap-for-tidemark", Runner.DETACHED).newThread(() -> call.run(channel, mode, size));
        try {
            helper.start();
        } catch (final OutOfMemoryError noThreadAvailable) {
            // A possible leak is better than a failed log.
            return NativeMemory.map(channel, mode, size);
        }
        Runner.join(helper);
        if (call.failure != null) {
            LangUtil.rethrowUnchecked(call.failure);
        }
        return Objects.requireNonNull(call.mapping);
    }

    private void run(FileChannel channel, FileChannel.MapMode mode, int size) {
        try {
            mapping = NativeMemory.map(channel, mode, size);
        } catch (final IOException | RuntimeException | Error e) {
            failure = e;
        }
    }
}
