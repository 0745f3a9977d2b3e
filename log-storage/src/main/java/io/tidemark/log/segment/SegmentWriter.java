package io.tidemark.log.segment;

import static java.nio.ByteOrder.BIG_ENDIAN;

import io.tidemark.log.CorruptLogException;
import io.tidemark.log.format.AppendTimeStamp;
import io.tidemark.log.format.BatchDescriptor;
import io.tidemark.log.io.FileHandle;
import io.tidemark.log.io.MappedFile;
import io.tidemark.log.io.NoSpaceException;
import io.tidemark.log.memory.Buffers;
import io.tidemark.log.thread.Headroom;
import java.io.IOException;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.util.function.LongSupplier;
import org.agrona.DirectBuffer;
import org.agrona.MutableDirectBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Writes batches to the active segment, through its mapping or its channel. The channel takes them if fsyncs are
 * frequent, and takes a replica's large batches. The mapping is written only where zeros have allocated the blocks, so
 * a full disk causes an exception and never a SIGBUS.
 *
 * <p>The file and its mapping double when the batches fill three quarters of them, so the file ends with zeros until
 * it has the segment's full size. Maintenance maps the next size ahead of the owner, prepares the pages there, and
 * unmaps the earlier sizes. Readers keep an old mapping until they release it.
 *
 * <p>Only the owner thread writes. The maintenance thread preallocates, as does the owner when it runs out of space.
 * The monitor serializes writes beyond the allocated part, and is not taken by a write that has room.
 */
public final class SegmentWriter {
    /**
     * How segments are written.
     *
     * @param segmentBytes maximum size of a segment
     * @param logBytes what the log holds, from which the first mapping and extent follow
     * @param indexIntervalBytes bytes of batches between two index entries
     * @param extentMin bytes of the first extent, unless the log is smaller
     * @param extentMax bytes of the largest extent
     * @param reserve the reserve that is asked before blocks are written
     * @param owedBytes the space that the indexes of rolled segments will take
     * @param flushesMappings whether an fsync covers what is stored into the mapping
     * @param storesAllSizes whether large batches use the mapping too, so that maintenance prepares their pages. That
     *     makes one writer faster but costs more CPU time, which a broker needs for its other logs.
     */
    public record Settings(
            int segmentBytes,
            long logBytes,
            int indexIntervalBytes,
            int extentMin,
            int extentMax,
            DiskReserve reserve,
            LongSupplier owedBytes,
            boolean flushesMappings,
            boolean storesAllSizes) {}

    /**
     * One size of the file and its mapping.
     *
     * @param bytes the size
     * @param limit a batch that ends beyond this position needs a larger size
     */
    private record Mapping(MappedFile file, int bytes, int limit) {}

    private static final int PAGE = 4096;
    private static final int MAPPED_MIN = 1 << 20;
    /** A broker has many small logs, and the recovery of each reads the zeros behind its batches. */
    private static final int REPLICA_MAPPED_MIN = 128 << 10;
    /** The first size of a segment in a log that already holds as much. */
    private static final int FIRST_MAPPED_MAX = 4 << 20;

    private static final int HEADER = BatchDescriptor.HEADER_LENGTH;
    /**
     * Minimum length written through the channel. On Linux 6.18 with ext4, the first store to a mapped page costs 6.1
     * µs of CPU and writing the page costs 0.9 µs.
     */
    private static final int WRITTEN_MIN = PAGE;
    /** Minimum length written without a copy or preallocation. Shorter writes into a hole cost more than both. */
    private static final int LARGE_MIN = 32 * 1024;

    /** Bytes of zeros per write. The kernel caches an aligned write as one unit, which an fsync writes whole. */
    private static final int STEP = 64 * 1024;
    /** The step for a writer that is faster than preallocation. It takes about half the CPU time per byte. */
    private static final int LARGE_STEP = 256 * 1024;

