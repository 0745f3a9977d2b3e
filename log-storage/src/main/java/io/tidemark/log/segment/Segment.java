package io.tidemark.log.segment;

import io.tidemark.log.CorruptLogException;
import io.tidemark.log.StorageException;
import io.tidemark.log.UnsupportedFormatException;
import io.tidemark.log.format.BatchDefect;
import io.tidemark.log.format.BatchDescriptor;
import io.tidemark.log.format.BatchValidator;
import io.tidemark.log.io.FileHandle;
import io.tidemark.log.io.FileSystem.OpenMode;
import io.tidemark.log.io.MappedFile;
import java.io.IOException;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.agrona.DirectBuffer;
import org.jspecify.annotations.Nullable;

/**
 * One file of batches with its two indexes, seen by readers. It is mapped when somebody reads, and unmapped when it
 * was not used for long; the file itself is open only while it is appended to or not yet forced. What lies at or
 * beyond {@link #size()} does not belong to the segment. Any thread, except where a method names its owner; the
 * segment's own monitor guards mapping, indexes and handle while they are changed, which is rare.
 */
public final class Segment {
    private static final VarHandle SIZE;

    static {
        try {
            SIZE = MethodHandles.lookup().findVarHandle(Segment.class, "size", int.class);
        } catch (final ReflectiveOperationException e) {
            throw new ExceptionInInitializerError(e);
        }
    }

    private final SegmentDirectory directory;
    private final long baseOffset;
    private final Path path;
    private final SegmentFile file;
    private final SegmentIndexes indexes;

    @SuppressWarnings("UnusedVariable") // by SIZE
    private int size;

    private int lastUsed;
    private volatile @Nullable MappedFile mapping;
    private volatile boolean retired;
    private volatile boolean sealed;
    private boolean pinned;
    private boolean held;
    private final List<MappedFile> replaced = new ArrayList<>(0);

    /**
     * A segment whose file exists.
     *
     * @param directory that holds it
     * @param baseOffset first offset that it may hold
     * @param size bytes of it that belong to the log
     * @param index of its batches, null when it shall be loaded or rebuilt on demand
     * @param times of its batches, null when they shall be loaded or rebuilt on demand
     * @param sealed whether it is forced, cut and has its indexes on disk
     */
    public Segment(
            SegmentDirectory directory,
            long baseOffset,
            int size,
            @Nullable OffsetIndex index,
            @Nullable TimeIndex times,
            boolean sealed) {
        this.directory = directory;
        this.baseOffset = baseOffset;
        this.path = directory.path(baseOffset, SegmentFileName.LOG);
        this.file = new SegmentFile(directory.fileSystem(), path);
        this.size = size;
        this.indexes = new SegmentIndexes(this, directory, index, times);
        this.sealed = sealed;
    }

    /**
     * A segment that holds nothing yet.
     *
     * @param directory that holds it
     * @param baseOffset first offset that it may hold
     * @return the segment
     */
    public static Segment empty(SegmentDirectory directory, long baseOffset) {
        return new Segment(directory, baseOffset, 0, directory.newOffsetIndex(), directory.newTimeIndex(), false);
    }

    /**
     * The same file with an earlier end. It gets the open file; this segment is to be retired.
     *
     * @param position where it ends, above 0
     * @return a segment that is not sealed
     */
    public Segment shortenedTo(int position) {
        final MappedFile lease = acquire();
        if (lease == null) {
            throw new IllegalStateException("segment is out of use: file=" + path);
        }
        try {
            final OffsetIndex copy = index().copyUpTo(position, directory.cache().memory());
            final Segment shorter = new Segment(directory, baseOffset, position, copy, null, false);
            file.handOver(shorter.file, position);
            return shorter;
        } finally {
            lease.release();
        }
    }

    /**
     * First offset that the segment may hold.
     *
     * @return an offset
     */
    public long baseOffset() {
        return baseOffset;
    }

    /**
     * The file.
     *
     * @return its path
     */
    public Path path() {
        return path;
    }

    /**
     * Bytes that belong to the log.
     *
     * @return a size in bytes
     */
    public int size() {
        // Acquire: pairs with the release in publish, so that the bytes below the size are seen.
        return (int) SIZE.getAcquire(this);
    }

