package io.tidemark.log;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.io.SystemFileSystem;
import io.tidemark.log.memory.Buffers;
import io.tidemark.log.write.SingleRecordEncoder;
import io.tidemark.testing.MemoryDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.agrona.DirectBuffer;
import org.agrona.MutableDirectBuffer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The fast paths for a batch of one record must agree with the general ones. */
class SingleRecordBatchTest {
    private static final int[] LENGTHS = {-1, 0, 1, 57, 58, 63, 64, 200};

    private long nowMs;

    @Test
    void shouldParseInPlaceAsOnTheHeapWhicheverBitIsWrong() {
        final SingleRecordEncoder encoder = new SingleRecordEncoder();
        for (final int key : LENGTHS) {
            for (final int value : LENGTHS) {
                final int size = encoder.encode(12_345, filled(key), filled(value));
                final MutableDirectBuffer heap = Buffers.wrap(new byte[2 * size]);
                final MutableDirectBuffer direct = Buffers.wrap(ByteBuffer.allocateDirect(3 + 2 * size), 3, 2 * size);
                heap.putBytes(0, encoder.buffer(), 0, size);
                heap.putBytes(size, encoder.buffer(), 0, size);
                heap.putByte(size + Long.BYTES - 1, (byte) 1);
                assertEquals(1, secondRecord(heap, size)[0]);
                for (int bit = 0; bit < size * Byte.SIZE; bit++) {
                    final int at = size + bit / Byte.SIZE;
                    final byte right = heap.getByte(at);
                    heap.putByte(at, (byte) (right ^ (1 << (bit % Byte.SIZE))));
                    direct.putBytes(0, heap, 0, 2 * size);
                    assertArrayEquals(
                            secondRecord(heap, size),
                            secondRecord(direct, size),
                            () -> "key=" + key + ", value=" + value + ", index=" + (at - size));
                    heap.putByte(at, right);
                }
            }
        }
    }

    private static long[] secondRecord(DirectBuffer batches, int size) {
        final RecordCursor cursor = new RecordBatch().wrap(batches, 0, size).records();
        assertTrue(cursor.next());
        cursor.follow(0, 2 * size, true);
        return new long[] {
            cursor.tryNext(1),
            cursor.offset(),
            cursor.timestamp(),
            cursor.keyOffset(),
            cursor.keyLength(),
            cursor.valueOffset(),
            cursor.valueLength(),
            cursor.headersCount(),
            cursor.batchIndex(),
            cursor.batchEnd()
        };
    }

    @Test
    @Tag("slow")
    void shouldWriteTheSameSegmentsAndIndexesAsABuilder(@TempDir(factory = MemoryDisk.class) Path root)
            throws IOException {
        final List<Path> built = write(root.resolve("built"), true);
        final List<Path> single = write(root.resolve("single"), false);
        assertTrue(built.size() > 3, built::toString);
        assertEquals(built.size(), single.size());
        for (int i = 0; i < built.size(); i++) {
            assertEquals(-1, Files.mismatch(built.get(i), single.get(i)), single.get(i)::toString);
        }
    }

    /** Passes the ends of extents, of mappings and of a segment, with rare and with frequent flushes. */
    private List<Path> write(Path directory, boolean usesBuilder) throws IOException {
        nowMs = 0;
        final LogStore store =
                LogStore.open(directory, LogStoreConfig.defaults(), new SystemFileSystem(), () -> nowMs, () -> 0);
        final LogConfig config = Unflushed.builder().segmentBytes(2 << 20).build();
        final BatchBuilder batch = new BatchBuilder(8192);
        try (Log log = StandaloneLogs.open(store, config, false)) {
            for (int i = 0; i < 8000; i++) {
                nowMs = i / 3;
                final byte[] key = filled(LENGTHS[i % LENGTHS.length]);
                final byte[] value = filled(i % 100 == 0 ? 3900 : i % 500);
                batch.reset();
                batch.append(nowMs, key, value);
                assertEquals(i, usesBuilder ? log.append(batch) : log.append(key, value));
                if (i % 2000 < 4) {
                    log.flush();
                }
            }
        }
        try (Stream<Path> files = Files.list(directory.resolve("log-0"))) {
            return files.filter(file -> file.toString().matches(".*\\.(log|index|timeindex)"))
                    .sorted()
                    .toList();
        }
    }

    private static byte @Nullable [] filled(int length) {
        if (length < 0) {
            return null;
        }
        final byte[] bytes = new byte[length];
        Arrays.fill(bytes, (byte) length);
        return bytes;
    }
}