    private static final int LARGE_STEP_STALLS_MIN = 8;
    /**
     * The largest extent of a replica that writes through the channel. Its appends wait for the file's lock while the
     * zeros are written, and each background fsync writes the zeros too.
     */
    private static final int CHANNEL_EXTENT_MAX = 2 << 20;

    private static final VarHandle LONGS = MethodHandles.byteArrayViewVarHandle(long[].class, BIG_ENDIAN);
    private static final ByteBuffer ZEROS =
            ByteBuffer.allocateDirect(LARGE_STEP).asReadOnlyBuffer();

    /** Guarded by this. */
    private final ByteBuffer zeros = ZEROS.duplicate();

    private final Segment segment;
    private final FileHandle file;
    /** The mapping whose reference the segment holds. Only the appender replaces it. */
    private volatile Mapping current;
    /** The contents of {@link #current}. The appender's. */
    private MutableDirectBuffer buffer = Buffers.empty();
    /** The limit of {@link #current}. The appender's. */
    private int limit;
    /** Either {@link #current}, or its successor, whose reference this writer holds. Replaced under the monitor. */
    private volatile Mapping newest;
    /** Whether mapping ahead has failed, which near a limit of the process is slow. Guarded by this. */
    private boolean hasMappingFailed;

    private final int capacity;
    /** Extents grow with the bytes written since this size, so reopening a large segment preallocates little. */
    private final int initialSize;

    /**
     * Whether the mapping may be written. On a copy-on-write file system, any write can run out of space. Outside
     * Linux, an fsync may skip what was stored there.
     */
    private final boolean canStore;

    private final Settings settings;
    private final IndexBuilder index;
    private final WritePattern pattern;
    private volatile int allocated;
    private volatile long stalls;
    /** Bytes of a rejected batch may remain between {@link #allocated} and this position. The appender's. */
    private int staleEnd;

    /** Whether the last batch was stored into the mapping. The appender's. */
    private boolean isMapped;

    /** The maximum timestamp of the last batch, unless it was stored into the mapping. The appender's. */
    private long stagedMaxTimestamp;

    private boolean stopped;

    /**
     * Creates an instance.
     *
     * @throws CorruptLogException if the file has lost its end
     */
    public SegmentWriter(Segment segment, Settings settings) throws IOException {
        this.segment = segment;
        this.settings = settings;
        canStore = !settings.reserve().isCopyOnWrite() && !segment.isCopied() && settings.flushesMappings();
        pattern = new WritePattern(canStore);
        final int size = segment.size();
        capacity = Math.max(settings.segmentBytes(), size);
        // This pins the segment, so that no flush closes the file.
        file = segment.openForAppend();
        if (file.size() < size) {
            // The mapping would make it as long as before, with zeros where batches were.
            throw Segment.tooShort(segment.path(), file.size(), size);
        }
        final OffsetIndex existing = segment.index();
        final long last = existing.floorByPosition(Integer.MAX_VALUE);
        final int indexed = last == OffsetIndex.NO_ENTRY ? 0 : OffsetIndex.position(last);
        index = new IndexBuilder(
                existing, segment.times(), segment.baseOffset(), settings.indexIntervalBytes(), size - indexed);

        allocated = size;
        initialSize = size;
        newest = map(size);
        current = newest;
        install(current);
    }

    /** Maps the file for batches up to a position. Near a limit of the process, it takes a small step. */
    private Mapping map(int end) throws IOException {
        long step = settings.storesAllSizes() ? MAPPED_MIN : REPLICA_MAPPED_MIN;
        while (step - step / 4 < end || step < Math.min(FIRST_MAPPED_MAX, settings.logBytes())) {
            step *= 2;
        }
        final int wanted = segment.isCopied() ? capacity : (int) Math.min(capacity, step);
        try {
            return new Mapping(
                    segment.mapForAppend(file, wanted), wanted, wanted == capacity ? wanted : wanted - wanted / 4);
        } catch (final NoSpaceException e) {
            segment.releaseOutgrown();
            final long least = ((end + end / 8L) / MAPPED_MIN + 1) * MAPPED_MIN;
            if (!e.isLimit() || least >= wanted) {
                throw e;
            }
            return new Mapping(segment.mapForAppend(file, (int) least), (int) least, (int) least);
        }
    }

