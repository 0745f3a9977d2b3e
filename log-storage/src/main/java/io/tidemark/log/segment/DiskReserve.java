package io.tidemark.log.segment;

import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.NoSpaceException;
import io.tidemark.log.io.internal.ReserveFiles;
import io.tidemark.log.io.internal.StoreFileSystem;
import java.io.IOException;
import java.nio.file.Path;

/**
 * Owns the disk space that a store keeps for the steps that free space. Writers request space before they allocate it,
 * and their {@link Use} decides how much must stay free. From the top, the reserve has a part for tombstones, room for
 * the copy of one segment, and a part for metadata, which is written without a request. {@link ReserveFiles} hold some
 * blocks for the case that another program takes all of it.
 *
 * <p>The reserve has the configured size, unless a segment is too large for that. After a rejection, appends fail until
 * a quarter more is free or the store has {@linkplain #resumeIfFits freed what it can}, to avoid flapping. Thread-safe;
 * the monitor is held for at most a short system call.
 */
public final class DiskReserve {
    private static final long METADATA_BYTES_MAX = 16 << 20;
    private static final long TOMBSTONE_BYTES_MAX = 64 << 20;
    /** The largest segment of a log with commits. */
    private static final long COMMIT_COPY_BYTES_MAX = 16 << 20;

    /** What a write is for. */
    public enum Use {
        /** Leaves the whole reserve free. */
        APPEND,
        /** A batch that only deletes keys. It has a part of the reserve, and leaves the room for a copy. */
        TOMBSTONES,
        /** A batch with the offsets or members of groups. It leaves the room for compaction to free it again. */
        COMMITS,
        /** The one copy of a segment that the store writes at a time. It leaves the part for metadata. */
        COPY,
        /** A small batch that ends a transaction, for which retention and compaction wait. It may use nearly all. */
        MARKER
    }

    private final FileSystem fileSystem;
    private final ReserveFiles files;
    private final Path directory;
    private final long configuredBytes;
    private final long metadataBytes;
    private final long tombstoneBytes;
    private final boolean isCopyOnWrite;
    private final long diskBytes;
    private long reserveBytes;
    private long grantable;
    /** What the current copy has taken. It counts as a part of the reserve, so that appends continue meanwhile. */
    private long copiedBytes;
    /** What tombstones have taken since appends were last accepted. */
    private long tombstonesTaken;

    private long rejectedBytes;
    private volatile boolean isLow;
    private volatile boolean hasRejected;
    private volatile String advice = "";

