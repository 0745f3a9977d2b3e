package io.tidemark.coordination.internal.support;

import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.File;
import java.io.IOException;
import java.nio.channels.AsynchronousFileChannel;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.Objects;
import java.util.Set;

/**
 * Fsyncs and renames on Linux, macOS and Windows, for files outside the log. An interrupt affects none of the methods.
 *
 * <p>On macOS only a channel's {@code force} issues {@code F_FULLFSYNC}. {@code FileDescriptor.sync} and the open
 * option {@code SYNC} leave the data in the drive's cache.
 */
public final class DurableFiles {
    /** Whether this JVM runs on Windows. */
    public static final boolean IS_WINDOWS = File.separatorChar == '\\';

    private static final int RENAME_ATTEMPTS_MAX = 40;
    private static final Duration RENAME_PAUSE = Duration.ofMillis(50);

    private DurableFiles() {}

    /** Fsyncs a file. */
    public static void force(Path file) throws IOException {
        force(file, WRITE);
    }

    private static void force(Path path, OpenOption access) throws IOException {
        try (AsynchronousFileChannel channel = AsynchronousFileChannel.open(path, access)) {
            channel.force(true);
        }
    }

    /** Fsyncs a directory. Does nothing on Windows, where Java cannot open one. */
    public static void forceDirectory(Path directory) throws IOException {
        if (!IS_WINDOWS) {
            force(directory, READ);
        }
    }

    /**
     * Renames a file atomically, replacing the target. Call {@link #forceDirectory} afterwards to make that durable.
     *
     * <p>Windows rejects the rename while a reader or a virus scanner has the target open, so it is repeated there for
     * two seconds. The renamed file is then fsynced, in place of its directory.
     */
    public static void rename(Path from, Path to) throws IOException {
        for (int attempt = 1; !tryRename(from, to, IS_WINDOWS && attempt < RENAME_ATTEMPTS_MAX); attempt++) {
            Uninterruptibly.await(RENAME_PAUSE, (left, unit) -> {
                unit.sleep(left);
                return true;
            });
        }
        if (IS_WINDOWS) {
            force(to);
        }
    }

    /** Returns the absolute path at which a write to this file arrives, even through a link to a missing file. */
    public static Path followLinks(Path file) throws IOException {
        if (Files.isSymbolicLink(file) && Files.notExists(file)) {
            return followLinks(file.resolveSibling(Files.readSymbolicLink(file)));
        }
        return Files.exists(file) ? file.toRealPath() : file.toAbsolutePath();
    }

    /**
     * Replaces the content of a user's file with a {@link #rename}. Symbolic links stay. On POSIX systems the file
     * keeps its owner, group and mode, and a new file gets mode 600.
     *
     * @param mayTakeOver whether a caller who may not keep the owner and group becomes the owner. Otherwise such a call
     *     fails, and the file is unchanged
     */
    public static void replace(Path file, byte[] content, boolean mayTakeOver) throws IOException {
        Path target = followLinks(file);
        // Nobody else can open a file in this directory, whatever its attributes are meanwhile.
        Path directory = Files.createTempDirectory(Objects.requireNonNull(target.getParent()), ".tidemark-");
        Path temporary = directory.resolve("new");
        try {
            boolean isPosix =
                    target.getFileSystem().supportedFileAttributeViews().contains("posix");
            boolean keepsAccess = isPosix && (mayTakeOver ? Files.isReadable(target) : Files.exists(target));
            if (keepsAccess) {
                // Java has no other way to pass on a Linux ACL.
                Files.copy(target, temporary, StandardCopyOption.COPY_ATTRIBUTES);
                if (!Files.isWritable(temporary)) {
                    Files.setPosixFilePermissions(temporary, PosixFilePermissions.fromString("rw-------"));
                }
            } else {
                temporary = Files.createTempFile(directory, "new", "");
            }
            try (var channel = AsynchronousFileChannel.open(Files.write(temporary, content), WRITE)) {
                if (keepsAccess) {
                    keepAccess(target, temporary, mayTakeOver);
                }
                channel.force(true);
            }
            rename(temporary, target);
        } finally {
            Files.deleteIfExists(temporary);
            Files.delete(directory);
        }
    }

    /** Checks and completes a copy of the attributes, which skips silently what the caller may not set. */
    private static void keepAccess(Path from, Path to, boolean mayTakeOver) throws IOException {
        PosixFileAttributes old = Files.readAttributes(from, PosixFileAttributes.class);
        String mode = PosixFilePermissions.toString(old.permissions());
        // An owner outside the file's group cannot keep it, which is harmless if the group has everybody's rights.
        boolean groupMatters = !mode.substring(3, 6).equals(mode.substring(6));
        PosixFileAttributes copied = Files.readAttributes(to, PosixFileAttributes.class);
        boolean isKept = copied.owner().equals(old.owner())
                && (!groupMatters || copied.group().equals(old.group()));
        if (!isKept && !mayTakeOver) {
            throw new IOException("this user cannot keep the file's owner and group, so the file is unchanged: file="
                    + from + ", owner=" + old.owner() + ", group=" + old.group()
                    + "; run the command as root, or as the owner with that group");
        }
        Set<PosixFilePermission> wanted = isKept ? old.permissions() : PosixFilePermissions.fromString("rw-------");
        if (!copied.permissions().equals(wanted)) {
            Files.setPosixFilePermissions(to, wanted);
        }
    }

    private static boolean tryRename(Path from, Path to, boolean mayRepeat) throws IOException {
        try {
            Files.move(from, to, StandardCopyOption.ATOMIC_MOVE);
            return true;
        } catch (FileSystemException failed) {
            if (!mayRepeat || failed instanceof NoSuchFileException) {
                throw failed;
            }
            return false;
        }
    }
}