    /** The segment takes over the reference, and keeps it until it is rolled, truncated or closed. */
    private void install(Mapping mapping) {
        final MutableDirectBuffer contents = mapping.file().contents();
        segment.pin(mapping.file());
        current = mapping;
        buffer = contents;
        limit = mapping.limit();
    }

    /** Makes the appender's mapping cover a position. It needs no monitor if maintenance has mapped ahead. */
    private void cover(int end) throws IOException {
        if (end <= limit) {
            return;
        }
        Headroom.requireStack();
        if (end > newest.limit()) {
            synchronized (this) {
                if (end > newest.limit()) {
                    replaceNewest(map(end));
                }
            }
        }
        segment.keepOutgrown();
        install(newest);
    }

    /** Requires the monitor. */
    @SuppressWarnings("ReferenceEquality") // compares identity, not content
    private void replaceNewest(Mapping mapping) {
        final Mapping before = newest;
        newest = mapping;
        if (before != current) {
            before.file().release();
        }
    }

    /** Called before the file takes space up to a position. The first block of a log needs no reserve. */
    private void keepReserveFor(int end) {
        settings.reserve().files().growTo(settings.logBytes() + end - initialSize - PAGE);
    }

    private int extentMax() {
        return pattern.isStoring() || settings.storesAllSizes()
                ? settings.extentMax()
                : Math.min(settings.extentMax(), CHANNEL_EXTENT_MAX);
    }

    /** A small log preallocates no more than it holds. */
    private int extentMin() {
        return (int) Math.min(settings.extentMin(), roundedUp(Math.max(Math.max(1, allocated), settings.logBytes())));
    }

    public Segment segment() {
        return segment;
    }

    public boolean isEmptyAndSmallerThan(int sizeInBytes) {
        return sizeInBytes > capacity && segment.size() == 0;
    }

    /** How often an append had to preallocate because the maintenance was behind. */
    public long stalls() {
        return stalls;
    }

    /** Whether a batch fits into this segment and its indexes. */
    public boolean hasRoom(int sizeInBytes, long lastOffset) {
        return sizeInBytes <= capacity - segment.size()
                && lastOffset - segment.baseOffset() <= Integer.MAX_VALUE
                && !index.isFull();
    }

    /** Whether a batch must go into another segment. */
    public boolean mustRoll(int sizeInBytes, long lastOffset) {
        final int size = segment.size();
        return lastOffset - segment.baseOffset() > Integer.MAX_VALUE
                || (size > 0 && (sizeInBytes > capacity - size || index.isFull()));
    }

    /** Preallocates blocks for this many bytes beyond the current size. */
    public void reserve(int sizeInBytes) throws IOException {
        reserve(sizeInBytes, DiskReserve.Use.APPEND);
    }

    /** Like {@link #reserve(int)}. A use that may take from the disk reserve gets only the pages that it needs. */
    public void reserve(int sizeInBytes, DiskReserve.Use use) throws IOException {
        final int end = segment.size() + sizeInBytes;
        // Zeros must follow the batch, or recovery could take bytes of a rejected batch for the next one.
        final int needed = end < staleEnd ? end + Math.min(HEADER, staleEnd - end) : end;
        if (needed > allocated) {
            allocate(needed, use);
        } else if (needed > limit) {
            cover(needed);
        }
    }

