package io.tidemark.coordination.local;

import io.tidemark.coordination.spi.DurableFiles;
import io.tidemark.coordination.spi.LockFile;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.AsynchronousFileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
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
                DurableFiles.forceDirectory(parent);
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
        Path file = directory.resolve(name);
        OutputStream stream = Files.newOutputStream(file);
        try {
            return new DiskOutput(stream, AsynchronousFileChannel.open(file, StandardOpenOption.WRITE));
        } catch (IOException | RuntimeException | Error failed) {
            stream.close();
            throw failed;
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
