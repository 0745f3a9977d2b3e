package io.tidemark.log.io;

import io.tidemark.log.io.FileSystem.OpenMode;
import io.tidemark.log.memory.BulkInputStream;
import java.io.ByteArrayInputStream;
import java.io.Closeable;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.TreeSet;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * An {@link ObjectStore} in a directory, usually on another disk or a network file system. A conditional write holds a
 * file lock, so the file system must support locks. Only creating an object conditionally creates the directory itself,
 * so that other writes fail while its disk is not mounted. Thread-safe.
 */
public final class DirectoryObjectStore implements ObjectStore {
    private static final int COPY_BYTES = 256 << 10;
    private static final long LOCK_PAUSE_NS = 2_000_000;
    private static final int LOCK_PAUSES_MAX = 15_000;
    private static final Pattern KEY = Pattern.compile("([a-z0-9][a-z0-9.-]*/)*[a-z0-9][a-z0-9.-]*");

    private final FileSystem files = WindowsFileSystem.adapt(new SystemFileSystem());
    private final Path root;

    /** Creates an instance, without accessing the directory. */
    public DirectoryObjectStore(Path directory) {
        root = directory.toAbsolutePath().normalize();
    }

    @Override
    public String location() {
        return root.toString();
    }

    private Path pathOf(String key) {
        if (!KEY.matcher(key).matches()) {
            throw new IllegalArgumentException("invalid object key: key=" + key);
        }
        return root.resolve(key);
    }

    @Override
    public void put(String key, long length, Content content) throws IOException {
        final Path path = pathOf(key);
        if (!files.isDirectory(root)) {
            throw new NoSuchFileException(root.toString(), null, "the directory is missing; check that it is mounted");
        }
        write(path, length, content, "." + files.newId() + ".tmp");
    }

    /** A crash can leave the temporary file, which is listed and deleted like an object. */
    private void write(Path path, long length, Content content, String suffix) throws IOException {
        final Path directory = path.resolveSibling("");
        createDurably(directory);
        final Path temporary = path.resolveSibling(path.getFileName() + suffix);
        try {
            try (InputStream in = content.open();
                    FileHandle file = files.open(temporary, OpenMode.CREATE)) {
                file.truncate(0);
                final byte[] chunk = new byte[(int) Math.min(COPY_BYTES, length)];
                for (long at = 0; at < length; at += chunk.length) {
                    final int count = (int) Math.min(chunk.length, length - at);
                    if (in.readNBytes(chunk, 0, count) < count) {
                        throw new EOFException("the content ends early: file=" + path + ", length=" + length);
                    }
                    file.write(ByteBuffer.wrap(chunk, 0, count), at);
                }
                file.force();
            }
            files.rename(temporary, path);
        } catch (final IOException | RuntimeException e) {
            files.delete(temporary);
            throw e;
        }
        files.syncDirectory(directory);
    }

    private void createDurably(Path directory) throws IOException {
        final Path parent = directory.getParent();
        if (parent != null && !files.isDirectory(directory)) {
            createDurably(parent);
            files.createDirectories(directory);
            files.syncDirectory(parent);
        }
    }

    @Override
    @SuppressWarnings("try") // Only the closing matters.
    public @Nullable String replace(String key, @Nullable String version, byte[] bytes) throws IOException {
        final Path path = pathOf(key);
        if (version == null) {
            createDurably(root);
        } else if (!files.exists(path)) {
            return null;
        }
        try (Closeable unused = lock()) {
            final Versioned found = get(key, Integer.MAX_VALUE);
            if (!Objects.equals(version, found == null ? null : found.version())) {
                return null;
            }
            write(path, bytes.length, () -> new ByteArrayInputStream(bytes), ".tmp");
            return versionOf(bytes);
        }
    }

    private Closeable lock() throws IOException {
        for (int pauses = 0; ; pauses++) {
            try {
                return files.lock(root.resolve(".lock"));
            } catch (final LockHeldException e) {
                if (pauses == LOCK_PAUSES_MAX || Thread.currentThread().isInterrupted()) {
                    throw e;
                }
                LockSupport.parkNanos(LOCK_PAUSE_NS);
            }
        }
    }

    private static String versionOf(byte[] bytes) {
        try {
            return HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(bytes));
        } catch (final NoSuchAlgorithmException e) {
            throw new IllegalStateException("every JDK has SHA-256", e);
        }
    }

    private @Nullable FileHandle openIfExists(String key) throws IOException {
        try {
            return files.open(pathOf(key), OpenMode.READ);
        } catch (final NoSuchFileException e) {
            return null;
        }
    }

    @Override
    public @Nullable Versioned get(String key, int bytesMax) throws IOException {
        try (FileHandle file = openIfExists(key)) {
            if (file == null) {
                return null;
            }
            final long size = file.size();
            if (size > bytesMax) {
                throw new IOException("object is too large: file=" + pathOf(key) + ", sizeBytes=" + size);
            }
            final byte[] bytes = new byte[(int) size];
            file.read(ByteBuffer.wrap(bytes), 0);
            return new Versioned(bytes, versionOf(bytes));
        }
    }

    @Override
    public @Nullable InputStream read(String key, long position, long length) throws IOException {
        final FileHandle file = openIfExists(key);
        return file == null ? null : new Range(file, position, position + length);
    }

    @Override
    public List<String> list(String prefix, String afterKey, int keysMax) throws IOException {
        // The directory may have more names than fit the heap.
        final TreeSet<String> first = new TreeSet<>();
        try (DirectoryStream<Path> names = Files.newDirectoryStream(root.resolve(prefix))) {
            for (final Path name : names) {
                final String key = prefix + name.getFileName();
                if (key.compareTo(afterKey) > 0
                        && (first.size() < keysMax || key.compareTo(first.last()) < 0)
                        && KEY.matcher(key).matches()
                        && first.add(key)
                        && first.size() > keysMax) {
                    first.pollLast();
                }
            }
        } catch (final NoSuchFileException e) {
            return List.of();
        } catch (final DirectoryIteratorException e) {
            throw new IOException("directory cannot be listed: directory=" + root.resolve(prefix), e);
        }
        return List.copyOf(first);
    }

    @Override
    public List<Listed> listDetails(String prefix, String afterKey, int keysMax) throws IOException {
        final List<Listed> objects = new ArrayList<>();
        for (final String key : list(prefix, afterKey, keysMax)) {
            try {
                objects.add(new Listed(key, Files.size(pathOf(key)), false));
            } catch (final NoSuchFileException deletedMeanwhile) {
                // It stays in the page, because an empty page would end the listing.
                objects.add(new Listed(key, -1, false));
            }
        }
        return objects;
    }

    @Override
    public void delete(String key) throws IOException {
        files.delete(pathOf(key));
    }

    private static final class Range extends BulkInputStream {
        private final FileHandle file;
        private final long end;
        private long position;

        Range(FileHandle file, long position, long end) {
            this.file = file;
            this.position = position;
            this.end = end;
        }

        @Override
        public int read(byte[] into, int from, int length) throws IOException {
            final int count = file.read(ByteBuffer.wrap(into, from, (int) Math.min(length, end - position)), position);
            position += count;
            return count == 0 && length > 0 ? -1 : count;
        }

        @Override
        public void close() throws IOException {
            file.close();
        }
    }
}