    private synchronized void allocate(int end, DiskReserve.Use use) throws IOException {
        // No stall if maintenance had to stop at the end of the mapping, or takes small steps for a small log.
        final boolean couldBeAhead = allocated < newest.limit();
        cover(Math.min(capacity, end));
        if (end > allocated) {
            final int extentMin = extentMin();
            if (couldBeAhead && (allocated == 0 || extentMin == settings.extentMin())) {
                stalls = stalls + 1;
            }
            final long extents = (end - (long) allocated + extentMin - 1) / extentMin;
            final long wanted = use == DiskReserve.Use.APPEND ? allocated + extents * extentMin : end;
            final int to = (int) Math.min(newest.limit(), roundedUp(wanted));
            if (use == DiskReserve.Use.APPEND) {
                takeForAppend(to);
            } else {
                settings.reserve().take(to - (long) allocated, use);
            }
            extend(to);
        }
    }

    private void takeForAppend(int end) throws NoSpaceException {
        settings.reserve()
                .takeForAppend(end - (long) allocated, settings.owedBytes().getAsLong());
    }

    private static long roundedUp(long position) {
        return (position + PAGE - 1) / PAGE * PAGE;
    }

    /**
     * Preallocates the next extent when the writer has used most of the blocks. Called by the maintenance thread.
     *
     * @return the number of extents made, 0 or 1
     */
    public int preallocateAhead() throws IOException {
        final int extents = preallocateExtent();
        if (extents == 0) {
            // Only now, because unmapping takes time from the preallocation that a fast writer waits for.
            segment.releaseOutgrown();
        }
        return extents;
    }

    private synchronized int preallocateExtent() throws IOException {
        final int from = allocated;
        final int used = segment.size();
        if (stopped
                || !pattern.isFilling()
                || used == 0
                || from - used >= Math.min(extentMax(), (from - initialSize + 1) / 2)
                || (from >= newest.limit() && !mapAhead(used))) {
            return 0;
        }
        final long extent = Math.max(extentMin(), Math.min(extentMax(), from - initialSize));
        final int to = (int) Math.min(newest.limit(), roundedUp(from + extent));
        if (!settings.reserve().tryTake(to - (long) from)) {
            // Not an error: there is still room, and an append requests a smaller extent.
            return 0;
        }
        extend(to);
        return 1;
    }

    /** Doubles a file that is half full. After a failure, the append that needs the room tries again. */
    private boolean mapAhead(int used) throws IOException {
        final Mapping last = newest;
        if (hasMappingFailed || last.limit() > current.limit() || last.limit() == capacity || used < last.bytes() / 2) {
            return false;
        }
        hasMappingFailed = true;
        newest = map(last.limit() + 1);
        hasMappingFailed = false;
        return true;
    }

    /** Allocates blocks by writing zeros. If appends use the mapping, also touches each page to take its fault here. */
    private void extend(int to) throws IOException {
        final int step = stalls >= LARGE_STEP_STALLS_MIN ? LARGE_STEP : STEP;
        final MutableDirectBuffer pages = newest.file().contents();
        keepReserveFor(to);
        int at = allocated;
        while (at < to) {
            final int end = at + Math.min(step - at % step, to - at);
            file.write(zeros.clear().limit(end - at), at);
            if (pattern.isStoring()) {
                for (long page = at; page < end; page = roundedUp(page + 1)) {
                    pages.putByte((int) page, (byte) 0);
                }
            }
            // The appender can use each step without waiting for the whole extent.
            allocated = end;
            at = end;
        }
    }

    /**
     * Flushes the segment up to a size that was read before. If batches are stored into the mapping, this leaves out
     * the preallocated part. An fsync would write those zeros and write-protect their pages, and the appender would
     * then take a fault on each. Thread-safe.
     *
     * @param open the result of {@link Segment#beginForce}
     */
    public void force(FileHandle open, int size) throws IOException {
        final MappedFile stored = pattern.isStoring() ? segment.acquireWritable() : null;
        if (stored == null) {
            open.force();
            return;
        }
        try {
            open.forceRange(stored, size);
        } finally {
            stored.release();
        }
    }

