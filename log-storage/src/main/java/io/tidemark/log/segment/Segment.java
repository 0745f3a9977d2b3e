package io.tidemark.log.segment;

import io.tidemark.log.CorruptLogException;
import io.tidemark.log.InvalidBatchException;
import io.tidemark.log.StorageException;
import io.tidemark.log.UnsupportedFormatException;
import io.tidemark.log.format.BatchDefect;
import io.tidemark.log.format.BatchDescriptor;
import io.tidemark.log.format.BatchValidator;
import io.tidemark.log.io.FileHandle;
import io.tidemark.log.io.FileSystem.OpenMode;
import io.tidemark.log.io.MappedFile;
import io.tidemark.log.io.NoSpaceException;
import io.tidemark.log.io.internal.Denials;
import java.io.IOException;
import java.lang.invoke.ConstantBootstraps;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.agrona.DirectBuffer;
import org.jspecify.annotations.Nullable;

/**
 * A file of batches and its two indexes. It is mapped on demand, and the file stays open only while active or
 * unflushed. Bytes at or beyond {@link #size()} are not part of it. Thread-safe unless stated otherwise; the monitor
 * guards changes to the mapping, indexes and handle.
 *
 * <p>Where files are not mapped, the mapping is empty and only counts leases, and each reader gets a {@link FileView}.
 */
public final class Segment {
    /** Ends the message for corrupt bytes. */
    public static final String ADVICE =
            "; restore the file, or repair the only copy of a log with 'tidemark log salvage' or Log.salvage";

    private static final VarHandle SIZE = ConstantBootstraps.fieldVarHandle(
            MethodHandles.lookup(), "size", VarHandle.class, Segment.class, int.class);

    private final SegmentDirectory directory;
    private final long baseOffset;
    private final SegmentFile file;
    private final SegmentIndexes indexes;
    private final VerifiedBytes verified;
    private final SegmentAge age;
    /** Null if the file is mapped. */
    private final @Nullable SegmentSource source;

    @SuppressWarnings("UnusedVariable") // by SIZE
    private int size;

    /** Bytes that the last fsync covered. Written under the flush lock. */
    private volatile int flushedSize;

    private int lastUsed;
    private volatile @Nullable MappedFile mapping;
    private volatile boolean retired;
    private volatile boolean sealed;
    private volatile boolean areGapsLegal;
    private final AtomicInteger fsyncs = new AtomicInteger();
    private volatile boolean pinned;
    private boolean held;
    /** Whether {@link #mapping} was installed by a writer. */
    private boolean isWritable;

    private final List<MappedFile> replaced = new ArrayList<>(0);
    /** References of the writer's earlier mappings, which spare the appender the time to unmap them. */
    private volatile List<MappedFile> outgrown = List.of();

    /**
     * Creates an instance.
     *
     * @param index the index of its batches, null when it should be loaded or rebuilt on demand
     * @param times the times of its batches, null when they should be loaded or rebuilt on demand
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
        this.file = new SegmentFile(directory, baseOffset);
        this.size = size;
        this.indexes = new SegmentIndexes(this, directory, index, times);
        this.verified = new VerifiedBytes(size);
        this.age = new SegmentAge(size);
        this.sealed = sealed;
        this.source = directory.cache().canMap() ? null : new SegmentSource(this, directory.fileSystem());
    }

    public static Segment empty(SegmentDirectory directory, long baseOffset) {
        return new Segment(directory, baseOffset, 0, directory.newOffsetIndex(), directory.newTimeIndex(), false);
    }

    /**
     * Returns the same file with an earlier end. It gets the open file; this segment is to be retired.
     *
     * @param position where it ends, above 0
     */
    public Segment shortenedTo(int position) {
        final MappedFile lease = acquire();
        if (lease == null) {
            throw new IllegalStateException("segment is retired: file=" + path());
        }
        try {
            final OffsetIndex copy =
                    index().copyUpTo(position, directory.cache().memory());
            final Segment shorter =
                    new Segment(directory, baseOffset, position, copy, indexes.timesUpTo(position), false);
            shorter.age.storedBy(position, age.lastMs(position));
            file.handOver(shorter.file, position);
            return shorter;
        } finally {
            lease.release();
        }
    }

    public long baseOffset() {
        return baseOffset;
    }

    public Path path() {
        return file.path();
    }

    public SegmentAge age() {
        return age;
    }

    public VerifiedBytes verified() {
        return verified;
    }

    /** Whether the log is known to allow offset gaps between batches. */
    public boolean areGapsLegal() {
        return areGapsLegal;
    }

    public void allowGaps() {
        areGapsLegal = true;
    }

