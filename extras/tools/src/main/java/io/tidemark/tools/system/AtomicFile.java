package io.tidemark.tools.system;

import io.tidemark.coordination.internal.support.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Replaces a file so that a failure leaves its previous content intact. */
public final class AtomicFile {
    private AtomicFile() {}

    /** Writes a temporary file, fsyncs it and renames it. Pipes and devices are written directly. */
    public static void write(Path file, byte[] content) {
        try {
            if (!Files.exists(file) || Files.isRegularFile(file)) {
                DurableFiles.replace(file, content, true);
            } else {
                Files.write(file, content);
            }
        } catch (IOException e) {
            throw new CommandFailure("cannot write file=" + file + ": " + Directories.describe(e), e);
        }
    }
}
