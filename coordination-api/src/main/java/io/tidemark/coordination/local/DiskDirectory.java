package io.tidemark.coordination.local;

import java.io.FileOutputStream;
import java.io.IOException;
import java.nio.channels.AsynchronousFileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import org.jspecify.annotations.Nullable;

/** A folder on the machine's disk. Avoids file channels that an interrupt would close. */
final class DiskDirectory implements StoreDirectory {
    private static final String LOCK_FILE = "coordination.lock";

    private final Path folder;
    private @Nullable LockFile lock;

    /**
     * Names a folder; nothing is touched yet.
     *
     * @param folder where it is
     */
    DiskDirectory(Path folder) {
        this.folder = folder.toAbsolutePath().normalize();
    }

    @Override
    public String path() {
        return folder.toString();
    }

    @Override
    public boolean tryLock() throws IOException {
        if (!Files.isDirectory(folder)) {
            Files.createDirectories(folder);
            Path parent = folder.getParent();
            if (parent != null) {
                forceDirectory(parent);
            }
        }
        lock = LockFile.tryLock(folder.resolve(LOCK_FILE));
        return lock != null;
    }

    @Override
    public byte @Nullable [] read(String name) throws IOException {
        try {
            return Files.readAllBytes(folder.resolve(name));
        } catch (NoSuchFileException absent) {
            return null;
        }
    }

    @Override
    public Output create(String name) throws IOException {
        return new DiskOutput(new FileOutputStream(folder.resolve(name).toFile()));
    }

    @Override
    public void rename(String from, String to) throws IOException {
        Files.move(
                folder.resolve(from),
                folder.resolve(to),
                StandardCopyOption.ATOMIC_MOVE,
                StandardCopyOption.REPLACE_EXISTING);
    }

    @Override
    public void force() throws IOException {
        forceDirectory(folder);
    }

    private static void forceDirectory(Path which) throws IOException {
        try (AsynchronousFileChannel channel = AsynchronousFileChannel.open(which, StandardOpenOption.READ)) {
            channel.force(true);
        }
    }

    @Override
    public void close() throws IOException {
        LockFile held = lock;
        lock = null;
        if (held != null) {
            // The lock file stays: who removed it could remove the one that another process has just locked.
            held.close();
        }
    }

    /**
     * A file on the disk.
     *
     * @param stream positioned at its end
     */
    private record DiskOutput(FileOutputStream stream) implements Output {
        @Override
        public void write(byte[] bytes) throws IOException {
            stream.write(bytes);
        }

        @Override
        public void force() throws IOException {
            stream.getFD().sync();
        }

        @Override
        public void close() throws IOException {
            stream.close();
        }
    }
}