    SegmentIndexes indexes() {
        return indexes;
    }

    int flushedSize() {
        return flushedSize;
    }

    MappingCache cache() {
        return directory.cache();
    }

    public int size() {
        // Acquire: pairs with the release in publish, so that the bytes below the size are seen.
        return (int) SIZE.getAcquire(this);
    }

    /** Shows more bytes to readers. Owned by the thread that appends. */
    void publish(int newSize) {
        SIZE.setRelease(this, newSize);
    }

    int lastUsed() {
        return lastUsed;
    }

    /**
     * Takes a reference of the mapping, and maps the file when it is not mapped. It covers every {@link #size()} that
     * was read before this call, but not always a later one.
     *
     * @return the mapping, to be released; null when the segment was retired
     */
    public @Nullable MappedFile acquire() {
        while (true) {
            final MappedFile current = mapping;
            if (current != null && current.tryRetain()) {
                lastUsed = directory.cache().tick();
                if (source == null) {
                    return current;
                }
                return MappedFile.standingFor(new FileView(this, source), current::release);
            }
            if (!mapOnDemand()) {
                return null;
            }
            countIndexes();
        }
    }

    /** Like {@link #acquire()}, but never blocks: returns null unless the mapping and offset index are in memory. */
    public @Nullable MappedFile acquireIfOpen() {
        final MappedFile current = mapping;
        return current != null && indexes.offsetsInMemory() != null && current.tryRetain() ? current : null;
    }

    /** Like {@link #acquire()}, but returns null unless a writer uses the mapping. */
    synchronized @Nullable MappedFile acquireWritable() {
        final MappedFile current = mapping;
        return isWritable && pinned && current != null && current.tryRetain() ? current : null;
    }

    /** Returns where the search for an offset starts, or -1 if the index is not in memory. Requires a lease. */
    public int scanStart(long offset) {
        final OffsetIndex known = indexes.offsetsInMemory();
        if (known == null) {
            return -1;
        }
        final long entry = known.floor(offset - baseOffset);
        return entry == OffsetIndex.NO_ENTRY ? 0 : OffsetIndex.position(entry);
    }

    /** Returns a lower bound for the bytes of the batches below an offset. It is 0 unless the segment is open. */
    public int bytesBelow(long offset) {
        final MappedFile lease = offset > baseOffset ? acquireIfOpen() : null;
        if (lease == null) {
            return 0;
        }
        try {
            return Math.max(0, scanStart(offset));
        } finally {
            lease.release();
        }
    }

    private synchronized boolean mapOnDemand() {
        if (retired) {
            return false;
        }
        if (mapping == null && source != null) {
            mapping = emptyMapping(source);
        } else if (mapping == null) {
            try (FileHandle opened = directory.fileSystem().open(path(), OpenMode.READ)) {
                final int bytes = size();
                if (opened.size() < bytes) {
                    throw tooShort(path(), opened.size(), bytes);
                }
                mapping = opened.map(bytes, false);
                isWritable = false;
            } catch (final IOException e) {
                throw new StorageException(
                        "segment cannot be mapped: "
                                + (e instanceof NoSpaceException full && full.isLimit()
                                        ? e.getMessage()
                                        : "file=" + path() + "; " + Denials.adviceFor(e)),
                        e);
            }
        }
        return true;
    }

    private static MappedFile emptyMapping(SegmentSource source) {
        return new MappedFile(ByteBuffer.allocate(0), source::rest);
    }

    static CorruptLogException tooShort(Path file, long sizeBytes, int expectedBytes) {
        return new CorruptLogException("segment file is shorter than expected: file=" + file + ", sizeBytes="
                + sizeBytes + ", expectedBytes=" + expectedBytes + ADVICE);
    }

    /** Whether readers get copies of the file's bytes instead of its mapping. */
    public boolean isCopied() {
        return source != null;
    }

    /** Records that a read from an offset will find its pages cached, which only a mapping could tell. */
    public void markLoaded(long offset) {
        if (source != null) {
            source.loadedOffset = offset;
        }
    }

    public boolean wasLoaded(long offset) {
        return source != null && source.loadedOffset == offset;
    }

    /** Returns the mapping for a writer, which is empty if the file is not mapped. */
    MappedFile mapForAppend(FileHandle open, int bytes) throws IOException {
        return source == null ? open.map(bytes, true) : emptyMapping(source);
    }

    /**
     * Installs the writer's mapping, taking over the caller's reference, and protects it from eviction. Leases on the
     * mapping before it remain valid.
     */
    synchronized void pin(MappedFile writable) {
        final MappedFile before = mapping;
        if (before != null) {
            // First, because it allocates.
            remember(before);
        }
        mapping = writable;
        isWritable = source == null;
        pinned = true;
        if (before != null) {
            before.release();
        }
    }

