package io.tidemark.coordination.internal.support;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;

/**
 * Creates files and directories that give other accounts no rights. The umask decides on the group's rights. Without
 * POSIX permissions, as on Windows, they inherit those of their directory.
 */
public final class PrivateFiles {
    private PrivateFiles() {}

    /** Creates a directory and its missing parents, and returns it. Existing ones keep their modes. */
    public static Path createDirectories(Path directory) throws IOException {
        return Files.createDirectories(directory, mode(directory, "rwxrwx---"));
    }

    /** Creates an empty file that must not exist, and returns it. */
    public static Path createFile(Path file) throws IOException {
        return Files.createFile(file, mode(file, "rw-rw----"));
    }

    private static FileAttribute<?>[] mode(Path path, String mode) {
        return path.getFileSystem().supportedFileAttributeViews().contains("posix")
                ? new FileAttribute<?>[] {PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString(mode))}
                : new FileAttribute<?>[0];
    }
}
