package io.tidemark.tools.verify;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/**
 * A log that was restored or moved into a closed data directory is described by its bounds file until it is opened. So
 * is the start of a log that was not closed, if its log store has many log starts.
 */
final class BroughtLogs {
    private static final int MANY_LOG_STARTS = 16;

    private BroughtLogs() {}

    /** Returns the state with the entries of such logs replaced. */
    static DirectoryState applyTo(DirectoryState state, Path directory) throws IOException {
        Map<String, SmallFiles.Line> store = valuesOf(directory.resolve(DirectoryState.STATE));
        long closedMs = changedMs(directory.resolve(DirectoryState.CLEAN_STOP));
        // An earlier release leaves the bounds files behind.
        if (!store.containsKey("manifestsSince")) {
            return state;
        }
        // A copy of everything changes every ctime.
        boolean areTimesOwn =
                closedMs > 0 && changedMs(directory.resolve(DirectoryState.META)) <= number(store, "filesPlacedMs");
        Set<String> running = new HashSet<>(state.unrecovered());
        Map<String, Long> sizes = new HashMap<>(state.closedSizes());
        Map<String, Long> points = new HashMap<>(state.recoveryPoints());
        Map<String, Long> starts = new HashMap<>(state.logStarts());
        for (Path log : PartitionCheck.entriesOf(directory)) {
            Path file = log.resolve("tidemark.bounds");
            String name = String.valueOf(log.getFileName());
            Map<String, SmallFiles.Line> bounds = name.matches(".+-\\d+") ? valuesOf(file) : Map.of();
            boolean isLater = areTimesOwn && Math.max(changedMs(log), changedMs(file)) > closedMs;
            // A backup has no home, and no indexes either.
            boolean isBackup = number(bounds, "home") == 0;
            if (bounds.containsKey("closedBytes") && (isLater || isBackup)) {
                sizes.put(name, number(bounds, "closedBytes"));
                points.put(name, number(bounds, "flushedOffset"));
                starts.put(name, number(bounds, "logStartOffset"));
                if (isBackup || number(bounds, "closedBytes") == 0) {
                    running.add(name);
                }
            }
        }
        return new DirectoryState(
                state.isClean(), state.isOurs(), running, sizes, points, state.highWatermarks(), starts);
    }

    /** Returns the state with the log starts that the bounds files have and the checkpoint still lacks. */
    static DirectoryState withLateStarts(DirectoryState state, Path directory) throws IOException {
        Map<String, SmallFiles.Line> store = valuesOf(directory.resolve(DirectoryState.STATE));
        if (state.logStarts().size() < MANY_LOG_STARTS || !store.containsKey("manifestsSince")) {
            return state;
        }
        Map<String, Long> starts = new HashMap<>(state.logStarts());
        for (Path log : PartitionCheck.entriesOf(directory)) {
            String name = String.valueOf(log.getFileName());
            Map<String, SmallFiles.Line> bounds = valuesOf(log.resolve("tidemark.bounds"));
            if (!state.stopOf(name).isClean()
                    && bounds.containsKey("run")
                    && number(bounds, "run") >= number(store, "manifestsSince")) {
                starts.merge(name, number(bounds, "logStartOffset"), Math::max);
            }
        }
        return new DirectoryState(
                state.isClean(),
                state.isOurs(),
                state.unrecovered(),
                state.closedSizes(),
                state.recoveryPoints(),
                state.highWatermarks(),
                starts);
    }

    private static Map<String, SmallFiles.Line> valuesOf(Path file) throws IOException {
        try {
            String text = Files.isRegularFile(file) ? SmallFiles.read(file) : null;
            return text == null ? Map.of() : SmallFiles.values(SmallFiles.verifyChecksum(file, text));
        } catch (InvalidLogException provesNothing) {
            return Map.of();
        }
    }

    private static long number(Map<String, SmallFiles.Line> values, String name) {
        SmallFiles.Line line = values.get(name);
        return line == null ? 0 : SmallFiles.number(line.text().replaceFirst("^0+(?=\\d)", ""));
    }

    /** Returns 0 if the file is missing or the platform has no ctime. */
    private static long changedMs(Path file) {
        try {
            return ((FileTime) Files.getAttribute(file, "unix:ctime")).toMillis();
        } catch (IOException | UnsupportedOperationException | IllegalArgumentException unknown) {
            return 0;
        }
    }
}
