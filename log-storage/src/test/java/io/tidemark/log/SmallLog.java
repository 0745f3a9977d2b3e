package io.tidemark.log;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidemark.log.format.BatchDescriptor;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** Finds and changes the batches of a closed log with small segments. */
final class SmallLog {
    private SmallLog() {}

    /** A batch in its file. {@code endOffset} is exclusive. */
    record Stored(Path file, int position, int size, long baseOffset, long endOffset) {
        void flip(int index, int bit) throws IOException {
            final byte[] bytes = Files.readAllBytes(file);
            bytes[position + index] ^= (byte) (1 << bit);
            Files.write(file, bytes);
        }
    }

    static List<Path> files(Path root, String suffix) throws IOException {
        try (Stream<Path> all = Files.walk(root)) {
            return all.filter(
                            file -> Files.isRegularFile(file) && file.toString().endsWith(suffix))
                    .sorted()
                    .toList();
        }
    }

    static List<Stored> batches(Path root) throws IOException {
        final List<Stored> batches = new ArrayList<>();
        for (final Path file : files(root, ".log")) {
            final ByteBuffer bytes = ByteBuffer.wrap(Files.readAllBytes(file));
            int at = 0;
            while (at < bytes.capacity() && bytes.getInt(at + BatchDescriptor.LENGTH) > 0) {
                final int size = BatchDescriptor.LENGTH_OVERHEAD + bytes.getInt(at + BatchDescriptor.LENGTH);
                final long base = bytes.getLong(at);
                batches.add(new Stored(
                        file, at, size, base, base + bytes.getInt(at + BatchDescriptor.LAST_OFFSET_DELTA) + 1));
                at += size;
            }
        }
        return batches;
    }

    /** Appends a batch of 128 bytes for one record, so that a changed bit in a length can skip whole batches. */
    static void append(Log log, int count, String key) {
        final BatchBuilder builder = new BatchBuilder(1024);
        for (long offset = log.logEndOffset(); offset < log.logEndOffset() + count; offset++) {
            builder.append(
                    offset,
                    String.format("%-5s", key).getBytes(UTF_8),
                    String.format("%-54d", offset).getBytes(UTF_8));
        }
        log.replica().append(builder.buffer(), 0, builder.build(-1, (short) -1, -1), 0);
    }

    static long offsetIn(byte[] value) {
        return Long.parseLong(new String(value, UTF_8).trim());
    }

    static List<Long> offsets(List<LogRecord> records) {
        return records.stream().map(LogRecord::offset).toList();
    }
}
