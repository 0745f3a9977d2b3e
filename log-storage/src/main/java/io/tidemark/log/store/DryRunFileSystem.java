package io.tidemark.log.store;

import io.tidemark.log.io.FileHandle;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.ForwardingFileSystem;
import io.tidemark.log.io.MappedFile;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Reads the real file system and discards all changes, to preview a recovery. It needs no write access. A file that the
 * dry run renames disappears from its old name, so that later steps do not use what was set aside. Thread-safe.
 */
public final class DryRunFileSystem extends ForwardingFileSystem {
    private final FileSystem real;
    private final Set<Path> renamed = ConcurrentHashMap.newKeySet();

    public DryRunFileSystem(FileSystem real) {
        super(real);
        this.real = real;
    }

    /** A directory without a lock file is not in use. */
    @Override
    public Closeable lock(Path path) throws IOException {
        return real.exists(path) ? real.lockShared(path) : () -> {};
    }

    @Override
    public boolean exists(Path path) {
        return !renamed.contains(path) && real.exists(path);
    }

    @Override
    public List<Path> list(Path directory) throws IOException {
        final List<Path> entries = real.list(directory);
        return renamed.isEmpty()
                ? entries
                : entries.stream().filter(entry -> !renamed.contains(entry)).toList();
    }

    @Override
    public FileHandle open(Path path, OpenMode mode) throws IOException {
        final boolean isCreated = mode != OpenMode.READ && mode != OpenMode.WRITE && !real.exists(path);
        return new Unchanged(isCreated ? null : real.open(path, OpenMode.READ));
    }

    @Override
    public void createDirectories(Path directory) {
        // Discarded in a dry run.
    }

    @Override
    public void rename(Path from, Path to) {
        if (real.exists(from) && !real.isDirectory(from)) {
            renamed.add(from);
        }
    }

    @Override
    public void link(Path file, Path link) {
        // Discarded in a dry run.
    }

    @Override
    public boolean delete(Path path) {
        return real.exists(path);
    }

    @Override
    public void syncDirectory(Path directory) {
        // Discarded in a dry run.
    }

    @Override
    public void setLastModifiedMs(Path path, long timeMs) {
        // Discarded in a dry run.
    }

    /** A file that the dry run creates must not count as deleted. */
    @Override
    public Object fileKey(Path path) {
        return true;
    }

    /** Discards writes. A file that the dry run creates has no real file and stays empty. */
    private static final class Unchanged implements FileHandle {
        private final @Nullable FileHandle file;

        Unchanged(@Nullable FileHandle file) {
            this.file = file;
        }

        @Override
        public int read(ByteBuffer target, long position) throws IOException {
            return file == null ? 0 : file.read(target, position);
        }

        @Override
        public void write(ByteBuffer source, long position) {
            source.position(source.limit());
        }

        @Override
        public long size() throws IOException {
            return file == null ? 0 : file.size();
        }

        @Override
        public void truncate(long size) {
            // Discarded in a dry run.
        }

        @Override
        public void force() {
            // Discarded in a dry run.
        }

        @Override
        public MappedFile map(int size, boolean writable) throws IOException {
            if (file == null) {
                throw new IOException("cannot map a file that exists only in a dry run");
            }
            return file.map(size, false);
        }

        @Override
        public void close() throws IOException {
            if (file != null) {
                file.close();
            }
        }
    }
}
