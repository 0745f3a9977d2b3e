package io.tidemark.tools.verify;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Checks a broker's data folder, or the folder of one partition, while nobody uses it: everything that docs/FORMAT.md
 * says of a folder. Nothing is written. Shares no code with the broker, so that a fault of the broker shows.
 */
public final class DirectoryCheck {
    private static final Pattern PARTITION = Pattern.compile("([a-zA-Z0-9._-]+)-(0|[1-9]\\d{0,9})");
    private static final Pattern PUT_ASIDE = Pattern.compile(".*-(stray|delete|future)");
    private static final Set<String> KNOWN_FILES = Set.of(
            ".lock",
            ".kafka_cleanshutdown",
            "bootstrap.checkpoint",
            "cleaner-offset-checkpoint",
            "coordination",
            "lost+found",
            DirectoryState.META,
            DirectoryState.STATE,
            DirectoryState.CLEAN_STOP,
            DirectoryState.RECOVERY_POINTS,
            DirectoryState.OWN_RECOVERY_POINTS,
            DirectoryState.HIGH_WATERMARKS,
            DirectoryState.LOG_STARTS,
            DirectoryState.OWN_LOG_STARTS);

    private final Consumer<Finding> findings;
    private final boolean gapsAllowed;
    private final RecordCheck records;

    /**
     * Prepares.
     *
     * @param findings receives what is wrong, in the order of the files
     * @param gapsAllowed whether offsets may be missing between batches, as in a log that was copied from a compacted
     *     one
     * @param opener opens compressed batches, whose records are checked too
     */
    public DirectoryCheck(Consumer<Finding> findings, boolean gapsAllowed, BatchOpener opener) {
        this.findings = findings;
        this.gapsAllowed = gapsAllowed;
        this.records = new RecordCheck(opener, findings);
    }

    private void find(Path file, String what, String advice) {
        findings.accept(new Finding(file, 0, what, advice));
    }

    /**
     * Checks a folder.
     *
     * @param path a data folder or a partition folder
     * @throws NoSuchFileException if it is neither
     * @throws DirectoryInUseException if a process uses it
     * @throws IOException if it cannot be read
     */
    public void run(Path path) throws IOException {
        Path directory = path.toAbsolutePath().normalize();
        if (!Files.isDirectory(directory)) {
            throw new NoSuchFileException(
                    path.toString(),
                    null,
                    Files.exists(directory)
                            ? "a file, not a folder; name the folder of the partition, which is checked as a whole"
                            : "no such folder");
        }
        if (isDataDirectory(directory)) {
            checkDataDirectory(directory);
        } else if (isPartition(directory)) {
            checkPartition(directory, stopOf(directory));
        } else {
            throw new NoSuchFileException(
                    path.toString(), null, "neither a data folder nor the folder of a partition; name one of them");
        }
    }

    /** How a partition was left: as the data folder says that it lies in, if it lies in one. */
    private static StopState stopOf(Path partition) throws IOException {
        Path parent = partition.getParent();
        if (parent == null || !Files.exists(parent.resolve(DirectoryState.META))) {
            return StopState.ALONE;
        }
        return readState(parent, finding -> {}).stopOf(String.valueOf(partition.getFileName()));
    }

    private static boolean isDataDirectory(Path directory) throws IOException {
        if (Files.exists(directory.resolve(DirectoryState.META)) || Files.exists(directory.resolve(DirectoryState.STATE))) {
            return true;
        }
        try (DirectoryStream<Path> entries = Files.newDirectoryStream(directory, Files::isDirectory)) {
            for (Path entry : entries) {
                if (PARTITION.matcher(String.valueOf(entry.getFileName())).matches() && isPartition(entry)) {
                    return true;
                }
            }
        }
        return false;
    }

    private static boolean isPartition(Path directory) throws IOException {
        return Files.exists(directory.resolve(PartitionCheck.METADATA))
                || !PartitionReader.segmentsOf(directory).isEmpty();
    }

    private static DirectoryState readState(Path directory, Consumer<Finding> receiver) throws IOException {
        requireUnused(directory.resolve(".lock"));
        return DirectoryState.read(directory, receiver);
    }

    private static void requireUnused(Path file) throws IOException {
        if (Files.exists(file)) {
            try (LockFile lock = LockFile.tryLock(file)) {
                if (lock == null) {
                    throw new DirectoryInUseException(file);
                }
            }
        }
    }

    private PartitionCheck checkPartition(Path directory, StopState stop) throws IOException {
        PartitionCheck check = new PartitionCheck(directory, stop, gapsAllowed, records, findings);
        check.run();
        return check;
    }