    /**
     * Shows more bytes to readers. Owned by the thread that appends.
     *
     * @param newSize bytes that are complete
     */
    void publish(int newSize) {
        SIZE.setRelease(this, newSize);
    }

    /**
     * The mark of the last use.
     *
     * @return a tick of the cache
     */
    int lastUsed() {
        return lastUsed;
    }

    /**
     * Takes a reference of the mapping, and maps the file when it is not mapped.
     *
     * @return the mapping, to be released; null when the segment was retired
     * @throws StorageException when the file cannot be mapped
     */
    public @Nullable MappedFile acquire() {
        while (true) {
            final MappedFile current = mapping;
            if (current != null && current.tryRetain()) {
                lastUsed = directory.cache().tick();
                return current;
            }
            if (!mapOnDemand()) {
                return null;
            }
            countIndexes();
        }
    }

    private synchronized boolean mapOnDemand() {
        if (retired) {
            return false;
        }
        if (mapping == null) {
            try (FileHandle opened = directory.fileSystem().open(path, OpenMode.READ)) {
                final int bytes = size();
                if (opened.size() < bytes) {
                    throw new CorruptLogException("segment file is shorter than the log that it held: file=" + path
                            + ", sizeBytes=" + opened.size() + ", expectedBytes=" + bytes
                            + "; restore the file or fetch the log from another replica");
                }
                mapping = opened.map(bytes, false);
            } catch (final IOException e) {
                throw new StorageException("segment cannot be mapped: file=" + path + "; check the disk", e);
            }
        }
        return true;
    }

    /**
     * Puts the writer's mapping in place of one that readers made, and keeps it from being dropped.
     *
     * @param writable the mapping; the segment takes over the caller's reference
     */
    synchronized void pin(MappedFile writable) {
        final MappedFile before = mapping;
        mapping = writable;
        pinned = true;
        if (before != null) {
            before.release();
            remember(before);
        }
    }

    /**
     * Makes the segment independent of its files' names, which are about to change: the mapping is there and stays
     * until {@link #retire()}. Readers of an older view would look for it under the old name otherwise.
     *
     * @throws StorageException when the file cannot be mapped or read
     */
    public synchronized void hold() {
        pinned = true;
        if (size() > 0) {
            indexes.maxTimestamp();
            mapOnDemand();
        }
        held = true;
    }

    /**
     * Whether the segment has to do without its files. Guarded by its monitor.
     *
     * @return true after {@link #hold()}
     */
    boolean isHeld() {
        return held;
    }

    /** Lets the mapping be dropped when others are used more: the segment is not appended to any more. */
    public void unpin() {
        synchronized (this) {
            pinned = false;
            if (mapping == null) {
                return;
            }
        }
        directory.cache().add(this);
    }

    /** Drops mapping and indexes until somebody reads again; leases go on. */
    void evict() {
        final MappedFile dropped;
        synchronized (this) {
            // A retired one keeps its index: its file may have another name by now, and readers may still need it.
            if (pinned || retired) {
                return;
            }
            dropped = mapping;
            mapping = null;
            if (dropped != null) {
                remember(dropped);
            }
            if (sealed) {
                indexes.drop(replaced);
            }
        }
        if (dropped != null) {
            dropped.release();
        }
    }

    /** A mapping that new readers do not get any more may still be leased: the file must not be cut below it. */
    private void remember(MappedFile dropped) {
        replaced.removeIf(MappedFile::isUnmapped);
        replaced.add(dropped);
    }

    /**
     * Takes the segment out of use; {@link #acquire()} returns null from now on, leases go on.
     *
     * @return the mappings on which there may be leases, also those that were dropped for want of use or replaced by
     *     the writer's: the file must not be cut before they are gone
     * @throws IOException when the file cannot be closed
     */
    public List<MappedFile> retire() throws IOException {
        final MappedFile dropped;
        final FileHandle open;
        final List<MappedFile> leased;
        synchronized (this) {
            retired = true;
            pinned = false;
            dropped = mapping;
            mapping = null;
            open = file.take();
            leased = new ArrayList<>(replaced);
            replaced.clear();
            if (dropped != null) {
                leased.add(dropped);
            }
            indexes.giveBack(leased);
        }
        directory.cache().remove(this);
        if (dropped != null) {
            dropped.release();
        }
        if (open != null) {
            open.close();
        }
        leased.removeIf(MappedFile::isUnmapped);
        return leased;
    }

