package io.tidemark.log.io.fake;

import io.tidemark.log.io.FileHandle;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.LockHeldException;
import io.tidemark.log.io.MappedFile;
import io.tidemark.log.io.NoSpaceException;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * An in-memory file system for simulations. Mappings share their file's bytes. When the last mapping is released, its
 * memory is overwritten, so a use after unmap reads garbage where it would crash a real JVM.
 *
 * <p>Thread-safe. Wrap it in a {@link FaultyFileSystem} to inject faults.
 */
public final class MemoryFileSystem implements FileSystem {
    private static final byte RUBBISH = (byte) 0xdb;
    private static final int BLOCK_BYTES = 4096;
    private static final int NAME_LENGTH_MAX = 255;

    private final Map<Path, Node> nodes = new HashMap<>();
    private final int mappedBytesMin;
    private long blocksMax = Long.MAX_VALUE;
    private int nodesMax = Integer.MAX_VALUE;
    private long ids;
    private int mappings;

    /**
     * Creates an empty file system. The mappings of a file share its bytes up to {@code mappedBytesMin}. A larger one
     * moves the bytes, so the value must cover each segment above 1 MiB, whose next size a log maps ahead.
     */
    public MemoryFileSystem(int mappedBytesMin) {
        this.mappedBytesMin = mappedBytesMin;
        nodes.put(Path.of("/").toAbsolutePath(), new Node(true));
        // On Windows, the root without a drive is another path.
        nodes.putIfAbsent(Path.of("/"), new Node(true));
    }

    /** A file or directory, like an inode. */
    private static final class Node {
        /** A directory's entries, sorted by name; null for a file. */
        private final @Nullable Map<Path, Node> entries;

        private byte[] bytes = new byte[0];
        private int size;
        /** The end of the bytes that take space. */
        private int written;

        private int links = 1;
        private int mappings;
        private boolean isLocked;

        Node(boolean isDirectory) {
            entries = isDirectory ? new TreeMap<>() : null;
        }

        void reserve(int wanted) {
            if (wanted > bytes.length) {
                if (mappings > 0) {
                    throw new IllegalStateException(
                            "cannot grow a file while it is mapped: size=" + size + ", wanted=" + wanted);
                }
                bytes = Arrays.copyOf(bytes, Math.max(wanted, Math.min(2 * bytes.length, 1 << 20)));
            }
        }

        void released() {
            mappings--;
            if (mappings == 0) {
                final byte[] old = bytes;
                bytes = Arrays.copyOf(old, size);
                Arrays.fill(old, RUBBISH);
            }
        }
    }

    /** Limits the size and the number of files. Only writes take space, as they do in sparse files. */
    public synchronized MemoryFileSystem limit(long bytes, int files) {
        blocksMax = bytes / BLOCK_BYTES;
        nodesMax = files;
        return this;
    }

    /** Returns the size of the blocks that count towards the limit. */
    public synchronized long usedBytes() {
        long bytes = 0;
        for (final Node node : nodes.values()) {
            bytes += blocksOf(node.written) * BLOCK_BYTES / node.links;
        }
        return bytes;
    }

    private static long blocksOf(long bytes) {
        return (bytes + BLOCK_BYTES - 1) / BLOCK_BYTES;
    }

    private void allocate(Node node, int end) throws NoSpaceException {
        final long more = blocksOf(end) - blocksOf(node.written);
        if (more > 0 && blocksMax != Long.MAX_VALUE && more > blocksMax - usedBytes() / BLOCK_BYTES) {
            throw new NoSpaceException("no free block: blocksMax=" + blocksMax);
        }
        node.written = Math.max(node.written, end);
    }

    public synchronized int mappings() {
        return mappings;
    }

    private Node file(Path path) throws IOException {
        final Node node = nodes.get(path);
        if (node == null) {
            throw new NoSuchFileException(path.toString());
        }
        if (node.entries != null) {
            throw new IOException("is a directory: path=" + path);
        }
        return node;
    }

    private Map<Path, Node> entriesOf(@Nullable Path dir) throws IOException {
        final Node node = nodes.get(dir);
        if (node == null || node.entries == null) {
            throw new NoSuchFileException(String.valueOf(dir));
        }
        return node.entries;
    }

    private Node add(Path path, Node node) throws IOException {
        if (String.valueOf(path.getFileName()).length() > NAME_LENGTH_MAX) {
            throw new FileSystemException(path.toString(), null, "File name too long");
        }
        if (nodes.size() >= nodesMax) {
            throw new NoSpaceException("no free inode: file=" + path);
        }
        entriesOf(path.getParent()).put(path, node);
        nodes.put(path, node);
        return node;
    }

    private void remove(Path path) throws IOException {
        entriesOf(path.getParent()).remove(path);
        nodes.remove(path);
    }

    @Override
    public synchronized FileHandle open(Path path, OpenMode mode) throws IOException {
        final boolean isThere = nodes.containsKey(path);
        if (isThere && mode == OpenMode.CREATE_NEW) {
            throw new FileAlreadyExistsException(path.toString());
        }
        final boolean isMade = !isThere && (mode == OpenMode.CREATE || mode == OpenMode.CREATE_NEW);
        return new Handle(isMade ? add(path, new Node(false)) : file(path), mode != OpenMode.READ);
    }

    @Override
    public synchronized boolean exists(Path path) {
        return nodes.containsKey(path);
    }

    @Override
    public synchronized boolean isDirectory(Path path) {
        final Node node = nodes.get(path);
        return node != null && node.entries != null;
    }

    @Override
    public synchronized long sizeOf(Path path) throws IOException {
        return file(path).size;
    }

    @Override
    public synchronized List<Path> list(Path directory) throws IOException {
        return List.copyOf(entriesOf(directory).keySet());
    }

