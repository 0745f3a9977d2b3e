package io.tidemark.log.checkpoint;

import io.tidemark.log.TopicPartition;
import io.tidemark.log.io.FileSystem;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Kafka's format of a checkpoint file: a line "0", the entry count, then "topic partition offset" lines. */
public final class OffsetCheckpoint {
    private OffsetCheckpoint() {}

    /** Returns a new map, which is empty if the file is missing, or null if the file is corrupt. */
    public static @Nullable Map<TopicPartition, Long> read(FileSystem fileSystem, Path path) throws IOException {
        final String text = SmallFile.read(fileSystem, path);
        return text == null ? new HashMap<>() : parse(text);
    }

    public static String encode(Map<TopicPartition, Long> offsets) {
        final StringBuilder text = new StringBuilder(64 + offsets.size() * 32);
        text.append("0\n").append(offsets.size()).append('\n');
        offsets.forEach((partition, offset) -> text.append(partition.topic())
                .append(' ')
                .append(partition.partition())
                .append(' ')
                .append(offset)
                .append('\n'));
        return text.toString();
    }

    /**
     * Parses the text of a checkpoint.
     *
     * @return a new map; null when anything in it is not as it should be
     */
    static @Nullable Map<TopicPartition, Long> parse(String text) {
        final String[] lines = text.split("\n", -1);
        final Map<TopicPartition, Long> offsets = new HashMap<>();
        if (lines.length < 2 || !lines[0].equals("0") || SmallNumber.parse(lines[1]) != lines.length - 3L) {
            return null;
        }
        for (int i = 2; i < lines.length - 1; i++) {
            final String[] fields = lines[i].split(" ", -1);
            final long partition = fields.length == 3 ? SmallNumber.parse(fields[1]) : -1;
            final long offset = fields.length == 3 ? SmallNumber.parse(fields[2]) : -1;
            if (partition < 0
                    || partition > Integer.MAX_VALUE
                    || offset < 0
                    || !TopicPartition.isValidTopic(fields[0])
                    || offsets.put(new TopicPartition(fields[0], (int) partition), offset) != null) {
                return null;
            }
        }
        return offsets;
    }
}
