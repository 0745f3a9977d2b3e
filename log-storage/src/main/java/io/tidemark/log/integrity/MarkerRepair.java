package io.tidemark.log.integrity;

import static io.tidemark.log.format.BatchDescriptor.ATTRIBUTES;
import static io.tidemark.log.format.BatchDescriptor.BASE_TIMESTAMP;
import static io.tidemark.log.format.BatchDescriptor.CRC;
import static io.tidemark.log.format.BatchDescriptor.HEADER_LENGTH;
import static io.tidemark.log.format.BatchDescriptor.LEADER_EPOCH;
import static io.tidemark.log.format.BatchDescriptor.MAX_TIMESTAMP;
import static io.tidemark.log.format.BatchDescriptor.PRODUCER_EPOCH;
import static io.tidemark.log.format.BatchDescriptor.PRODUCER_ID;
import static io.tidemark.log.format.BatchDescriptor.TIMESTAMP_TYPE_MASK;

import io.tidemark.log.BatchBuilder;
import io.tidemark.log.TransactionMarker;
import io.tidemark.log.format.BatchDescriptor;
import io.tidemark.log.io.FileHandle;
import io.tidemark.log.memory.Buffers;
import io.tidemark.log.recovery.BatchSearch.Frame;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Rebuilds a corrupt transaction marker from its remaining bytes. Most bytes of a marker are constant, or follow from
 * the transaction that it ends. A candidate counts only if the stored checksum confirms it.
 */
@SuppressWarnings("ByteBufferBackingArray") // Each buffer wraps a whole array.
final class MarkerRepair {
    /** The low byte of the key's type. */
    private static final int OUTCOME = HEADER_LENGTH + 8;

    private static final int NUMBER = OUTCOME + 4;
    private static final int FIRST_OFFSET = NUMBER + Integer.BYTES;

    /** Each further candidate raises the chance of an accidental match, which stays below one in a million. */
    private static final int NUMBERS_TRIED = 16;

    private final TransactionCheck transactions;
    private int rebuiltCount;

    MarkerRepair(TransactionCheck transactions) {
        this.transactions = transactions;
    }

    /** Returns the first marker in the corrupt bytes. It passes other batches only while their headers fit together. */
    @Nullable
    Frame find(FileHandle file, long position, long end, long fromOffset, long toOffset) throws IOException {
        final List<byte[]> layouts = List.of(layout(false), layout(true));
        long offset = fromOffset;
        for (long at = position;
                at + HEADER_LENGTH <= end && offset < toOffset && rebuiltCount < Findings.ENTRIES_MAX; ) {
            final ByteBuffer stored = ByteBuffer.allocate(layouts.get(0).length);
            file.read(stored.slice(0, (int) Math.min(stored.capacity(), end - at)), at);
            final long storedOffset = stored.getLong(BatchDescriptor.BASE_OFFSET);
            final boolean isPlaced = storedOffset >= offset && storedOffset < toOffset;
            if (!isPlaced && at > position) {
                // It may be an intact marker from another part of the disk.
                break;
            }
            for (final byte[] layout : layouts) {
                final ByteBuffer marker = rebuild(stored, layout);
                if (marker != null) {
                    rebuiltCount++;
                    return new Frame(
                            at,
                            (int) Math.min(layout.length, end - at),
                            isPlaced ? storedOffset : offset,
                            1,
                            isPlaced ? stored.getInt(LEADER_EPOCH) : 0,
                            BatchDescriptor.MAGIC_VALUE,
                            true,
                            false,
                            Buffers.wrap(marker.array()),
                            true);
                }
            }
            final long size = BatchDescriptor.sizeInBytes(Buffers.wrap(stored.array()), 0);
            if (!isPlaced || size < HEADER_LENGTH) {
                break;
            }
            at += size;
            offset = storedOffset + 1;
        }
        return null;
    }

    /** Returns an abort marker whose variable fields are zero. */
    private static byte[] layout(boolean isKafkas) {
        final BatchBuilder builder = new BatchBuilder(TransactionMarker.BATCH_BYTES_MAX)
                .transactional(true)
                .control(true);
        builder.append(
                0, new byte[2 * Short.BYTES], new byte[Short.BYTES + Integer.BYTES + (isKafkas ? 0 : Long.BYTES)]);
        builder.build(0, (short) 0, -1);
        return bytesOf(builder);
    }

