package io.tidemark.log.queue;

import io.tidemark.log.CorruptLogException;
import io.tidemark.log.Log;
import io.tidemark.log.LogRecord;
import io.tidemark.log.OffsetOutOfRangeException;
import io.tidemark.log.checkpoint.SmallFile;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.layout.LogFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Keeps, from a close to the next open, what workers have delivered beyond their position. Without the file those
 * messages are repeated, whereas a wrong one would skip messages. So a range counts only while its destination has the
 * same position and its last message the same time, which rules out a rewind, a truncation and another log.
 */
final class DeliveredFile {
    private static final String VERSION = "version=1\n";
    private static final Pattern RANGE =
            Pattern.compile("delivered\\.(.+)=(\\d{1,18}) (\\d{1,18}) (\\d{1,18}) (\\d{1,18})\n");

    private final Log log;
    private final FileSystem fileSystem;
    private final Path path;

    DeliveredFile(Log log, FileSystem fileSystem, Path directory) {
        this.log = log;
        this.fileSystem = fileSystem;
        path = LogFile.DELIVERED.in(directory);
    }

    /** Returns the destinations that have valid ranges, and deletes the file. */
    Map<String, Delivered> take(Map<String, Long> positions) throws IOException {
        final Map<String, Delivered> found = new HashMap<>();
        final String text = SmallFile.readSealed(fileSystem, path);
        final Matcher range = RANGE.matcher(text == null ? "" : text);
        while (range.find()) {
            final long position = Long.parseLong(range.group(2));
            final long to = Long.parseLong(range.group(4));
            if (positions.getOrDefault(range.group(1), -1L) == position
                    && timeBefore(to).equals(Optional.of(Long.parseLong(range.group(5))))) {
                found.computeIfAbsent(range.group(1), name -> new Delivered(position))
                        .add(Long.parseLong(range.group(3)), to);
            }
        }
        SmallFile.delete(fileSystem, path);
        return found;
    }

    /** Writes the file, unless no destination has a range. */
    void write(Map<String, Delivered> destinations) throws IOException {
        final StringBuilder lines = new StringBuilder();
        destinations.forEach((name, delivered) -> {
            final String start = "delivered." + name + "=" + delivered.position() + " ";
            for (final Map.Entry<Long, Long> range : delivered.ranges().entrySet()) {
                timeBefore(range.getValue())
                        .ifPresent(time -> lines.append(start + range.getKey() + " " + range.getValue() + " " + time)
                                .append('\n'));
            }
        });
        if (!lines.isEmpty()) {
            SmallFile.replaceSealed(fileSystem, path, VERSION + lines);
        }
    }

    private Optional<Long> timeBefore(long offset) {
        try {
            return log.read(offset - 1, 1).stream().findFirst().map(LogRecord::timestampMs);
        } catch (final OffsetOutOfRangeException | CorruptLogException e) {
            return Optional.empty();
        }
    }
}
