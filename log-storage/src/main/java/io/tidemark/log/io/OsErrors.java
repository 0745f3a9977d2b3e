package io.tidemark.log.io;

import java.io.File;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryStream;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Recognizes a lack of space or descriptors. Java exposes no errno, only its text. Where that is translated, the file
 * system is examined after the failure. Free space alone is no evidence: it shows neither quotas, inodes nor btrfs
 * metadata, and may have been freed since. Other causes are ruled out instead. A failed fsync is never classified.
 */
final class OsErrors {
    static final boolean IS_WINDOWS = File.separatorChar == '\\';

    /** Another thread may free a descriptor between a failed open and the probe. */
    private static final int OPEN_ATTEMPTS = 16;

    private static final long NEARLY_FULL_BYTES = 1 << 20;
    private static final int PATH_TOO_LONG = 5000;

    /** The texts of ENOSPC, EDQUOT and EFBIG in glibc, musl and the BSDs. */
    private static final Pattern NO_SPACE = Pattern.compile("No space left on device|[Qq]uota exceeded|File too large");

    /** A call that needs a descriptor and has no effect if it fails. */
    @FunctionalInterface
    interface Opener<T> {
        T open() throws IOException;
    }

    private OsErrors() {}

    /** Runs the call, and throws {@link NoDescriptorException} if the root directory cannot be opened either. */
    static <T> T open(Path path, Opener<T> opener) throws IOException {
        for (int attempt = 1; ; attempt++) {
            try {
                return opener.open();
            } catch (final FileSystemException e) {
                if (IS_WINDOWS || !isUnspecific(e) || attempt == OPEN_ATTEMPTS) {
                    throw e;
                }
                if (lacksDescriptors()) {
                    throw new NoDescriptorException("out of file descriptors: file=" + path, e);
                }
            }
        }
    }

    @SuppressWarnings("try") // Only the opening matters.
    private static boolean lacksDescriptors() {
        // Listing takes two descriptors, the most that any call needs.
        try (DirectoryStream<Path> unused = Files.newDirectoryStream(Path.of("/"))) {
            return false;
        } catch (final IOException e) {
            return isUnspecific(e);
        }
    }

    /** Classifies a failed write. A read-only or shut down file system also rejects an open for writing. */
    static IOException ofWrite(Path file, IOException e) {
        if (e.getClass() != IOException.class || e.getCause() != null || !mayLackSpace(file, e)) {
            return e;
        }
        try {
            open(file, () -> FileChannel.open(file, StandardOpenOption.WRITE)).close();
            return noSpace(file, e);
        } catch (final IOException probe) {
            return probe instanceof NoDescriptorException && Files.isWritable(file) ? noSpace(file, e) : e;
        }
    }

    /** Classifies a failed mapping, which may have had to make the file longer. */
    static IOException ofMap(Path file, int size, IOException e) {
        // The JDK reports ENOMEM in this way, although the heap is not involved. The cause is therefore dropped.
        if (e.getCause() instanceof OutOfMemoryError) {
            return new NoSpaceException(
                    "the process has no address space or no mapping left: file=" + file + ", wantedBytes=" + size
                            + "; raise ulimit -v or vm.max_map_count, or lower segmentBytes or mappingsMax",
                    new IOException(e.getMessage()),
                    true);
        }
        return ofWrite(file, e);
    }

    /** Classifies a failure to create an entry: with a valid, unused name in a writable directory, space is lacking. */
    static IOException ofCreate(Path path, IOException e) {
        if (!isUnspecific(e) || !Files.notExists(path) || !mayLackSpace(path, e)) {
            return e;
        }
        final Path parent = existingParent(path);
        return parent != null
                        && Files.isDirectory(parent)
                        && Files.isWritable(parent)
                        && parent.toFile().getTotalSpace() > 0
                        // A sharing violation looks the same. The usable space of Windows does reflect quotas.
                        && (!IS_WINDOWS || parent.toFile().getUsableSpace() < NEARLY_FULL_BYTES)
                ? noSpace(path, e)
                : e;
    }

    /** Classifies a failed rename. Replacing a file needs space only on copy-on-write file systems. */
    static IOException ofRename(Path target, IOException e) {
        return isUnspecific(e)
                        && Files.isRegularFile(target)
                        && Files.isWritable(target)
                        && target.toFile().getUsableSpace() < NEARLY_FULL_BYTES
                        && mayLackSpace(target, e)
                ? noSpace(target, e)
                : ofCreate(target, e);
    }

    /**
     * Rules out a failed disk. Permissions do not: ext4 calls its files writable after an error has made it read-only.
     */
    private static boolean mayLackSpace(Path path, IOException e) {
        if (IS_WINDOWS || NO_SPACE.matcher(reasonOf(e)).find()) {
            return true;
        }
        final Path parent = existingParent(path);
        if (parent == null || areReasonsEnglish()) {
            return false;
        }
        try {
            // This change needs no space, except on a copy-on-write file system.
            Files.setLastModifiedTime(parent, Files.getLastModifiedTime(parent));
            return true;
        } catch (final IOException probe) {
            return !reasonOf(probe).equals(reasonOf(e)) || parent.toFile().getUsableSpace() < NEARLY_FULL_BYTES;
        }
    }

    private static boolean areReasonsEnglish() {
        try {
            Files.size(Path.of("/" + "x".repeat(PATH_TOO_LONG)));
            return false;
        } catch (final IOException e) {
            return reasonOf(e).endsWith("name too long");
        }
    }

    private static String reasonOf(IOException e) {
        return String.valueOf(e instanceof FileSystemException withFile ? withFile.getReason() : e.getMessage());
    }

    private static @Nullable Path existingParent(Path path) {
        Path parent = path.toAbsolutePath().getParent();
        while (parent != null && Files.notExists(parent)) {
            parent = parent.getParent();
        }
        return parent;
    }

    /** Whether the JDK has no subclass for the errno. */
    private static boolean isUnspecific(IOException e) {
        return e.getClass() == FileSystemException.class;
    }

    private static NoSpaceException noSpace(Path path, IOException e) {
        if (reasonOf(e).contains("File too large")) {
            return new NoSpaceException(
                    "the file has reached the size that the process or the file system allows: file=" + path
                            + "; raise ulimit -f or lower segmentBytes; cause=" + e.getMessage(),
                    e,
                    true);
        }
        return new NoSpaceException("no space left: file=" + path + ", cause=" + e.getMessage(), e);
    }
}
