package io.tidemark.log.replica;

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

/** The stored form of a {@link MetadataCheckpoint}, with the ids of the brokers that its broker had seen by then. */
record MetadataCheckpointFile(MetadataCheckpoint checkpoint, List<Integer> brokers) {
    private static final Pattern FORMAT =
            Pattern.compile("version=1\nincarnation=(\\d{1,18})\nsequence=(\\d{1,18})\n(?:brokers=([\\d,]+)\n)?");

    /** A missing or corrupt file has {@link MetadataCheckpoint#NONE} and no brokers. */
    static MetadataCheckpointFile read(FileSystem fileSystem, Path directory) throws IOException {
        final String text = SmallFile.readSealed(fileSystem, LogFile.METADATA_CHECKPOINT.in(directory));
        final Matcher fields = FORMAT.matcher(text == null ? "" : text);
        if (!fields.lookingAt()) {
            return new MetadataCheckpointFile(MetadataCheckpoint.NONE, List.of());
        }
        return new MetadataCheckpointFile(
                new MetadataCheckpoint(Long.parseLong(fields.group(1)), Long.parseLong(fields.group(2))),
                Stream.ofNullable(fields.group(3))
                        .flatMap(ids -> Stream.of(ids.split(",", -1)))
                        .map(Integer::valueOf)
                        .toList());
    }

    void write(FileSystem fileSystem, Path directory) throws IOException {
        final String ids = brokers.stream().map(String::valueOf).collect(Collectors.joining(",", "brokers=", "\n"));
        SmallFile.replaceSealed(
                fileSystem,
                LogFile.METADATA_CHECKPOINT.in(directory),
                "version=1\nincarnation=" + checkpoint.incarnation() + "\nsequence=" + checkpoint.sequence() + "\n"
                        + (brokers.isEmpty() ? "" : ids));
    }
}
