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
 * first file is shortened before any is deleted, and can then take back all that a change has left. Thread-safe; I/O
 * runs under the monitor, which is taken last.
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

    private final FileSystem disk;
    private final Path directory;
    private final DirectoryOwnership ownership;
    /** Whether files are missing that this store should create. */
    private volatile boolean isShort;

    /** How many bytes to keep, or -1 if this store keeps none. Written under the monitor. */
    private volatile int wanted = -1;

    private volatile int bytesMax;

    ReserveFiles(FileSystem disk, Path directory, DirectoryOwnership ownership) {
        this.disk = disk;
        this.ownership = ownership;
        this.directory = directory;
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

    private int foundBytes() {
        int files = 0;
        while (files < FILES && disk.exists(fileOf(files))) {
            files++;
        }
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
        for (int number = FILES - 1; number >= (isSegment ? FILES / 2 : 0); number--) {
            final Path file = fileOf(number);
            if (disk.exists(file)) {
                return (created != null && !disk.exists(created) && move(file, created, isSegment))
                        || disk.delete(file);
            }
        }
        return false;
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
                extend(number, FILE_BYTES);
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
