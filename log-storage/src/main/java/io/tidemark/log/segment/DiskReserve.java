package io.tidemark.log.segment;

import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.NoSpaceException;
import java.io.IOException;
import java.nio.file.Path;

/**
 * Keeps disk space free for the host, checkpoints and recovery. Writers request space before allocating it. After a
 * rejection, requests fail until 125% of the reserve is free, to avoid flapping. Thread-safe; the monitor is held for
 * at most a short system call.
 */
public final class DiskReserve {
    private final FileSystem fileSystem;
    private final Path directory;
    private final long reserveBytes;
    private final boolean isCopyOnWrite;
    private final long diskBytes;
    private long grantable;
    private volatile boolean isLow;

    /** A reserve of 0 disables the check. */
    public DiskReserve(FileSystem fileSystem, Path directory, long reserveBytes) {
        this.fileSystem = fileSystem;
        this.directory = directory;
        this.reserveBytes = reserveBytes;
        this.isCopyOnWrite = fileSystem.isCopyOnWrite(directory);
        this.diskBytes = sizeOfDisk(fileSystem, directory);
    }

    private static long sizeOfDisk(FileSystem fileSystem, Path directory) {
        try {
            return fileSystem.totalBytes(directory);
        } catch (final IOException e) {
            return Long.MAX_VALUE;
        }
    }

    /** Returns the size that the disk had when the store was opened, or {@link Long#MAX_VALUE} if it is unknown. */
    public long diskBytes() {
        return diskBytes;
    }

    /** Whether a write can run out of space even in preallocated blocks. */
    boolean isCopyOnWrite() {
        return isCopyOnWrite;
    }

    /** Claims space, or throws if that would use the reserve. */
    public synchronized void take(long bytes) throws NoSpaceException {
        if (reserveBytes == 0) {
            return;
        }
        if (bytes > grantable || isLow) {
            final long usable = refresh();
            if (bytes > grantable || isLow) {
                isLow = true;
                throw new NoSpaceException("the write would use the disk reserve: directory=" + directory
                        + ", usableBytes="
                        + usable + ", reserveBytes=" + reserveBytes + ", wantedBytes=" + bytes
                        + "; reads continue; appends resume once " + (reserveBytes + margin()) + " bytes are free");
            }
        }
        grantable -= bytes;
    }

    /** Requests space for preallocation. A rejection does not affect other requests. */
    public synchronized boolean tryTake(long bytes) {
        if (reserveBytes == 0) {
            return true;
        }
        if (bytes > grantable || isLow) {
            refresh();
        }
        if (bytes > grantable - margin() || isLow) {
            return false;
        }
        grantable -= bytes;
        return true;
    }

    /** Compaction may use half of the reserve, because nothing else frees space in a compacted log. */
    public synchronized void takeForCompaction(long bytes) throws NoSpaceException {
        if (reserveBytes > 0 && refresh() - bytes < reserveBytes / 2) {
            throw new NoSpaceException("cannot compact: less than half of the disk reserve would remain: directory="
                    + directory + ", reserveBytes=" + reserveBytes + "; free some space");
        }
        grantable -= bytes;
    }

    private long margin() {
        return reserveBytes / 4;
    }

    public synchronized long refresh() {
        long usable;
        try {
            usable = fileSystem.usableBytes(directory);
        } catch (final IOException e) {
            // Free space is unknown, so rely on write errors.
            usable = Long.MAX_VALUE;
        }
        grantable = usable - reserveBytes;
        if (isLow && grantable >= margin() && grantable > 0) {
            isLow = false;
        }
        return usable;
    }

    /**
     * Returns whether requests are being rejected.
     *
     * @return true until enough space was freed and {@link #refresh()} has seen it
     */
    public boolean isLow() {
        return isLow;
    }
}
