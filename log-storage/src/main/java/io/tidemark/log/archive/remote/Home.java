package io.tidemark.log.archive.remote;

import io.tidemark.log.archive.upload.Origin;
import io.tidemark.log.checkpoint.FileIdentity;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.internal.StoreLocation;
import io.tidemark.log.layout.LogFile;
import java.io.IOException;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.Objects;

/**
 * Where the files of an archive's owner are, as part of their {@link FileIdentity}. A host name or a path proves
 * nothing, because two StatefulSets have the same.
 *
 * <p>The strict answer differs from that of {@code LogOrigin}. A copy must not take the archive from its original, so
 * one new inode with a new ctime is enough here, on any file system.
 *
 * @param directoryInode of the log's directory; 0 if unknown
 * @param fileInode of the bounds file; 0 if unknown. A new directory often gets the inode of one that was just deleted.
 * @param changedMs 0 if unknown
 * @param bornMs of the log's directory, because a new log has no bounds file yet; 0 if unknown
 * @param path of the log's directory, without symbolic links
 * @param isClosed whether the owner has closed the log
 */
public record Home(long directoryInode, long fileInode, long changedMs, long bornMs, String path, boolean isClosed) {
    /** For a log that has not recorded its home. It counts as the original. */
    public static final Home UNKNOWN = new Home(0, 0, 0, 0, "", false);

    /** A number that no file has. */
    private static final long NO_INODE = -1;

    /** Describes a directory as it is now. */
    public static Home of(FileSystem fileSystem, Path logDirectory) {
        final FileIdentity files = FileIdentity.of(fileSystem, logDirectory);
        if (files.directoryInode() == 0) {
            return UNKNOWN;
        }
        final Path path = StoreLocation.resolved(logDirectory.toAbsolutePath());
        final long bornMs = fileSystem.bornMs(logDirectory);
        return new Home(files.directoryInode(), files.boundsInode(), files.changedMs(), bornMs, path.toString(), false);
    }

    public Home closed(boolean isNowClosed) {
        return new Home(directoryInode, fileInode, changedMs, bornMs, path, isNowClosed && directoryInode != 0);
    }

    /** Returns what a backup stores. It is the copy of a running log, whichever inodes its own copies get. */
    public Home ofBackup() {
        return new Home(NO_INODE, NO_INODE, NO_INODE, 0, path, false);
    }

    /** Decides what a directory is, given its file. */
    public static Origin originOf(FileSystem fileSystem, Path logDirectory, RemoteFile file) {
        final Home then = file.home();
        final Home now = of(fileSystem, logDirectory);
        if (then.directoryInode == 0 || now.directoryInode == 0) {
            return then.directoryInode == NO_INODE ? Origin.COPY : Origin.ORIGINAL;
        }
        final boolean areFilesNew = then.isReplacedIn(fileSystem, logDirectory);
        if (!now.path.equals(then.path) && isOriginalThere(fileSystem, logDirectory, file, areFilesNew)) {
            return Origin.CLONE;
        }
        if (!areFilesNew) {
            return Origin.ORIGINAL;
        }
        return then.isClosed ? Origin.MOVED : Origin.COPY;
    }

    /** Whether this is the home of a directory. */
    public boolean isOf(FileSystem fileSystem, Path logDirectory) {
        return path.equals(of(fileSystem, logDirectory).path) && !isReplacedIn(fileSystem, logDirectory);
    }

    private boolean isReplacedIn(FileSystem fileSystem, Path logDirectory) {
        final FileIdentity now = FileIdentity.of(fileSystem, logDirectory);
        return now.changedMs() != changedMs
                && (now.directoryInode() != directoryInode
                        || (fileInode != 0 && now.boundsInode() != fileInode)
                        || FileIdentity.hasOtherBirth(fileSystem, logDirectory, bornMs));
    }

    /** A copy that was put in the place of a renamed original counts once it has become the owner. */
    private static boolean isOriginalThere(
            FileSystem fileSystem, Path logDirectory, RemoteFile file, boolean areFilesNew) {
        try {
            final Path place = Path.of(file.home().path);
            if (!fileSystem.isDirectory(place)
                    || Objects.equals(fileSystem.fileKey(place), fileSystem.fileKey(logDirectory))) {
                return false;
            }
            final RemoteFile other = RemoteFile.read(fileSystem, place);
            if (other == null) {
                return areFilesNew && fileSystem.exists(LogFile.REMOTE.in(place));
            }
            final String logId = file.manifest().writer().logId();
            return (other.location().equals(file.location())
                            || other.manifest().writer().logId().equals(logId))
                    && (areFilesNew || !other.home().isReplacedIn(fileSystem, place));
        } catch (final IOException | InvalidPathException unreadable) {
            // It may belong to another user.
            return areFilesNew;
        }
    }
}
