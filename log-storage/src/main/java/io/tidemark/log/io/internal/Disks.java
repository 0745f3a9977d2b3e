package io.tidemark.log.io.internal;

import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.SystemFileSystem;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;

/** Tells disks apart, so that one that stalls can be kept from delaying the others. */
public final class Disks {
    private Disks() {}

    /** Returns an object that is equal for all directories on one disk. */
    public static Object of(FileSystem fileSystem, Path directory) {
        if (!(fileSystem instanceof SystemFileSystem)) {
            return fileSystem;
        }
        try {
            return Files.getAttribute(directory, "unix:dev");
        } catch (final IOException | UnsupportedOperationException | IllegalArgumentException e) {
            return Objects.requireNonNullElse(directory.toAbsolutePath().getRoot(), directory);
        }
    }
}
