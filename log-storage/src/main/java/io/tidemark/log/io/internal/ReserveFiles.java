package io.tidemark.log.io.internal;

import io.tidemark.log.io.FileHandle;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.FileSystem.OpenMode;
import io.tidemark.log.io.NoSpaceException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/**
 * Files that hold blocks and inodes for the metadata that a log must write to free a full disk. They are given up in
 * small steps, so that another program can take little of the space, and are never flushed. They take no more space
 * than deleting the log's records would free: there is one for each 4 KiB of the log, and then the first one grows.
 *
 * <p>XFS creates no file unless about 200 KiB are free, but writes to an existing one until the disk is full. So the
 * first file is shortened before any is deleted, and can then take back all that a change has left. If that is too
 * little, a change renames one of the files, and the file that it replaces is {@linkplain #recycle recycled}.
 * Thread-safe; I/O runs under the monitor, which is taken last.
 */
public final class ReserveFiles {
    private static final int FILES = 16;
    private static final int FILE_BYTES = 4096;
    /** The first file grows and shrinks by this much at a time. */
    private static final int STEP_BYTES = FILES * FILE_BYTES;

    /** The size of all files together, once the log is as large. */
    private static final int BYTES_MAX = 8 * STEP_BYTES;
    /** The first file grows only within this part of the disk. */
    private static final int DISK_PART = 16;

    /** A change that can be repeated after it has found no space. */
    @FunctionalInterface
    public interface Change {
        void run() throws IOException;
    }

    /** Durably overwrites a file, or creates it. */
    @FunctionalInterface
    public interface Content {
        void writeTo(Path file) throws IOException;
    }

    private final FileSystem disk;
    private final Path directory;
    /** The second name of a file while it is replaced. Nothing writes to it, because it may still be in use. */
    private final Path replaced;

    private final DirectoryOwnership ownership;
    /** Whether files are missing that this store should create. */
    private volatile boolean isShort;

    /** How many bytes to keep, or -1 if this store keeps none. Written under the monitor. */
    private volatile int wanted = -1;

    private volatile int bytesMax;

    /** False once the disk has had room for a file, until a change finds no space. Written under the monitor. */
    private volatile boolean mayLackInodes = true;

    /** Written under the monitor. */
    private volatile boolean hasRecycled;

    /** The number of the file that was renamed last. Guarded by the monitor. */
    private int renamed = FILES;

    ReserveFiles(FileSystem disk, Path directory, DirectoryOwnership ownership) {
        this.disk = disk;
        this.ownership = ownership;
        this.directory = directory;
        this.replaced = directory.resolve("replaced");
    }

    /**
     * Creates the files for a log of this size, and again after each use. Without this call, only those of an earlier
     * run are used.
     */
    public synchronized void keep(long logBytes, long diskBytes) {
        if (wanted < 0) {
            bytesMax = (int) Math.max(STEP_BYTES, Math.min(BYTES_MAX, diskBytes / DISK_PART));
            // A log that has shrunk keeps its files.
            wanted = foundBytes();
            isShort = wanted > 0;
        }
        growTo(logBytes);
        refill();
    }

    private int countFiles() {
        int files = 0;
        for (int number = 0; number < FILES; number++) {
            files += disk.exists(fileOf(number)) ? 1 : 0;
        }
        return files;
    }

    private int foundBytes() {
        final int files = disk.exists(directory) ? countFiles() : 0;
        try {
            return files == 0 ? 0 : sizeFor((files - 1L) * FILE_BYTES + Math.max(FILE_BYTES, disk.sizeOf(fileOf(0))));
        } catch (final IOException e) {
            return files * FILE_BYTES;
        }
    }

    private int sizeFor(long logBytes) {
        final int bytes = (int) Math.min(bytesMax, logBytes);
        return bytes - bytes % (bytes < STEP_BYTES ? FILE_BYTES : STEP_BYTES);
    }

    /** Adds files for a log that has grown, if this store keeps any. */
    public void growTo(long logBytes) {
        final int bytes = sizeFor(logBytes);
        if (wanted >= 0 && bytes > wanted) {
            synchronized (this) {
                wanted = Math.max(wanted, bytes);
                isShort = true;
                refill();
            }
        }
    }