    static byte[] bytesOf(BatchBuilder builder) {
        final byte[] bytes = new byte[builder.length()];
        builder.buffer().getBytes(0, bytes);
        return bytes;
    }

    private @Nullable ByteBuffer rebuild(ByteBuffer stored, byte[] layout) {
        final ByteBuffer marker = ByteBuffer.wrap(layout.clone());
        for (int i = CRC; i < layout.length; i++) {
            if (isVariable(i, layout.length)) {
                marker.put(i, stored.get(i));
            }
        }
        marker.put(OUTCOME, (byte) (stored.get(OUTCOME) & 1));
        marker.put(
                ATTRIBUTES + 1, (byte) (layout[ATTRIBUTES + 1] | (stored.get(ATTRIBUTES + 1) & TIMESTAMP_TYPE_MASK)));
        final int checked = layout.length - CRC;
        final boolean isWellFormed = marker.slice(CRC, checked).equals(stored.slice(CRC, checked));
        for (final ByteBuffer candidate : predictions(marker)) {
            if (checksum(candidate) == stored.getInt(CRC)) {
                return candidate;
            }
        }
        return isWellFormed && correctOneByte(marker) ? marker : null;
    }

    private static boolean isVariable(int index, int size) {
        return index < ATTRIBUTES
                || (index >= BASE_TIMESTAMP && index < BatchDescriptor.BASE_SEQUENCE)
                || (index >= NUMBER && index < size - 1);
    }

    /** Combines the stored value of each field with the values that the log or another field predicts for it. */
    private List<ByteBuffer> predictions(ByteBuffer stored) {
        final boolean hasFirstOffset = stored.capacity() > FIRST_OFFSET + Long.BYTES;
        final List<ByteBuffer> all = new ArrayList<>(List.of(stored));
        final TransactionMarker next =
                transactions.predict(stored.getLong(PRODUCER_ID), hasFirstOffset ? stored.getLong(FIRST_OFFSET) : -1);
        for (int i = 0; next != null && i <= NUMBERS_TRIED; i++) {
            // An abort by the coordinator raises the epoch.
            for (int raised = 0; raised <= 1; raised++) {
                final ByteBuffer predicted = copyOf(stored)
                        .putLong(PRODUCER_ID, next.producerId())
                        .putShort(PRODUCER_EPOCH, (short) (next.producerEpoch() + raised))
                        .putInt(NUMBER, i == NUMBERS_TRIED ? stored.getInt(NUMBER) : next.number() + i);
                all.add(hasFirstOffset ? predicted.putLong(FIRST_OFFSET, next.firstOffset()) : predicted);
            }
        }
        for (final ByteBuffer each : List.copyOf(all)) {
            all.add(copyOf(each).putLong(BASE_TIMESTAMP, stored.getLong(MAX_TIMESTAMP)));
            all.add(copyOf(each).putLong(MAX_TIMESTAMP, stored.getLong(BASE_TIMESTAMP)));
        }
        for (final ByteBuffer each : List.copyOf(all)) {
            all.add(flip(copyOf(each), ATTRIBUTES + 1, TIMESTAMP_TYPE_MASK));
        }
        for (final ByteBuffer each : List.copyOf(all)) {
            all.add(flip(copyOf(each), OUTCOME, 1));
        }
        return all;
    }

    /** Tries every value for each variable byte, including the checksum's. The stored outcome stays. */
    private static boolean correctOneByte(ByteBuffer marker) {
        for (int i = CRC; i < marker.capacity(); i++) {
            for (int bits = 1; bits < 256 && isVariable(i, marker.capacity()); bits++) {
                if (checksum(flip(marker, i, bits)) == marker.getInt(CRC)) {
                    return true;
                }
                flip(marker, i, bits);
            }
        }
        return false;
    }

    private static ByteBuffer flip(ByteBuffer bytes, int index, int bits) {
        return bytes.put(index, (byte) (bytes.get(index) ^ bits));
    }

    private static ByteBuffer copyOf(ByteBuffer bytes) {
        return ByteBuffer.wrap(bytes.array().clone());
    }

    private static int checksum(ByteBuffer batch) {
        final CRC32C crc = new CRC32C();
        crc.update(batch.array(), ATTRIBUTES, batch.capacity() - ATTRIBUTES);
        return (int) crc.getValue();
    }
}
