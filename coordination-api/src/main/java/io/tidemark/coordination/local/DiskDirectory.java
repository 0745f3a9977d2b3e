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
            Files.createDirectories(directory);
            Path parent = directory.getParent();
            if (parent != null) {
                forceDirectory(parent);
            }
        }
        lock = LockFile.tryLock(directory.resolve(LOCK_FILE));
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
        return new DiskOutput(new FileOutputStream(directory.resolve(name).toFile()));
    }

    @Override
    public void rename(String from, String to) throws IOException {
        Files.move(
                directory.resolve(from),
                directory.resolve(to),
                StandardCopyOption.ATOMIC_MOVE,
                StandardCopyOption.REPLACE_EXISTING);
    }

    @Override
    public void force() throws IOException {
        forceDirectory(directory);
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
            // Keep the lock file: another process may already have locked it.
            held.close();
        }
    }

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
