package io.tidemark.log;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.github.luben.zstd.Zstd;
import com.github.luben.zstd.ZstdOutputStream;
import io.tidemark.log.ExpandingBatch.Framing;
import io.tidemark.log.codec.Decompressor;
import io.tidemark.log.codec.SharedRecordStreams;
import io.tidemark.log.format.BatchDefect;
import io.tidemark.log.format.BatchValidator;
import io.tidemark.log.format.RecordFields;
import io.tidemark.testing.MemoryDisk;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import org.agrona.MutableDirectBuffer;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.xerial.snappy.Snappy;

/** Compressed batches that exceed the decompression window give the same results as uncompressed ones. */
class StreamedBatchTest {
    private static final int WINDOW = Decompressor.WINDOW_BYTES;

    private final long seed = Long.getLong("tidemark.seed", 29);
    private final SplittableRandom random = new SplittableRandom(seed);
    private final LogConfig.Builder config = Unflushed.builder()
            .cleanupPolicy(CleanupPolicy.COMPACT)
            .segmentBytes(32 << 20)
            .batchBytesMax(16 << 20);

    @TempDir(factory = MemoryDisk.class)
    Path directory;

    private static RecordBatch view(MutableDirectBuffer batch) {
        return new RecordBatch().wrap(batch, 0, batch.capacity());
    }

    private static byte[] encoded(BatchBuilder builder) {
        final int length = builder.build(-1, (short) -1, -1);
        return new RecordBatch().wrap(builder.buffer(), 0, length).recordBytes();
    }

    /** Random bytes that repeat with a period. */
    private byte[] repeating(int length, int period) {
        final byte[] pattern = new byte[period];
        random.nextBytes(pattern);
        final byte[] bytes = new byte[length];
        for (int at = 0; at < length; at += period) {
            System.arraycopy(pattern, 0, bytes, at, Math.min(period, length - at));
        }
        return bytes;
    }

    private static List<String> lines(RecordCursor cursor) {
        final List<String> lines = new ArrayList<>();
        while (cursor.next()) {
            final HeaderCursor headers = cursor.headers();
            lines.add(cursor.offset() + " " + cursor.timestamp() + " " + Arrays.hashCode(cursor.key()) + " "
                    + Arrays.hashCode(cursor.value()) + " " + (headers.next() ? headers.valueLength() : -2));
        }
        return lines;
    }

    private List<String> compacted(String name, int batchBytesMax, MutableDirectBuffer... batches) {
        final List<String> lines = new ArrayList<>();
        try (Log log = Log.openSingleWriter(
                directory.resolve(name), config.batchBytesMax(batchBytesMax).build())) {
            for (final MutableDirectBuffer batch : batches) {
                log.replica().append(batch, 0, batch.capacity(), 0);
            }
            log.compact();
            log.forEachBatch(0, log.logEndOffset(), batch -> {
                assertTrue(batch.sizeInBytes() <= batchBytesMax, "sizeInBytes=" + batch.sizeInBytes());
                lines.addAll(lines(batch.streamRecords()));
                final byte[] bytes = new byte[batch.sizeInBytes()];
                batch.buffer().getBytes(batch.index(), bytes);
                int readByKafka = 0;
                for (final var record :
                        MemoryRecords.readableRecords(ByteBuffer.wrap(bytes)).records()) {
                    readByKafka += record.offset() <= batch.lastOffset() ? 1 : 0;
                }
                assertEquals(batch.recordCount(), readByKafka);
            });
        }
        return lines;
    }

    @ParameterizedTest
    @EnumSource(Framing.class)
    @Tag("slow")
    void shouldReadAndCompactRecordsOfEverySize(Framing framing) throws IOException {
        final ExpandingBatch built = new ExpandingBatch(framing);
        for (int i = 0; i < 400; i++) {
            final int large = i % 80 == 40 ? WINDOW - 30 + random.nextInt(40) : random.nextInt(5000);
            final int field = random.nextInt(3);
            built.add(field == 0 ? 1 + large : 1, random.nextInt(50), field == 1 ? large : -1, field == 2 ? large : 0);
        }
        final MutableDirectBuffer batch = built.build();
        final byte[] records = view(batch).recordBytes();
        final MutableDirectBuffer plain = ExpandingBatch.batchOf(Compression.NONE, built.count(), records);

        assertEquals(built.decompressedBytes(), records.length);
        assertEquals(lines(view(plain).records()), lines(view(batch).streamRecords()), "seed=" + seed);
        assertEquals(lines(view(plain).records()), lines(view(batch).records()), "seed=" + seed);
        assertEquals(361, view(batch).timestampAt(361));
        assertEquals(compacted("plain", 16 << 20, plain), compacted("packed", 16 << 20, batch), "seed=" + seed);
    }

