package io.tidemark.coordination.local;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import io.tidemark.coordination.internal.support.BackgroundFailures;
import io.tidemark.coordination.internal.support.DurableFiles;
import io.tidemark.coordination.internal.support.LockFile;
import io.tidemark.coordination.internal.support.PrivateFiles;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.AsynchronousFileChannel;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermissions;
import org.jspecify.annotations.Nullable;

/** A directory on the real file system. Avoids file channels that an interrupt would close. */
final class DiskDirectory implements StoreDirectory {
    private static final String LOCK_FILE = "coordination.lock";

    private final Path directory;
    private @Nullable LockFile lock;

    DiskDirectory(Path directory) {
        this.directory = directory.toAbsolutePath().normalize();
    }

    @Override
    public String path() {
        return directory.toString();
    }

    @Override
    public boolean tryLock() throws IOException {
        if (!Files.isDirectory(directory)) {
            PrivateFiles.createDirectories(directory);
            keepAccess(directory);
            Path parent = directory.getParent();
            if (parent != null) {
                DurableFiles.forceDirectory(parent);
            }
        }
        Path file = directory.resolve(LOCK_FILE);
        try {
            // Before the lock is taken, because setting the mode closes a descriptor, which would release it.
            keepAccess(PrivateFiles.createFile(file));
        } catch (FileAlreadyExistsException usual) {
            // It keeps its owner.
        }
        lock = LockFile.tryLock(file);
        return lock != null;
    }

    @Override
    public byte @Nullable [] read(String name) throws IOException {
        try {
            return Files.readAllBytes(directory.resolve(name));
        } catch (NoSuchFileException absent) {
            return null;
        }
    }

    @Override
    public Output create(String name) throws IOException {
        Path file = directory.resolve(name);
        // What a killed process has left may be another user's, or a link.
        Files.deleteIfExists(file);
        OutputStream stream =
                Files.newOutputStream(PrivateFiles.createFile(file), StandardOpenOption.WRITE, NOFOLLOW_LINKS);
        try {
            keepAccess(file);
            return new DiskOutput(stream, AsynchronousFileChannel.open(file, StandardOpenOption.WRITE));
        } catch (IOException | RuntimeException | Error failed) {
            stream.close();
            throw failed;
        }
    }

    /**
     * Gives what root has created the owner, group and mode of the journal, or else of the broker's data directory
     * around it. Every open replaces the journal, so even an export would otherwise take it from the broker's user.
     */
    private void keepAccess(Path created) {
        Path journal = directory.resolve(Journal.FILE);
        Path model = Files.exists(journal) || !directory.endsWith("coordination")
                ? journal
                : directory.resolveSibling("meta.properties");
        PosixFileAttributeView view = Files.getFileAttributeView(created, PosixFileAttributeView.class, NOFOLLOW_LINKS);
        if (view == null
                || !"root".equals(System.getProperty("user.name"))
                || !Files.isRegularFile(model, NOFOLLOW_LINKS)) {
            return;
        }
        try {
            PosixFileAttributes old = Files.readAttributes(model, PosixFileAttributes.class, NOFOLLOW_LINKS);
            if (!old.owner().equals(view.getOwner())) {
                String mode = PosixFilePermissions.toString(old.permissions());
                String directoryMode = mode.substring(0, 6).replaceAll("r(.)-", "r$1x") + "---";
                view.setPermissions(PosixFilePermissions.fromString(
                        Files.isDirectory(created, NOFOLLOW_LINKS) ? directoryMode : mode));
                view.setGroup(old.group());
                view.setOwner(old.owner());
            }
        } catch (IOException refused) {
            BackgroundFailures.report(
                    "Giving a new file to the broker's user (file=" + created + "; use 'chown -R' instead)", refused);
        }
    }

    /** Returns the end of an error about a file that this process may not use or create. */
    static String describeDenial(Path file) {
        Path denied = Files.exists(file) ? file : file.resolveSibling("");
        String advice = "; run as the broker's user, and give that user its files with 'chown -R'";
        try {
            return "; permission denied: file=" + denied + ", owner=" + Files.getOwner(denied) + advice;
        } catch (IOException unknown) {
            return advice;
        }
    }

    @Override
    public void rename(String from, String to) throws IOException {
        DurableFiles.rename(directory.resolve(from), directory.resolve(to));
    }

    @Override
    public void force() throws IOException {
        DurableFiles.forceDirectory(directory);
    }

    @Override
    public void close() throws IOException {
        LockFile held = lock;
        lock = null;
        if (held != null) {
            // Keep the lock file: another process may already have locked it.
            held.close();
        }
    }

    /**
     * Unlike a FileOutputStream, this stream lets Windows rename the open file. The channel is for the fsync, because
     * only a channel issues F_FULLFSYNC on macOS. An interrupt closes neither.
     */
    private record DiskOutput(OutputStream stream, AsynchronousFileChannel channel) implements Output {
        @Override
        public void write(byte[] bytes) throws IOException {
            stream.write(bytes);
        }

        @Override
        public void force() throws IOException {
            channel.force(true);
        }

        @Override
        public void close() throws IOException {
            try (channel) {
                stream.close();
            }
        }
    }
}