    /**
     * The position of the first batch that ends at or after an offset.
     *
     * @param buffer the mapping's
     * @param offset to look for
     * @param limit size of the segment as the caller saw it
     * @return a position, {@code limit} when there is no such batch
     * @throws CorruptLogException when what stands there is no batch
     */
    public int positionOf(DirectBuffer buffer, long offset, int limit) {
        long entry = indexForReader().floor(offset - baseOffset);
        if (entry != OffsetIndex.NO_ENTRY && !isSound(buffer, entry, limit)) {
            entry = indexes.rebuild().floor(offset - baseOffset);
        }
        int at = entry == OffsetIndex.NO_ENTRY ? 0 : OffsetIndex.position(entry);
        while (at < limit) {
            final int bytes = batchSizeAt(buffer, at, limit);
            if (BatchDescriptor.lastOffset(buffer, at) >= offset) {
                return at;
            }
            at += bytes;
        }
        return limit;
    }

    /**
     * The entry of the index with the greatest position that is not above the one given, if the log proves it.
     *
     * @param buffer the mapping's
     * @param position place in the segment
     * @param limit size of the segment as the caller saw it
     * @return an entry or {@link OffsetIndex#NO_ENTRY}
     */
    public long entryAtPosition(DirectBuffer buffer, long position, int limit) {
        final long entry = indexForReader().floorByPosition(position);
        return entry != OffsetIndex.NO_ENTRY && isSound(buffer, entry, limit) ? entry : OffsetIndex.NO_ENTRY;
    }

    /**
     * The end of what is surely older than a timestamp. The caller holds a lease.
     *
     * @param timestamp to look for
     * @return offset minus base offset, {@link TimeIndex#NO_ENTRY} when nothing surely is
     */
    public long offsetBelow(long timestamp) {
        final TimeIndex known = indexes.timesInMemory();
        if (known != null) {
            return known.floorBelow(timestamp);
        }
        final long found = times().floorBelow(timestamp);
        countIndexes();
        return found;
    }

    /** The index for somebody who holds a lease. */
    private OffsetIndex indexForReader() {
        final OffsetIndex known = indexes.offsetsInMemory();
        if (known != null) {
            return known;
        }
        final OffsetIndex loaded = index();
        countIndexes();
        return loaded;
    }

    /** The indexes take memory now, of which there is only so much for segments that nobody appends to. */
    private void countIndexes() {
        directory.cache().add(this);
        if (retired) {
            directory.cache().remove(this);
        }
    }

    /** Whether a batch stands where an entry says, and ends with the entry's offset. */
    private boolean isSound(DirectBuffer buffer, long entry, int limit) {
        final int at = OffsetIndex.position(entry);
        if (at < 0 || limit - at < BatchDescriptor.HEADER_LENGTH) {
            return false;
        }
        final long bytes = BatchDescriptor.sizeInBytes(buffer, at);
        return bytes >= BatchDescriptor.HEADER_LENGTH
                && bytes <= limit - at
                && buffer.getByte(at + BatchDescriptor.MAGIC) == BatchDescriptor.MAGIC_VALUE
                && BatchDescriptor.lastOffset(buffer, at) - baseOffset == OffsetIndex.relativeOffset(entry);
    }

    /**
     * The size of the batch at a position, after a check that a batch can stand there.
     *
     * @param buffer the mapping's
     * @param at position
     * @param limit size of the segment as the caller saw it
     * @return bytes
     * @throws CorruptLogException when what stands there is no batch
     */
    public int batchSizeAt(DirectBuffer buffer, int at, int limit) {
        final int left = limit - at;
        final long bytes = left < BatchDescriptor.HEADER_LENGTH ? -1 : BatchDescriptor.sizeInBytes(buffer, at);
        if (bytes < BatchDescriptor.HEADER_LENGTH
                || bytes > left
                || buffer.getByte(at + BatchDescriptor.MAGIC) != BatchDescriptor.MAGIC_VALUE) {
            throw noBatchAt(buffer, at, limit);
        }
        return (int) bytes;
    }

