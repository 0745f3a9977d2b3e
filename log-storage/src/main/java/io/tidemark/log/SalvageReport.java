package io.tidemark.log;

import java.nio.file.Path;
import java.util.List;

/**
 * What {@link Log#verify} found, or what {@link Log#salvage} repaired. Each list holds at most 10,000 entries.
 *
 * @param problems one line for each corrupt or missing piece, with its file and what salvage does about it
 * @param lostRanges the offsets whose records are gone, in order, including those lost in an earlier salvage
 * @param lostOffsets the number of such offsets. In a compacted log, some of them had no record any more
 * @param originals the corrupt files, which salvage has renamed and never deletes; empty for {@code verify}
 */
public record SalvageReport(List<String> problems, List<LostRange> lostRanges, long lostOffsets, List<Path> originals) {
    /** Copies the lists. */
    public SalvageReport {
        problems = List.copyOf(problems);
        lostRanges = List.copyOf(lostRanges);
        originals = List.copyOf(originals);
    }

    /**
     * Offsets whose records are gone.
     *
     * @param log the log; {@code log-0} for a standalone one
     * @param fromOffset the first of them
     * @param nextValidOffset the offset after the last of them
     */
    public record LostRange(TopicPartition log, long fromOffset, long nextValidOffset) {}

    /** Returns whether there was nothing to repair. */
    public boolean isIntact() {
        return problems.isEmpty();
    }
}
