package io.tidemark.tools.verify;

import io.tidemark.log.layout.LogFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Finds the files that do not belong in a directory, and corrupt small files. What an open does without is a note. */
record FileCheck(boolean isClean, Consumer<Finding> findings) {
    private static final Pattern OF_OTHERS = Pattern.compile(
            "\\.kafka_cleanshutdown|bootstrap\\.checkpoint|cleaner-offset-checkpoint|lost\\+found|.*\\.damaged");
    private static final Pattern INACTIVE = Pattern.compile(".*-(stray|delete|future)");
    private static final Pattern LEFT_OVER = Pattern.compile(".*\\.(tmp|deleted|cleaned|swap|salvaged|truncated)");
    private static final Pattern LATER_VERSION = Pattern.compile("version=(?!1\\n)\\d+");
    private static final String HINT = "delete the file while the directory is not in use; the next start does without";

    /** Checks an entry of a data directory that is not a log. */
    void inDataDirectory(Path entry) throws IOException {
        String name = String.valueOf(entry.getFileName());
        LogFile file = LogFile.inDataDirectory(name);
        if (file != null) {
            checkContent(entry, file);
        } else if (LogFile.inDataDirectory(name.replaceFirst("\\.tmp$", "")) != null) {
            checkLeftOver(entry, "left-over file from an incomplete operation");
        } else if (!OF_OTHERS.matcher(name).matches()
                && !(Files.isDirectory(entry) && INACTIVE.matcher(name).matches())) {
            reportForeign(entry, "the data directory");
        }
    }

    /** If nothing records the log's first and last offset, only its indexes show that a segment at an end is lost. */
    void inLogDirectory(Path entry, boolean hasKnownEnds) throws IOException {
        String name = String.valueOf(entry.getFileName());
        // Only Kafka writes transaction indexes.
        LogFile file = LogFile.inLogDirectory(name.replace(".txnindex", ".index"));
        if (LEFT_OVER.matcher(name).matches() && !Files.isDirectory(entry)) {
            checkLeftOver(entry, "left-over file from an incomplete operation");
        } else if (file == null || Files.isDirectory(entry) != (file == LogFile.REMOTE_CACHE)) {
            reportForeign(entry, "a log directory");
        } else if (LogFile.OF_SEGMENT.contains(file)
                && !Files.exists(entry.resolveSibling(name.replaceFirst("\\..*", ".log")))) {
            String what = (file == LogFile.SUMMARY ? "summary" : "index")
                    + " without a segment (if its .log file was lost, so were records)";
            if (hasKnownEnds || Files.exists(entry.resolveSibling(name.replaceFirst("\\..*", ".log.deleted")))) {
                checkLeftOver(entry, what);
            } else {
                report(entry, what, "verify the whole data directory, which records the log's first and last offset");
            }
        } else {
            checkContent(entry, file);
        }
    }

    private void checkContent(Path entry, LogFile file) throws IOException {
        switch (file) {
            case KAFKA_RECOVERY_POINTS, KAFKA_LOG_STARTS, HIGH_WATERMARKS -> checkOffsets(entry);
            case RECOVERY_POINTS, METADATA_CHECKPOINT, DELETED_TOPICS, TRUNCATIONS ->
                noteSealed(entry, "checkpoint", HINT);
            case LOG_STARTS -> checkLogStarts(entry);
            case CLEAN_STOP -> noteSealed(entry, "clean shutdown marker", "the next start recovers all logs");
            case REPLICA -> noteSealed(entry, "replica metadata", "the next start rewrites it");
            case EVICTED, DEFAULTS ->
                noteSealed(entry, "eviction file", "the broker counts all deleted records as evicted");
            case CLEANER ->
                checkSealed(entry, "compaction checkpoint", "the next compaction starts over and rewrites it");
            case READERS ->
                noteSealed(
                        entry, "readers file", "delete it; a reader may then report tombstones that it did not need");
            case SETTINGS ->
                checkSealed(entry, "settings file", "nothing is deleted until an open sets the policy and retention");
            case REMOTE ->
                checkSealed(entry, "archive checkpoint", "the next open rewrites it, and needs the archive for that");
            // The verdict of the open reads the file in a log's directory, unless it is a copy that is never fsynced.
            case POSITIONS -> checkPositions(entry);
            case MERGE -> checkSealed(entry, "merge marker", Finding.FETCH);
            case RESTORING ->
                report(
                        entry,
                        "the restore or backup that writes this log has not finished",
                        "run 'tidemark remote restore' again, or 'tidemark log backup'");
            case FAILED ->
                note(
                        entry,
                        "a write or fsync of the log failed" + (isClean ? ", yet it was closed" : ""),
                        "check the disk; the next start rewrites data that may not be durable");
            default -> {}
        }
    }

    /** One of two slots may be torn. The verdict of the open reports it if that has lost a commit. */
    private void checkPositions(Path file) throws IOException {
        if (!SmallFiles.hasValidSlot(file)) {
            checkSealed(file, "positions file", "restore it, or salvage the log");
        }
    }

    private void checkLogStarts(Path file) throws IOException {
        if (problemOfOffsets(LogFile.KAFKA_LOG_STARTS.in(file.resolveSibling(""))) == null) {
            noteSealed(file, "checkpoint", "the next start rebuilds it from its copy");
        } else {
            checkSealed(file, "checkpoint", "restore it, or deleted records may reappear");
        }
    }

    private void checkSealed(Path file, String what, String advice) throws IOException {
        checkSealed(file, what, advice, false);
    }

    private void noteSealed(Path file, String what, String advice) throws IOException {
        checkSealed(file, what, advice, true);
    }

    private void checkSealed(Path file, String what, String advice, boolean isNote) throws IOException {
        try {
            String text = SmallFiles.read(file);
            if (text != null
                    && LATER_VERSION
                            .matcher(SmallFiles.verifyChecksum(file, text))
                            .lookingAt()) {
                report(file, what + " has an unsupported version", "verify it with the release that wrote it");
            }
        } catch (InvalidLogException corrupt) {
            // A power failure can tear this file, which is not always fsynced.
            String state = LogFile.REPLICA.matches(String.valueOf(file.getFileName())) ? "incomplete" : "corrupt";
            findings.accept(new Finding(
                    file, corrupt.position(), what + " is " + state + ": " + corrupt.what(), advice, isNote));
        }
    }

    private void checkOffsets(Path file) throws IOException {
        InvalidLogException corrupt = problemOfOffsets(file);
        if (corrupt != null) {
            findings.accept(Finding.note(file, corrupt.position(), "checkpoint is corrupt: " + corrupt.what(), HINT));
        }
    }

    private static @Nullable InvalidLogException problemOfOffsets(Path file) throws IOException {
        try {
            SmallFiles.entries(
                    file, Objects.toString(SmallFiles.read(file), ""), List.of("topic", "partition", "offset"));
            return null;
        } catch (InvalidLogException corrupt) {
            return corrupt;
        }
    }

    /** Left-over files are expected only after a crash; the next start deletes them. */
    private void checkLeftOver(Path file, String what) {
        if (isClean) {
            note(file, what, "it is safe to delete; recovery after an unclean shutdown also removes it");
        }
    }

    private void reportForeign(Path entry, String place) {
        note(
                entry,
                "foreign " + (Files.isDirectory(entry) ? "directory" : "file") + " in " + place,
                "move it elsewhere");
    }

    private void note(Path file, String what, String advice) {
        findings.accept(Finding.note(file, 0, what, advice));
    }

    private void report(Path file, String what, String advice) {
        findings.accept(new Finding(file, 0, what, advice));
    }
}
