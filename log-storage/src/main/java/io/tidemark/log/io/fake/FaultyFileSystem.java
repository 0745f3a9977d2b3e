package io.tidemark.log.io.fake;

import io.tidemark.log.io.FileHandle;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.ForwardingFileSystem;
import io.tidemark.log.io.MappedFile;
import io.tidemark.log.io.NoSpaceException;
import io.tidemark.log.io.SystemFileSystem;
import io.tidemark.log.io.fake.PowerImage.FileNode;
import io.tidemark.log.io.internal.WholeTransfer;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.OptionalLong;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A file system that injects faults into another, by default the real one, and models what a power failure would leave.
 *
 * <p>A call can fail once ({@link #failNth}, {@link #failAt}) or until {@link #heal()} ({@link #failAll}, {@link
 * #fillDisk}). The process can crash in any mutating call ({@link #crashAt}), and reads and writes can be short ({@link
 * #transferParts}). A failed write leaves some of its bytes. After a failed fsync, pages are clean but not durable
 * until they are written again. A flush of a range covers neither other sectors nor the file's size. An injected {@link
 * Error} represents a fault in a mapping, which the JVM throws asynchronously, outside the class that caused it.
 *
 * <p>With {@link #enforceWindowsRules()}, or the system property {@code tidemark.fake.windows}, it behaves like Windows
 * on NTFS.
 *
 * <p>All choices come from the seed, and the real disk is never synced. Thread-safe.
 */
public final class FaultyFileSystem extends ForwardingFileSystem {
    /** Kinds of calls. */
    public enum Call {
        OPEN,
        READ,
        WRITE,
        FORCE,
        TRUNCATE,
        MAP,
        RENAME,
        DELETE,
        LIST,
        SYNC_DIRECTORY,
        CREATE_DIRECTORY
    }

    /** Read-only calls, which do not count as steps. */
    private static final EnumSet<Call> READ_ONLY_CALLS = EnumSet.of(Call.READ, Call.LIST);

    /** Every call fails with this after the crash. */
    public static final class CrashedException extends IOException {
        private static final long serialVersionUID = 1L;

        CrashedException() {
            super("crashed");
        }
    }

    private final FileSystem real;
    private final WindowsRules windows;
    private final PowerImage image;
    private final PendingFaults faults = new PendingFaults();
    private final CallHistory<Call> history = new CallHistory<>();
    private final List<Path> failedFiles = new ArrayList<>();
    private final OptionalLong seed;
    private final SplittableRandom random;
    private @Nullable LongSupplier clockMs;
    private volatile Predicate<Path> evicted = path -> false;
    private long usableBytes = 1L << 40;
    private boolean isFull;
    private boolean isSparing;
    private int partBytesMax = Integer.MAX_VALUE;
    private String bootId = "boot-1";
    private long calls;
    private long crashAt = Long.MAX_VALUE;

    /** Uses seed 0, but random directory ids. */
    public FaultyFileSystem() {
        this(new SystemFileSystem(), OptionalLong.empty());
    }

    public FaultyFileSystem(FileSystem real) {
        this(real, OptionalLong.empty());
    }

    /** The seed determines directory ids and how much of a failed write or fsync takes effect. */
    public FaultyFileSystem(long seed) {
        this(new SystemFileSystem(), seed);
    }

    public FaultyFileSystem(FileSystem real, long seed) {
        this(real, OptionalLong.of(seed));
    }

    private FaultyFileSystem(FileSystem real, OptionalLong seed) {
        super(real);
        this.real = real;
        this.windows = new WindowsRules(real, this);
        this.image = new PowerImage(real, windows);
        this.seed = seed;
        this.random = new SplittableRandom(seed.orElse(0));
        if (real.isWindows() || Boolean.getBoolean("tidemark.fake.windows")) {
            windows.enforce();
        }
    }

    /** Applies the {@linkplain WindowsRules rules of Windows}. Call it before any file operation. */
    public FaultyFileSystem enforceWindowsRules() {
        windows.enforce();
        return this;
    }

    @Override
    public boolean isWindows() {
        return windows.isEnforced();
    }

    @Override
    public boolean canMap(Path directory) {
        return !isWindows() && real.canMap(directory);
    }

    /** Fails the nth next call of a kind, once. */
    public synchronized void failNth(Call call, int n, IOException failure) {
        failNth(call, path -> true, n, failure);
    }

    public synchronized void failNth(Call call, Predicate<Path> files, int n, Throwable failure) {
        faults.add(EnumSet.of(call), files, failure, n, false);
    }

    /** Fails the nth next mutating call, once. */
    public synchronized void failAt(int n, Throwable failure) {
        faults.add(EnumSet.complementOf(READ_ONLY_CALLS), path -> true, failure, n, false);
    }

    public synchronized void failAll(Call call, Predicate<Path> files, Throwable failure) {
        faults.add(EnumSet.of(call), files, failure, 1, true);
    }

    /** Calls that need space throw {@link NoSpaceException} until {@link #heal()}. */
    public synchronized void fillDisk() {
        isFull = true;
    }

    /** Cancels pending failures and frees the disk. Does not undo a crash. */
    public synchronized void heal() {
        faults.clear();
        isFull = false;
    }

    public synchronized boolean isFaultPending() {
        return faults.hasSingleFault();
    }

    /** Excludes calls made after a crash. */
    public synchronized int failures() {
        return failedFiles.size();
    }

    /** Returns the paths of the failed calls in order, starting at the given index. */
    public synchronized List<Path> failedFiles(int from) {
        return from == failedFiles.size() ? List.of() : List.copyOf(failedFiles.subList(from, failedFiles.size()));
    }

    /** Drops the pages that failed fsyncs have left unwritten, as the kernel may at any time. */
    public synchronized void dropUnwrittenPages() throws IOException {
        image.dropCleanPages(failedFiles);
    }

    /** Fails every call from the nth next mutating call on. */
    public synchronized void crashAt(long n) {
        crashAt = calls + n;
    }

    public synchronized long calls(Call call) {
        return history.count(call);
    }

    /** Returns how many successful calls of the kind {@link Call#FORCE} flushed only a range. */
    public synchronized long rangeForces() {
        return history.rangeForces;
    }

    /** Excludes writes through mappings. */
    public synchronized long writtenBytes() {
        return history.writtenBytes;
    }

    /** Excludes reads through mappings. */
    public synchronized long readBytes() {
        return history.readBytes;
    }

    /** Returns the number of mutating calls so far. */
    public synchronized long calls() {
        return calls;
    }

    public synchronized boolean hasCrashed() {
        return calls >= crashAt;
    }

    /** Clears a crash. The page cache survives, and the old process's files do not count as open. */
    public synchronized void restartProcess() {
        windows.endProcess();
        crashAt = Long.MAX_VALUE;
    }

    public synchronized void reboot(String newBootId) {
        bootId = newBootId;
    }

    /** Sets the clock for modification times. */
    public synchronized void useClock(LongSupplier milliseconds) {
        clockMs = milliseconds;
    }

    /** Makes the mappings of the matching files report their pages as not in memory. Asked at each such test. */
    public void evictPages(Predicate<Path> files) {
        evicted = files;
    }

    /** Sets the free space, which writes then reduce. */
    public synchronized void usableBytes(long bytes) {
        usableBytes = bytes;
    }

    /** Limits each read or write to this many bytes; some transfer none (F17). */
    public synchronized void transferParts(int bytesMax) {
        partBytesMax = bytesMax;
    }

    /** Starts recording calls, for failure messages. */
    public synchronized void startTrace() {
        history.startTrace();
    }

    public synchronized List<String> trace() {
        return history.trace();
    }

    /** Writes the worst outcome of a power failure: every file and directory as of its last successful fsync. */
    public synchronized void writeDurableImage(Path source, Path target) throws IOException {
        image.write(source, target, null);
    }

    /**
     * Writes one outcome of a power failure: the durable state plus a seeded subset of the unflushed sectors, size
     * changes, creations, renames and deletions.
     */
    public synchronized void writePowerFailureImage(Path source, Path target, long imageSeed) throws IOException {
        image.write(source, target, new SplittableRandom(imageSeed));
    }

    /** Runs an action whose calls neither count nor fail. */
    public void withoutFaults(Runnable action) {
        synchronized (this) {
            isSparing = true;
        }
        try {
            action.run();
        } finally {
            synchronized (this) {
                isSparing = false;
            }
        }
    }

    /** Counts a call and throws any failure that is due. */
    private synchronized void enter(Call call, Path path) throws IOException {
        if (isSparing) {
            return;
        }
        if (!READ_ONLY_CALLS.contains(call)) {
            calls++;
        }
        history.add(calls, call, path);
        if (calls >= crashAt) {
            throw new CrashedException();
        }
        final Throwable failure = faults.count(call, path);
        if (failure != null) {
            failedFiles.add(path);
            throw PendingFaults.thrown(call, failure);
        }
    }

    private synchronized void requireSpace(Path path) throws IOException {
        if (isFull && !isSparing) {
            failedFiles.add(path);
            throw new NoSpaceException("no space left: file=" + path);
        }
    }

    /** Takes the space by which a file that is not sparse grows. */
    private synchronized void allocate(Path path, long bytes) throws IOException {
        if (bytes > usableBytes(path)) {
            failedFiles.add(path);
            throw new NoSpaceException("no space left: file=" + path);
        }
        usableBytes -= Math.max(0, bytes);
    }

    /** Returns how many bytes of a failed write reach the file. */
    private synchronized int part(int bytes) {
        return random.nextInt(bytes + 1);
    }

    /** Returns the part of a buffer that one system call transfers. */
    private synchronized ByteBuffer some(ByteBuffer all) {
        final int bytes = partBytesMax == Integer.MAX_VALUE ? partBytesMax : random.nextInt(partBytesMax + 1);
        return all.slice(all.position(), Math.min(all.remaining(), bytes));
    }

    /** Returns true only during the call that crashes. */
    private synchronized boolean isCrashing() {
        return calls == crashAt;
    }

    @Override
    public synchronized FileHandle open(Path given, OpenMode mode) throws IOException {
        enter(Call.OPEN, given);
        final Path path = windows.access(given);
        final boolean isMade = (mode == OpenMode.CREATE || mode == OpenMode.CREATE_NEW) && !real.exists(path);
        if (isMade) {
            requireSpace(path);
        }
        final FileNode node = isMade ? null : image.file(path);
        final FileHandle file = real.open(path, mode);
        final FileNode opened = node != null ? node : image.created(path);
        if (node == null) {
            opened.touched(nowMs());
        }
        return new Handle(path, opened, file, mode);
    }

    @Override
    protected Path translate(Path path) {
        return windows.spelling(path);
    }

    @Override
    public long sizeOf(Path path) throws IOException {
        return real.sizeOf(windows.access(path));
    }

    @Override
    public List<Path> list(Path directory) throws IOException {
        enter(Call.LIST, directory);
        return windows.list(windows.spelling(directory));
    }

    @Override
    public void createDirectories(Path given) throws IOException {
        enter(Call.CREATE_DIRECTORY, given);
        final Path directory = windows.access(given);
        final List<Path> made = new ArrayList<>();
        for (Path each = directory;
                each != null && each.getParent() != null && !real.exists(each);
                each = each.getParent()) {
            made.add(0, each);
        }
        if (!made.isEmpty()) {
            requireSpace(directory);
        }
        real.createDirectories(directory);
        synchronized (this) {
            made.forEach(image::createdDirectory);
        }
    }

    @Override
    public void rename(Path from, Path to) throws IOException {
        enter(Call.RENAME, to);
        synchronized (this) {
            final Path source = windows.access(from);
            final Path target = windows.access(to);
            windows.checkRename(source, target);
            image.beforeRename(source, target);
            real.rename(source, target);
            image.renamed(source, target);
            windows.renamed(source, target);
        }
    }

    /** Counts as a rename. In an image of a power failure, each name has a file of its own. */
    @Override
    public void link(Path file, Path link) throws IOException {
        enter(Call.RENAME, link);
        synchronized (this) {
            requireSpace(link);
            image.link(windows.access(file), windows.access(link));
        }
    }

    @Override
    public boolean delete(Path given) throws IOException {
        enter(Call.DELETE, given);
        synchronized (this) {
            final Path path = windows.access(given);
            if (!real.exists(path)) {
                return false;
            }
            windows.checkDelete(path);
            image.beforeDelete(path);
            final boolean isDeleted = real.delete(path);
            image.deleted(path);
            return isDeleted;
        }
    }

    @Override
    public void syncDirectory(Path directory) throws IOException {
        // Only the image matters, so skip the real fsync.
        enter(Call.SYNC_DIRECTORY, directory);
        windows.reject(directory, "fsync a directory");
        synchronized (this) {
            image.synced(directory);
        }
    }

    @Override
    public synchronized long lastModifiedMs(Path path) throws IOException {
        final FileNode node = clockMs == null ? null : image.file(path);
        return node != null ? node.modifiedMs() : real.lastModifiedMs(path);
    }

    @Override
    public synchronized void setLastModifiedMs(Path path, long timeMs) throws IOException {
        final FileNode node = clockMs == null && !isWindows() ? null : image.file(path);
        if (node != null) {
            node.attributesChanged();
        }
        if (node != null && clockMs != null) {
            node.touched(timeMs);
        } else {
            real.setLastModifiedMs(path, timeMs);
        }
    }

    @Override
    public synchronized long usableBytes(Path directory) {
        return isFull ? 0 : usableBytes;
    }

    @Override
    public long totalBytes(Path directory) {
        return 1L << 40;
    }

    /** Unknown, so that an image written by this class does not count as a restored copy. */
    @Override
    public long statusChangedMs(Path path) {
        return 0;
    }

    /** Unknown, for the same reason. */
    @Override
    public long inode(Path path) {
        return 0;
    }

    /** The calls of a seed must not depend on the machine's disk. */
    @Override
    public boolean isCopyOnWrite(Path directory) {
        return false;
    }

    /** Nor on the files that the process has open. */
    @Override
    public int spareMappedFiles() {
        return Integer.MIN_VALUE;
    }

    private long nowMs() {
        return clockMs == null ? 0 : clockMs.getAsLong();
    }

    @Override
    public synchronized Closeable lock(Path given) throws IOException {
        enter(Call.OPEN, given);
        final Path path = windows.access(given);
        final boolean isMade = !real.exists(path);
        final Closeable lock = real.lock(path);
        if (isMade) {
            image.created(path);
        }
        return windows.opened(path, lock);
    }

    @Override
    public synchronized String bootId() {
        return isWindows() ? "" : bootId;
    }

    @Override
    public String mountId(Path directory) {
        return isWindows() ? "" : "mount-1";
    }

    @Override
    public synchronized UUID newId() {
        return seed.isPresent() ? new UUID(random.nextLong(), random.nextLong()) : real.newId();
    }

    private final class Handle implements FileHandle {
        private final Path path;
        private final FileNode node;
        private final FileHandle file;
        private final OpenMode mode;
        private final WindowsRules.Opened opened;

        Handle(Path path, FileNode node, FileHandle file, OpenMode mode) {
            this.mode = mode;
            this.opened = windows.opened(path, file);
            this.path = path;
            this.node = node;
            this.file = file;
        }

        @Override
        public int read(ByteBuffer target, long position) throws IOException {
            enter(Call.READ, path);
            final int n = WholeTransfer.run(this::readSome, target, position);
            synchronized (FaultyFileSystem.this) {
                history.readBytes += n;
            }
            return n;
        }

        private int readSome(ByteBuffer target, long position) throws IOException {
            final ByteBuffer some = some(target);
            final int n = file.read(some, position);
            target.position(target.position() + n);
            return n == 0 && some.hasRemaining() ? -1 : n;
        }

        private int writeSome(ByteBuffer source, long position) throws IOException {
            final ByteBuffer some = some(source);
            final int n = some.remaining();
            file.write(some, position);
            source.position(source.position() + n);
            return n;
        }

        @Override
        public void write(ByteBuffer source, long position) throws IOException {
            try {
                enter(Call.WRITE, path);
                requireSpace(path);
            } catch (final CrashedException e) {
                if (isCrashing()) {
                    writePart(source, position);
                }
                throw e;
            } catch (final IOException e) {
                // A failed write may be partial.
                writePart(source, position);
                throw e;
            }
            final int bytes = source.remaining();
            synchronized (FaultyFileSystem.this) {
                history.writtenBytes += bytes;
                usableBytes = Math.max(0, usableBytes - bytes);
            }
            WholeTransfer.run(this::writeSome, source, position);
            wrote(position, bytes);
        }

        private void writePart(ByteBuffer source, long position) throws IOException {
            final int bytes = part(source.remaining());
            file.write(source.slice(source.position(), bytes), position);
            wrote(position, bytes);
        }

        private void wrote(long position, int bytes) throws IOException {
            synchronized (FaultyFileSystem.this) {
                node.wrote(FileContent.pages(file, position, bytes), position, bytes);
                node.resized(file.size());
                node.touched(nowMs());
            }
        }

        @Override
        public long size() throws IOException {
            return file.size();
        }

        @Override
        public void truncate(long size) throws IOException {
            enter(Call.TRUNCATE, path);
            synchronized (FaultyFileSystem.this) {
                if (size < file.size()) {
                    opened.checkShrink();
                }
                node.beforeTruncate(FileContent.all(file, path), size);
                file.truncate(size);
                node.resized(file.size());
                node.touched(nowMs());
            }
        }

        @Override
        public void force() throws IOException {
            enterForce();
            synchronized (FaultyFileSystem.this) {
                final byte[] content = FileContent.all(file, path);
                node.forced(opened.isMappedForWriting() ? node.withoutMappedWrites(content) : content);
            }
        }

        @Override
        public void forceRange(MappedFile mapping, int length) throws IOException {
            if (mapping.isUnmapped() || length > mapping.contents().capacity()) {
                throw new IllegalArgumentException("range is not mapped: file=" + path + ", length=" + length);
            }
            if (isWindows()) {
                force();
                return;
            }
            enterForce();
            synchronized (FaultyFileSystem.this) {
                history.rangeForces++;
                node.forcedRange(FileContent.all(file, path), length);
            }
        }

        private void enterForce() throws IOException {
            if (mode == OpenMode.READ) {
                windows.reject(path, "fsync a file through a read-only handle");
            }
            try {
                enter(Call.FORCE, path);
            } catch (final CrashedException e) {
                throw e;
            } catch (final IOException e) {
                synchronized (FaultyFileSystem.this) {
                    node.forceFailed(FileContent.all(file, path), random);
                }
                throw e;
            }
        }

        @Override
        public MappedFile map(int size, boolean writable) throws IOException {
            enter(Call.MAP, path);
            synchronized (FaultyFileSystem.this) {
                if (isWindows() && writable) {
                    allocate(path, size - file.size());
                }
                final MappedFile mapping = opened.mapped(file.map(size, writable), writable);
                node.resized(file.size());
                return mapping.evictedWhen(() -> evicted.test(path));
            }
        }

        @Override
        public void close() throws IOException {
            opened.close();
        }
    }
}