    private void checkDataDirectory(Path directory) throws IOException {
        DirectoryState state = readState(directory, findings);
        Map<String, PartitionCheck> partitions = new TreeMap<>();
        Map<String, String> topicIds = new HashMap<>();
        for (Path entry : PartitionCheck.entriesOf(directory)) {
            String name = String.valueOf(entry.getFileName());
            if (Files.isDirectory(entry) && PARTITION.matcher(name).matches()) {
                PartitionCheck check = checkPartition(entry, state.stopOf(name));
                partitions.put(name, check);
                checkTopicId(entry, name, check.topicId(), topicIds);
            } else {
                checkOther(entry, name, state.isClean());
            }
        }
        partitions.forEach((name, check) -> checkCheckpoints(directory, state, name, check));
        checkMissing(directory, state, partitions);
    }

    private void checkTopicId(Path entry, String name, @Nullable String topicId, Map<String, String> topicIds) {
        String topic = name.substring(0, name.lastIndexOf('-'));
        String other = topicId == null ? null : topicIds.putIfAbsent(topic, topicId);
        if (other != null && !other.equals(topicId)) {
            find(
                    entry.resolve(PartitionCheck.METADATA),
                    "partitions of one topic have different topic ids: topicId=" + topicId + ", another partition's="
                            + other,
                    "one of them belongs to a topic that was deleted: ask the cluster for the topic's id and move the"
                            + " other folder away");
        }
    }

    private void checkOther(Path entry, String name, boolean isClean) {
        boolean isFolder = Files.isDirectory(entry);
        if (KNOWN_FILES.contains(name) || (isFolder && PUT_ASIDE.matcher(name).matches())) {
            return;
        }
        if (name.endsWith(".tmp") && KNOWN_FILES.contains(name.substring(0, name.length() - 4))) {
            if (isClean) {
                find(entry, "left-over file of an action that was not finished", "delete it: nothing needs it");
            }
            return;
        }
        find(entry, "foreign " + (isFolder ? "folder" : "file") + " in the data folder", "move it away");
    }

    private void checkCheckpoints(Path directory, DirectoryState state, String name, PartitionCheck check) {
        long end = check.endOffset();
        long recoveryPoint = state.recoveryPoints().getOrDefault(name, -1L);
        Path recoveryFile = directory.resolve(DirectoryState.RECOVERY_POINTS);
        if (recoveryPoint > end) {
            find(
                    recoveryFile,
                    "recovery point is beyond the end of the log: field=offset, log=" + name + ", recoveryPoint="
                            + recoveryPoint + ", logEndOffset=" + end,
                    Finding.LOST);
        } else if (state.stopOf(name).isClean() && state.isOurs() && recoveryPoint != end) {
            find(
                    recoveryFile,
                    "recovery point is not the end of a log that was closed: field=offset, log=" + name
                            + ", recoveryPoint=" + recoveryPoint + ", logEndOffset=" + end,
                    "batches were added by somebody else, or the clean-stop marker is wrong: delete the marker, so"
                            + " that the next start recovers");
        }
        long highWatermark = state.highWatermarks().getOrDefault(name, -1L);
        if (highWatermark > end) {
            find(
                    directory.resolve(DirectoryState.HIGH_WATERMARKS),
                    "high watermark is beyond the end of the log: field=offset, log=" + name + ", highWatermark="
                            + highWatermark + ", logEndOffset=" + end,
                    Finding.LOST);
        }
        long logStart = state.logStarts().getOrDefault(name, -1L);
        Path startFile = directory.resolve(state.logStartsName());
        if (logStart > end) {
            find(
                    startFile,
                    "log start is beyond the end of the log: field=offset, log=" + name + ", logStartOffset=" + logStart
                            + ", logEndOffset=" + end,
                    Finding.LOST);
        } else if (logStart >= 0 && logStart < check.startOffset()) {
            find(
                    startFile,
                    "the first segments are missing: field=offset, log=" + name + ", logStartOffset=" + logStart
                            + ", first segment begins at=" + check.startOffset(),
                    Finding.LOST);
        }
    }

    private void checkMissing(Path directory, DirectoryState state, Map<String, PartitionCheck> partitions) {
        if (!state.isClean()) {
            return;
        }
        Set<String> missing = new HashSet<>(state.recoveryPoints().keySet());
        missing.removeAll(partitions.keySet());
        for (String name : List.copyOf(missing)) {
            find(
                    directory.resolve(name),
                    "the folder of a log is missing that was there at the clean stop: recoveryPoint="
                            + state.recoveryPoints().get(name),
                    Finding.LOST);
        }
    }
}
