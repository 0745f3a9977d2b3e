package io.tidemark.tools.verify;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Compares a partition's replicas byte by byte, up to an offset. Segment boundaries may differ, because a truncation
 * rolls a segment on one replica only.
 */
public final class ReplicaComparison {
    private ReplicaComparison() {}

    /** The number of matching batches and records, and the first difference (null if there is none). */
    public record Result(
            long batches, long records, @Nullable String difference) {}

    /** Compares one or more partition directories below {@code toOffset}. Corruption counts as a difference. */
    public static Result compare(List<Path> directories, long toOffset) throws IOException {
        List<PartitionReader> readers = new ArrayList<>();
        try {
            for (Path directory : directories) {
                readers.add(new PartitionReader(PartitionReader.segmentsOf(directory)));
            }
            return compare(directories, readers, toOffset);
        } finally {
            for (PartitionReader reader : readers) {
                reader.close();
            }
        }
    }

    private static Result compare(List<Path> directories, List<PartitionReader> readers, long toOffset)
            throws IOException {
        long batches = 0;
        long records = 0;
        try {
            while (readers.get(0).endOffset() < toOffset) {
                LoggedBatch first = readers.get(0).next();
                if (first == null) {
                    return new Result(batches, records, endsEarly(directories.get(0), readers.get(0), toOffset));
                }
                for (int i = 1; i < readers.size(); i++) {
                    LoggedBatch other = readers.get(i).next();
                    if (other == null) {
                        return new Result(batches, records, endsEarly(directories.get(i), readers.get(i), toOffset));
                    }
                    if (!first.hasSameBytes(other)) {
                        return new Result(batches, records, "batches differ: " + place(first) + " and " + place(other));
                    }
                }
                batches++;
                records += first.recordCount();
            }
            return new Result(batches, records, null);
        } catch (InvalidLogException corrupt) {
            return new Result(batches, records, corrupt.getMessage());
        }
    }

    private static String endsEarly(Path directory, PartitionReader reader, long toOffset) {
        return "a replica ends below the high watermark: directory=" + directory + ", endOffset=" + reader.endOffset()
                + ", highWatermark=" + toOffset;
    }

    private static String place(LoggedBatch batch) {
        return String.format(
                "file=%s, position=%d, baseOffset=%d, lastOffset=%d, leaderEpoch=%d, crc=0x%08x",
                batch.file(),
                batch.position(),
                batch.baseOffset(),
                batch.lastOffset(),
                batch.leaderEpoch(),
                batch.storedChecksum());
    }
}
