package io.tidemark.tools.verify;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Reads a {@code .snapshot} file, Tidemark's or Kafka's: version (2 bytes, 1), CRC32C of what follows it (4), number of
 * entries (4), entries of 46 bytes; then, in Tidemark's only, epoch (4) and checksum (4) of the batch in front of it.
 */
final class SnapshotReader {
    /** Suffix of the files. */
    static final String SUFFIX = ".snapshot";

    private static final int ENTRIES = 10;
    private static final int ENTRY_LENGTH = 46;
    private static final int PROOF_LENGTH = 8;

    /**
     * A batch of a producer.
     *
     * @param position where in the file the entry begins
     * @param producerId the producer
     * @param epoch its epoch
     * @param lastSequence its number of the last record
     * @param lastOffset offset of the last record, -1 if the producer has none
     * @param offsetDelta last offset minus first
     * @param timestamp the greatest of the batch
     */
    record Entry(
            int position,
            long producerId,
            int epoch,
            int lastSequence,
            long lastOffset,
            int offsetDelta,
            long timestamp) {
        /**
         * For printing.
         *
         * @return names and values, in their order
         */
        Map<String, Object> fields() {
            Map<String, Object> fields = new LinkedHashMap<>();
            fields.put("producerId", producerId);
            fields.put("producerEpoch", epoch);
            fields.put("lastSequence", lastSequence);
            fields.put("lastOffset", lastOffset);
            fields.put("offsetDelta", offsetDelta);
            fields.put("timestamp", timestamp);
            return fields;
        }
    }

    private final List<Entry> entries = new ArrayList<>();
    private final @Nullable Integer lastEpoch;
    private final int lastChecksum;
    private final int end;

    /**
     * Reads a file.
     *
     * @param file the file
     * @throws InvalidLogException if it is no snapshot
     * @throws IOException if it cannot be read
     */
    SnapshotReader(Path file) throws IOException {
        ByteBuffer bytes = ByteBuffer.wrap(Files.readAllBytes(file));
        if (bytes.limit() < ENTRIES || bytes.getShort(0) != 1) {
            throw new InvalidLogException("snapshot is of no known version", file, 0);
        }
        CRC32C crc = new CRC32C();
        crc.update(bytes.duplicate().position(6));
        if (bytes.getInt(2) != (int) crc.getValue()) {
            throw new InvalidLogException(
                    String.format(
                            "snapshot checksum mismatch: field=crc, stored=%08x, actual=%08x",
                            bytes.getInt(2), crc.getValue()),
                    file,
                    2);
        }
        int count = bytes.getInt(6);
        long behind = bytes.limit() - ENTRIES - (long) ENTRY_LENGTH * count;
        if (count < 0 || (behind != 0 && behind != PROOF_LENGTH)) {
            throw new InvalidLogException(
                    "snapshot has another size than its entries: entries=" + count + ", sizeBytes=" + bytes.limit(),
                    file,
                    6);
        }
        bytes.position(ENTRIES);
        for (int i = 0; i < count; i++) {
            entries.add(new Entry(
                    bytes.position(),
                    bytes.getLong(),
                    bytes.getShort(),
                    bytes.getInt(),
                    bytes.getLong(),
                    bytes.getInt(),
                    bytes.getLong()));
            // Of transactions, which only Kafka has: epoch of the coordinator, first offset of an open one.
            bytes.position(bytes.position() + 12);
        }
        end = bytes.position();
        lastEpoch = behind == 0 ? null : bytes.getInt();
        lastChecksum = behind == 0 ? 0 : bytes.getInt();
    }

    /**
     * What it says of producers.
     *
     * @return batches, those of one producer in their order
     */
    List<Entry> entries() {
        return entries;
    }

    /**
     * Where the entries end.
     *
     * @return a position in the file
     */
    int end() {
        return end;
    }

    /**
     * Whether it belongs behind a batch.
     *
     * @param batch that ends with the offset in the file's name
     * @return false if it says that another one is there; true for a file that says nothing
     */
    boolean isBehind(LoggedBatch batch) {
        return lastEpoch == null || (lastEpoch == batch.leaderEpoch() && lastChecksum == (int) batch.storedChecksum());
    }
}
