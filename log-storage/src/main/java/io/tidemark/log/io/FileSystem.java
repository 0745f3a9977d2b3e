package io.tidemark.log.io;

import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The file operations that a log needs. Implementations must be thread-safe, and must throw {@link NoSpaceException} if
 * and only if space or quota is exhausted.
 */
public interface FileSystem {
    /** How a file is opened. */
    enum OpenMode {
        /** An existing file, to be read only. */
        READ,
        /** An existing file, to be read and written. */
        WRITE,
        /** A file to be read and written that is created when it is missing. */
        CREATE,
        /** A file to be read and written that must not exist yet. */
        CREATE_NEW
    }

    /**
     * Opens a file.
     *
     * @param path the path of the file
     * @param mode see {@link OpenMode}
     * @return the open file; the caller closes it
     * @throws IOException if it cannot be opened
     */
    FileHandle open(Path path, OpenMode mode) throws IOException;

    /** Returns whether a file or directory exists. */
    boolean exists(Path path);

    /** Returns whether the path is an existing directory. */
    boolean isDirectory(Path path);

    /**
     * Returns whether a path is a symbolic link. The default asks the operating system.
     *
     * @param path the path to check
     * @return true for a link, whether or not its target exists
     */
    default boolean isSymbolicLink(Path path) {
        return Files.isSymbolicLink(path);
    }

    /**
     * Returns the size of a file.
     *
     * @param path the path of the file
     * @return bytes
     * @throws IOException if it cannot be determined
     */
    long sizeOf(Path path) throws IOException;

    /**
     * Returns the entries of a directory.
     *
     * @param directory the directory to list
     * @return full paths, sorted by name
     * @throws IOException if it cannot be read
     */
    List<Path> list(Path directory) throws IOException;

    /** Creates a directory and its parents, unless it exists. */
    void createDirectories(Path directory) throws IOException;

    /**
     * Atomically renames a file or directory, replacing any file at the target.
     *
     * @param from the old path
     * @param to the new path
     * @throws IOException if it cannot be renamed
     */
    void rename(Path from, Path to) throws IOException;

    /**
     * Creates a hard link. Logs use one only on a full disk, to reuse the inode of a file that they replace.
     *
     * @param file an existing file
     * @param link its second name, which must be unused
     * @throws IOException if it cannot be created
     */
    void link(Path file, Path link) throws IOException;

    /**
     * Returns how many names a file has.
     *
     * @param path the path of the file
     * @return 0 if unknown
     */
    int linkCount(Path path);

    /**
     * Deletes a file or empty directory, and returns whether it existed.
     *
     * @throws IOException if it exists and cannot be deleted
     */
    boolean delete(Path path) throws IOException;

    /**
     * Makes earlier creations, renamings and deletions in a directory durable.
     *
     * @param directory the directory whose entries changed
     * @throws IOException if they may not be durable
     */
    void syncDirectory(Path directory) throws IOException;

    /**
     * Locks a file against other processes and other users in this JVM, creating it if necessary.
     *
     * @return a handle that releases the lock when closed
     * @throws LockHeldException if the lock is already held
     * @throws IOException if the file cannot be opened or locked
     */
    Closeable lock(Path path) throws IOException;

    /**
     * Locks an existing file against {@link #lock}, without needing write access. The default calls that method.
     *
     * @return a handle that releases the lock when closed
     * @throws LockHeldException if the file is locked for writing, or by another user in this JVM
     * @throws IOException if the file cannot be opened or locked
     */
    default Closeable lockShared(Path path) throws IOException {
        return lock(path);
    }

    /**
     * Identifies the current boot. The page cache does not survive a change of this value.
     *
     * @return a text that changes with every boot, empty when it is not known
     */
    String bootId();

    /**
     * Identifies the mount that contains a directory.
     *
     * @param directory the directory that exists
     * @return a text that never repeats after an unmount within one boot; empty if that cannot be guaranteed
     */
    String mountId(Path directory);

    /**
     * Returns when the content of a file last changed.
     *
     * @param path the path of the file
     * @return milliseconds since the epoch, by the clock of the machine at that time
     * @throws IOException if it cannot be determined
     */
    long lastModifiedMs(Path path) throws IOException;

