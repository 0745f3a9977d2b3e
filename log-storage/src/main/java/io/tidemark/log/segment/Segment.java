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
 * One file of a log's batches, with its offset index and time index. Bytes at or beyond {@link #size()} are not part of
 * the segment: they are preallocated zeros, or batches that are unpublished or were truncated. The file is mapped on
 * demand, and stays open only while a writer uses it or it is unflushed.
 *
 * <p><b>Leases.</b> A reader calls {@link #acquire()} to get a <i>lease</i>, which is a counted reference to the
 * mapping. The segment holds one reference itself, and the last release unmaps the file. A lease stays valid whatever
 * happens to the segment. It also protects the indexes, whose memory other segments reuse once no lease is left. Where
 * files are not mapped, as on Windows, the mapping is empty and only counts leases. Each reader then copies from the
 * file through a {@link FileView}, and can do so only until {@link #endReads()}.
 *
 * <p><b>States.</b> A segment can be in several states at once. Unless it is pinned or retired, the
 * {@link MappingCache} may <i>evict</i> it at any time, and the next reader then maps the file again.
 *
 * <table>
 * <caption>States</caption>
 * <tr><th>state</th><th>meaning</th><th>begins with</th><th>ends with</th></tr>
 * <tr><td>pinned</td><td>A writer or a hold needs the mapping, so the cache must not evict it</td>
 *     <td>{@code openForAppend}, {@code pin}, {@code hold}</td><td>{@code unpin}, {@code cancelHold},
 *     {@code retire}</td></tr>
 * <tr><td>held</td><td>Its file is about to be renamed or replaced, and readers of an older view of the log must
 *     continue without opening it</td><td>{@code hold}</td><td>{@code cancelHold}; otherwise the segment is
 *     retired</td></tr>
 * <tr><td>sealed</td><td>It is flushed and takes no appends, so its indexes can be dropped and loaded again</td>
 *     <td>{@code seal}, or the constructor</td><td>never</td></tr>
 * <tr><td>retired</td><td>It has left the log, or the log is closed. New readers get null, and leases stay valid</td>
 *     <td>{@code retire}</td><td>never</td></tr>
 * </table>
 *
 * <p>Typically, the first append pins a segment, the roll unpins it, the flush after the roll seals it, and retention
 * retires it. Truncation and compaction hold it before they rename its file.
 *
 * <p><b>Threads.</b> The size is raised by the thread that appends, or by a flush that writes held appends. The methods
 * that flush or seal require the log's flush lock. Any thread may read, and may evict other segments by doing so. The
 * segment's monitor guards changes to the states, the mapping, the indexes and the open file. A reader does not take it
 * while the mapping and the indexes are in memory.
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

    /** The bytes that readers may see. Accessed through {@code SIZE}, so that an append needs no full fence. */
    @SuppressWarnings("UnusedVariable") // by SIZE
    private int size;

    /** Bytes that the last fsync covered. Written under the flush lock. */
    private volatile int flushedSize;

    /** The cache's tick at the last {@link #acquire()}. A race only makes the order of evictions less exact. */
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

    /** Earlier mappings that readers may still lease. See {@link #remember}. Guarded by the monitor. */
    private final List<MappedFile> replaced = new ArrayList<>(0);
    /** References to the writer's earlier, smaller mappings. See {@link #keepOutgrown()}. */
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
     * Returns a new, unsealed segment for the same file with an earlier end, for a truncation. The file is not trimmed
     * here, because readers of this segment may still lease the truncated batches. The new segment takes over the open
     * file, and the caller must retire this one.
     *
     * @param position where it ends, above 0
     * @param nowMs the time on the store's clock, for records that were appended since the segment was last dated
     */
    public Segment shortenedTo(int position, long nowMs) {
        // Without a lease, an eviction could give the memory of the indexes to another segment while they are copied.
        final MappedFile lease = acquire();
        if (lease == null) {
            throw new IllegalStateException("segment is retired: file=" + path());
        }
        try {
            final OffsetIndex copy =
                    index().copyUpTo(position, directory.cache().memory());
            final Segment shorter =
                    new Segment(directory, baseOffset, position, copy, indexes.timesUpTo(position), false);
            // The remaining records keep their age, so that a truncation does not delay their retention.
            shorter.age.storedBy(position, age.hasGrownTo(position) ? nowMs : age.lastMs(position));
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
        // This acquire pairs with the release in publish. With plain accesses, a reader could see the size grow from
        // 4,000 to 4,100 before it sees those 100 bytes, and would report the batch as corrupt.
        return (int) SIZE.getAcquire(this);
    }

    /** Shows more bytes to readers. Called by the thread that appends, or by a flush that writes held appends. */
    void publish(int newSize) {
        SIZE.setRelease(this, newSize);
    }

    int lastUsed() {
        return lastUsed;
    }

    /**
     * Returns a lease, and maps the file if it is not mapped. Read {@link #size()} before this call, and stay below
     * that size. The writer changes to a larger mapping as the segment grows, so a lease may have 1 MiB while a size
     * that is read later is 1.2 MiB.
     *
     * @return the mapping, to be released; null when the segment was retired
     */
    public @Nullable MappedFile acquire() {
        while (true) {
            final MappedFile current = mapping;
            // Another thread may have unmapped it since the line above, and an access would then crash the JVM. In that
            // case tryRetain fails, and the loop gets a new mapping or finds the segment retired.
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
            // The cache can evict only the mappings that it knows of.
            countIndexes();
        }
    }

    /**
     * Like {@link #acquire()}, but never blocks: returns null unless the mapping and offset index are in memory. If the
     * segment {@linkplain #isCopied() is copied}, the lease is empty and protects only the indexes.
     */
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
        // The file of a retired segment may be gone or belong to a newer one, and nothing would release a new mapping.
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
            // This comes first because it allocates: if the heap is full, the segment is still unchanged.
            remember(before);
        }
        mapping = writable;
        isWritable = source == null;
        pinned = true;
        if (before != null) {
            before.release();
        }
    }

    /**
     * Keeps a reference to the writer's mapping beyond the next {@link #pin}. Otherwise the append that changes from
     * the mapping of 64 MiB to that of 128 MiB would release the last reference, and would have to wait for the
     * unmapping. Maintenance calls {@link #releaseOutgrown()} instead, as do eviction and retirement.
     */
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

    /**
     * Lets readers continue without the names of the segment's files, until {@link #retire()} or {@link #cancelHold()}.
     * Truncation and compaction rename files before they publish the log's new view, so readers still reach this
     * segment in between. Without a hold, a reader that maps it then would find no file, or would find the compacted
     * copy and read it with the size and the indexes of the original.
     *
     * <p>A held segment loads no index. If its offset index is not in memory, readers search from its start.
     */
    public synchronized void hold() {
        pinned = true;
        if (size() > 0) {
            // This loads the value, and must precede setting held. Afterwards, a missing time index counts as empty, so
            // the largest timestamp would be -1 and a search by time would skip the segment.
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

    /** Whether the indexes must not be loaded or rebuilt from files. See {@link #hold()}. Requires the monitor. */
    boolean isHeld() {
        return held;
    }

    /**
     * Makes the mapping evictable once appends or a hold have ended. The segment is added to the cache here, because a
     * writer installs its mapping without the cache, and the cache forgets a pinned segment that it tried to evict.
     */
    public void unpin() {
        synchronized (this) {
            pinned = false;
            if (mapping == null) {
                return;
            }
        }
        directory.cache().add(this);
    }

    /** Drops the mapping until the next read, and the indexes too if the segment is sealed. Leases remain valid. */
    void evict() {
        final MappedFile dropped;
        synchronized (this) {
            // The cache chooses a segment before it calls this, so the segment may have been pinned or retired since. A
            // writer uses the mapping without a lease of its own, so unmapping it would crash the JVM. A retired
            // segment keeps its indexes: readers with a lease may need them, and its files may be gone.
            if (pinned || retired) {
                return;
            }
            dropped = mapping;
            if (dropped != null) {
                remember(dropped);
            }
            // Only a sealed segment has complete index files to load again. The memory is reused once all mappings in
            // the list are released, so the list must already have the one that is dropped.
            if (sealed) {
                indexes.drop(replaced);
            }
            // This comes last because the steps above allocate: if the heap is full, the segment keeps its mapping.
            mapping = null;
        }
        releaseOutgrown();
        if (dropped != null) {
            dropped.release();
        }
    }

    /**
     * Records a mapping that new readers no longer get, so that {@link #retire()} still reports its leases. Suppose
     * that a reader leases the bytes up to 8,000, the cache evicts the mapping, and the log is truncated at byte 5,000.
     * If the segment had forgotten the mapping, the file would be trimmed at once, and the reader would get zeros or a
     * memory fault.
     */
    private void remember(MappedFile dropped) {
        replaced.removeIf(MappedFile::isUnmapped);
        replaced.add(dropped);
    }

    /**
     * Retires the segment, so that {@link #acquire()} returns null. Returns all mappings that may still be leased,
     * including evicted ones; the file must not be truncated until they are released. If the heap is full, the call
     * can be repeated.
     */
    public List<MappedFile> retire() throws IOException {
        final MappedFile dropped;
        final FileHandle open;
        releaseOutgrown();
        synchronized (this) {
            dropped = mapping;
            if (dropped != null) {
                remember(dropped);
            }
            retired = true;
            pinned = false;
            mapping = null;
            open = file.take();
        }
        endReads();
        directory.cache().remove(this);
        if (dropped != null) {
            dropped.release();
        }
        if (open != null) {
            open.close();
        }
        synchronized (this) {
            replaced.removeIf(MappedFile::isUnmapped);
            // Other segments get the memory of the indexes only after the last of these leases is released.
            indexes.giveBack(replaced);
            // If the file is not mapped, endReads has already ended all access to it. The caller then need not wait for
            // any lease before it trims or deletes the file.
            return source != null ? List.of() : List.copyOf(replaced);
        }
    }

    /**
     * Returns the position of the first batch that ends at or after an offset, or {@code limit} if there is none. No
     * checksum covers a batch's base offset, and this method does not compare it with the neighbouring batches. A read
     * that delivers records must therefore not rely on it alone.
     *
     * @param limit size of the segment as the caller saw it
     * @throws CorruptLogException if a batch that may hold the offset has an invalid header
     */
    public int positionOf(DirectBuffer buffer, long offset, int limit) {
        final long entry = entryAtOffset(buffer, offset, limit);
        int at = entry == OffsetIndex.NO_ENTRY ? 0 : OffsetIndex.position(entry);
        int previous = BatchOrder.NO_POSITION;
        while (at < limit) {
            final int bytes = BatchOrder.sizeAt(buffer, at, limit);
            if (bytes < 0) {
                // A corrupt header matters only if it may hide the offset. If the next intact batch starts at 50, a
                // search for 60 continues there. A search for 45 must throw, or its caller would skip records.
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

    /**
     * Returns the last index entry that is not above an offset and matches its batch, or {@link OffsetIndex#NO_ENTRY}.
     * Index files are not fsynced, so an entry can be wrong although the batches are intact. If the entry for offset 40
     * pointed to the batch at 70, a read from 50 would skip 20 records. A mismatch therefore rebuilds the index.
     */
    public long entryAtOffset(DirectBuffer buffer, long offset, int limit) {
        long entry = indexForReader().floor(offset - baseOffset);
        if (entry != OffsetIndex.NO_ENTRY && !isSound(buffer, entry, limit)) {
            final OffsetIndex index = indexes.rebuild();
            entry = index.floor(offset - baseOffset);
            // If the batch is corrupt, the rebuild keeps the old index. The search then starts at an earlier entry.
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

    /**
     * Registers the segment in the cache, with the present size of its indexes. The caller must not hold the monitor:
     * the cache may evict other segments, which takes their monitors, so two such calls could deadlock.
     */
    private void countIndexes() {
        directory.cache().add(this);
        // A concurrent retire may have removed the segment just before it was added. It would then stay in the cache
        // and count against its limits.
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

    /** Like {@link #times()}, but returns null unless that index has been loaded or built. */
    public @Nullable TimeIndex timesInMemory() {
        return indexes.timesInMemory();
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

    /**
     * Whether rebuilt indexes may be written to the segment's files. The indexes of an unsealed segment may still grow,
     * and the file names of a retired one may belong to a newer segment with the same base offset. Requires the
     * monitor.
     */
    boolean hasFilesOfItsOwn() {
        return sealed && !retired;
    }

    public boolean isSealed() {
        return sealed;
    }

    /**
     * Returns the open file for a writer, and pins the segment. Without the pin, a flush could close the file while the
     * new writer is still mapping it.
     */
    synchronized FileHandle openForAppend() throws IOException {
        pinned = true;
        return file.open();
    }

    /**
     * Closes the file unless a writer needs it. The segment must be flushed: the system reports a failed write only to
     * files that were open when it failed, so an fsync after reopening could succeed although bytes were lost.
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
     * Fsyncs and closes the file unless a writer needs it. It opens nothing, so it frees a descriptor even if the
     * process has none left. A flush of the log cannot do that, because it may have to open the directory. Requires the
     * flush lock.
     */
    public void releaseFile() throws IOException {
        if (!pinned && file.isOpen() && unflushedBytes() > 0) {
            force();
        }
        if (unflushedBytes() == 0) {
            closeIfIdle();
        }
    }

    /**
     * Marks bytes of an earlier process to be written again before the next fsync. If an fsync failed in that process,
     * the kernel may count their pages as clean, and the next fsync would succeed without writing them. Requires the
     * flush lock.
     */
    public void doubt(int from, int to) {
        file.doubt(from, to);
    }

    /** Makes the segment durable. Requires the flush lock. */
    public void force() throws IOException {
        if (!sealed) {
            // The size is read before the fsync, because appends continue during it. If it grows from 4,000 to 4,100
            // meanwhile, only 4,000 bytes are known to be durable.
            final int bytes = size();
            final boolean wasOpen = file.isOpen();
            try (FileHandle open = beginForce()) {
                open.force();
            }
            flushedSize = bytes;
            if (!wasOpen && unflushedBytes() == 0) {
                // The file was opened only for this fsync. One flush may cover more segments than the process has
                // descriptors, so it must not leave them all open.
                closeIfIdle();
            }
        }
    }

    /**
     * Returns the file for one fsync, after which the caller closes it. This call requires the flush lock, but the
     * fsync does not: the handle stays valid even if the segment is sealed or retired meanwhile.
     *
     * <p>After a roll, the writer's mapping is dropped first. An fsync write-protects each dirty mapped page and
     * interrupts the process's other cores to do so, which costs several times the write itself.
     */
    public FileHandle beginForce() throws IOException {
        if (hasUnusedWritableMapping()) {
            evict();
        }
        fsyncs.incrementAndGet();
        return file.beginForce();
    }

    /**
     * Records that this many bytes are durable. The value never falls, because a background fsync of 4,000 bytes may
     * report here after another flush has covered 5,000. Requires the flush lock.
     */
    public void setFlushedSize(int bytes) {
        flushedSize = Math.max(flushedSize, bytes);
    }

    /** Returns the bytes that no fsync of this process has covered. */
    public int unflushedBytes() {
        return sealed ? 0 : Math.max(0, size() - flushedSize);
    }

    /**
     * Returns how many fsyncs have begun. While they are frequent, the writer uses the channel instead of the mapping.
     * The count may wrap around.
     */
    int fsyncs() {
        return fsyncs.get();
    }

    private synchronized boolean hasUnusedWritableMapping() {
        return isWritable && !pinned;
    }

    /**
     * Trims the file to the size, which removes the preallocated zeros. It neither fsyncs nor waits for leases, so no
     * reader may ever have seen the bytes beyond the size. That rules out a segment from {@link #shortenedTo}.
     */
    public void cut() throws IOException {
        file.open().truncate(size());
    }

    /**
     * Writes the indexes and closes the file. The caller must have flushed the segment after its last append, because
     * {@link #force()} skips a sealed segment. The index files are not fsynced, because they can be rebuilt.
     */
    public void seal() throws IOException {
        // This precedes setting sealed, after which an eviction may drop the indexes and reuse their memory.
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
            // An earlier eviction, such as that of beginForce, had to keep the indexes. The cache must learn of them
            // now, or every rolled segment could keep its indexes on the heap. For a pinned one, unpin does this.
            countIndexes();
        }
    }
}
