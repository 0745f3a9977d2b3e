package io.tidemark.log.checkpoint;

import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.internal.Warnings;
import io.tidemark.log.layout.LogFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import java.util.stream.Collectors;

/** The sealed file with the ids of the topics whose deletion a broker has seen. */
public final class DeletedTopicsFile {
    private DeletedTopicsFile() {}

    /** A missing or corrupt file has no ids. */
    public static List<UUID> read(FileSystem fileSystem, Path dataDirectory) throws IOException {
        final Path file = LogFile.DELETED_TOPICS.in(dataDirectory);
        final String sealed = SmallFile.read(fileSystem, file);
        final String text = sealed == null ? "" : SmallFile.unsealed(sealed, file.toString());
        if (text == null) {
            Warnings.ofStore("The list of deleted topics is corrupt and is ignored, so a restore of the metadata can"
                    + " bring them back: file=" + file + "; check the disk, and delete the file");
            return List.of();
        }
        return text.lines().skip(1).map(UUID::fromString).toList();
    }

    /** Replaces the file atomically and durably. */
    public static void write(FileSystem fileSystem, Path dataDirectory, List<UUID> ids) throws IOException {
        final String lines = ids.stream().map(id -> id + "\n").collect(Collectors.joining());
        SmallFile.replaceSealed(fileSystem, LogFile.DELETED_TOPICS.in(dataDirectory), "version=1\n" + lines);
    }
}