    /** Keeps the writer's mapping beyond the next {@link #pin}, at most until the segment is evicted or retired. */
    synchronized void keepOutgrown() {
        final MappedFile current = mapping;
        if (isWritable && current != null) {
            final List<MappedFile> kept = new ArrayList<>(outgrown);
            kept.add(current);
            if (current.tryRetain()) {
                outgrown = kept;
            }
        }
    }

    void releaseOutgrown() {
        if (!outgrown.isEmpty()) {
            final List<MappedFile> kept;
            synchronized (this) {
                kept = outgrown;
                outgrown = List.of();
            }
            for (int i = 0; i < kept.size(); i++) {
                kept.get(i).release();
            }
        }
    }

    /** Keeps the file mapped until {@link #retire()}, so that readers of an older view survive its renaming. */
    public synchronized void hold() {
        pinned = true;
        if (size() > 0) {
            indexes.maxTimestamp();
            mapOnDemand();
            if (source != null) {
                source.hold();
            }
        }
        held = true;
    }

    /**
     * Closes the file from which readers copy, because Windows cannot replace an open file. They wait for {@link
     * #endReads()} or {@link #cancelHold()}.
     */
    public void suspendReads() {
        if (source != null) {
            source.enter(SegmentSource.State.SUSPENDED);
        }
    }

    /** Ends all reads from the file. The log must be closed or have a view without this segment. */
    public void endReads() {
        if (source != null) {
            source.enter(SegmentSource.State.ENDED);
        }
    }

    /** Reverts {@link #hold()} on a closed segment that keeps its file after all. */
    public void cancelHold() {
        if (source != null) {
            source.enter(SegmentSource.State.NAMED);
        }
        synchronized (this) {
            held = false;
        }
        unpin();
    }

    /** Whether the segment has to do without its files. Guarded by its monitor. */
    boolean isHeld() {
        return held;
    }

    /** Makes the mapping evictable once appends have ended. */
    public void unpin() {
        synchronized (this) {
            pinned = false;
            if (mapping == null) {
                return;
            }
        }
        directory.cache().add(this);
    }