    /**
     * Returns a file's status change time (ctime), which a copy of the file cannot preserve.
     *
     * @param path the path of the file or directory
     * @return milliseconds since the epoch; 0 if unknown, which is the default
     */
    default long statusChangedMs(Path path) {
        return 0;
    }

    /**
     * Returns a file's birth time, which tells it from a copy that has the same inode number. Without {@linkplain
     * #hasStableFileKeys stable keys}, the time may also change by itself, as at an overlay's copy-up. Writes nothing.
     *
     * @param path the path of the file or directory
     * @return milliseconds since the epoch; 0 if unknown, which is the default
     */
    default long bornMs(Path path) {
        return 0;
    }

    /**
     * Returns a file's inode number, which survives a rename, a change of owner and a restart, but not a copy. On a
     * file system without {@linkplain #hasStableInodes stable inodes}, the number may also change by itself.
     *
     * @param path the path of the file or directory
     * @return 0 if unknown, which is the default
     */
    default long inode(Path path) {
        return 0;
    }

    /**
     * Tests whether the {@linkplain #inode inode number} of a regular file also survives a new mount.
     *
     * @param directory an existing directory
     * @return whether the file system has {@linkplain #hasStableFileKeys stable keys}, by default
     */
    default boolean hasStableInodes(Path directory) {
        return hasStableFileKeys(directory);
    }

    /**
     * Identifies the file or directory that a path leads to, so that a store notices when it is replaced.
     *
     * @param path the path of the file or directory
     * @return a value that is equal for the same file, at least while it is open; null if there is none
     * @throws IOException if it cannot be determined
     */
    @Nullable
    Object fileKey(Path path) throws IOException;

    /**
     * Tests whether a {@linkplain #fileKey key} also stays the same while the file is not open.
     *
     * @param directory an existing directory
     * @return true by default
     */
    default boolean hasStableFileKeys(Path directory) {
        return true;
    }

    /**
     * Sets a file's modification time, so that a compacted segment keeps its age across restarts. The default does
     * nothing.
     *
     * @throws IOException if it cannot be set
     */
    default void setLastModifiedMs(Path path, long timeMs) throws IOException {}

    /**
     * Returns how much more can be written to the disk that holds a directory.
     *
     * @param directory the directory that exists
     * @return bytes
     * @throws IOException if it cannot be determined
     */
    long usableBytes(Path directory) throws IOException;

    /**
     * Returns the size of the disk that holds a directory.
     *
     * @param directory the directory that exists
     * @return bytes
     * @throws IOException if it cannot be determined
     */
    long totalBytes(Path directory) throws IOException;

    /**
     * Returns a fresh id for a directory.
     *
     * @return an id that was never returned before
     */
    UUID newId();

    /**
     * Tests whether overwriting a block needs free space, in which case logs do not write through mappings.
     *
     * @param directory an existing directory
     * @return false by default
     */
    default boolean isCopyOnWrite(Path directory) {
        return false;
    }

    /**
     * Tests whether logs may map their segments. That needs sparse files, and mapped files that can be truncated and
     * deleted. Otherwise logs write with system calls, and readers get copies.
     *
     * @param directory an existing directory
     * @return true by default, except on Windows
     */
    default boolean canMap(Path directory) {
        return !isWindows();
    }

    /**
     * Tests whether {@link FileHandle#force()} also flushes what was stored into a mapping. Otherwise logs write with
     * system calls, and use mappings only to read.
     *
     * @return true by default
     */
    default boolean flushesMappings() {
        return true;
    }

    /**
     * Returns whether Windows's rules for open files and directories apply. A store then uses this file system through
     * {@link WindowsFileSystem}.
     *
     * @return false by default
     */
    default boolean isWindows() {
        return false;
    }

    /**
     * Returns how many more files the process can keep open and mapped while leaving enough for its other work.
     *
     * @return a negative number if that many should be closed; {@link Integer#MIN_VALUE}, the default, if unknown
     */
    default int spareMappedFiles() {
        return Integer.MIN_VALUE;
    }
}
