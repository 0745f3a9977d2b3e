package io.tidemark.tools.system;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;

/** Reads and writes files named by the user, reporting errors as {@link CommandFailure}. */
public final class LocalFiles {
    private LocalFiles() {}

    /** Reads a file. {@code what} and {@code remedy} appear in the error message. */
    public static byte[] read(Path file, String what, String remedy) {
        try {
            return Files.readAllBytes(file);
        } catch (IOException e) {
            throw new CommandFailure(
                    "cannot read the " + what + ": file=" + file + ", cause=" + Directories.describe(e) + "; " + remedy,
                    e);
        }
    }

    /** Creates or replaces a UTF-8 file. {@code what} and {@code remedy} appear in the error message. */
    public static void write(Path file, String text, String what, String remedy) {
        try {
            Files.writeString(file, text, StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new CommandFailure(
                    "cannot write the " + what + ": file=" + file + ", cause=" + Directories.describe(e) + "; "
                            + remedy,
                    e);
        }
    }

    public static boolean exists(Path file) {
        return Files.exists(file);
    }

    /** Returns whether a broker has used the directory for its data. */
    public static boolean isBrokersDirectory(Path directory) {
        return Files.exists(directory.resolve("tidemark.metadata-checkpoint"));
    }

    /** Deletes a file if it exists. */
    public static void delete(Path file) {
        try {
            Files.deleteIfExists(file);
        } catch (IOException e) {
            throw new CommandFailure("cannot delete file=" + file + ": " + Directories.describe(e), e);
        }
    }

    /** Returns true if the path is not a directory and its parent is writable. */
    public static boolean isWritable(Path file) {
        Path directory = file.toAbsolutePath().getParent();
        return directory != null && Files.isWritable(directory) && !Files.isDirectory(file);
    }

    public static boolean isReadable(Path file) {
        return Files.isReadable(file);
    }
}
