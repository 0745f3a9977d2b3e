package io.tidemark.tools.verify;

import io.tidemark.log.io.internal.LockFile;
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
import java.util.function.Function;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Checks an offline data directory or partition directory against docs/internals/format.md, without modifying it. */
public final class DirectoryCheck {
    private static final Pattern PARTITION = Pattern.compile("([a-zA-Z0-9._-]+)-(0|[1-9]\\d{0,9})");
    private static final Pattern INACTIVE = Pattern.compile(".*-(stray|delete|future)");
    static final Set<String> KNOWN_FILES = Set.of(
            ".lock",
            ".kafka_cleanshutdown",
            "bootstrap.checkpoint",
            "cleaner-offset-checkpoint",
            "coordination",
            "lost+found",
            "tidemark.deleted-topics",
            "tidemark.metadata-checkpoint",
            "tidemark.probe",
            "tidemark.reserve",
            "tidemark.retention",
            DirectoryState.META,
            DirectoryState.POSITIONS,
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
    private Function<Path, Set<Path>> staleFiles = directory -> Set.of();

    /**
     * Creates a check.
     *
     * @param findings receives the problems in file order
     * @param gapsAllowed whether to accept offset gaps between batches, as in a compacted log
     */
    public DirectoryCheck(Consumer<Finding> findings, boolean gapsAllowed, BatchOpener opener) {
        this.findings = findings;
        this.gapsAllowed = gapsAllowed;
        this.records = new RecordCheck(opener, findings);
    }

    /** Leaves out the files that a function returns for a partition directory. */
    public DirectoryCheck ignoring(Function<Path, Set<Path>> files) {
        staleFiles = files;
        return this;
    }

    private void report(Path file, String what, String advice) {
        findings.accept(new Finding(file, 0, what, advice));
    }

    /**
     * Checks a data directory or partition directory.
     *
     * @throws NoSuchFileException if the path is neither
     * @throws DirectoryInUseException if a process has locked it
     */
    public void run(Path path) throws IOException {
        Path directory = path.toAbsolutePath().normalize();
        if (!Files.isDirectory(directory)) {
            throw new NoSuchFileException(
                    path.toString(),
                    null,
                    Files.exists(directory)
                            ? "a file, not a directory; specify the partition directory, which is checked as a "
                                    + "whole"
                            : "no such directory");
        }
        if (isDataDirectory(directory)) {
            checkDataDirectory(directory);
        } else if (isPartition(directory)) {
            checkPartition(directory, stopOf(directory));
        } else {
            throw new NoSuchFileException(
                    path.toString(), null, "neither a data directory nor a partition directory; specify one of them");
        }
    }

    /** Reads a partition's shutdown state from the enclosing data directory, if there is one. */
    private static StopState stopOf(Path partition) throws IOException {
        Path parent = partition.getParent();
        if (parent == null || !Files.exists(parent.resolve(DirectoryState.META))) {
            return StopState.ALONE;
        }
        return readState(parent, finding -> {}).stopOf(String.valueOf(partition.getFileName()));
    }

    private static boolean isDataDirectory(Path directory) throws IOException {
        if (Files.exists(directory.resolve(DirectoryState.META))
                || Files.exists(directory.resolve(DirectoryState.STATE))) {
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
            try (LockFile lock = LockFile.tryLockShared(file)) {
                if (lock == null) {
                    throw new DirectoryInUseException(file);
                }
            }
        }
    }

    private PartitionCheck checkPartition(Path directory, StopState stop) throws IOException {
        PartitionCheck check = new PartitionCheck(directory, stop, gapsAllowed, records, findings);
        check.run(staleFiles.apply(directory));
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
            report(
                    entry.resolve(PartitionCheck.METADATA),
                    "partitions of one topic have different topic ids: topicId=" + topicId + ", another partition's="
                            + other,
                    "one of them belongs to a topic that was deleted: look up the id with 'tidemark topic"
                            + " describe' and move the other directory elsewhere");
        }
    }

    private void checkOther(Path entry, String name, boolean isClean) {
        boolean isDirectory = Files.isDirectory(entry);
        if (KNOWN_FILES.contains(name)
                || name.endsWith(".damaged")
                || (isDirectory && INACTIVE.matcher(name).matches())) {
            return;
        }
        if (name.endsWith(".tmp") && KNOWN_FILES.contains(name.substring(0, name.length() - 4))) {
            if (isClean) {
                report(entry, "left-over file from an incomplete operation", "it is safe to delete");
            }
            return;
        }
        report(
                entry,
                "foreign " + (isDirectory ? "directory" : "file") + " in the data directory",
                "move it elsewhere");
    }

    private void checkCheckpoints(Path directory, DirectoryState state, String name, PartitionCheck check) {
        long end = check.endOffset();
        long recoveryPoint = state.recoveryPoints().getOrDefault(name, -1L);
        Path recoveryFile = directory.resolve(DirectoryState.RECOVERY_POINTS);
        if (recoveryPoint > end) {
            report(
                    recoveryFile,
                    "recovery point is beyond the end of the log: field=offset, log=" + name + ", recoveryPoint="
                            + recoveryPoint + ", logEndOffset=" + end,
                    Finding.LOST);
        } else if (state.stopOf(name).isClean() && state.isOurs() && recoveryPoint != end) {
            report(
                    recoveryFile,
                    "recovery point is not the end of a log that was closed: field=offset, log=" + name
                            + ", recoveryPoint=" + recoveryPoint + ", logEndOffset=" + end,
                    "batches were added by another program, or the clean shutdown marker is wrong: delete"
                            + " the marker, so that the next start recovers");
        }
        long highWatermark = state.highWatermarks().getOrDefault(name, -1L);
        if (highWatermark > end) {
            report(
                    directory.resolve(DirectoryState.HIGH_WATERMARKS),
                    "high watermark is beyond the end of the log: field=offset, log=" + name + ", highWatermark="
                            + highWatermark + ", logEndOffset=" + end,
                    Finding.LOST);
        }
        long logStart = state.logStarts().getOrDefault(name, -1L);
        Path startFile = directory.resolve(state.logStartsName());
        // An earlier log of this name may have left the checkpoint, which the next open corrects.
        if (logStart > end && !check.hasStaleFiles()) {
            report(
                    startFile,
                    "log start is beyond the end of the log: field=offset, log=" + name + ", logStartOffset=" + logStart
                            + ", logEndOffset=" + end,
                    Finding.LOST);
        } else if (logStart >= 0 && logStart < check.startOffset()) {
            report(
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
            report(
                    directory.resolve(name),
                    "a log directory is missing that existed at the clean shutdown: recoveryPoint="
                            + state.recoveryPoints().get(name),
                    Finding.LOST);
        }
    }
}
