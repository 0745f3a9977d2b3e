package io.tidemark.log.io.internal;

import io.tidemark.log.io.FileHandle;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.FileSystem.OpenMode;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;

/** Keeps a change in place from reaching the other names of a file, such as those that {@code cp -al} has made. */
public final class HardLinks {
    private static final int COPY_BYTES = 256 << 10;

    private HardLinks() {}

    /** Durably replaces a file that has further names with a copy of its content and modification time. */
    public static void detach(FileSystem fileSystem, Path file, Path temporary) throws IOException {
        if (fileSystem.linkCount(file) <= 1) {
            return;
        }
        fileSystem.delete(temporary);
        try (FileHandle source = fileSystem.open(file, OpenMode.READ);
                FileHandle copy = fileSystem.open(temporary, OpenMode.CREATE)) {
            WholeTransfer.copy(source, file, 0, Math.toIntExact(source.size()), copy, ByteBuffer.allocate(COPY_BYTES));
            fileSystem.setLastModifiedMs(temporary, fileSystem.lastModifiedMs(file));
            copy.force();
        } catch (final IOException e) {
            fileSystem.delete(temporary);
            throw e;
        }
        fileSystem.rename(temporary, file);
        fileSystem.syncDirectory(file.resolveSibling(""));
    }
}
