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
 * Spare files that let a log write its metadata on a full disk. To free space, a log must first write small files, such
 * as a reader's position or the new log start. Without a reserve, a disk that another program has filled could never be
 * freed. {@link StoreFileSystem} calls this class, which has two jobs.
 *
 * <p><b>Reserving blocks.</b> The reserve has up to 16 files of 4 KiB, named 0 to 15. It takes no more space than
 * deleting the log's records would free: there is one file for each 4 KiB of the log, and then file 0 grows until all
 * have 512 KiB together. When a change finds no space, {@code retry} gives up the reserve in small steps, so that
 * another program can take little of it. {@link #refill} takes the space back. The content of the files does not
 * matter, so they are created without an fsync.
 *
 * <p>XFS creates no file unless about 200 KiB are free, but writes to an existing one until the disk is full. So file 0
 * is shortened before any file is deleted, and can then take back all that a change has left. If that is too little,
 * one of the files is renamed to the name that the change needs.
 *
 * <p><b>Reusing inodes through hard links.</b> Renaming a reserve file over a metadata file frees the old inode, and a
 * full disk may not let the reserve create another. Each commit of a position would use up one file, and after at most
 * 16 commits the log could write nothing more. So the old file joins the reserve instead. For example, {@code exchange}
 * and {@code recycle} replace the positions file in these steps:
 *
 * <ol>
 * <li>Write the new content to reserve file 15, and fsync it.
 * <li>Hard-link the old positions file as {@code replaced}, so that its inode survives the next step.
 * <li>Rename file 15 over the positions file, and fsync that directory.
 * <li>Rename {@code replaced} to the free number 15.
 * </ol>
 *
 * <p>After a crash at any step, the positions file has its whole old or new content, and {@code adoptReplaced} deals
 * with a remaining {@code replaced}.
 *
 * <p>Thread-safe. I/O runs under the monitor, which is taken after any other lock. The volatile fields let the frequent
 * calls return without the monitor when there is nothing to do.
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

    /** The file system below the store's. It neither uses the reserve nor checks {@code ownership}. */
    private final FileSystem disk;

    private final Path directory;
    /** The second name of a file while it is replaced. Nothing writes to it, because it may still be in use. */
    private final Path replaced;

    /** Checked before a change, because the paths may lead to the files of another process once the lock is lost. */
    private final DirectoryOwnership ownership;
    /** Whether files are missing that this store should create. */
    private volatile boolean isShort;

    /** How many bytes to keep, or -1 if this store keeps none. Written under the monitor. */
    private volatile int wanted = -1;

    private volatile int bytesMax;

    /**
     * False once the disk has had room for a file, until a change finds no space. It spares each replacement on a
     * healthy disk the test in {@link #lacksInodes}. It starts as true, because a store may open on a full disk.
     * Written under the monitor.
     */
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
            // A log that has shrunk keeps the reserve of its earlier run, and refills it to that size.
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
     * Repeats a change that found no space, with more of the reserve each time. Throws if the change still finds no
     * space when it has had all that it may use.
     *
     * @param created a file that the change creates or overwrites, which may then be one of the reserve
     * @param isSegment whether that file is a new segment, which must be empty. A segment keeps its inode, so it may
     *     not take the last half of the files, which the metadata of a deletion still needs
     */
    synchronized void retry(Change change, @Nullable Path created, boolean isSegment, NoSpaceException failure)
            throws IOException {
        NoSpaceException last = null;
        mayLackInodes = true;
        // A file that a crash has left under this name is otherwise not available to the loop.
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
                    // A reserve file may already have this name. The log does not know of such an empty segment and
                    // continues in the previous one. If the file is named for offset 100 and the log grows to 120, the
                    // next open would take the file for the end of the log, and reject the log as corrupt.
                    disk.delete(created);
                }
                throw e;
            }
        }
        // As above, no file may stay under that name. Deleting it first also lets the refill take its space back.
        if (last != null && created != null) {
            disk.delete(created);
        }
        refill();
        throw last != null ? last : failure;
    }

    /** Frees up to 64 KiB of file 0, but keeps its first block. Returns false if it freed nothing. */
    private boolean shorten() throws IOException {
        ownership.requireLock();
        final long size = disk.exists(fileOf(0)) ? disk.sizeOf(fileOf(0)) : 0;
        return size > FILE_BYTES && truncate(fileOf(0), Math.max(FILE_BYTES, size - STEP_BYTES));
    }

    /** Returns false if there is no space, which a copy-on-write file system may need even to shorten a file. */
    private boolean truncate(Path path, long size) throws IOException {
        try (FileHandle file = disk.open(path, OpenMode.WRITE)) {
            file.truncate(size);
            if (size == 0) {
                // The file is about to become a segment. A power failure must not keep the new name and bring back the
                // old content, which recovery would then read as batches.
                file.force();
            }
            return true;
        } catch (final NoSpaceException e) {
            return false;
        }
    }

    /**
     * Gives up one file, and returns false if none may be used. If the change has to create a file, a reserve file is
     * renamed to it. That needs no new inode, so it works even if the whole reserve is less than the 200 KiB that XFS
     * wants for a new file. Otherwise the change lacks only blocks, and a reserve file is deleted.
     */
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
        // The rename has failed, as when the directory needs another block, and deleting a file may free one. But XFS
        // may need more for a new name than all files have. So half of them stay, and at least two, because exchange
        // can still replace existing files with those, and never uses file 0.
        return files > Math.max(2, half) && disk.delete(fileOf(number));
    }

    /**
     * Returns the next file to use, counting down from 15 to 1 in a cycle, or 0 if none of those exists. A recycled
     * file thus comes last. A program that was copying it under its old name has time to finish before it is
     * overwritten.
     */
    private int nextFile() {
        return find(renamed - 1, -1, true);
    }

    /**
     * Replaces an existing file with one of the reserve, and recycles the old one. It needs no temporary name beside
     * the file, for which XFS may be unable to grow the directory. Returns false if the file is unchanged.
     */
    synchronized boolean exchange(Path file, Content content) throws IOException {
        mayLackInodes = true;
        if (!disk.exists(file) || !lacksInodes()) {
            return false;
        }
        final int number = nextFile();
        // File 0 stays, because it takes back freed blocks. A file with a second name is shared with a copy that was
        // made with hard links, and writing to it would change that copy too.
        if (number == 0 || disk.linkCount(fileOf(number)) != 1) {
            return false;
        }
        renamed = number;
        return runIfSpace(() -> content.writeTo(fileOf(number)))
                && recycle(file, () -> disk.rename(fileOf(number), file));
    }

    /**
     * Renames a file instead of deleting it if the disk has no room for a new one, and returns whether it did. The
     * caller will overwrite the file under that name, so it must not share its inode with a copy.
     */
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
     * Replaces or deletes a file and keeps its inode and blocks for the reserve, if the disk has no room for a new
     * file.
     *
     * @param removal renames another file over {@code file}, or deletes it
     * @return false if the file is unchanged, so that the caller must replace or delete it in the usual way
     */
    boolean recycle(Path file, Change removal) throws IOException {
        if (!mayLackInodes) {
            return false;
        }
        synchronized (this) {
            if (!lacksInodes() || !disk.exists(file)) {
                return false;
            }
            // This is set before the inode can be reused, so that a concurrent reader of the file sees it in time.
            hasRecycled = true;
            try {
                disk.link(file, replaced);
            } catch (final IOException e) {
                // The file system has no hard links, or the file is on another one.
                return false;
            }
            try {
                if (!runIfSpace(removal)) {
                    // The file keeps its name, so its inode must not join the reserve.
                    disk.delete(replaced);
                    return false;
                }
                // The removal must be durable before the inode is reused. Otherwise a power failure could give the
                // inode its old name back after the next change has overwritten it, and the positions file, for
                // example, would have the content of a checkpoint.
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

    /**
     * Whether this store has begun to reuse inodes. A reader that opened a metadata file just before its replacement
     * may then get the content of another file, so it must check afterwards that the name still has the same inode.
     */
    boolean hasRecycled() {
        return hasRecycled;
    }

    /**
     * Returns whether the disk refuses a new file. If less than 512 KiB are free, it tries to create one, because the
     * free bytes do not tell: XFS refuses with 100 KiB free, where another file system may not.
     */
    private boolean lacksInodes() {
        try {
            if (disk.exists(directory) && disk.usableBytes(directory) < BYTES_MAX) {
                // The test and the link in recycle both need this name, and would fail if a crash had left it.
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

    /**
     * Makes {@code replaced} a reserve file if that is its only name and a number is free, and otherwise deletes that
     * name. After a crash between the link and the rename, its inode is still the live metadata file. A copy that was
     * made with hard links may share it too. Reusing the inode would overwrite that file in both cases.
     */
    private void adoptReplaced() throws IOException {
        ownership.requireLock();
        if (!disk.exists(replaced)) {
            return;
        }
        final Path free = fileOf(disk.exists(fileOf(0)) ? find(renamed, 1, false) : 0);
        if (disk.linkCount(replaced) == 1 && !disk.exists(free) && move(replaced, free, false)) {
            // A process may have been killed in recycle before its fsync, so the replacement may not be durable yet.
            // Its directory is not known here. But a journaling file system commits changes in order, so an fsync of
            // this later rename makes the replacement durable too, before the inode is reused.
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
                // A recycled file may have only 100 bytes, but it already has its block. Filling it to 4 KiB would add
                // random bytes for a program that still reads it under its old name, so only an empty file is extended.
                extend(number, mayLackInodes && disk.exists(fileOf(number)) ? 1 : FILE_BYTES);
            }
        } finally {
            // File 0 grows last, because XFS needs this space to create the others. It grows even if that has failed,
            // so that another program does not take the space.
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
                    // A write of 64 KiB can fail as a whole with 40 KiB free. Small writes take that space before
                    // another program does.
                    write(file, number, file.size(), sizeBytes, FILE_BYTES);
                }
            }
        }
    }

    private static void write(FileHandle file, int seed, long from, long to, int pieceBytes) throws IOException {
        for (long at = from; at < to; at += pieceBytes) {
            // The bytes are random, because a file system that compresses would reserve no blocks for zeros.
            final byte[] piece = new byte[(int) Math.min(pieceBytes, to - at)];
            new SplittableRandom(seed + at).nextBytes(piece);
            file.write(ByteBuffer.wrap(piece), at);
        }
    }

    private Path fileOf(int number) {
        return directory.resolve(Integer.toString(number));
    }
}
