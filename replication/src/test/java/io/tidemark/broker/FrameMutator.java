package io.tidemark.broker;

import io.tidemark.wire.FrameDescriptor;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.SplittableRandom;
import java.util.zip.CRC32C;

/** Makes seeded, small changes to valid frames. */
@SuppressWarnings("ByteBufferBackingArray") // Every buffer here wraps a whole array.
final class FrameMutator {
    private static final long[] EDGES = {
        0,
        1,
        2,
        -1,
        -2,
        127,
        128,
        255,
        32_767,
        65_535,
        1 << 24,
        Integer.MAX_VALUE,
        Integer.MIN_VALUE,
        Long.MAX_VALUE,
        Long.MIN_VALUE
    };
    private static final String TEXT = "0129-./\"";
    private static final int BATCH_CRC = 17;
    private static final int BATCH_ATTRIBUTES = 21;

    private final SplittableRandom random;

    FrameMutator(long seed) {
        random = new SplittableRandom(seed);
    }

    static byte[] frame(byte[] header, byte[] payload) {
        return ByteBuffer.allocate(FrameDescriptor.HEADER_OFFSET + header.length + payload.length)
                .order(FrameDescriptor.BYTE_ORDER)
                .putInt(Integer.BYTES + header.length + payload.length)
                .putInt(header.length)
                .put(header)
                .put(payload)
                .array();
    }

    /** Returns a complete frame whose header or payload is mutated. */
    byte[] mutateContent(byte[] header, byte[] payload) {
        if (payload.length == 0 || random.nextBoolean()) {
            return frame(mutate(header), payload);
        }
        byte[] batch = mutate(payload);
        if (batch.length > BATCH_ATTRIBUTES && random.nextInt(4) > 0) {
            // A correct checksum lets the mutation reach the record parser.
            CRC32C crc = new CRC32C();
            crc.update(batch, BATCH_ATTRIBUTES, batch.length - BATCH_ATTRIBUTES);
            ByteBuffer.wrap(batch).putInt(BATCH_CRC, (int) crc.getValue());
        }
        return frame(header, batch);
    }

    /** Overwrites one of the frame's two length fields. */
    byte[] mutateLengths(byte[] frame) {
        ByteBuffer copy = ByteBuffer.wrap(frame.clone()).order(FrameDescriptor.BYTE_ORDER);
        int at = random.nextInt(2) * Integer.BYTES;
        copy.putInt(at, random.nextBoolean() ? (int) edge() : copy.getInt(at) + random.nextInt(-8, 9));
        return copy.array();
    }

    byte[] mutate(byte[] valid) {
        byte[] bytes = valid.clone();
        do {
            // Favors the fixed fields, which long JSON values would otherwise outweigh.
            int at = random.nextInt(random.nextBoolean() ? bytes.length : Math.min(bytes.length, 80));
            switch (random.nextInt(12)) {
                case 0 -> bytes = Arrays.copyOf(bytes, random.nextInt(1, bytes.length + 16));
                case 1, 2 -> bytes[at] ^= (byte) (1 << random.nextInt(8));
                case 3 -> bytes[at] = (byte) TEXT.charAt(random.nextInt(TEXT.length()));
                case 4, 5 -> replaceNextDigit(bytes, at);
                default -> putEdge(bytes, at);
            }
        } while (random.nextInt(4) == 0);
        return bytes;
    }

    private void replaceNextDigit(byte[] bytes, int from) {
        for (int i = from; i < bytes.length; i++) {
            if (bytes[i] >= '0' && bytes[i] <= '9') {
                bytes[i] = (byte) ('0' + random.nextInt(10));
                return;
            }
        }
        putEdge(bytes, from);
    }

    private void putEdge(byte[] bytes, int at) {
        long value = edge();
        int width = Math.min(1 << random.nextInt(4), bytes.length - at);
        for (int i = 0; i < width; i++) {
            bytes[at + i] = (byte) (value >> (8 * i));
        }
    }

    private long edge() {
        return EDGES[random.nextInt(EDGES.length)];
    }
}
