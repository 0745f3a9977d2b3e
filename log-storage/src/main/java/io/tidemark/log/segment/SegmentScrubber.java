package io.tidemark.log.segment;

import io.tidemark.log.CorruptLogException;
import io.tidemark.log.format.BatchDescriptor;
import io.tidemark.log.io.FileHandle;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.FileSystem.OpenMode;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Verifies offsets, epochs and checksums of a segment, one chunk at a time, keeping no file open in between. It reads
 * only bytes that were published before it began, which never change. Corruption is confirmed by a second read before
 * it is reported. Single use, one thread.
 */
public final class SegmentScrubber {
    /** Maximum number of bytes that are read at a time: some milliseconds on a slow disk. */
    public static final int PIECE_BYTES = 128 * 1024;

    private final FileSystem fileSystem;
    private final Segment segment;
    private final long endOffset;
    private final Epochs epochs;
    private final boolean isSealed;
    private final int size;
    private final CRC32C crc = new CRC32C();
    /** Where the current batch begins; all before it are valid. */
    private int position;
    /** Where the next byte to be checked lies: at {@link #position} as long as the header was not seen. */
    private int checkedTo;

    private int batchEnd;
    private int storedCrc;
    private long batchLastOffset;
    private int batchEpoch;
    private long nextOffset;
    private int epoch;
    private boolean isInDoubt;

    /** Tells whether a batch's leader epoch, which its checksum does not cover, is the one of its offsets. */
    @FunctionalInterface
    public interface Epochs {
        boolean allows(int epoch, long baseOffset, long lastOffset);
    }

    /** Unless the segment was sealed when {@code endOffset} was taken, it may have grown or rolled since. */
    public SegmentScrubber(FileSystem fileSystem, Segment segment, long endOffset, boolean isSealed, Epochs epochs) {
        this.fileSystem = fileSystem;
        this.segment = segment;
        this.endOffset = endOffset;
        this.epochs = epochs;
        this.isSealed = isSealed;
        this.size = segment.size();
        this.nextOffset = segment.baseOffset();
    }

    public Segment segment() {
        return segment;
    }

    /**
     * Returns how much {@link #next} is going to read.
     *
     * @return bytes, 0 when all batches are valid
     */
    public int nextBytes() {
        return Math.min(PIECE_BYTES, size - checkedTo);
    }

    /** The offset after the batches that have been checked. */
    public long nextOffset() {
        return nextOffset;
    }

    /** The last offset of the batch that failed the check, or its first offset if the header is invalid. */
    public long lastCorruptOffset() {
        return checkedTo > position ? batchLastOffset : nextOffset;
    }

    /** The base offset of the next segment, or the log end when the check began. */
    public long endOffset() {
        return endOffset;
    }

    /** Whether a sealed segment has been checked to its end, so that the next one must continue it. */
    public boolean isAtSealedEnd() {
        return isSealed && checkedTo == size;
    }

    public boolean isInDoubt() {
        return isInDoubt;
    }

    /** Continues at a later batch, and returns false if that position is not after the corrupt one. */
    public boolean skipTo(int batchPosition, long baseOffset) {
        if (batchPosition <= position) {
            return false;
        }
        position = Math.min(batchPosition, size);
        checkedTo = position;
        nextOffset = baseOffset;
        epoch = 0;
        isInDoubt = false;
        return true;
    }

    /** Checks the next chunk and returns confirmed corruption, or null. An IOException does not imply corruption. */
    public @Nullable CorruptLogException next(byte[] borrowed) throws IOException {
        String problem;
        IOException cause = null;
        try (FileHandle file = fileSystem.open(segment.path(), OpenMode.READ)) {
            try {
                problem = check(FileWindow.of(file, checkedTo + nextBytes(), ByteBuffer.wrap(borrowed)));
            } catch (final IOException e) {
                problem = "the disk cannot read it";
                cause = e;
            }
        } catch (final NoSuchFileException e) {
            problem = "the file is missing";
            cause = e;
        }
        if (problem == null) {
            return null;
        }
        if (!isInDoubt) {
            isInDoubt = true;
            checkedTo = position;
            return null;
        }
        if (segment.unsupportedAt(position) != null) {
            // Reads report it. Reporting corruption here would make a broker replace the log.
            isInDoubt = false;
            checkedTo = size;
            return null;
        }
        segment.verified().forget();
        return new CorruptLogException(
                "segment is corrupt: file=" + segment.path() + ", position=" + position + ", offset="
                        + nextOffset + ", problem=" + problem
                        + "; nothing was truncated",
                cause);
    }

    /** Checks a chunk up to its last complete header, and returns the problem or null. */
    private @Nullable String check(FileWindow chunk) throws IOException {
        final int end = chunk.capacity();
        if (chunk.load(checkedTo, end - checkedTo) < 0) {
            return chunk.earlyEndOr(size, "");
        }
        final BatchScanner headers = new BatchScanner(chunk, position, size, false);
        while (checkedTo < end) {
            if (checkedTo == position) {
                if (end - position < BatchDescriptor.HEADER_LENGTH && end < size) {
                    // The next piece begins with this header.
                    return null;
                }
                headers.moveTo(position);
                if (!headers.next()) {
                    return "invalid batch header, " + headers.problem();
                }
                if (!isSealed && nextOffset == endOffset && headers.baseOffset() >= endOffset) {
                    // An append publishes the segment's size before the log end.
                    checkedTo = size;
                    return null;
                }
                final String problem = begin(headers);
                if (problem != null) {
                    return problem;
                }
            }
            final int to = Math.min(end, batchEnd);
            chunk.update(crc, checkedTo, to);
            checkedTo = to;
            if (to == batchEnd) {
                if ((int) crc.getValue() != storedCrc) {
                    return String.format(
                            "batch checksum mismatch, field=crc, stored=0x%08x, actual=0x%08x",
                            storedCrc, (int) crc.getValue());
                }
                position = batchEnd;
                nextOffset = batchLastOffset + 1;
                epoch = batchEpoch;
                isInDoubt = false;
            }
        }
        return null;
    }

    /** Checks a valid header against the batches before it, and returns the problem or null. */
    private @Nullable String begin(BatchScanner batch) {
        final long baseOffset = batch.baseOffset();
        batchLastOffset = batch.lastOffset();
        batchEpoch = batch.leaderEpoch();
        if (baseOffset < nextOffset || batchLastOffset >= endOffset) {
            return "offsets overlap, field=baseOffset, stored=" + baseOffset + ", lastOffset=" + batchLastOffset
                    + ", endOffset=" + endOffset;
        }
        if (batchEpoch < epoch) {
            return "leader epoch decreases, field=partitionLeaderEpoch, stored=" + batchEpoch + ", before=" + epoch;
        }
        if (!epochs.allows(batchEpoch, baseOffset, batchLastOffset) && !batch.isLost()) {
            return "the log's epochs contradict the batch, field=partitionLeaderEpoch, stored=" + batchEpoch;
        }
        batchEnd = position + batch.sizeInBytes();
        storedCrc = batch.storedChecksum();
        checkedTo = position + BatchDescriptor.ATTRIBUTES;
        crc.reset();
        return null;
    }
}
