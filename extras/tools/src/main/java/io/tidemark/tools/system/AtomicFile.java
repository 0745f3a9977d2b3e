package io.tidemark.tools.system;

import io.tidemark.coordination.spi.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;

/** Replaces a file so that a failure leaves its previous content intact. */
public final class AtomicFile {
    private AtomicFile() {}

    /** Writes a temporary file, fsyncs it and renames it. Pipes and devices are written directly. */
    public static void write(Path file, byte[] content) {
        try {
            if (!Files.exists(file)) {
                replace(file.toAbsolutePath(), content);
            } else if (Files.isRegularFile(file)) {
                replace(file.toRealPath(), content);
            } else {
                Files.write(file, content);
            }
        } catch (IOException e) {
            throw new CommandFailure("cannot write file=" + file + ": " + Directories.describe(e), e);
        }
    }

    private static void replace(Path file, byte[] content) throws IOException {
        Path temporary = Files.createTempFile(Objects.requireNonNull(file.getParent()), ".tidemark-", ".tmp");
        try {
            Files.write(temporary, content);
            DurableFiles.force(temporary);
            DurableFiles.rename(temporary, file);
        } finally {
            Files.deleteIfExists(temporary);
        }
    }
}