    @Override
    public synchronized void createDirectories(Path directory) throws IOException {
        if (isDirectory(directory)) {
            return;
        }
        final Path parent = directory.getParent();
        if (parent == null) {
            nodes.put(directory, new Node(true));
        } else {
            createDirectories(parent);
            if (exists(directory)) {
                throw new FileAlreadyExistsException(directory.toString());
            }
            add(directory, new Node(true));
        }
    }

    @Override
    public synchronized void rename(Path from, Path to) throws IOException {
        final Node node = nodes.get(from);
        if (node == null) {
            throw new NoSuchFileException(from.toString());
        }
        final Node there = nodes.get(to);
        if (there != null && there.entries != null && !there.entries.isEmpty()) {
            throw new DirectoryNotEmptyException(to.toString());
        }
        entriesOf(to.getParent());
        remove(from);
        add(to, node);
        moveEntries(node, to);
        if (there != null && !from.equals(to)) {
            there.links--;
        }
    }

    @Override
    public synchronized void link(Path file, Path link) throws IOException {
        if (exists(link)) {
            throw new FileAlreadyExistsException(link.toString());
        }
        add(link, file(file)).links++;
    }

    @Override
    public synchronized int linkCount(Path path) {
        final Node node = nodes.get(path);
        return node == null ? 0 : node.links;
    }

    /** Updates the paths below a renamed directory. */
    private void moveEntries(Node node, Path directory) {
        final Map<Path, Node> entries = node.entries;
        if (entries != null) {
            final Map<Path, Node> before = new TreeMap<>(entries);
            entries.clear();
            before.forEach((from, child) -> {
                final Path to = directory.resolve(String.valueOf(from.getFileName()));
                nodes.remove(from);
                nodes.put(to, child);
                entries.put(to, child);
                moveEntries(child, to);
            });
        }
    }

    @Override
    public synchronized boolean delete(Path path) throws IOException {
        final Node node = nodes.get(path);
        if (node == null) {
            return false;
        }
        if (node.entries != null && !node.entries.isEmpty()) {
            throw new DirectoryNotEmptyException(path.toString());
        }
        remove(path);
        node.links--;
        return true;
    }

    @Override
    public void syncDirectory(Path directory) {
        // Nothing to flush.
    }

    @Override
    public synchronized Closeable lock(Path path) throws IOException {
        final Node node = nodes.containsKey(path) ? file(path) : add(path, new Node(false));
        if (node.isLocked) {
            throw new LockHeldException("lock is held by another user in this JVM: file=" + path);
        }
        node.isLocked = true;
        return () -> {
            synchronized (this) {
                node.isLocked = false;
            }
        };
    }

    @Override
    public String bootId() {
        return "memory";
    }

    @Override
    public String mountId(Path directory) {
        return "memory";
    }

    @Override
    public synchronized @Nullable Object fileKey(Path path) {
        return nodes.get(path);
    }

    @Override
    public long lastModifiedMs(Path path) {
        return 0;
    }

    @Override
    public long usableBytes(Path directory) {
        return 1L << 40;
    }

    @Override
    public long totalBytes(Path directory) {
        return 1L << 40;
    }

    @Override
    public synchronized UUID newId() {
        return new UUID(0, ++ids);
    }

    private final class Handle implements FileHandle {
        private final Node node;
        private final boolean isWritable;

        Handle(Node node, boolean isWritable) {
            this.node = node;
            this.isWritable = isWritable;
        }

        @Override
        public int read(ByteBuffer target, long position) {
            synchronized (MemoryFileSystem.this) {
                final int length = (int) Math.max(0, Math.min(target.remaining(), node.size - position));
                if (length > 0) {
                    target.put(node.bytes, (int) position, length);
                }
                return length;
            }
        }

        private void requireWritable() throws IOException {
            if (!isWritable) {
                throw new IOException("file is open for reading only");
            }
        }

        @Override
        public void write(ByteBuffer source, long position) throws IOException {
            requireWritable();
            synchronized (MemoryFileSystem.this) {
                final int end = Math.toIntExact(position + source.remaining());
                allocate(node, end);
                node.reserve(end);
                source.get(node.bytes, (int) position, source.remaining());
                node.size = Math.max(node.size, end);
            }
        }

        @Override
        public long size() {
            synchronized (MemoryFileSystem.this) {
                return node.size;
            }
        }

        @Override
        public void truncate(long size) throws IOException {
            requireWritable();
            synchronized (MemoryFileSystem.this) {
                if (size < node.size) {
                    Arrays.fill(node.bytes, (int) size, node.size, (byte) 0);
                    node.size = (int) size;
                    node.written = Math.min(node.written, node.size);
                }
            }
        }

        @Override
        public void force() {
            // Nothing to flush.
        }

        @Override
        public MappedFile map(int size, boolean writable) throws IOException {
            synchronized (MemoryFileSystem.this) {
                if (writable) {
                    requireWritable();
                } else if (size > node.size) {
                    throw new IOException("the file is shorter than its mapping: size=" + node.size);
                }
                if (writable && size > node.bytes.length) {
                    // Older mappings keep the bytes that they show now.
                    node.bytes = Arrays.copyOf(node.bytes, Math.max(size, mappedBytesMin));
                }
                node.reserve(Math.max(size, mappedBytesMin));
                node.size = Math.max(node.size, size);
                node.mappings++;
                mappings++;
                return new MappedFile(ByteBuffer.wrap(node.bytes, 0, size).slice(), () -> {
                    synchronized (MemoryFileSystem.this) {
                        mappings--;
                        node.released();
                    }
                });
            }
        }

        @Override
        public void close() {
            // Nothing to release.
        }
    }
}
