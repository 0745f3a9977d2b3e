package io.tidemark.log.segment;

import io.tidemark.log.UnsupportedFormatException;
import io.tidemark.log.format.BatchDefect;
import io.tidemark.log.format.BatchDescriptor;
import io.tidemark.log.format.BatchValidator;
import io.tidemark.log.io.FileHandle;
import io.tidemark.log.memory.Buffers;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.zip.CRC32;
import java.util.zip.CRC32C;
import org.agrona.MutableDirectBuffer;
import org.jspecify.annotations.Nullable;

/**
 * A batch that failed validation although its checksum matches, so it is not a torn write.
 *
 * @param path the segment file
 * @param position the position where the batch starts
 * @param problem the rejected field and its value
 * @param isChecksummed whether the checksum covers that field, which rules out corruption
 */
public record UnsupportedBatch(Path path, long position, String problem, boolean isChecksummed) {
    /** Formats 0 and 1 store a CRC-32 here, of everything from the magic byte on. */
    private static final int LEGACY_CRC = 12;
    /** The size of a format 0 message without key and value. */
    private static final int SIZE_MIN = 26;

    /**
     * Examines the bytes at a position of a segment file.
     *
     * @return null if they are a supported batch, are incomplete, or have no matching checksum
     */
    public static @Nullable UnsupportedBatch at(FileHandle file, Path path, long position, int limit)
            throws IOException {
        final ByteBuffer bytes = ByteBuffer.allocate(BatchDescriptor.HEADER_LENGTH);
        file.read(bytes, position);
        final MutableDirectBuffer header = Buffers.wrap(bytes.array());
        final long size = BatchDescriptor.sizeInBytes(header, 0);
        if (size < SIZE_MIN || size > limit - position) {
            return null;
        }
        final long end = position + size;
        final FileWindow window = FileWindow.of(file, end);
        final byte magic = header.getByte(BatchDescriptor.MAGIC);
        if ((magic == 0 || magic == 1)
                && window.matches(new CRC32(), position + BatchDescriptor.MAGIC, end, bytes.getInt(LEGACY_CRC))) {
            return new UnsupportedBatch(path, position, BatchDefect.BAD_MAGIC.textAt(header, 0, (int) size), true);
        }
        BatchDefect defect = magic == BatchDescriptor.MAGIC_VALUE
                ? BatchValidator.checkHeader(header, 0, (int) size, Integer.MAX_VALUE)
                : BatchDefect.BAD_MAGIC;
        final boolean isChecksummed = defect != BatchDefect.NONE && defect != BatchDefect.BAD_MAGIC;
        if (defect == BatchDefect.NONE) {
            defect = BatchValidator.checkPlace(header, 0);
        }
        final int stored = bytes.getInt(BatchDescriptor.CRC);
        return defect != BatchDefect.NONE
                        && window.matches(new CRC32C(), position + BatchDescriptor.ATTRIBUTES, end, stored)
                ? new UnsupportedBatch(path, position, defect.textAt(header, 0, (int) size), isChecksummed)
                : null;
    }

    /** {@return the error that reports this batch} */
    public UnsupportedFormatException toException() {
        return new UnsupportedFormatException(
                "unsupported batch with a valid checksum: file=" + path + ", position=" + position + ", problem="
                        + problem + "; the file is unchanged, read it with the software that wrote it");
    }
}
