package io.tidemark.log.store;

import io.tidemark.log.LogFeature;
import io.tidemark.log.StorageException;
import io.tidemark.log.TopicPartition;
import io.tidemark.log.checkpoint.PositionsFile;
import io.tidemark.log.checkpoint.SettingsFile;
import io.tidemark.log.checkpoint.StoreFiles;
import io.tidemark.log.checkpoint.StoreState;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.layout.LogFile;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Derives the features of a data directory from its logs, and prepares it for a downgrade. */
public final class StoreFeatures {
    /** The release to which a directory can return. It lacks only {@link LogFeature#POSITION_SLOTS}. */
    private static final String PREVIOUS_RELEASE = "0.9";

    private StoreFeatures() {}

    /** Adds the feature of archives that release 0.4 attached, or that were moved here with their logs. */
    static StoreState withFoundArchives(LogDirectories directories, StoreState state) throws IOException {
        final boolean isFound = !state.features().contains(LogFeature.ARCHIVE)
                && directories.existing().stream()
                        .map(log -> LogFile.REMOTE.in(directories.directoryOf(log)))
                        .anyMatch(directories.fileSystem()::exists);
        return isFound ? state.with(LogFeature.ARCHIVE) : state;
    }

    /** Removes the feature of archives if each log that had one was detached or deleted. No log may be open. */
    static StoreState withoutUnusedArchives(LogDirectories directories, List<TopicPartition> logs, StoreState state)
            throws IOException {
        if (!state.features().contains(LogFeature.ARCHIVE)) {
            return state;
        }
        for (final TopicPartition log : logs) {
            if (hasArchive(directories.fileSystem(), directories.directoryOf(log))) {
                return state;
            }
        }
        return state.without(LogFeature.ARCHIVE);
    }

    /** Removes the feature of position slots if no log has any left. No log may be open. */
    static StoreState withoutUnusedSlots(LogDirectories directories, List<TopicPartition> logs, StoreState state)
            throws IOException {
        if (!state.features().contains(LogFeature.POSITION_SLOTS)) {
            return state;
        }
        for (final TopicPartition log : logs) {
            if (directories.positionsOf(log).hasSlots()) {
                return state;
            }
        }
        return state.without(LogFeature.POSITION_SLOTS);
    }

    /** Whether a log has an archive. Until its first contact with the archive, only its settings may say so. */
    public static boolean hasArchive(FileSystem fileSystem, Path logDirectory) throws IOException {
        if (fileSystem.exists(LogFile.REMOTE.in(logDirectory))) {
            return true;
        }
        final Map<String, String> settings = SettingsFile.read(fileSystem, logDirectory);
        return settings != null
                && !settings.getOrDefault(SettingsFile.REMOTE, "").isEmpty();
    }

    /** See {@code StoreLife.prepareDowngrade}. */
    @SuppressWarnings("try") // Only the closing matters.
    public static Set<LogFeature> prepareDowngrade(FileSystem fileSystem, Path directory, String release) {
        if (!release.replaceFirst("^v?(\\d+\\.\\d+)(\\.\\d+)?$", "$1").equals(PREVIOUS_RELEASE)) {
            throw new IllegalArgumentException("a downgrade goes only to release " + PREVIOUS_RELEASE + ": release="
                    + release + "; for an earlier one, first start and stop " + PREVIOUS_RELEASE
                    + " on the directory, and then use its 'tidemark log downgrade'");
        }
        if (!fileSystem.exists(LogFile.STORE_STATE.in(directory))) {
            throw new StorageException("not a data directory: directory=" + directory + ", it has no "
                    + LogFile.STORE_STATE.text() + "; give the directory that the broker or the log was opened with");
        }
        try (Closeable unused = StoreLock.take(fileSystem, directory)) {
            final StoreFiles files = new StoreFiles(fileSystem, directory);
            final StoreState found = files.readState();
            final LogDirectories directories = new LogDirectories(fileSystem, directory);
            // A log that was moved here may have slots without the feature, so every file is checked.
            for (final TopicPartition log : directories.existing()) {
                new PositionsFile(fileSystem, directories.directoryOf(log)).removeSlots();
            }
            new PositionsFile(fileSystem, directory).removeSlots();
            final StoreState state = found.without(LogFeature.POSITION_SLOTS);
            if (!state.equals(found)) {
                files.writeState(state);
            }
            return withFoundArchives(directories, state).features();
        } catch (final IOException e) {
            throw LogDirectories.failed("data directory cannot be prepared for a downgrade", directory, e);
        }
    }
}