    @Test
    void shouldKeepEarlierRecordsInPlaceUnlessStreaming() throws IOException {
        final RecordCursor cursor = view(new ExpandingBatch(Framing.LZ4)
                        .add(1, 77, 1, 0)
                        .add(1, 1, 5 << 20, 0)
                        .build())
                .records();
        assertTrue(cursor.next());
        final int firstKey = cursor.keyOffset();
        assertTrue(cursor.next());
        assertFalse(cursor.next());
        assertEquals(77, cursor.buffer().getByte(firstKey));
    }

    @Test
    void shouldCompareLargeKeysToTheirLastByteHoweverTheyAreStored() throws IOException {
        final int[] sizes = {64 << 10, (64 << 10) + 1, 2 << 20};
        final ExpandingBatch first = new ExpandingBatch(Framing.LZ4);
        final ExpandingBatch second = new ExpandingBatch(Framing.LZ4);
        for (final int size : sizes) {
            first.add(size, 1, 1, 0).add(size, 2, WINDOW, 0);
            second.add(size, 2, 1, 0);
        }
        final MutableDirectBuffer plain = ExpandingBatch.batchOf(
                Compression.NONE, sizes.length, view(second.build()).recordBytes());

        final List<String> offsets = compacted("keys", 16 << 20, first.build(), plain).stream()
                .map(line -> line.substring(0, line.indexOf(' ')))
                .toList();

        assertEquals(List.of("0", "2", "4", "6", "7", "8"), offsets);
    }

    // The producer's window spans the repetitions, and the default one does not.
    @Test
    void shouldKeepRewrittenBatchesWithinTheSizeLimit() throws IOException {
        final byte[] value = repeating(3 << 20, 40_000);
        final BatchBuilder builder = new BatchBuilder(10 << 20);
        for (int i = 0; i < 4; i++) {
            builder.append(i, new byte[] {(byte) Math.max(1, i)}, i == 0 ? new byte[1] : value);
        }
        final byte[] records = encoded(builder);
        final ByteArrayOutputStream packed = new ByteArrayOutputStream();
        try (OutputStream out = new net.jpountz.lz4.LZ4FrameOutputStream(packed)) {
            out.write(records);
        }

        assertEquals(
                lines(view(ExpandingBatch.batchOf(Compression.NONE, 4, records)).records())
                        .subList(1, 4),
                compacted("split", 1 << 20, ExpandingBatch.batchOf(Compression.LZ4, 4, packed.toByteArray())));
    }

    @Test
    void shouldFindTheSameDefectsInALargeRecord() throws IOException {
        final byte[] good = view(new ExpandingBatch(Framing.LZ4)
                        .add(2, 1, WINDOW, 3)
                        .add(2, 1, 1, 0)
                        .build())
                .recordBytes();
        int rejected = 0;
        for (int run = 0; run < 200; run++) {
            final byte[] bad = Arrays.copyOf(good, good.length + (run % 10 == 0 ? random.nextInt(-30, 3) : 0));
            final int at = random.nextInt(14);
            bad[random.nextBoolean() ? at : bad.length - 1 - 2 * at] = (byte) random.nextInt(-2, 6);
            final MutableDirectBuffer plain = ExpandingBatch.batchOf(Compression.NONE, 2, bad);
            final MutableDirectBuffer packed = ExpandingBatch.batchOf(Compression.ZSTD, 2, Zstd.compress(bad, 1));
            final boolean isValid =
                    BatchValidator.checkRecords(plain, 0, plain.capacity(), new RecordFields()) == BatchDefect.NONE;
            assertEquals(isValid, isAccepted(packed), "seed=" + seed + ", run=" + run);
            rejected += isValid ? 0 : 1;
        }
        assertTrue(rejected > 50 && rejected < 190, "rejected=" + rejected);
    }

