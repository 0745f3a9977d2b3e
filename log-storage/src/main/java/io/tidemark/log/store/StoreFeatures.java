package io.tidemark.log.store;

import io.tidemark.log.LogFeature;
import io.tidemark.log.StorageException;
import io.tidemark.log.TopicPartition;
import io.tidemark.log.UnsupportedFormatException;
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

/** Derives the features of a data directory from its logs, and hands the directory to an earlier release. */
public final class StoreFeatures {
    private static final List<String> EARLIER_RELEASES =
            List.of("0.1", "0.2", "0.3", "0.4", "0.5", "0.6", "0.7", "0.8");

    /** The releases before this one cannot read a list of features, and reject every directory that has one. */
    private static final int FIRST_WITH_FEATURE_LIST = EARLIER_RELEASES.indexOf("0.5");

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
        // No suffix is accepted, because five releases call themselves 0.1.0-SNAPSHOT.
        final int target = EARLIER_RELEASES.indexOf(release.replaceFirst("^v?(\\d+\\.\\d+)(\\.\\d+)?$", "$1"));
        if (target < 0) {
            throw new IllegalArgumentException(
                    "not an earlier release: release=" + release + "; choose one of " + EARLIER_RELEASES);
        }
        if (!fileSystem.exists(LogFile.STORE_STATE.in(directory))) {
            throw new StorageException("not a data directory: directory=" + directory + ", it has no "
                    + LogFile.STORE_STATE.text() + "; give the directory that the broker or the log was opened with");
        }
        try (Closeable unused = StoreLock.take(fileSystem, directory)) {
            final StoreFiles files = new StoreFiles(fileSystem, directory);
            final StoreState state = withFoundArchives(new LogDirectories(fileSystem, directory), files.readState());
            for (final LogFeature feature : state.features()) {
                final int since = EARLIER_RELEASES.indexOf(feature.since());
                if (since < 0 || since > target) {
                    throw new UnsupportedFormatException("the data directory uses a feature that the release does not"
                            + " know: directory=" + directory + ", feature=" + feature.label() + ", release="
                            + release + "; nothing was changed, use release " + feature.since() + " or a later one"
                            + (feature == LogFeature.ARCHIVE ? ", or run 'tidemark remote detach' first" : ""));
                }
            }
            if (target < FIRST_WITH_FEATURE_LIST && !state.features().isEmpty()) {
                files.writeStateForEarlierRelease(state);
            }
            return state.features();
        } catch (final IOException e) {
            throw LogDirectories.failed("data directory cannot be prepared for a downgrade", directory, e);
        }
    }
}