    /**
     * Repeats a change that found no space, with more of the reserve each time.
     *
     * @param created a file that the change creates or overwrites, which may then be one of the reserve
     * @param isSegment whether that file must be empty. It leaves half of the files for other changes
     */
    synchronized void retry(Change change, @Nullable Path created, boolean isSegment, NoSpaceException failure)
            throws IOException {
        NoSpaceException last = null;
        mayLackInodes = true;
        adoptReplaced();
        while (shorten() || giveUpFile(created, isSegment)) {
            isShort = wanted > 0;
            try {
                change.run();
                return;
            } catch (final NoSpaceException e) {
                last = e;
            } catch (final IOException | RuntimeException | Error e) {
                if (created != null) {
                    // An empty segment that the log does not know would end it at the next open.
                    disk.delete(created);
                }
                throw e;
            }
        }
        if (last != null && created != null) {
            disk.delete(created);
        }
        refill();
        throw last != null ? last : failure;
    }

    private boolean shorten() throws IOException {
        ownership.requireLock();
        final long size = disk.exists(fileOf(0)) ? disk.sizeOf(fileOf(0)) : 0;
        return size > FILE_BYTES && truncate(fileOf(0), Math.max(FILE_BYTES, size - STEP_BYTES));
    }

    /** A copy-on-write file system may need space for this too. */
    private boolean truncate(Path path, long size) throws IOException {
        try (FileHandle file = disk.open(path, OpenMode.WRITE)) {
            file.truncate(size);
            if (size == 0) {
                file.force();
            }
            return true;
        } catch (final NoSpaceException e) {
            return false;
        }
    }

    /** Renaming needs no space, so it also helps a reserve that is too small for XFS. */
    private boolean giveUpFile(@Nullable Path created, boolean isSegment) throws IOException {
        final int half = wanted < 0 ? FILES / 2 : Math.max(1, Math.min(FILES, wanted / FILE_BYTES) / 2);
        final int files = countFiles();
        if (files <= (isSegment ? half : 0)) {
            return false;
        }
        final int number = nextFile();
        if (created == null || disk.exists(created)) {
            return disk.delete(fileOf(number));
        }
        if (move(fileOf(number), created, isSegment)) {
            renamed = number;
            return true;
        }
        // XFS may need more for a new name than all files have, and can still replace files with those that are left.
        return files > Math.max(2, half) && disk.delete(fileOf(number));
    }

    /** Takes them in turn, so that a program that copies a replaced file has finished before its inode is reused. */
    private int nextFile() {
        return find(renamed - 1, -1, true);
    }

    /** Replaces an existing file with one of the reserve and recycles it. Returns false if it is unchanged. */
    synchronized boolean exchange(Path file, Content content) throws IOException {
        mayLackInodes = true;
        if (!disk.exists(file) || !lacksInodes()) {
            return false;
        }
        final int number = nextFile();
        if (number == 0 || disk.linkCount(fileOf(number)) != 1) {
            return false;
        }
        renamed = number;
        return runIfSpace(() -> content.writeTo(fileOf(number)))
                && recycle(file, () -> disk.rename(fileOf(number), file));
    }

    /** Renames a file if the disk has no room for a new one, and returns whether it did. */
    synchronized boolean keepAs(Path file, Path name) {
        return mayLackInodes && lacksInodes() && disk.linkCount(file) == 1 && move(file, name, false);
    }

    /** Searches the numbers above 0 in a cycle for a file that exists or is missing. Returns 0 if there is none. */
    private int find(int from, int step, boolean exists) {
        for (int i = 0; i < FILES - 1; i++) {
            final int number = 1 + Math.floorMod(from - 1 + i * step, FILES - 1);
            if (disk.exists(fileOf(number)) == exists) {
                return number;
            }
        }
        return 0;
    }

