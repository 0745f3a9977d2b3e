package io.tidemark.log.checkpoint;

import io.tidemark.log.LogConfig;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.layout.LogFile;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.format.DateTimeParseException;
import java.util.Optional;

/** The sealed file with the retention age that a broker gives to topics without their own. */
public final class RetentionFile {
    private static final String PREFIX = "version=1\nretentionAge=";

    private RetentionFile() {}

    /** Returns the stored age. A corrupt file means no limit. */
    public static Optional<Duration> read(FileSystem fileSystem, Path dataDirectory) throws IOException {
        final Path file = LogFile.RETENTION.in(dataDirectory);
        if (!fileSystem.exists(file)) {
            return Optional.empty();
        }
        final String text = SmallFile.readSealed(fileSystem, file);
        try {
            return Optional.of(
                    text == null || !text.startsWith(PREFIX)
                            ? LogConfig.FOREVER
                            : Duration.parse(text.substring(PREFIX.length()).strip()));
        } catch (final DateTimeParseException corrupt) {
            return Optional.of(LogConfig.FOREVER);
        }
    }

    /** Replaces the file atomically and durably. */
    public static void write(FileSystem fileSystem, Path dataDirectory, Duration age) throws IOException {
        SmallFile.replaceSealed(fileSystem, LogFile.RETENTION.in(dataDirectory), PREFIX + age + "\n");
    }
}
