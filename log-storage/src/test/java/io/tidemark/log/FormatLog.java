package io.tidemark.log;

import static io.tidemark.log.FormatReader.require;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reads a log after any kind of shutdown, using only docs/internals/format.md. Like {@link FormatReader},
 * it shares no class with the library. The end offset is exclusive, and each record is one line.
 */
record FormatLog(long start, long end, List<String> records) {
    private static final class Segment {
        final long base;
        final ByteBuffer bytes;

        Segment(long base, ByteBuffer bytes) {
            this.base = base;
            this.bytes = bytes;
        }
    }

    private record Stop(boolean isClean, boolean mayHaveLost) {}

    /** Returns null if the log does not exist. {@code machine} holds the current boot id and mount id. */
    static @Nullable FormatLog read(Path data, String name, List<String> machine) throws IOException {
        final Path directory = data.resolve(name);
        final Path metadata = directory.resolve("partition.metadata");
        if (!Files.exists(metadata)
                || !Files.readString(metadata).matches("version: 0\ntopic_id: [A-Za-z0-9_-]{22}\n?")) {
            return null;
        }
        final Stop stop = stopOf(data, name, machine);
        final List<Segment> segments = segmentsOf(directory);
        requireAll(data, name, stop);
        final long noted = offsetOf(FormatReader.sealedIfGood(data.resolve("tidemark.log-starts")), name);
        if (segments.isEmpty()) {
            return new FormatLog(noted, noted, List.of());
        }
        long end = stop.isClean() ? endOf(segments.get(segments.size() - 1)) : -1;
        if (end < 0) {
            final List<String> sealed = FormatReader.sealedIfGood(data.resolve("tidemark.recovery-points"));
            final Path kafkas = data.resolve("recovery-point-offset-checkpoint");
            final List<String> points =
                    sealed != null ? sealed : Files.exists(kafkas) ? Files.readAllLines(kafkas) : null;
            final long recoveryPoint = offsetOf(points, name);
            end = cut(segments, recoveryPoint, stop.mayHaveLost());
        }
        if (noted > end) {
            return new FormatLog(noted, noted, List.of());
        }
        final long start = Math.max(noted, segments.get(0).base);
        for (int i = 1; i < segments.size(); i++) {
            // These logs are not imported, so no gap between segments is legal.
            final long base = segments.get(i).base;
            require(base <= Math.max(start, endOf(segments.get(i - 1))), "a segment is missing before " + base);
        }
        return new FormatLog(start, end, recordsFrom(start, segments));
    }

    private static Stop stopOf(Path data, String name, List<String> machine) throws IOException {
        final Path properties = data.resolve("tidemark.properties");
        final Map<String, String> state = Files.exists(properties)
                ? FormatReader.values(FormatReader.sealed(properties))
                : Map.of("incarnation", "-1", "machineEnded", "true");
        final List<String> marker = FormatReader.sealedIfGood(data.resolve("tidemark.clean-stop"));
        if (marker != null && marker.contains("incarnation=" + state.get("incarnation"))) {
            final boolean isClean = !marker.contains("unrecovered=" + name);
            return new Stop(isClean, !isClean && !isRecovered(data.resolve(name), machine));
        }
        final boolean isSame = !machine.contains("")
                && machine.get(0).equals(state.get("bootId"))
                && machine.get(1).equals(state.get("mountId"));
        final boolean hasEnded = !isSame || "true".equals(state.get("machineEnded"));
        return new Stop(false, hasEnded && !isRecovered(data.resolve(name), machine));
    }

    private static boolean isRecovered(Path directory, List<String> machine) throws IOException {
        return List.of("version=1", "bootId=" + machine.get(0), "mountId=" + machine.get(1))
                .equals(FormatReader.sealedIfGood(directory.resolve("tidemark.recovered")));
    }

    private static long offsetOf(@Nullable List<String> checkpoint, String name) {
        final int hyphen = name.lastIndexOf('-');
        final String beginning = name.substring(0, hyphen) + " " + name.substring(hyphen + 1) + " ";
        return checkpoint == null
                ? 0
                : FormatReader.entries(checkpoint).stream()
                        .filter(line -> line.startsWith(beginning))
                        .mapToLong(line -> Long.parseLong(line.substring(beginning.length())))
                        .findFirst()
                        .orElse(0);
    }

    private static List<Path> filesOf(Path directory) throws IOException {
        try (Stream<Path> files = Files.list(directory)) {
            return files.filter(file -> file.getFileName().toString().matches("\\d{20}\\.log"))
                    .sorted()
                    .toList();
        }
    }

    private static List<Segment> segmentsOf(Path directory) throws IOException {
        final List<Segment> segments = new ArrayList<>();
        for (final Path file : filesOf(directory)) {
            final String base = file.getFileName().toString().substring(0, 20);
            final ByteBuffer bytes = ByteBuffer.wrap(Files.readAllBytes(file));
            final Path mark = directory.resolve(base + ".truncated");
            if (Files.exists(mark)) {
                final String size =
                        FormatReader.values(FormatReader.sealed(mark)).get("sizeBytes");
                bytes.limit(Math.min(bytes.limit(), Integer.parseInt(String.valueOf(size))));
            }
            segments.add(new Segment(Long.parseLong(base), bytes));
        }
        return segments;
    }