    /** A reserve of 0 disables the check. */
    public DiskReserve(StoreFileSystem fileSystem, Path directory, long reserveBytes) {
        this.fileSystem = fileSystem;
        this.files = fileSystem.reserve();
        this.directory = directory;
        this.configuredBytes = reserveBytes;
        this.reserveBytes = reserveBytes;
        this.metadataBytes = Math.min(METADATA_BYTES_MAX, reserveBytes / 16);
        this.tombstoneBytes = Math.min(TOMBSTONE_BYTES_MAX, reserveBytes / 4);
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

    public ReserveFiles files() {
        return files;
    }

    /** Returns the size above which a segment would make the reserve so large that compaction splits it. */
    public long oversizeBytes() {
        return configuredBytes == 0 ? Long.MAX_VALUE : 2 * Math.min(configuredBytes, Integer.MAX_VALUE);
    }

    /** Returns the size of a segment whose copy fits in the configured reserve, with room to spare. */
    public long segmentBytes() {
        return configuredBytes == 0 ? Long.MAX_VALUE : configuredBytes / 2;
    }

    /** Sizes the reserve for the largest segment that compaction or salvage may have to copy, between copies. */
    public synchronized void keepRoomFor(long segmentBytes) {
        if (configuredBytes > 0 && copiedBytes == 0) {
            final long before = reserveBytes;
            reserveBytes = Math.max(configuredBytes, tombstoneBytes + segmentBytes + metadataBytes);
            grantable -= Math.max(0, reserveBytes - before);
        }
    }

    /** Claims space, or throws if that would leave less than the use must. */
    public synchronized void take(long bytes, Use use) throws NoSpaceException {
        if (configuredBytes == 0) {
            return;
        }
        if (bytes > grantable || isLow || use != Use.APPEND) {
            final long usable = refresh();
            if (use == Use.APPEND && (bytes > grantable || isLow)) {
                isLow = true;
                rejectedBytes = Math.min(bytes, margin());
                throw rejected(usable, bytes, "; reads continue; appends resume when there is space" + advice);
            }
            if (usable - bytes < floorOf(use, bytes)) {
                throw rejected(usable, bytes, "; free some space");
            }
            tombstonesTaken += use == Use.TOMBSTONES ? bytes : 0;
        }
        copiedBytes += use == Use.COPY ? bytes : 0;
        grantable -= bytes;
    }

    /** Claims space for an append, which must also leave what its log is about to write without a request. */
    synchronized void takeForAppend(long bytes, long owedBytes) throws NoSpaceException {
        take(bytes + owedBytes, Use.APPEND);
        grantable += owedBytes;
    }

    private long floorOf(Use use, long bytes) {
        return switch (use) {
            case APPEND, COPY -> metadataBytes;
            // Their part is theirs even if another program has taken some of the reserve.
            case TOMBSTONES ->
                tombstonesTaken + bytes <= tombstoneBytes ? metadataBytes : reserveBytes - tombstoneBytes;
            case COMMITS -> metadataBytes + Math.min(COMMIT_COPY_BYTES_MAX, segmentBytes());
            case MARKER -> metadataBytes / 2;
        };
    }

    private NoSpaceException rejected(long usable, long bytes, String ending) {
        return new NoSpaceException("the write would use the disk reserve: directory=" + directory + ", usableBytes="
                + usable + ", reserveBytes=" + reserveBytes + ", wantedBytes=" + bytes + ending);
    }

    /** Requests space for preallocation. A rejection does not affect other requests. */
    public synchronized boolean tryTake(long bytes) {
        if (configuredBytes == 0) {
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

    /** Returns how large a copy may be now. */
    public synchronized long roomForCopy() {
        return Math.max(0, refresh() - metadataBytes);
    }

    /** Call when a copy has replaced its sources, or was deleted. */
    public synchronized void endCopy() {
        grantable = Math.min(0, grantable);
        copiedBytes = 0;
    }

    /** Returns what appends may still take, which is negative if a part of the reserve is in use. */
    public synchronized long roomForAppends() {
        refresh();
        return grantable;
    }

    /** Returns what appends leave free. */
    public synchronized long reserveBytes() {
        return reserveBytes;
    }

    private long margin() {
        return configuredBytes / 4;
    }

    /** Asks the file system, and returns the usable bytes. */
    public synchronized long refresh() {
        long usable;
        try {
            usable = fileSystem.usableBytes(directory);
        } catch (final IOException e) {
            // Free space is unknown, so rely on write errors.
            usable = Long.MAX_VALUE;
        }
        grantable = usable - Math.max(metadataBytes + tombstoneBytes, reserveBytes - copiedBytes);
        resumeAt(Math.max(1, margin()));
        return usable;
    }

    private void resumeAt(long bytes) {
        if (isLow && grantable >= bytes) {
            isLow = false;
            tombstonesTaken = 0;
        }
    }

    /** Accepts appends again if the rejected one fits now. Call when no more space is about to be freed. */
    public synchronized void resumeIfFits() {
        refresh();
        resumeAt(rejectedBytes);
    }

    /** Whether appends are being rejected. That lasts until {@link #refresh()} has seen enough space. */
    public boolean isLow() {
        return isLow;
    }

    /** Reports an append that found no space. A quota can cause that while the reserve is free. */
    public void onRejection() {
        hasRejected = true;
    }

    /** Returns whether an append has found no space since the last call. */
    public boolean pollRejection() {
        final boolean result = hasRejected;
        hasRejected = false;
        return result;
    }

    /** Sets the end of the message for rejected appends. */
    public void advise(String text) {
        advice = text;
    }
}
