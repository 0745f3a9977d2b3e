package io.tidemark.log;

import io.tidemark.log.checkpoint.SmallFile;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.layout.LogFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Two counters of a broker that the coordination store has confirmed. A store with lower ones has been rolled back.
 *
 * @param incarnation under which the broker was registered
 * @param sequence incremented after each registration, and after changes to the metadata of the broker's replicas
 */
public record MetadataCheckpoint(long incarnation, long sequence) {
    /** The checkpoint of a data directory that has none. */
    public static final MetadataCheckpoint NONE = new MetadataCheckpoint(0, 0);

    private static final Pattern FORMAT = Pattern.compile("version=1\nincarnation=(\\d{1,18})\nsequence=(\\d{1,18})\n");

    /** Returns {@link #NONE} if the file is missing or corrupt. */
    static MetadataCheckpoint read(FileSystem fileSystem, Path directory) throws IOException {
        final String text = SmallFile.readSealed(fileSystem, LogFile.METADATA_CHECKPOINT.in(directory));
        final Matcher fields = FORMAT.matcher(text == null ? "" : text);
        return fields.lookingAt()
                ? new MetadataCheckpoint(Long.parseLong(fields.group(1)), Long.parseLong(fields.group(2)))
                : NONE;
    }

    void write(FileSystem fileSystem, Path directory) throws IOException {
        SmallFile.replaceSealed(
                fileSystem,
                LogFile.METADATA_CHECKPOINT.in(directory),
                "version=1\nincarnation=" + incarnation + "\nsequence=" + sequence + "\n");
    }
}
