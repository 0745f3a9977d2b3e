package io.tidemark.log.checkpoint;

import io.tidemark.log.checkpoint.LowerBounds.Bound;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.layout.LogFile;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.file.Path;

/**
 * What tells the files of a log from a copy of them. A copy has other inodes and a later ctime. A rename, a change of
 * owner or mode, and a new mount each leave one of the two as it was. Each value is 0 where the platform lacks it.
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

    public static FileIdentity of(FileSystem fileSystem, Path logDirectory) {
        final Path id = LogFile.PARTITION_METADATA.in(logDirectory);
        return new FileIdentity(
                fileSystem.inode(logDirectory),
                fileSystem.inode(LogFile.BOUNDS.in(logDirectory)),
                fileSystem.inode(id),
                Math.max(0, fileSystem.statusChangedMs(id)));
    }

    /** Returns the bounds file's {@link Bound#INODES}. */
    long inodes() {
        return (idInode * FACTOR + boundsInode) & Long.MAX_VALUE;
    }

    /**
     * Whether both files are others than those that a bounds file has recorded. One new file proves nothing, because a
     * crash during a recovery leaves a new {@code partition.metadata}.
     */
    public boolean areNew(LowerBounds bounds) {
        final long stored = bounds.get(Bound.INODES);
        if (idInode == 0 || stored == inodes()) {
            return false;
        }
        // The inode that partition.metadata had if the bounds file is still the same file.
        final long impliedIdInode = ((stored - boundsInode) * FACTOR_INVERSE) & Long.MAX_VALUE;
        final boolean isIdSame = stored / FACTOR == idInode && bounds.get(Bound.CHANGED_MS) == changedMs;
        return impliedIdInode >= INODE_MAX && !isIdSame;
    }

    /** Whether a file was renamed, or its mtime, owner or mode was set, after its last write. */
    public static boolean isChangedAfterWrite(FileSystem fileSystem, Path path) throws IOException {
        final long changedMs = fileSystem.statusChangedMs(path);
        return changedMs > 0 && changedMs > fileSystem.lastModifiedMs(path) + TICK_MS;
    }
}
