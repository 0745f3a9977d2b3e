package io.tidemark.testing;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.extension.AnnotatedElementContext;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.io.TempDirFactory;

/** Creates directories on an in-memory file system, if there is one with room, for tests with many small files. */
public final class MemoryDisk implements TempDirFactory {
    private static final Path SHARED_MEMORY = Path.of("/dev/shm");
    /** Containers often have only 64 MiB. */
    private static final long FREE_BYTES_MIN = 2L << 30;

    @Override
    public Path createTempDirectory(AnnotatedElementContext element, ExtensionContext test) throws IOException {
        return createDirectory();
    }

    /** Creates a directory. */
    public static Path createDirectory() throws IOException {
        return Files.isWritable(SHARED_MEMORY)
                        && SHARED_MEMORY.toFile().getUsableSpace() >= FREE_BYTES_MIN
                        && allowsPrograms()
                ? Files.createTempDirectory(SHARED_MEMORY, "tidemark-test-")
                : Files.createTempDirectory("tidemark-test-");
    }

    /** Some tests run scripts from their directory, and containers mount it with {@code noexec}. */
    private static boolean allowsPrograms() throws IOException {
        Path probe = Files.createTempFile(SHARED_MEMORY, "tidemark-test-", "");
        try {
            return probe.toFile().setExecutable(true) && Files.isExecutable(probe);
        } finally {
            Files.delete(probe);
        }
    }
}
