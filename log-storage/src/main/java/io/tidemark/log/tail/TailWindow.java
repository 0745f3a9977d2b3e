package io.tidemark.log.tail;

import static java.nio.ByteOrder.BIG_ENDIAN;

import io.tidemark.log.RecordBatch;
import io.tidemark.log.format.BatchDescriptor;
import io.tidemark.log.io.MappedFile;
import io.tidemark.log.memory.Buffers;
import io.tidemark.log.segment.BatchOrder;
import io.tidemark.log.segment.Segment;
import io.tidemark.log.segment.SliceLease;
import io.tidemark.log.segment.VerifiedBytes;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.lang.ref.Cleaner;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import java.util.zip.CRC32C;
import org.agrona.DirectBuffer;
import org.agrona.MutableDirectBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Moves over the batches of one read, and shows a tail only verified bytes. Batches are copied to the heap and
 * checksummed there. Very large batches, and verified ones if the tail reads in place, are shown through a view of the
 * mapping, which is empty whenever no lease is held. Not thread-safe, except for {@link #abandon}.
 *
 * <p>A window ends before a batch whose offset is in doubt. The tail then reads again, which decides on that batch.
 *
 * <p>A fault on a mapped page does not stop compiled code: the access is skipped, and the JVM throws {@link
 * InternalError} later. Every copy therefore checks that it completed, and each page is tried before it is shown.
 */
public final class TailWindow {
    private static final int COPY_BYTES_MAX = 128 << 10;
    /** Windows double in size, so that a short read does little work. */
    private static final int STEP_BYTES_MIN = 512;

    /** Trying the pages of a mapped window disturbs the prefetching of the CPU, so that should be rare. */
    private static final int STEP_BYTES_MAX = 512 << 10;

    private static final int COPY_STEP_BYTES_MAX = 64 << 10;
    private static final int PAGE_BYTES = 4096;
    private static final long MARK = 0x9e3779b97f4a7c15L;
    private static final VarHandle INTS = MethodHandles.byteArrayViewVarHandle(int[].class, BIG_ENDIAN);
    private static final VarHandle LONGS = MethodHandles.byteArrayViewVarHandle(long[].class, BIG_ENDIAN);
    private static final byte[] EMPTY = new byte[0];

    /** Starts its thread on first use. */
    private static final class Abandoned {
        static final Cleaner CLEANER = Cleaner.create();
    }

    private final CRC32C crc = new CRC32C();
    private final PendingFault fault = new PendingFault();
    private final MutableDirectBuffer mapped = Buffers.wrap(EMPTY);
    private final AtomicReference<@Nullable MappedFile> lease = new AtomicReference<>();
    private final AtomicReference<@Nullable MappedFile> keptCopy = new AtomicReference<>();
    private byte[] bytes = new byte[Long.BYTES];
    private final MutableDirectBuffer copy = Buffers.wrap(bytes);
    private @Nullable MappedFile mapping;
    private @Nullable Segment segment;
    /** The position in the segment at which the mapping begins. */
    private int origin;
    /** Indexes in the mapping. */
    private int start;

    private int readEnd;
    private int length;
    private int stepBytes = STEP_BYTES_MIN;

    private volatile boolean isMapped;
    private volatile boolean isAbandoned;

    /** Places an empty window before the batches of a read. Takes over its lease. */
    public void begin(SliceLease read) {
        clear();
        final MappedFile file = read.held();
        mapping = file;
        segment = read.source();
        origin = read.origin();
        start = read.index();
        readEnd = start + read.length();
        read.handOver();
        lease.setRelease(file);
        // Nothing else keeps a copy of a segment while the window rests.
        if (read.source().isCopied() && file.tryRetain()) {
            keptCopy.set(file);
        }
    }

    public DirectBuffer buffer() {
        return isMapped ? mapped : copy;
    }

    /** Returns the number of verified bytes in the buffer. They may end within a batch. */
    public int length() {
        return length;
    }

    /** Returns where an index of the buffer is in the slice that was read. */
    public int positionOf(int index) {
        return start + index;
    }

    /** Whether the read has a batch at this index of the buffer, within the window or not. */
    public boolean hasBatchAt(int index) {
        return start + index < readEnd;
    }

    public boolean holdsBatchAt(int index) {
        return length - index >= BatchDescriptor.HEADER_LENGTH
                && BatchDescriptor.sizeInBytes(buffer(), index) <= length - index;
    }

    /**
     * Moves the batch at an index to index 0, with as many after it as fit.
     *
     * @param expected the end of the batch before it; not used for the first batch of a read, which was checked
     * @param batch a view for this call to use
     * @return false if the batch must be read again, because it follows a gap or the file was unmapped
     * @throws io.tidemark.log.InvalidBatchException if that batch is corrupt
     */
    public boolean moveTo(int index, long expected, boolean isInPlace, RecordBatch batch) {
        start += index;
        length = 0;
        if (!retain()) {
            return false;
        }
        final DirectBuffer file = Objects.requireNonNull(mapping).contents();
        final VerifiedBytes known = Objects.requireNonNull(segment).verified();
        final int size = batch.wrap(file, start, readEnd - start).sizeInBytes();
        final int wanted = Math.min(Math.max(size, stepBytes), readEnd - start);
        stepBytes = Math.min(2 * stepBytes, STEP_BYTES_MAX);
        final int trusted = isInPlace ? known.endOf(origin + start) - (origin + start) : 0;
        if (trusted >= size) {
            showMapped(file, Math.min(wanted, trusted));
            return true;
        }
        if (index > 0 && batch.baseOffset() != expected) {
            return false;
        }
        if (size > COPY_BYTES_MAX) {
            batch.ensureValid();
            showMapped(file, size);
        } else {
            showCopy(file, Math.min(wanted, Math.max(size, COPY_STEP_BYTES_MAX)), batch);
        }
        known.add(origin + start, origin + start + length);
        return true;
    }

    private void showMapped(DirectBuffer file, int count) {
        final int last = count - Long.BYTES;
        // Tries the end of each page, because an early read of its start keeps the CPU from prefetching the rest.
        for (int at = PAGE_BYTES - Long.BYTES - start % PAGE_BYTES; at < last; at += PAGE_BYTES) {
            copyFrom(file, start + at, Long.BYTES);
        }
        copyFrom(file, start + last, Long.BYTES);
        length = count;
        mapped.wrap(file, start, count);
        if (!isMapped) {
            isMapped = true;
            if (isAbandoned) {
                abandon();
            }
        }
    }

    private void showCopy(DirectBuffer file, int count, RecordBatch batch) {
        if (bytes.length < count) {
            bytes = new byte[Integer.highestOneBit(count - 1) << 1];
            copy.wrap(bytes);
        }
        copyFrom(file, start, count);
        if (isMapped) {
            isMapped = false;
        }
        rest();
        length = validBytes(count);
        if (length == 0) {
            // Throws, with the details.
            batch.wrap(copy, 0, count).ensureValid();
        }
    }

    /** Returns the end of the copied batches that are whole, match their checksums and are known to be in order. */
    private int validBytes(int count) {
        final byte[] array = bytes;
        long expected = BatchDescriptor.baseOffset(copy, 0);
        int at = 0;
        while (count - at >= BatchDescriptor.HEADER_LENGTH) {
            final long size =
                    BatchDescriptor.LENGTH_OVERHEAD + (long) (int) INTS.get(array, at + BatchDescriptor.LENGTH);
            if (size < BatchDescriptor.HEADER_LENGTH || size > count - at) {
                break;
            }
            crc.reset();
            crc.update(array, at + BatchDescriptor.ATTRIBUTES, (int) size - BatchDescriptor.ATTRIBUTES);
            if ((int) crc.getValue() != (int) INTS.get(array, at + BatchDescriptor.CRC)) {
                break;
            }
            final long base = (long) LONGS.get(array, at + BatchDescriptor.BASE_OFFSET);
            if (base != expected && !fitsAfterGap(at, count, expected)) {
                break;
            }
            expected = base + (int) INTS.get(array, at + BatchDescriptor.LAST_OFFSET_DELTA) + 1;
            at += (int) size;
        }
        return at;
    }

    /** Decides only if the copy has the successor. */
    private boolean fitsAfterGap(int at, int count, long expected) {
        return Objects.requireNonNull(segment).areGapsLegal()
                && count - at - BatchDescriptor.sizeInBytes(copy, at) >= BatchDescriptor.HEADER_LENGTH
                && BatchOrder.fitsAfterGap(copy, at, count, expected, Long.MAX_VALUE);
    }

    /** A copy that faults leaves the rest of the array unchanged, and that may hold valid batches of an earlier one. */
    private void copyFrom(DirectBuffer file, int position, int count) {
        if (!overwrites(MARK, file, position, count) && !overwrites(~MARK, file, position, count)) {
            throwPendingFault();
            throw new InternalError("a mapped page cannot be read: position=" + position);
        }
    }

    private boolean overwrites(long mark, DirectBuffer file, int position, int count) {
        copy.putLong(count - Long.BYTES, mark);
        file.getBytes(position, bytes, 0, count);
        return copy.getLong(count - Long.BYTES) != mark;
    }

    /** See {@link PendingFault}. */
    public void throwPendingFault() {
        fault.raise();
    }

    /** Makes every reader verify the segment again. */
    public void distrust() {
        if (segment != null) {
            segment.verified().forget();
        }
    }

    private boolean retain() {
        if (lease.get() == null) {
            if (mapping == null || !mapping.tryRetain()) {
                return false;
            }
            lease.setRelease(mapping);
        }
        return true;
    }

    /** Releases the lease, if any, but keeps the position. A view of the mapping is empty until {@link #resume}. */
    public void rest() {
        if (lease.get() != null) {
            mapped.wrap(EMPTY);
            release(lease);
        }
    }

    private static void release(AtomicReference<@Nullable MappedFile> lease) {
        final MappedFile held = lease.getAndSet(null);
        if (held != null) {
            held.release();
        }
    }

    /** Makes the buffer readable again. Returns false if the file was unmapped and must be read again. */
    public boolean resume() {
        if (isMapped) {
            if (!retain()) {
                return false;
            }
            mapped.wrap(Objects.requireNonNull(mapping).contents(), start, length);
        }
        return true;
    }

    /** Ends the read and releases the lease. */
    public void clear() {
        rest();
        if (isMapped) {
            isMapped = false;
        }
        if (keptCopy.get() != null) {
            release(keptCopy);
        }
        mapping = null;
        segment = null;
        origin = 0;
        start = 0;
        readEnd = 0;
        length = 0;
    }

    /** Starts with a small window again. */
    public void shrink() {
        stepBytes = STEP_BYTES_MIN;
    }

    /** Releases the lease once the view is unreachable, in case the thread that reads it makes no further call. */
    public void abandon() {
        isAbandoned = true;
        if (isMapped || keptCopy.get() != null) {
            final AtomicReference<@Nullable MappedFile> held = lease;
            final AtomicReference<@Nullable MappedFile> kept = keptCopy;
            Abandoned.CLEANER.register(mapped, () -> {
                release(held);
                release(kept);
            });
        }
    }
}