    /**
     * Replaces or deletes a file and keeps its inode and blocks, if the disk has no room for a new file.
     *
     * @return false if the file is unchanged
     */
    boolean recycle(Path file, Change removal) throws IOException {
        if (!mayLackInodes) {
            return false;
        }
        synchronized (this) {
            if (!lacksInodes() || !disk.exists(file)) {
                return false;
            }
            hasRecycled = true;
            try {
                disk.link(file, replaced);
            } catch (final IOException e) {
                // The file system has no hard links, or the file is on another one.
                return false;
            }
            try {
                if (!runIfSpace(removal)) {
                    disk.delete(replaced);
                    return false;
                }
                // Until then, a power failure can give the inode its old name back.
                disk.syncDirectory(file.toAbsolutePath().resolveSibling(""));
            } catch (final IOException e) {
                disk.delete(replaced);
                throw e;
            }
            adoptReplaced();
            return true;
        }
    }

    private static boolean runIfSpace(Change change) throws IOException {
        try {
            change.run();
            return true;
        } catch (final NoSpaceException e) {
            return false;
        }
    }

    boolean hasRecycled() {
        return hasRecycled;
    }

    private boolean lacksInodes() {
        try {
            if (disk.exists(directory) && disk.usableBytes(directory) < BYTES_MAX) {
                adoptReplaced();
                disk.open(replaced, OpenMode.CREATE_NEW).close();
                disk.delete(replaced);
            }
        } catch (final IOException e) {
            return e instanceof NoSpaceException;
        }
        mayLackInodes = false;
        return false;
    }

    /** Also runs after a crash, when the file may not have been replaced. A copy may share its inode too. */
    private void adoptReplaced() throws IOException {
        ownership.requireLock();
        if (!disk.exists(replaced)) {
            return;
        }
        final Path free = fileOf(disk.exists(fileOf(0)) ? find(renamed, 1, false) : 0);
        if (disk.linkCount(replaced) == 1 && !disk.exists(free) && move(replaced, free, false)) {
            // A killed process may not have made the replacement durable. A journal commits it before this rename.
            disk.syncDirectory(directory);
        } else {
            disk.delete(replaced);
        }
    }

    private boolean move(Path file, Path target, boolean isEmptied) {
        try {
            if (isEmptied && !truncate(file, 0)) {
                return false;
            }
            disk.rename(file, target);
            return true;
        } catch (final IOException e) {
            // The directory needs another block, or is on another file system.
            return false;
        }
    }

    /** Creates as many of the missing files as there is space for. */
    public void refill() {
        if (isShort) {
            synchronized (this) {
                try {
                    ownership.requireLock();
                    createMissing();
                    isShort = false;
                } catch (final IOException e) {
                    // The log works without them. The next call tries again.
                }
            }
        }
    }

    private void createMissing() throws IOException {
        if (!disk.isDirectory(directory)) {
            disk.createDirectories(directory);
        }
        try {
            for (int number = 0; number < Math.min(FILES, wanted / FILE_BYTES); number++) {
                // A recycled file has its block, and keeps its content until it is reused.
                extend(number, mayLackInodes && disk.exists(fileOf(number)) ? 1 : FILE_BYTES);
            }
        } finally {
            // Last, because XFS needs this space to create the others.
            if (wanted > STEP_BYTES) {
                extend(0, wanted - STEP_BYTES + FILE_BYTES);
            }
        }
    }

    private void extend(int number, int sizeBytes) throws IOException {
        final Path path = fileOf(number);
        final long size = disk.exists(path) ? disk.sizeOf(path) : 0;
        if (size < sizeBytes) {
            try (FileHandle file = disk.open(path, OpenMode.CREATE)) {
                try {
                    write(file, number, size, sizeBytes, STEP_BYTES);
                } catch (final NoSpaceException e) {
                    // A large write can fail as a whole, and leave its space to another program.
                    write(file, number, file.size(), sizeBytes, FILE_BYTES);
                }
            }
        }
    }

    private static void write(FileHandle file, int seed, long from, long to, int pieceBytes) throws IOException {
        for (long at = from; at < to; at += pieceBytes) {
            // Not zeros, which a file system may compress.
            final byte[] piece = new byte[(int) Math.min(pieceBytes, to - at)];
            new SplittableRandom(seed + at).nextBytes(piece);
            file.write(ByteBuffer.wrap(piece), at);
        }
    }

    private Path fileOf(int number) {
        return directory.resolve(Integer.toString(number));
    }
}