    /**
     * Stores one checked batch at the end. Readers do not see it before {@link #publish}.
     *
     * @param stamp the time of the append to be given to it, null when it keeps that of its producer
     * @return false when the memory does not hold what was stored: the disk failed under the mapping
     */
    public boolean store(
            DirectBuffer batch, int from, int length, long baseOffset, int leaderEpoch, @Nullable AppendTimeStamp stamp)
            throws IOException {
        isMapped = chooseMapping(length);
        return storeWhole(batch, from, length, baseOffset, leaderEpoch, stamp);
    }

    /**
     * Like {@link #store}, for a replicated batch that starts above the log end. It takes the channel, because a base
     * offset that a kill leaves {@linkplain BatchOrder#isPartlyStored partly stored} could pass as one in the gap.
     */
    public void storeAfterGap(DirectBuffer batch, int from, int length, long baseOffset, int leaderEpoch)
            throws IOException {
        isMapped = false;
        storeWhole(batch, from, length, baseOffset, leaderEpoch, null);
    }

    private boolean storeWhole(
            DirectBuffer batch, int from, int length, long baseOffset, int leaderEpoch, @Nullable AppendTimeStamp stamp)
            throws IOException {
        final int at = segment.size();
        try {
            return storeAtEnd(batch, from, length, baseOffset, leaderEpoch, stamp);
        } catch (final Error e) {
            // Part of the batch may be stored. As after a full disk, zeros replace it. There may be no stack for a
            // call.
            if (staleEnd < at + length) {
                staleEnd = at + length;
            }
            synchronized (this) {
                allocated = at;
            }
            throw e;
        }
    }

    /** Whether {@link #store} would put a batch into the mapping and change neither the file nor the pattern. */
    public boolean isPreparedFor(int length, long lastOffset) {
        final int at = segment.size();
        return isMapped
                && pattern.isSteady(segment.fsyncs())
                && at >= staleEnd
                && length < PAGE
                && length <= Math.min(allocated, limit) - at
                && lastOffset - segment.baseOffset() <= Integer.MAX_VALUE
                && !index.isFull();
    }

    /** Like {@link #store}, if this writer {@linkplain #isPreparedFor is prepared}. */
    public boolean storePrepared(byte[] batch, int length, long baseOffset, int leaderEpoch) {
        final int at = segment.size();
        final int skipped = BatchDescriptor.MAGIC;
        try {
            buffer.putBytes(at + skipped, batch, skipped, length - skipped);
            return completeMapped(at, length, baseOffset, leaderEpoch, (long) LONGS.get(batch, length - Long.BYTES));
        } catch (final Error e) {
            // As in store.
            staleEnd = at + length;
            synchronized (this) {
                allocated = at;
            }
            throw e;
        }
    }

    /** Like {@link #publish}, after {@link #storePrepared}. */
    public void publishPrepared(long lastOffset, int length, long maxTimestamp) {
        final int at = segment.size();
        index.add(lastOffset, at, length, maxTimestamp);
        segment.publish(at + length);
    }

    private boolean storeAtEnd(
            DirectBuffer batch, int from, int length, long baseOffset, int leaderEpoch, @Nullable AppendTimeStamp stamp)
            throws IOException {
        if (isMapped && pattern.isSaturated()) {
            reserve(length);
            return storeMapped(batch, from, length, baseOffset, leaderEpoch, stamp);
        }
        final boolean isLarge = length >= LARGE_MIN && !isMapped;
        if (!isLarge || segment.size() < staleEnd) {
            reserve(length);
        }
        pattern.record(length, isMapped, isLarge);
        if (isMapped) {
            return storeMapped(batch, from, length, baseOffset, leaderEpoch, stamp);
        }
        final int staged = isLarge ? HEADER : length;
        final ChannelWriter channel = segment.cache().takeChannelWriter();
        try {
            channel.stage(batch, from, staged);
            channel.completeHeader(baseOffset, leaderEpoch, stamp);
            stagedMaxTimestamp = channel.maxTimestamp();
            write(channel, batch, from, length, staged);
        } finally {
            segment.cache().giveBack(channel);
        }
        return true;
    }

