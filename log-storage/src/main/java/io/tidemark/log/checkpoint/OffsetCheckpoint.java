package io.tidemark.log.checkpoint;

import io.tidemark.log.TopicPartition;
import io.tidemark.log.io.FileSystem;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A checkpoint file in Kafka's format: a line "0", the entry count, then "topic partition offset" lines. It may be
 * stale, and reads as empty if missing or corrupt. Guarded by the store's monitor.
 */
public final class OffsetCheckpoint {
    private final FileSystem fileSystem;
    private final Path path;

    public OffsetCheckpoint(FileSystem fileSystem, Path path) {
        this.fileSystem = fileSystem;
        this.path = path;
    }

    /**
     * Reads the file.
     *
     * @return a new map; empty when the file is missing or corrupt
     */
    public Map<TopicPartition, Long> read() throws IOException {
        final Map<TopicPartition, Long> offsets = readIfSound();
        return offsets == null ? new HashMap<>() : offsets;
    }

    /**
     * Reads the file.
     *
     * @return a new map, empty when the file is missing; null when it is corrupt
     */
    @Nullable
    Map<TopicPartition, Long> readIfSound() throws IOException {
        final String text = SmallFile.read(fileSystem, path);
        return text == null ? new HashMap<>() : parse(text);
    }

    /** Replaces the file durably. */
    public void write(Map<TopicPartition, Long> offsets) throws IOException {
        SmallFile.replace(fileSystem, path, encode(offsets));
    }

    /** Replaces the file durably. */
    /** The caller fsyncs the directory. */
    void replaceUnsynced(String text) throws IOException {
        SmallFile.prepare(fileSystem, path, text);
        SmallFile.rename(fileSystem, path);
    }

    static String encode(Map<TopicPartition, Long> offsets) {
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
