package io.tidemark.tools.system;

import io.tidemark.coordination.internal.support.PrivateFiles;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Creates and deletes directory trees, reporting errors as {@link CommandFailure}. */
public final class Directories {
    private static final int DELETE_ATTEMPTS_MAX = 50;
    private static final long DELETE_PAUSE_NS = 20_000_000;

    private Directories() {}

    public static byte[] bytes(Path file) throws IOException {
        return Files.readAllBytes(file);
    }

    public static Path createTemporary(String prefix) {
        try {
            return Files.createTempDirectory(prefix);
        } catch (IOException e) {
            throw new CommandFailure(
                    "cannot create a temporary directory: directory=" + System.getProperty("java.io.tmpdir")
                            + ", cause=" + describe(e) + "; make it writable or set TIDEMARK_OPTS=-Djava.io.tmpdir=DIR",
                    e);
        }
    }

    public static boolean exists(Path directory) {
        return Files.isDirectory(directory);
    }

    /** Ensures that a writable, empty directory exists. Returns true if it was created. */
    public static boolean createEmpty(Path directory) {
        if (Files.exists(directory)) {
            requireEmpty(directory);
            return false;
        }
        create(directory);
        return true;
    }

    private static void requireEmpty(Path directory) {
        if (!Files.isDirectory(directory)) {
            throw new CommandFailure("not a directory: path=" + directory + "; specify a new or empty directory");
        }
        try (Stream<Path> entries = Files.list(directory)) {
            if (entries.findAny().isPresent()) {
                throw new CommandFailure(
                        "the directory is not empty: directory=" + directory + "; specify a new or empty directory");
            }
        } catch (IOException e) {
            throw new CommandFailure("cannot read the directory: directory=" + directory + ", cause=" + describe(e), e);
        }
        if (!Files.isWritable(directory)) {
            throw new CommandFailure(
                    "cannot write into the directory: directory=" + directory + "; change its permissions");
        }
    }

    public static void create(Path directory) {
        try {
            PrivateFiles.createDirectories(directory);
        } catch (IOException e) {
            throw new CommandFailure(
                    "cannot create the directory: directory=" + directory + ", cause=" + describe(e)
                            + "; specify a writable location",
                    e);
        }
    }

    /** Copies a directory tree with Unix's {@code cp}, which unlike the JDK keeps preallocated files sparse. */
    public static void copySparse(Path source, Path target) {
        TemporaryChange.apply(
                        "copy " + source, "cp -Rp \"$1\" \"$2\"", ":", List.of(source.toString(), target.toString()))
                .close();
    }

    /** Deletes a directory tree if it exists. Retries while another process adds files or, on Windows, uses one. */
    public static void delete(Path directory) {
        IOException failure = null;
        for (int attempt = 0; attempt < DELETE_ATTEMPTS_MAX; attempt++) {
            try {
                deleteOnce(directory);
                return;
            } catch (NoSuchFileException | DirectoryNotEmptyException busy) {
                failure = busy;
            } catch (IOException e) {
                if (!Machine.isWindows()) {
                    throw new CommandFailure(
                            "cannot remove the directory: directory=" + directory + ", cause=" + describe(e), e);
                }
                failure = e;
            }
            if (Machine.isWindows()) {
                // Windows cannot delete a mapped file, and a collection releases the mappings of SharedFiles.
                System.gc();
            }
            Machine.park(DELETE_PAUSE_NS);
        }
        throw new CommandFailure("cannot remove the directory: directory=" + directory + ", cause=" + failure);
    }

    private static void deleteOnce(Path directory) throws IOException {
        if (!Files.exists(directory)) {
            return;
        }
        Files.walkFileTree(directory, new SimpleFileVisitor<>() {
            @Override
            public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) throws IOException {
                Files.deleteIfExists(file);
                return FileVisitResult.CONTINUE;
            }

            @Override
            public FileVisitResult postVisitDirectory(Path dir, @Nullable IOException e) throws IOException {
                Files.deleteIfExists(dir);
                return FileVisitResult.CONTINUE;
            }
        });
    }

    /** Returns the owner of a file whose permissions have caused the error, as a detail that follows its path. */
    public static String ownerIfDenied(FileSystemException e) {
        try {
            return e instanceof AccessDeniedException ? ", owner=" + Files.getOwner(Path.of(e.getFile())) : "";
        } catch (IOException unknown) {
            return "";
        }
    }

    /** Describes an I/O error. The message of many file system exceptions is only a path. */
    public static String describe(IOException e) {
        if (e instanceof NoSuchFileException absent) {
            return absent.getReason() == null ? "no such file or directory" : absent.getReason();
        }
        if (e instanceof AccessDeniedException) {
            return "permission denied";
        }
        if (e instanceof FileAlreadyExistsException) {
            return "a file with this name already exists";
        }
        if (e instanceof FileSystemException other && other.getReason() != null) {
            return other.getReason();
        }
        return e.getMessage() == null ? e.getClass().getSimpleName() : e.getMessage();
    }
}
