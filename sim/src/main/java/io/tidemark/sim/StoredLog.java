package io.tidemark.sim;

import io.tidemark.log.io.FileHandle;
import io.tidemark.log.io.FileSystem.OpenMode;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.zip.CRC32C;
import org.agrona.concurrent.UnsafeBuffer;
import org.jspecify.annotations.Nullable;

/**
 * The log of one replica as its files have it: read by docs/FORMAT.md, and by none of the classes that wrote it. It
 * remembers where the last batch ended, so that a step costs what is new. Whoever knows that the log was truncated or
 * opened again lets it {@link #forget}.
 */
final class StoredLog {
    private static final int LENGTH_AT = 8;
    private static final int LENGTH_END = 12;
    private static final int MAGIC_AT = 16;
    private static final int CHECKSUM_AT = 17;
    private static final int CHECKED_FROM = 21;
    private static final int LAST_DELTA_AT = 23;
    private static final int HEADER_BYTES = 61;

    private final SimBroker broker;
    private final int partition;
    /** Where a copy of the log stands that is read instead, null for the log itself. */
    private final @Nullable Path copy;

    private final CRC32C checksum = new CRC32C();
    private ByteBuffer bytes = ByteBuffer.allocate(1 << 12);
    private UnsafeBuffer buffer = new UnsafeBuffer(bytes);
    /** The segment that is read, null if none is. */
    private @Nullable FileHandle file;

    /** First offsets of the segments that are known. */
    private List<Long> bases = List.of();

    private long segmentBase;
    /** Base of the segment behind it, the greatest number if there was none. */
    private long segmentEnd;

    private int position;
    /** Exclusive end of what was read. */
    private long end;
    /** First offset of a batch whose checksum is wrong, of those read last; -1 if there is none. */
    private long corruptOffset;

    StoredLog(SimBroker broker, int partition, @Nullable Path copy) {
        this.broker = broker;
        this.partition = partition;
        this.copy = copy;
    }

    /** The files have changed, not only grown. */
    void forget() {
        file = null;
    }

    /** Reads what the log has appended; all of it must be there, and undamaged. */
    List<SeenBatch> readNew(long from, long to) {
        List<SeenBatch> all = read(from, to);
        if (corruptOffset >= 0) {
            throw new SimViolation("D-01", "a batch was stored with a wrong checksum: " + text(corruptOffset, to));
        }
        return all;
    }

    /** Reads a range that the log says it has; all of it must be there. */
    List<SeenBatch> read(long from, long to) {
        List<SeenBatch> all = find(from, to);
        if (from < to && end != to) {
            throw new SimViolation("D-01", "the files end before the log does: " + text(end, to));
        }
        return all;
    }

    private String text(long offset, long logEnd) {
        return "broker=" + broker.id + ", partition=" + partition + ", offset=" + offset + ", logEnd=" + logEnd
                + ", segment=" + segmentBase + ", position=" + position;
    }

    /** Gives what is there of a range: whole batches, from the one that holds its first offset on. */
    List<SeenBatch> find(long from, long to) {
        List<SeenBatch> all = new ArrayList<>();
        corruptOffset = -1;
        try {
            if (from < to && (file == null || end != from)) {
                seek(from);
            }
            while (from < to && end < to && findBatch() && nextOffset() <= to) {
                all.add(take());
            }
        } catch (IOException failed) {
            throw new IllegalStateException("the files of a log cannot be read: " + text(from, to), failed);
        }
        return all;
    }

    private void seek(long offset) throws IOException {
        file = null;
        segmentBase = -1;
        bases = StoredBatches.bases(broker.files(), directory());
        enter(Math.max(0, countUpTo(offset) - 1));
        while (findBatch() && nextOffset() <= offset) {
            position += size();
        }
        end = offset;
    }

    private Path directory() {
        return copy != null ? copy : broker.logDirectory(partition);
    }

    /** How many of the segments begin at an offset or below. */
    private int countUpTo(long offset) {
        int place = Collections.binarySearch(bases, offset);
        return place < 0 ? -place - 1 : place + 1;
    }

    /** Goes to the beginning of a segment; false if there is none. */
    private boolean enter(int number) throws IOException {
        if (number == bases.size()) {
            return false;
        }
        segmentBase = bases.get(number);
        segmentEnd = number + 1 < bases.size() ? bases.get(number + 1) : Long.MAX_VALUE;
        position = 0;
        file = broker.files().open(directory().resolve(String.format("%020d.log", segmentBase)), OpenMode.READ);
        return true;
    }

    /** Goes to the next batch, in this segment or behind it; false if there is none. */
    private boolean findBatch() throws IOException {
        while (!isAtBatch()) {
            if (countUpTo(segmentBase) == bases.size()) {
                bases = StoredBatches.bases(broker.files(), directory());
            }
            if (!enter(countUpTo(segmentBase))) {
                return false;
            }
        }
        return true;
    }

    /** Whether a batch begins here that counts: those that a truncation took may still be there. */
    private boolean isAtBatch() throws IOException {
        FileHandle open = file;
        return open != null
                && open.read(bytes.clear().limit(HEADER_BYTES), position) == HEADER_BYTES
                && size() >= HEADER_BYTES
                && bytes.get(MAGIC_AT) == 2
                && bytes.getLong(0) < segmentEnd;
    }

    private int size() {
        return LENGTH_END + bytes.getInt(LENGTH_AT);
    }

    private long nextOffset() {
        return bytes.getLong(0) + bytes.getInt(LAST_DELTA_AT) + 1;
    }

    private SeenBatch take() throws IOException {
        int size = size();
        if (size > bytes.capacity()) {
            bytes = ByteBuffer.allocate(2 * size);
            buffer = new UnsafeBuffer(bytes);
        }
        FileHandle open = file;
        if (open == null || open.read(bytes.clear().limit(size), position) < size) {
            throw new SimViolation("D-01", "a batch lacks its end: " + text(end, end));
        }
        checksum.reset();
        checksum.update(bytes.position(CHECKED_FROM));
        SeenBatch batch = SeenBatch.read(buffer, size);
        if (corruptOffset < 0 && (int) checksum.getValue() != bytes.getInt(CHECKSUM_AT)) {
            corruptOffset = batch.base();
        }
        position += size;
        end = batch.next();
        return batch;
    }
}
