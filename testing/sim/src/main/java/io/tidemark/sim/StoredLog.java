package io.tidemark.sim;

import io.tidemark.log.io.FileHandle;
import io.tidemark.log.io.FileSystem.OpenMode;
import io.tidemark.log.memory.Buffers;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.zip.CRC32C;
import org.agrona.MutableDirectBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Reads a replica's segment files following docs/internals/format.md, independently of the log implementation. Reads
 * are incremental, so call {@link #forget} after the log is truncated or reopened.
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
    /** A directory to read instead of that of the topic under load, or null. */
    private final @Nullable Path copy;

    private final CRC32C checksum = new CRC32C();
    private ByteBuffer bytes = ByteBuffer.allocate(1 << 12);
    private MutableDirectBuffer buffer = Buffers.wrap(bytes);
    private @Nullable FileHandle file;

    private List<Long> bases = List.of();

    private long segmentBase;
    /** The next segment's base offset, or {@code Long.MAX_VALUE}. */
    private long segmentEnd;

    private int position;
    /** The offset after the last batch read. */
    private long end;
    /** The base offset of a batch with a bad checksum in the last read, or -1. */
    private long corruptOffset;

    StoredLog(SimBroker broker, int partition, @Nullable Path copy) {
        this.broker = broker;
        this.partition = partition;
        this.copy = copy;
    }

    void forget() {
        file = null;
    }

    /** Reads a range that must be complete and have valid checksums. */
    List<SeenBatch> readNew(long from, long to) {
        List<SeenBatch> all = read(from, to);
        if (corruptOffset >= 0) {
            throw new SimViolation("D-01", "a batch was stored with a wrong checksum: " + text(corruptOffset, to));
        }
        return all;
    }

    /** Reads a range that must be complete. */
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

    /** Returns the whole batches that exist in a range, starting with the one that contains {@code from}. */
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

    /** Counts the segments that start at or below the offset. */
    private int countUpTo(long offset) {
        int place = Collections.binarySearch(bases, offset);
        return place < 0 ? -place - 1 : place + 1;
    }

    /** Moves to the start of a segment; returns false if it does not exist. */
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

    /** Moves to the next batch, across segments; returns false at the end. */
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

    /** Ignores truncated batches, which may still be in the file. */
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
            buffer = Buffers.wrap(bytes);
        }
        FileHandle open = file;
        if (open == null || open.read(bytes.clear().limit(size), position) < size) {
            throw new SimViolation("D-01", "a batch is incomplete: " + text(end, end));
        }
        checksum.reset();
        checksum.update(bytes.position(CHECKED_FROM));
        SeenBatch batch = SeenBatch.read(buffer, size);
        if (corruptOffset < 0 && (int) checksum.getValue() != bytes.getInt(CHECKSUM_AT)) {
            corruptOffset = batch.base();
        }
        position += size;
        end = batch.next();
        return batch.ids().isEmpty() ? broker.oracle().model(partition).beforeSalvage(batch) : batch;
    }
}