    private boolean chooseMapping(int length) {
        return (length < WRITTEN_MIN || settings.storesAllSizes())
                && canStore
                && pattern.countMappable(segment.fsyncs());
    }

    private boolean storeMapped(
            DirectBuffer batch,
            int from,
            int length,
            long baseOffset,
            int leaderEpoch,
            @Nullable AppendTimeStamp stamp) {
        final int at = segment.size();
        final MutableDirectBuffer target = buffer;
        final int skipped = BatchDescriptor.MAGIC;
        if (length < PAGE) {
            target.putBytes(at + skipped, batch, from + skipped, length - skipped);
        } else if (!PageCopy.copy(batch, from + skipped, target, at + skipped, length - skipped)) {
            return false;
        }
        if (stamp != null) {
            stamp.store(target, at);
        }
        return completeMapped(
                at, length, baseOffset, leaderEpoch, batch.getLong(from + length - Long.BYTES, BIG_ENDIAN));
    }

    /** Stores the start of a batch after the rest, and returns whether its first and last eight bytes read back. */
    private boolean completeMapped(int at, int length, long baseOffset, int leaderEpoch, long lastWord) {
        final MutableDirectBuffer target = buffer;
        final long stated = (long) length - BatchDescriptor.LENGTH_OVERHEAD;
        // The epoch follows the length.
        target.putLong(
                at + BatchDescriptor.LENGTH,
                (stated << Integer.SIZE) | Integer.toUnsignedLong(leaderEpoch),
                BIG_ENDIAN);
        // The checksum does not cover the offset. Writing it last means that a crash leaves it too low, which recovery
        // rejects as out of order. The fence prevents reordering.
        VarHandle.releaseFence();
        target.putLong(at + BatchDescriptor.BASE_OFFSET, baseOffset, BIG_ENDIAN);
        // Prevents the compiler from serving the loads below from registers.
        VarHandle.acquireFence();
        return target.getLong(at + BatchDescriptor.BASE_OFFSET, BIG_ENDIAN) == baseOffset
                && target.getLong(at + length - Long.BYTES, BIG_ENDIAN) == lastWord;
    }

    private void write(ChannelWriter channel, DirectBuffer batch, int from, int length, int staged) throws IOException {
        cover(segment.size() + length);
        if (segment.size() + length <= allocated) {
            writeParts(channel, batch, from, length, staged);
            return;
        }
        synchronized (this) {
            final int end = Math.max(allocated, segment.size() + length);
            takeForAppend(end);
            keepReserveFor(end);
            writeParts(channel, batch, from, length, staged);
            allocated = end;
        }
    }

    /** Writes the staged start of a batch last, so that readers of the file ignore a partly written remainder. */
    private void writeParts(ChannelWriter channel, DirectBuffer batch, int from, int length, int staged)
            throws IOException {
        final int at = segment.size();
        try {
            if (staged < length) {
                channel.write(file, batch, from + staged, length - staged, at + staged);
            }
            channel.writeStagedOverZeros(file, staged, at);
        } catch (final NoSpaceException e) {
            staleEnd = Math.max(staleEnd, at + length);
            synchronized (this) {
                // Preallocating again overwrites the partial batch with zeros.
                allocated = at;
            }
            throw e;
        }
    }

    /** Indexes the stored batch and shows it to readers of this segment. */
    public void publish(long lastOffset, int length) {
        final int at = segment.size();
        final long maxTimestamp = isMapped ? BatchDescriptor.maxTimestamp(buffer, at) : stagedMaxTimestamp;
        index.add(lastOffset, at, length, maxTimestamp);
        segment.publish(at + length);
    }

    /** Ends appending: no extent is added any more, and the unused tail is truncated. */
    public synchronized void stop() throws IOException {
        abandon();
        segment.cut();
    }

    /** Ends appending without touching the file: what lies beyond the size may still be leased. */
    public synchronized void abandon() {
        stopped = true;
        replaceNewest(current);
        index.finish();
    }
}
