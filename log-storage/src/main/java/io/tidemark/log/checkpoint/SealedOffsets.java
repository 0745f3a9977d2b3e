package io.tidemark.log.checkpoint;

import io.tidemark.log.TopicPartition;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.layout.LogFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * An offset checkpoint kept in two files. Kafka's has no checksum, so one wrong digit could hide, restore or truncate
 * records. The checksummed copy is authoritative; Kafka's serves its tools and is a fallback. Guarded by the store's
 * monitor.
 */
public final class SealedOffsets {
    /** A checkpoint with this many entries is not rewritten for each log that is removed. */
    public static final int MANY_LOGS = 16;

    private final FileSystem fileSystem;
    private final Path sealedFile;
    private final Path kafkaFile;
    private @Nullable IOException failure;

    private SealedOffsets(FileSystem fileSystem, Path directory, String sealedName, String kafkaName) {
        this.fileSystem = fileSystem;
        this.sealedFile = directory.resolve(sealedName);
        this.kafkaFile = directory.resolve(kafkaName);
    }

    public static SealedOffsets logStarts(FileSystem fileSystem, Path directory) {
        return new SealedOffsets(fileSystem, directory, LogFile.LOG_STARTS.text(), LogFile.KAFKA_LOG_STARTS.text());
    }

    public static SealedOffsets recoveryPoints(FileSystem fileSystem, Path directory) {
        return new SealedOffsets(
                fileSystem, directory, LogFile.RECOVERY_POINTS.text(), LogFile.KAFKA_RECOVERY_POINTS.text());
    }

    public Path path() {
        return sealedFile;
    }

    /** Reads the checksummed file; returns null if it is missing or corrupt. */
    public @Nullable Map<TopicPartition, Long> read() throws IOException {
        final String text = SmallFile.readSealed(fileSystem, sealedFile);
        return text == null ? null : OffsetCheckpoint.parse(text);
    }

    /**
     * Reads Kafka's file.
     *
     * @return a new map, empty when the file is missing; null when it cannot be parsed
     */
    public @Nullable Map<TopicPartition, Long> readKafkaFile() throws IOException {
        return OffsetCheckpoint.read(fileSystem, kafkaFile);
    }

    /** Whether both files hold these offsets; false after an import, corruption or a crash between the two writes. */
    public boolean areWritten(Map<TopicPartition, Long> offsets) throws IOException {
        final Map<TopicPartition, Long> found = read();
        final boolean isSealed =
                found == null ? offsets.isEmpty() && !fileSystem.exists(sealedFile) : offsets.equals(found);
        try {
            return isSealed && offsets.equals(readKafkaFile());
        } catch (final IOException e) {
            // Rewriting the file either repairs it or reports the error.
            return false;
        }
    }

    /** Durably replaces both files. Returns false if only Kafka's failed and needs a retry. */
    public boolean write(Map<TopicPartition, Long> offsets) throws IOException {
        final String text = OffsetCheckpoint.encode(offsets);
        final boolean isFirstStart = sealedFile.endsWith(LogFile.LOG_STARTS.text()) && !fileSystem.exists(sealedFile);
        SmallFile.replaceUnsynced(fileSystem, sealedFile, SmallFile.sealed(text));
        if (isFirstStart && !offsets.isEmpty()) {
            // A log start that only Kafka's file has then proves that this file was lost, also after a power failure.
            fileSystem.syncDirectory(SmallFile.parentOf(sealedFile));
        }
        boolean isCopied = false;
        try {
            SmallFile.replaceUnsynced(fileSystem, kafkaFile, text);
            isCopied = true;
        } catch (final IOException e) {
            // Not thrown, because only the checksummed file is authoritative.
            failure = e;
        }
        fileSystem.syncDirectory(SmallFile.parentOf(sealedFile));
        return isCopied;
    }

    /**
     * Returns the last failure to write Kafka's file.
     *
     * @return null when it never failed
     */
    public @Nullable IOException failure() {
        return failure;
    }
}