    /** Returns the error for an unreadable batch that is provably not corrupt, or null for any other bytes. */
    public @Nullable UnsupportedFormatException unsupportedAt(int position) {
        try (FileHandle opened = directory.fileSystem().open(path, OpenMode.READ)) {
            final UnsupportedBatch batch = UnsupportedBatch.at(opened, path, position, size());
            return batch != null && batch.isChecksummed() ? batch.toException() : null;
        } catch (final IOException e) {
            // The caller reports the batch as corrupt.
            return null;
        }
    }

    private StorageException noBatchAt(DirectBuffer buffer, int at, int limit) {
        final StorageException unsupported = unsupportedAt(at);
        if (unsupported != null) {
            return unsupported;
        }
        final int left = limit - at;
        final BatchDefect defect = BatchValidator.checkHeader(buffer, at, left, Integer.MAX_VALUE);
        return new CorruptLogException("no batch where one was written: file=" + path + ", position=" + at + ", "
                + defect.textAt(buffer, at, left) + ", sizeBytes=" + limit
                + "; the file is damaged, fetch the log from another replica");
    }

    /**
     * The index. For the segment's writer, for whoever has a lease, and before anybody else knows the segment: others
     * may find it filled by another one.
     *
     * @return the index
     * @throws StorageException when the batches cannot be read
     */
    public OffsetIndex index() {
        return indexes.offsets();
    }

    /**
     * The time index. For those who may have the {@link #index()}.
     *
     * @return the index
     * @throws StorageException when the batches cannot be read
     */
    TimeIndex times() {
        return indexes.times();
    }

    /**
     * The greatest timestamp of the segment's batches. It is never taken from a file that nothing proves. Costs a small
     * read for a closed segment that was not asked before, and a scan when its summary is missing.
     *
     * @return milliseconds since the epoch of Unix, -1 when no batch has a timestamp
     * @throws StorageException when the batches cannot be read
     */
    public long maxTimestamp() {
        return indexes.maxTimestamp();
    }

    /**
     * The memory that {@link #evict()} would free.
     *
     * @return bytes, about
     */
    long indexBytes() {
        return indexes.memoryBytes();
    }

    /**
     * Whether derived files may be written for the segment. Guarded by its monitor.
     *
     * @return false while it is appended to, and after it was retired
     */
    boolean hasFilesOfItsOwn() {
        return sealed && !retired;
    }

    /**
     * Whether the segment is forced, cut and has its index on disk.
     *
     * @return true when nothing is left to do for it
     */
    public boolean isSealed() {
        return sealed;
    }

    /**
     * The open file for a writer; it stays open until {@link #unpin()} at least.
     *
     * @return the handle
     * @throws IOException when it cannot be opened
     */
    synchronized FileHandle openForAppend() throws IOException {
        pinned = true;
        return file.open();
    }

    /**
     * Closes the file if no writer needs it. Everything was forced before, and nobody else forces it meanwhile.
     *
     * @throws IOException when it cannot be closed
     */
    public void closeIfIdle() throws IOException {
        final FileHandle open;
        synchronized (this) {
            open = pinned ? null : file.take();
        }
        if (open != null) {
            open.close();
        }
    }

    /**
     * Says that a process before this one stored a part of the file, so that a force alone may not bring it to the
     * disk. Guarded by the log's flush lock.
     *
     * @param from where the part begins
     * @param to where it ends
     */
    public void doubt(int from, int to) {
        file.doubt(from, to);
    }

    /**
     * Makes the content durable.
     *
     * @throws IOException when it may not be durable; asking again proves nothing
     */
    public void force() throws IOException {
        if (!sealed) {
            file.force();
        }
    }

    /**
     * Cuts what lies beyond the size, unless a mapping of another size may still show it.
     *
     * @throws IOException when it cannot be cut
     */
    public void cut() throws IOException {
        file.open().truncate(size());
    }

    /**
     * Writes the indexes and closes the file: nothing will be appended and everything is forced. Indexes are derived,
     * so they are not forced.
     *
     * @throws IOException when an index cannot be written
     */
    public void seal() throws IOException {
        directory.writeIndexes(this, index(), times());
        final FileHandle open;
        final boolean isInUse;
        synchronized (this) {
            sealed = true;
            isInUse = pinned;
            open = file.take();
        }
        if (open != null) {
            open.close();
        }
        if (!isInUse) {
            // Only now can the indexes go, whoever wanted their memory before.
            countIndexes();
        }
    }
}