    private static void requireAll(Path data, String name, Stop stop) throws IOException {
        long sizeBytes = 0;
        for (final Path file : filesOf(data.resolve(name))) {
            sizeBytes += Files.size(file);
        }
        final List<String> expected = new ArrayList<>();
        if (stop.isClean()) {
            expected.addAll(FormatReader.sealed(data.resolve("tidemark.clean-stop")));
            expected.removeIf(line -> !line.startsWith("sizeBytes." + name + "="));
        }
        final Path missing = data.resolve(name).resolve("tidemark.missing");
        if (Files.exists(missing)) {
            expected.add(FormatReader.sealed(missing).get(1));
        }
        for (final String line : expected) {
            require(sizeBytes >= Long.parseLong(line.substring(line.lastIndexOf('=') + 1)), "files are missing");
        }
    }

    /** The end of a log that was closed, by its last segment; -1 when that does not end with a whole batch. */
    private static long endOf(Segment last) {
        long end = last.base;
        int at = 0;
        while (at < last.bytes.limit()) {
            final FormatReader.Batch batch = FormatReader.batchAt(last.bytes, at);
            if (batch == null) {
                return -1;
            }
            end = batch.lastOffset() + 1;
            at = (int) batch.end();
        }
        return end;
    }

    /** Discards the invalid tail and returns the end offset. */
    private static long cut(List<Segment> segments, long recoveryPoint, boolean mayHaveLost) {
        int i = 0;
        while (i + 1 < segments.size() && segments.get(i + 1).base < recoveryPoint) {
            i++;
        }
        long end = segments.get(i).base;
        int epoch = -1;
        boolean isOver = false;
        for (; i < segments.size() && !isOver; i++) {
            final ByteBuffer bytes = segments.get(i).bytes;
            final boolean isLast = i + 1 == segments.size();
            final long nextBase = isLast ? Long.MAX_VALUE : segments.get(i + 1).base;
            boolean isDeadTail = false;
            int at = 0;
            while (at < bytes.limit() && !isOver && !isDeadTail) {
                final FormatReader.Batch batch = FormatReader.batchAt(bytes, at);
                if (batch != null && end == nextBase && batch.baseOffset() >= nextBase) {
                    isDeadTail = true;
                } else if (batch == null
                        || batch.baseOffset() < end
                        || batch.baseOffset() < segments.get(i).base
                        || batch.lastOffset() >= nextBase
                        || (batch.baseOffset() > end && overlapsNext(bytes, batch))
                        || batch.epoch() < epoch) {
                    final boolean isZero = isZeroFrom(bytes, at);
                    final boolean isFollowed = segments.subList(i + 1, segments.size()).stream()
                            .anyMatch(later -> !isZeroFrom(later.bytes, 0));
                    final boolean mayBeTorn = end >= recoveryPoint && (mayHaveLost || !isFollowed || isZero);
                    require(mayBeTorn || (isLast && isZero), "corruption, recoveryPoint=" + recoveryPoint);
                    isOver = true;
                } else {
                    end = batch.lastOffset() + 1;
                    epoch = batch.epoch();
                    at = (int) batch.end();
                }
            }
            bytes.limit(at);
            isOver |= mayHaveLost && !isDeadTail && !isLast && nextBase > end && nextBase > recoveryPoint;
        }
        segments.subList(i, segments.size()).clear();
        while (segments.size() > 1
                && segments.get(segments.size() - 1).bytes.limit() == 0
                && segments.get(segments.size() - 1).base > end) {
            segments.remove(segments.size() - 1);
        }
        return Math.max(end, segments.get(segments.size() - 1).base);
    }

    private static boolean overlapsNext(ByteBuffer bytes, FormatReader.Batch batch) {
        final long next = batch.end() + 8 <= bytes.limit() ? bytes.getLong((int) batch.end()) : 0;
        return next > 0 && next <= batch.lastOffset();
    }

    private static boolean isZeroFrom(ByteBuffer bytes, int from) {
        for (int i = from; i < bytes.limit(); i++) {
            if (bytes.get(i) != 0) {
                return false;
            }
        }
        return true;
    }

    private static List<String> recordsFrom(long start, List<Segment> segments) throws IOException {
        final List<String> records = new ArrayList<>();
        for (final Segment segment : segments) {
            int at = 0;
            while (at < segment.bytes.limit()) {
                final FormatReader.Batch batch = FormatReader.batchAt(segment.bytes, at);
                if (batch == null) {
                    throw new IllegalStateException("corruption at " + at + " of segment " + segment.base);
                }
                at = (int) batch.end();
                FormatReader.addRecords(
                        segment.bytes.slice((int) batch.position(), at - (int) batch.position()), records);
            }
        }
        records.removeIf(line -> Long.parseLong(line.substring(0, line.indexOf('@'))) < start);
        return records;
    }
}
