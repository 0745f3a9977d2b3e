package io.tidemark.log;

import io.tidemark.log.checkpoint.SmallFile;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.layout.LogFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Two counters of a broker that the coordination store has confirmed. A store with lower ones has been rolled back.
 *
 * @param incarnation under which the broker was registered
 * @param sequence incremented after each registration, and after changes to the metadata of the broker's replicas
 * @param brokers the ids of the brokers that it has seen since its start, for which a repair of the store waits
 */
public record MetadataCheckpoint(long incarnation, long sequence, List<Integer> brokers) {
    /** The checkpoint of a data directory that has none. */
    public static final MetadataCheckpoint NONE = new MetadataCheckpoint(0, 0);

    private static final Pattern FORMAT =
            Pattern.compile("version=1\nincarnation=(\\d{1,18})\nsequence=(\\d{1,18})\n(?:brokers=([\\d,]+)\n)?");

    /** Creates a checkpoint with a copy of the list. */
    public MetadataCheckpoint {
        brokers = List.copyOf(brokers);
    }

    /**
     * Creates a checkpoint that names no brokers.
     *
     * @param incarnation under which the broker was registered
     * @param sequence the number of the checkpoint
     */
    public MetadataCheckpoint(long incarnation, long sequence) {
        this(incarnation, sequence, List.of());
    }

    /** Returns {@link #NONE} if the file is missing or corrupt. */
    static MetadataCheckpoint read(FileSystem fileSystem, Path directory) throws IOException {
        final String text = SmallFile.readSealed(fileSystem, LogFile.METADATA_CHECKPOINT.in(directory));
        final Matcher fields = FORMAT.matcher(text == null ? "" : text);
        return fields.lookingAt()
                ? new MetadataCheckpoint(
                        Long.parseLong(fields.group(1)),
                        Long.parseLong(fields.group(2)),
                        Stream.ofNullable(fields.group(3))
                                .flatMap(ids -> Stream.of(ids.split(",", -1)))
                                .map(Integer::valueOf)
                                .toList())
                : NONE;
    }

    void write(FileSystem fileSystem, Path directory) throws IOException {
        final String ids = brokers.stream().map(String::valueOf).collect(Collectors.joining(",", "brokers=", "\n"));
        SmallFile.replaceSealed(
                fileSystem,
                LogFile.METADATA_CHECKPOINT.in(directory),
                "version=1\nincarnation=" + incarnation + "\nsequence=" + sequence + "\n"
                        + (brokers.isEmpty() ? "" : ids));
    }
}