    private static boolean isAccepted(MutableDirectBuffer batch) {
        try {
            return SharedRecordStreams.check(batch, 0, batch.capacity(), false) == BatchDefect.NONE;
        } catch (final InvalidBatchException e) {
            return false;
        }
    }

    @Test
    @Tag("slow")
    void shouldDecodeALargeSnappyBlockLikeTheLibrary() throws IOException {
        final ByteArrayOutputStream plain = new ByteArrayOutputStream();
        while (plain.size() < WINDOW + 100_000) {
            plain.write(repeating(random.nextInt(1, 3000), random.nextInt(1, 400)));
        }
        final byte[] good = Snappy.compress(plain.toByteArray());
        for (int run = 0; run < 60; run++) {
            final byte[] block = good.clone();
            block[run == 0 ? 0 : random.nextInt(3, 600)] ^= (byte) (run == 0 ? 0 : random.nextInt(256));
            final RecordBatch batch = view(ExpandingBatch.batchOf(Compression.SNAPPY, 1, block));
            if (Snappy.isValidCompressedBuffer(block)) {
                assertArrayEquals(Snappy.uncompress(block), batch.recordBytes(), "seed=" + seed + ", run=" + run);
            } else {
                assertThrows(InvalidBatchException.class, batch::recordBytes, "seed=" + seed + ", run=" + run);
            }
        }
    }

    // Some Go compressors copy from anywhere in the block.
    @Test
    void shouldDecodeDistantSnappyCopiesUpToALimit() throws IOException {
        final int distance = 3 << 19;
        final ByteBuffer block = ByteBuffer.allocate(2 * distance).order(ByteOrder.LITTLE_ENDIAN);
        // 4 MiB: one literal, then copies of 64 bytes.
        block.put(new byte[] {(byte) 0x80, (byte) 0x80, (byte) 0x80, 2, (byte) (63 << 2)});
        block.putInt(distance - 1).put(repeating(distance, distance));
        for (int produced = distance; produced < 4 << 20; produced += 64) {
            block.put((byte) 0xff).putInt(random.nextInt(distance / 2, distance + 1));
        }
        final byte[] packed = Arrays.copyOf(block.array(), block.position());
        final MutableDirectBuffer batch = ExpandingBatch.batchOf(Compression.SNAPPY, 1, packed);

        assertArrayEquals(Snappy.uncompress(packed), view(batch).recordBytes());
        try (Decompressor small = new Decompressor()) {
            final String message = assertThrows(
                            InvalidBatchException.class, () -> small.open(batch, 0, batch.capacity(), 1 << 20))
                    .getMessage();
            assertTrue(message.contains("copyDistanceMax=1048576"), message);
        }
    }

    // The library rejects a window above 128 MiB, so these frames can be read only if theirs is reduced.
    @Test
    void shouldNotAllocateTheWindowThatZstdFramesClaim() throws IOException {
        final byte[] half = repeating(WINDOW, 1000);
        final ByteArrayOutputStream frame = new ByteArrayOutputStream();
        try (OutputStream out = new ZstdOutputStream(frame).setChecksum(true)) {
            out.write(half);
        }
        final byte[] claiming = frame.toByteArray();
        claiming[5] = (byte) ((30 - 10) << 3);
        final byte[] skippable = {0x53, 0x2a, 0x4d, 0x18, 1, 0, 0, 0, 9};
        final ByteArrayOutputStream frames = new ByteArrayOutputStream();
        for (final byte[] part : List.of(claiming, skippable, Zstd.compress(half), claiming)) {
            frames.write(part);
        }

        final byte[] records = view(ExpandingBatch.batchOf(Compression.ZSTD, 1, frames.toByteArray()))
                .recordBytes();

        assertEquals(3 * WINDOW, records.length);
        assertArrayEquals(half, Arrays.copyOfRange(records, 2 * WINDOW, 3 * WINDOW));
        final byte[] cut = Arrays.copyOf(frames.toByteArray(), frames.size() - 1);
        assertThrows(InvalidBatchException.class, view(ExpandingBatch.batchOf(Compression.ZSTD, 1, cut))::records);
    }
}
