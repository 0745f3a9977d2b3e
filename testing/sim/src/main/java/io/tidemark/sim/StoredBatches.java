package io.tidemark.sim;

import io.tidemark.log.io.FileHandle;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.FileSystem.OpenMode;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.zip.CRC32C;

/** Locates and corrupts batches in segment files, independently of the log implementation. */
final class StoredBatches {
    private static final int LENGTH_AT = 8;
    private static final int CRC_AT = 17;
    private static final int CRC_END = 21;
    private static final int LAST_DELTA_AT = 23;
    private static final int HEADER_BYTES = 61;
    private static final int LENGTH_END = 12;

    private StoredBatches() {}

    /** Returns the segments' base offsets in order; empty if the directory is missing. */
    static List<Long> bases(FileSystem files, Path log) {
        List<Long> bases = new ArrayList<>();
        try {
            for (Path path : files.exists(log) ? files.list(log) : List.<Path>of()) {
                String name = String.valueOf(path.getFileName());
                if (name.endsWith(".log")) {
                    bases.add(Long.parseLong(name.substring(0, name.indexOf('.'))));
                }
            }
        } catch (IOException failed) {
            throw new IllegalStateException("a log cannot be listed: directory=" + log, failed);
        }
        Collections.sort(bases);
        return bases;
    }

    /** Returns whether every batch of a segment has the right checksum. */
    static boolean areIntact(ByteBuffer segment) {
        int at = 0;
        while (at + HEADER_BYTES <= segment.capacity() && segment.getInt(at + LENGTH_AT) > 0) {
            int next = at + LENGTH_END + segment.getInt(at + LENGTH_AT);
            CRC32C crc = new CRC32C();
            crc.update(segment.slice(at + CRC_END, next - at - CRC_END));
            if ((int) crc.getValue() != segment.getInt(at + CRC_AT)) {
                return false;
            }
            at = next;
        }
        return true;
    }

    /** Changes a bit in the last byte of the batch that holds an offset. */
    static void corrupt(FileSystem files, Path log, long offset) {
        try {
            for (Path path : files.list(log)) {
                if (String.valueOf(path.getFileName()).endsWith(".log") && corruptionIn(files, path, offset)) {
                    return;
                }
            }
        } catch (IOException failed) {
            throw new IllegalStateException("a log cannot be corrupted: directory=" + log, failed);
        }
        throw new IllegalStateException("no such batch: directory=" + log + ", offset=" + offset);
    }

    private static boolean corruptionIn(FileSystem files, Path path, long offset) throws IOException {
        try (FileHandle file = files.open(path, OpenMode.WRITE)) {
            ByteBuffer content = ByteBuffer.allocate((int) file.size());
            file.read(content, 0);
            int at = 0;
            while (at + HEADER_BYTES <= content.capacity() && content.getInt(at + LENGTH_AT) > 0) {
                int next = at + LENGTH_END + content.getInt(at + LENGTH_AT);
                long base = content.getLong(at);
                if (base <= offset && offset <= base + content.getInt(at + LAST_DELTA_AT)) {
                    file.write(ByteBuffer.wrap(new byte[] {(byte) (content.get(next - 1) ^ 1)}), next - 1);
                    return true;
                }
                at = next;
            }
        }
        return false;
    }
}
