package io.tidemark.log.integrity;

import io.tidemark.log.SalvageProgress;
import io.tidemark.log.SalvageReport;
import io.tidemark.log.SalvageReport.HiddenTransaction;
import io.tidemark.log.SalvageReport.LostRange;
import io.tidemark.log.TopicPartition;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.layout.LogFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongPredicate;

/** Collects the report and the progress of one check or salvage. Not thread-safe. */
public final class Findings {
    static final int ENTRIES_MAX = 10_000;
    private static final long PROGRESS_BYTES = 16 << 20;

    private final SalvageProgress progress;
    private final long totalBytes;
    private final LongPredicate hasRoom;
    private final List<String> problems = new ArrayList<>();
    private final List<LostRange> lostRanges = new ArrayList<>();
    private final List<Path> originals = new ArrayList<>();
    private final List<HiddenTransaction> hidden = new ArrayList<>();
    private long lostOffsets;
    private long harms;
    private long corrections;
    private long segmentsBytes;
    private long reportedBytes;

    public Findings(SalvageProgress progress, long totalBytes) {
        this(progress, totalBytes, bytes -> true);
    }

    private Findings(SalvageProgress progress, long totalBytes, LongPredicate hasRoom) {
        this.hasRoom = hasRoom;
        this.progress = progress;
        this.totalBytes = totalBytes;
    }

    /** Creates an instance that reports no progress. */
    public Findings() {
        this((checked, total) -> {}, 0);
    }

    /** Creates an instance that keeps a corrupt segment whole only if the disk can spare that many bytes. */
    public Findings(LongPredicate hasRoom) {
        this((checked, total) -> {}, 0, hasRoom);
    }

    boolean hasRoomForOriginal(long sizeBytes) {
        return hasRoom.test(sizeBytes);
    }

    /** Adds a problem whose repair changes what a reader gets. */
    public void problem(String text) {
        harms++;
        harmless(text);
    }

    /** Adds a problem whose repair restores a batch. */
    void corrected(String text) {
        corrections++;
        problem(text);
    }

    /** Counts the problems whose repair may lose records. */
    public long losses() {
        return harms - corrections;
    }

    void hidden(HiddenTransaction transaction) {
        if (hidden.size() < ENTRIES_MAX) {
            hidden.add(transaction);
        }
    }

    /** Adds a problem that concerns no record that the log still has. */
    public void harmless(String text) {
        if (problems.size() < ENTRIES_MAX) {
            problems.add(text);
        }
    }

    /** Counts the calls of {@link #problem}. */
    public long harms() {
        return harms;
    }

    public void lost(TopicPartition log, long fromOffset, long nextOffset) {
        lostOffsets += nextOffset - fromOffset;
        final LostRange last = lostRanges.isEmpty() ? null : lostRanges.get(lostRanges.size() - 1);
        if (last != null && last.log().equals(log) && last.nextValidOffset() == fromOffset) {
            lostRanges.set(lostRanges.size() - 1, new LostRange(log, last.fromOffset(), nextOffset));
        } else if (lostRanges.size() < ENTRIES_MAX) {
            lostRanges.add(new LostRange(log, fromOffset, nextOffset));
        }
    }

    /** Returns an unused name for a corrupt file, and lists it as an original. */
    public Path originalOf(FileSystem fileSystem, Path file) {
        final Path original = LogFile.DAMAGED.unusedBeside(file, fileSystem::exists);
        if (originals.size() < ENTRIES_MAX) {
            originals.add(original);
        }
        return original;
    }

    /** Durably renames a corrupt file, if it exists. */
    public void setAside(FileSystem fileSystem, Path file) throws IOException {
        if (fileSystem.exists(file)) {
            fileSystem.rename(file, originalOf(fileSystem, file));
            fileSystem.syncDirectory(file.resolveSibling(""));
        }
    }

    void checked(long position) {
        if (segmentsBytes + position - reportedBytes >= PROGRESS_BYTES) {
            report(segmentsBytes + position);
        }
    }

    void checkedSegment(long sizeBytes) {
        segmentsBytes += sizeBytes;
        report(segmentsBytes);
    }

    private void report(long bytes) {
        reportedBytes = bytes;
        progress.update(Math.min(bytes, totalBytes), totalBytes);
    }

    /** Returns the report; that of a dry run lists no originals. */
    public SalvageReport report(boolean isDryRun) {
        return new SalvageReport(problems, lostRanges, lostOffsets, isDryRun ? List.of() : originals, hidden);
    }
}
