package io.tidemark.log.checkpoint;

import io.tidemark.log.checkpoint.LowerBounds.Bound;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.layout.LogFile;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.file.Path;

/**
 * What tells the files of a log from a copy of them. A copy has another ctime, and other inodes or birth times. A
 * rename, a change of owner or mode, and a new mount each change only one of the two. A value is 0 if it is unknown.
 *
 * @param directoryInode of the log's directory
 * @param boundsInode of {@code tidemark.bounds}, which the log overwrites in place
 * @param idInode of {@code partition.metadata}, which only a recovery replaces
 * @param changedMs the ctime of that file
 */
public record FileIdentity(long directoryInode, long boundsInode, long idInode, long changedMs) {
    /** One tick of the kernel's coarse clock. */
    private static final long TICK_MS = 10;

    private static final long FACTOR = 1_000_000_007L;
    private static final long FACTOR_INVERSE =
            BigInteger.valueOf(FACTOR).modInverse(BigInteger.TWO.pow(Long.SIZE)).longValue();
    /** A file system with higher inode numbers is rare. One random number in 500,000 is below this. */
    private static final long INODE_MAX = 1L << 44;
    /** In February 1970. A lower number is no birth time; see {@link Bound#BORN_MS}. */
    private static final long BORN_MS_MIN = 1L << 32;

    public static FileIdentity of(FileSystem fileSystem, Path logDirectory) {
        final Path id = LogFile.PARTITION_METADATA.in(logDirectory);
        return new FileIdentity(
                fileSystem.inode(logDirectory),
                fileSystem.inode(LogFile.BOUNDS.in(logDirectory)),
                fileSystem.inode(id),
                Math.max(0, fileSystem.statusChangedMs(id)));
    }

    /** Returns the bounds file's {@link Bound#INODES}. */
    public long inodes() {
        return (idInode * FACTOR + boundsInode) & Long.MAX_VALUE;
    }

    /**
     * Whether the bounds file is another file than the one that wrote its content. A new {@code partition.metadata}
     * proves nothing, because a crash during a recovery leaves one. Nor does an old one, which rsync skips.
     */
    public boolean areNew(FileSystem fileSystem, Path logDirectory, LowerBounds bounds) throws IOException {
        final Path file = LogFile.BOUNDS.in(logDirectory);
        return (hasNewInodes(bounds) && fileSystem.hasStableInodes(logDirectory))
                || ((bounds.get(Bound.CHANGED_MS) != changedMs || isChangedAfterWrite(fileSystem, file))
                        && hasOtherBirth(fileSystem, file, bounds.get(Bound.BORN_MS)));
    }

    /**
     * Whether a file's birth time and a stored one are both known, and differ. A new volume gives out the inode numbers
     * of the old one, and a file often gets the number of one that was just deleted. Some versions of Btrfs
     * can lose a birth time in a power failure, so those of copy-on-write file systems do not count.
     */
    public static boolean hasOtherBirth(FileSystem fileSystem, Path path, long storedMs) {
        final long bornMs = fileSystem.bornMs(path);
        if (Math.min(bornMs, storedMs) < BORN_MS_MIN || bornMs == storedMs) {
            return false;
        }
        final Path directory = fileSystem.isDirectory(path) ? path : path.resolveSibling("");
        return fileSystem.hasStableFileKeys(directory) && !fileSystem.isCopyOnWrite(directory);
    }

    private boolean hasNewInodes(LowerBounds bounds) {
        final long stored = bounds.get(Bound.INODES);
        if (idInode == 0 || stored == inodes()) {
            return false;
        }
        // The inode that partition.metadata had if the bounds file is still the same file.
        final long impliedIdInode = ((stored - boundsInode) * FACTOR_INVERSE) & Long.MAX_VALUE;

        return impliedIdInode >= INODE_MAX;
    }

    /** Whether a file was renamed, or its mtime, owner or mode was set, after its last write. */
    public static boolean isChangedAfterWrite(FileSystem fileSystem, Path path) throws IOException {
        final long changedMs = fileSystem.statusChangedMs(path);
        return changedMs > 0 && changedMs > fileSystem.lastModifiedMs(path) + TICK_MS;
    }
}
