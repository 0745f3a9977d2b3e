package io.tidemark.log.origin;

import io.tidemark.log.CorruptLogException;
import io.tidemark.log.TopicPartition;
import io.tidemark.log.checkpoint.CleanShutdownMarker;
import io.tidemark.log.checkpoint.LowerBounds;
import io.tidemark.log.checkpoint.SealedOffsets;
import io.tidemark.log.checkpoint.StoreFiles;
import io.tidemark.log.checkpoint.StoreState;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.layout.LogFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** The shared files of a data directory, read once for a caller that has not opened it. Immutable. */
public final class StoreView {
    private final StoreState state;
    private final @Nullable CleanShutdownMarker stop;
    private final UUID directoryId;
    private final boolean isTouched;
    private final boolean isUnused;
    private final boolean areStartsCorrupt;
    private final Map<TopicPartition, Long> starts;
    private final Map<TopicPartition, Long> points;

    public StoreView(FileSystem fileSystem, Path directory) throws IOException {
        final StoreFiles files = new StoreFiles(fileSystem, directory, (file, problem) -> {});
        state = files.readState();
        stop = files.readCleanStop(state);
        directoryId = files.readDirectoryId().orElse(new UUID(0, 0));
        isTouched = state.copy().isLater(fileSystem.statusChangedMs(LogFile.META.in(directory)));
        final SealedOffsets pointFiles = SealedOffsets.recoveryPoints(fileSystem, directory);
        isUnused = state.equals(StoreState.NEW) && !fileSystem.exists(pointFiles.path());
        points = Objects.requireNonNullElse(isUnused ? pointFiles.readKafkaFile() : pointFiles.read(), Map.of());
        final Map<TopicPartition, Long> found = readStarts(fileSystem, directory);
        areStartsCorrupt = found == null;
        starts = Objects.requireNonNullElse(found, Map.of());
    }

    private static @Nullable Map<TopicPartition, Long> readStarts(FileSystem fileSystem, Path directory)
            throws IOException {
        final SealedOffsets files = SealedOffsets.logStarts(fileSystem, directory);
        if (fileSystem.exists(files.path())) {
            return files.read();
        }
        return fileSystem.exists(LogFile.STORE_STATE.in(directory)) ? Map.of() : files.readKafkaFile();
    }

    /** Reads only the checkpointed start of one log. */
    public static long logStart(FileSystem fileSystem, Path directory, TopicPartition log) throws IOException {
        final Map<TopicPartition, Long> starts = readStarts(fileSystem, directory);
        if (starts == null) {
            throw new CorruptLogException("log start checkpoint is corrupt: directory=" + directory
                    + "; open the log for writing once, which rebuilds " + LogFile.LOG_STARTS.in(directory));
        }
        return starts.getOrDefault(log, 0L);
    }

    /** Whether the log starts of this view are 0 because their file is corrupt. */
    public boolean areStartsCorrupt() {
        return areStartsCorrupt;
    }

    public Checkpointed about(TopicPartition log) {
        return new Checkpointed(
                state,
                isTouched,
                isUnused,
                LowerBounds.homeOf(directoryId, log),
                points.containsKey(log),
                starts.getOrDefault(log, 0L),
                points.getOrDefault(log, 0L),
                stop != null && !stop.unrecovered().contains(log.toString()),
                stop == null ? 0 : stop.sizes().getOrDefault(log.toString(), 0L));
    }
}
