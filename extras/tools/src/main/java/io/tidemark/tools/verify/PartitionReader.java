package io.tidemark.tools.verify;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Reads a partition's batches and checks the order of offsets and epochs. Keeps at most one file open. */
public final class PartitionReader implements AutoCloseable {
    private static final int BASE_OFFSET_DIGITS = 20;

    private final List<Path> segments;
    private int nextSegment;
    private @Nullable SegmentReader current;
    private long currentBaseOffset;
    private long endOffset;
    private int lastEpoch = Integer.MIN_VALUE;
    private long tailSize;

    /** The segments must be sorted by base offset. */
    public PartitionReader(List<Path> segments) {
        this.segments = List.copyOf(segments);
    }

    /** Returns a directory's {@code .log} files, sorted by base offset. */
    public static List<Path> segmentsOf(Path directory) throws IOException {
        return segmentsOf(directory, Set.of());
    }

    /** The same without some files, which are given as absolute paths. */
    static List<Path> segmentsOf(Path directory, Set<Path> ignored) throws IOException {
        List<Path> files = new ArrayList<>();
        try (DirectoryStream<Path> entries = Files.newDirectoryStream(directory, "*.log")) {
            for (Path entry : entries) {
                if (isSegment(entry) && !ignored.contains(entry.toAbsolutePath().normalize())) {
                    files.add(entry);
                }
            }
        }
        files.sort(null);
        for (int i = 0; i < files.size(); i++) {
            long end = mergedEnd(files.get(i));
            while (i + 1 < files.size() && baseOffset(files.get(i + 1)) < end) {
                files.remove(i + 1);
            }
        }
        return files;
    }

    /** Returns the end of a segment that has a merge marker, which replaces the segments that it overlaps; else 0. */
    private static long mergedEnd(Path segment) throws IOException {
        if (!Files.exists(Path.of(segment.toString().replaceFirst("\\.log$", ".merge")))) {
            return 0;
        }
        try (SegmentReader reader = new SegmentReader(segment, Long.MAX_VALUE)) {
            long end = 0;
            for (LoggedBatch batch = reader.next(); batch != null; batch = reader.next()) {
                end = batch.lastOffset() + 1;
            }
            return end;
        } catch (InvalidLogException corrupt) {
            // Reported when the caller reads the segment.
            return 0;
        }
    }

    public static boolean isSegment(Path file) {
        String name = String.valueOf(file.getFileName());
        return name.length() == BASE_OFFSET_DIGITS + 4
                && name.endsWith(".log")
                && name.chars().limit(BASE_OFFSET_DIGITS).allMatch(c -> c >= '0' && c <= '9');
    }

    /**
     * Returns the next batch, or null at the end.
     *
     * @throws InvalidLogException if the batch is corrupt or out of order
     */
    public @Nullable LoggedBatch next() throws IOException {
        while (true) {
            SegmentReader segment = current;
            if (segment == null) {
                if (nextSegment == segments.size()) {
                    return null;
                }
                segment = openNext();
            }
            LoggedBatch batch = segment.next();
            if (batch != null) {
                checkOrder(batch);
                return batch;
            }
            tailSize += segment.tailSize();
            close();
        }
    }

    /** Returns the offset after the last batch read, initially 0. */
    public long endOffset() {
        return endOffset;
    }

    /** Returns the preallocated or stale bytes in the segments read so far; 0 after a clean shutdown. */
    public long tailSize() {
        return tailSize;
    }

    private SegmentReader openNext() throws IOException {
        Path file = segments.get(nextSegment++);
        long nextBase = nextSegment == segments.size() ? Long.MAX_VALUE : baseOffset(segments.get(nextSegment));
        SegmentReader opened = new SegmentReader(file, nextBase);
        current = opened;
        currentBaseOffset = baseOffset(file);
        return opened;
    }

    private void checkOrder(LoggedBatch batch) throws InvalidLogException {
        long lowest = Math.max(endOffset, currentBaseOffset);
        if (batch.baseOffset() < lowest) {
            throw new InvalidLogException(
                    "offsets decrease: baseOffset=" + batch.baseOffset() + ", expected at least=" + lowest,
                    batch.file(),
                    batch.position());
        }
        if (batch.leaderEpoch() < lastEpoch) {
            throw new InvalidLogException(
                    "leader epochs decrease: baseOffset=" + batch.baseOffset() + ", leaderEpoch=" + batch.leaderEpoch()
                            + ", before=" + lastEpoch,
                    batch.file(),
                    batch.position());
        }
        endOffset = batch.lastOffset() + 1;
        lastEpoch = batch.leaderEpoch();
    }

    private static long baseOffset(Path file) {
        return isSegment(file) ? Long.parseLong(file.getFileName().toString().substring(0, BASE_OFFSET_DIGITS)) : 0;
    }

    @Override
    public void close() throws IOException {
        SegmentReader open = current;
        current = null;
        if (open != null) {
            open.close();
        }
    }
}