    /** Drops the mapping and indexes until the next read. Leases remain valid. */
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
        releaseOutgrown();
        if (dropped != null) {
            dropped.release();
        }
    }

    /** A mapping that new readers do not get any more may still be leased: the file must not be truncated below it. */
    private void remember(MappedFile dropped) {
        replaced.removeIf(MappedFile::isUnmapped);
        replaced.add(dropped);
    }

    /**
     * Retires the segment, so that {@link #acquire()} returns null. Returns all mappings that may still be leased,
     * including evicted ones; the file must not be truncated until they are released.
     */
    public List<MappedFile> retire() throws IOException {
        final MappedFile dropped;
        final FileHandle open;
        final List<MappedFile> leased;
        releaseOutgrown();
        synchronized (this) {
            // Allocate first, so that the call can be repeated if the heap is full.
            dropped = mapping;
            leased = new ArrayList<>(replaced);
            if (dropped != null) {
                leased.add(dropped);
            }
            retired = true;
            pinned = false;
            mapping = null;
            open = file.take();
            replaced.clear();
            indexes.giveBack(leased);
        }
        endReads();
        directory.cache().remove(this);
        if (dropped != null) {
            dropped.release();
        }
        if (open != null) {
            open.close();
        }
        // A reader that copies has lost the file, so only the indexes wait for it.
        leased.removeIf(lease -> source != null || lease.isUnmapped());
        return leased;
    }

    /**
     * Returns the position of the first batch that ends at or after an offset. It takes base offsets as they are
     * stored, so records must not be delivered by it.
     *
     * @param limit size of the segment as the caller saw it
     * @throws CorruptLogException if the batch header is invalid
     */
    public int positionOf(DirectBuffer buffer, long offset, int limit) {
        final long entry = entryAtOffset(buffer, offset, limit);
        int at = entry == OffsetIndex.NO_ENTRY ? 0 : OffsetIndex.position(entry);
        int previous = BatchOrder.NO_POSITION;
        while (at < limit) {
            final int bytes = BatchOrder.sizeAt(buffer, at, limit);
            if (bytes < 0) {
                final int next = resume(buffer, previous, at, limit, Long.MAX_VALUE);
                if (next == limit || BatchDescriptor.baseOffset(buffer, next) > offset) {
                    throw noBatchAt(buffer, at, limit);
                }
                previous = BatchOrder.NO_POSITION;
                at = next;
            } else if (BatchDescriptor.lastOffset(buffer, at) >= offset) {
                return at;
            } else {
                previous = at;
                at += bytes;
            }
        }
        return limit;
    }

    /** Returns the last entry of the index that is not above an offset and matches its batch, if there is one. */
    public long entryAtOffset(DirectBuffer buffer, long offset, int limit) {
        long entry = indexForReader().floor(offset - baseOffset);
        if (entry != OffsetIndex.NO_ENTRY && !isSound(buffer, entry, limit)) {
            final OffsetIndex index = indexes.rebuild();
            entry = index.floor(offset - baseOffset);
            while (entry != OffsetIndex.NO_ENTRY && !isSound(buffer, entry, limit)) {
                entry = index.floor(OffsetIndex.relativeOffset(entry) - 1L);
            }
        }
        return entry;
    }

    /** See {@link BatchOrder#resume}. The search ends at the next batch that the index confirms. */
    public int resume(DirectBuffer buffer, int previous, int at, int limit, long endOffset) {
        final OffsetIndex index = indexForReader();
        long entry = index.higherByPosition(at);
        while (entry != OffsetIndex.NO_ENTRY && !isSound(buffer, entry, limit)) {
            entry = index.higherByPosition(OffsetIndex.position(entry));
        }
        if (entry == OffsetIndex.NO_ENTRY) {
            return BatchOrder.resume(buffer, previous, at, limit, baseOffset, endOffset);
        }
        final int indexed = OffsetIndex.position(entry);
        return BatchOrder.resume(
                buffer, previous, at, indexed, baseOffset, BatchDescriptor.baseOffset(buffer, indexed));
    }

    /**
     * Returns the entry of the index with the largest position that is not above the one given, if the log verifies it.
     *
     * @param limit size of the segment as the caller saw it
     * @return an entry or {@link OffsetIndex#NO_ENTRY}
     */
    public long entryAtPosition(DirectBuffer buffer, long position, int limit) {
        final long entry = indexForReader().floorByPosition(position);
        return entry != OffsetIndex.NO_ENTRY && isSound(buffer, entry, limit) ? entry : OffsetIndex.NO_ENTRY;
    }

    /** Requires a lease for as long as the index is used. */
    public TimeIndex timesForReader() {
        final TimeIndex known = indexes.timesInMemory();
        if (known != null) {
            return known;
        }
        final TimeIndex loaded = times();
        countIndexes();
        return loaded;
    }

    /** Requires a lease. */
    private OffsetIndex indexForReader() {
        final OffsetIndex known = indexes.offsetsInMemory();
        if (known != null) {
            return known;
        }
        final OffsetIndex loaded = index();
        countIndexes();
        return loaded;
    }

    /** Charges the loaded indexes to the cache. */
    private void countIndexes() {
        directory.cache().add(this);
        if (retired) {
            directory.cache().remove(this);
        }
    }

    /** Whether an index entry matches the batch at its position. */
    private boolean isSound(DirectBuffer buffer, long entry, int limit) {
        final int at = OffsetIndex.position(entry);
        return at >= 0
                && BatchOrder.sizeAt(buffer, at, limit) > 0
                && BatchDescriptor.lastOffset(buffer, at) - baseOffset == OffsetIndex.relativeOffset(entry);
    }

    /**
     * Returns the size of the batch at a position.
     *
     * @throws CorruptLogException if its header is invalid
     */
    public int batchSizeAt(DirectBuffer buffer, int at, int limit) {
        final int bytes = BatchOrder.sizeAt(buffer, at, limit);
        if (bytes < 0) {
            throw noBatchAt(buffer, at, limit);
        }
        return bytes;
    }

    /** Returns the error for an unreadable batch that is provably not corrupt, or null for any other bytes. */
    public @Nullable UnsupportedFormatException unsupportedAt(int position) {
        try (FileHandle opened = directory.fileSystem().open(path(), OpenMode.READ)) {
            final UnsupportedBatch batch = UnsupportedBatch.at(opened, path(), position, size());
            return batch != null && batch.isChecksummed() ? batch.toException() : null;
        } catch (final IOException e) {
            // The caller reports the batch as corrupt.
            return null;
        }
    }

    /** Returns the error for an invalid length or magic. */
    public StorageException noBatchAt(DirectBuffer buffer, int at, int limit) {
        final StorageException unsupported = unsupportedAt(at);
        if (unsupported != null) {
            return unsupported;
        }
        final int left = limit - at;
        final BatchDefect defect = BatchValidator.checkHeader(buffer, at, left, Integer.MAX_VALUE);
        return corruptAt("invalid batch header", at, defect.textAt(buffer, at, left) + ", sizeBytes=" + limit);
    }

    public CorruptLogException checksumMismatch(int position) {
        return corruptAt("batch checksum mismatch", position, "field=crc");
    }

    public CorruptLogException corruptAt(String what, int position, String details) {
        return new CorruptLogException(what + ": file=" + path() + ", position=" + position + ", " + details + ADVICE);
    }

    /** Returns the error for a batch that cannot be parsed. */
    public static CorruptLogException corrupt(String place, InvalidBatchException cause) {
        return new CorruptLogException("log is corrupt: " + place + ", problem=" + cause.getMessage() + ADVICE, cause);
    }

    /**
     * Returns the offset index. Its pages are recycled, so the caller must be the writer, hold a lease, or not have
     * published the segment yet.
     */
    public OffsetIndex index() {
        return indexes.offsets();
    }

    /** Returns the time index, under the same conditions as {@link #index()}. */
    TimeIndex times() {
        return indexes.times();
    }

    /**
     * Returns the largest timestamp of the segment's batches. It is never taken from a file that nothing verifies.
     * Costs a small read for a closed segment that was not asked before, and a scan when its summary is missing.
     *
     * @return milliseconds since the Unix epoch, -1 when no batch has a timestamp
     */
    public long maxTimestamp() {
        return indexes.maxTimestamp();
    }

    /** False if {@link #maxTimestamp()} or the time index, as last returned, leaves out corrupt batches. */
    public boolean hasAllTimes() {
        return indexes.hasAllTimes();
    }

    public long indexBytes() {
        return indexes.memoryBytes();
    }

    /** Whether derived files may be written for the segment. Guarded by its monitor. */
    boolean hasFilesOfItsOwn() {
        return sealed && !retired;
    }

    public boolean isSealed() {
        return sealed;
    }

    /** The open file for a writer; it stays open until {@link #unpin()} at least. */
    synchronized FileHandle openForAppend() throws IOException {
        pinned = true;
        return file.open();
    }

    /** Closes the file unless a writer needs it. It must be flushed. */
    public void closeIfIdle() throws IOException {
        final FileHandle open;
        synchronized (this) {
            open = pinned ? null : file.take();
        }
        if (open != null) {
            open.close();
        }
    }

    /** Fsyncs and closes the file unless a writer needs it. Needs no descriptor, but the flush lock. */
    public void releaseFile() throws IOException {
        if (!pinned && file.isOpen() && unflushedBytes() > 0) {
            force();
        }
        if (unflushedBytes() == 0) {
            closeIfIdle();
        }
    }

    /** See {@link SegmentFile#doubt}. Requires the flush lock. */
    public void doubt(int from, int to) {
        file.doubt(from, to);
    }

    /** Makes the segment durable. Requires the flush lock. */
    public void force() throws IOException {
        if (!sealed) {
            final int bytes = size();
            final boolean wasOpen = file.isOpen();
            try (FileHandle open = beginForce()) {
                open.force();
            }
            flushedSize = bytes;
            if (!wasOpen && unflushedBytes() == 0) {
                // One flush may cover more segments than the process has descriptors.
                closeIfIdle();
            }
        }
    }

    /**
     * Returns the file for one fsync, after which the caller closes it. Only this call requires the flush lock. After a
     * roll, the writer's mapping is dropped first: an fsync write-protects each dirty mapped page and interrupts the
     * process's other cores to do so, which costs several times the write itself.
     */
    public FileHandle beginForce() throws IOException {
        if (hasUnusedWritableMapping()) {
            evict();
        }
        fsyncs.incrementAndGet();
        return file.beginForce();
    }

    /** Records that this many bytes are durable. Requires the flush lock. */
    public void setFlushedSize(int bytes) {
        flushedSize = Math.max(flushedSize, bytes);
    }

    /** Returns the bytes that no fsync of this process has covered. */
    public int unflushedBytes() {
        return sealed ? 0 : Math.max(0, size() - flushedSize);
    }

    /** Returns how many fsyncs have begun. The count may wrap around. */
    int fsyncs() {
        return fsyncs.get();
    }

    private synchronized boolean hasUnusedWritableMapping() {
        return isWritable && !pinned;
    }

    /** Truncates what lies beyond the size, unless a mapping of another size may still show it. */
    public void cut() throws IOException {
        file.open().truncate(size());
    }

    /**
     * Writes the indexes and closes the file: nothing will be appended and everything is flushed. Indexes are derived,
     * so they are not flushed.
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
            // The indexes become evictable only now.
            countIndexes();
        }
    }
}
