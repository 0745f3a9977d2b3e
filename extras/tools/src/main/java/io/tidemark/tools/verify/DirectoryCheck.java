package io.tidemark.tools.verify;

import io.tidemark.log.io.internal.LockFile;
import io.tidemark.log.layout.LogFile;
import io.tidemark.log.store.StoreVerdict;
import io.tidemark.log.store.StoreVerdict.LogState;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Checks a data directory or partition directory that is not in use, and changes nothing. The code that opens logs
 * says what state each log is in, and whether it opens. This package then reads its batches and indexes.
 */
public final class DirectoryCheck {
    private static final Pattern PARTITION = Pattern.compile("([a-zA-Z0-9._-]+)-(0|[1-9]\\d{0,9})");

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
     * @throws IOException if a process has locked it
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
            Path parent = directory.resolveSibling("");
            // Nothing describes a replica or a log of Kafka outside its data directory, so it counts as closed.
            boolean isAlone = !Files.exists(LogFile.META.in(parent)) && !Files.exists(LogFile.BOUNDS.in(directory));
            checkPartition(
                    directory, isAlone ? LogState.CLOSED : verdictOf(parent).checkLog(directory));
        } else {
            throw new NoSuchFileException(
                    path.toString(), null, "neither a data directory nor a partition directory; specify one of them");
        }
    }

    private static boolean isDataDirectory(Path directory) throws IOException {
        if (Files.exists(LogFile.META.in(directory)) || Files.exists(LogFile.STORE_STATE.in(directory))) {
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
        return Files.exists(LogFile.PARTITION_METADATA.in(directory))
                || !PartitionReader.segmentsOf(directory).isEmpty();
    }

    private StoreVerdict verdictOf(Path directory) throws IOException {
        requireUnused(LogFile.LOCK.in(directory));
        return new StoreVerdict(
                directory, (file, problem, advice) -> report(file, problem, advice == null ? Finding.LOST : advice));
    }

    private static void requireUnused(Path file) throws IOException {
        if (Files.exists(file)) {
            try (LockFile lock = LockFile.tryLockShared(file)) {
                if (lock == null) {
                    throw new IOException(
                            "data directory is in use: lock=" + file + "; stop the broker, then check again");
                }
            }
        }
    }

    private PartitionCheck checkPartition(Path directory, LogState state) throws IOException {
        // An open ignores Kafka's marker, but it shows that the indexes are complete.
        LogState stop = Files.exists(directory.resolveSibling(".kafka_cleanshutdown")) ? state.asClean() : state;
        PartitionCheck check = new PartitionCheck(directory, stop, gapsAllowed, records, findings);
        check.run(staleFiles.apply(directory));
        return check;
    }

    private void checkDataDirectory(Path directory) throws IOException {
        StoreVerdict verdict = verdictOf(directory);
        boolean needsId = false;
        FileCheck files = new FileCheck(verdict.wasCleanlyStopped(), findings);
        Map<String, String> topicIds = new HashMap<>();
        for (Path entry : PartitionCheck.entriesOf(directory)) {
            String name = String.valueOf(entry.getFileName());
            if (Files.isDirectory(entry) && PARTITION.matcher(name).matches()) {
                PartitionCheck check = checkPartition(entry, verdict.checkLog(entry));
                checkTopicId(entry, name, check.topicId(), topicIds);
                needsId |= check.needsIds();
            } else {
                files.inDataDirectory(entry);
            }
        }
        if (!Files.exists(LogFile.META.in(directory))) {
            findings.accept(new Finding(
                    LogFile.META.in(directory),
                    0,
                    "the directory's identity file is missing",
                    "restore it, or the next open gives the directory a new id",
                    !needsId));
        }
        verdict.checkMissingLogs();
    }

    private void checkTopicId(Path entry, String name, @Nullable String topicId, Map<String, String> topicIds) {
        String topic = name.substring(0, name.lastIndexOf('-'));
        String other = topicId == null ? null : topicIds.putIfAbsent(topic, topicId);
        if (other != null && !other.equals(topicId)) {
            report(
                    LogFile.PARTITION_METADATA.in(entry),
                    "partitions of one topic have different topic ids: topicId=" + topicId + ", another partition's="
                            + other,
                    "one of them belongs to a topic that was deleted: look up the id with 'tidemark topic"
                            + " describe' and move the other directory elsewhere");
        }
    }
}
