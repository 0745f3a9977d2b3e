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
 * @param hiddenTransactions the intact records that count as aborted because their marker is lost, including those
 *     hidden by an earlier salvage
 */
public record SalvageReport(
        List<String> problems,
        List<LostRange> lostRanges,
        long lostOffsets,
        List<Path> originals,
        List<HiddenTransaction> hiddenTransactions) {
    /** Copies the lists. */
    public SalvageReport {
        problems = List.copyOf(problems);
        lostRanges = List.copyOf(lostRanges);
        originals = List.copyOf(originals);
        hiddenTransactions = List.copyOf(hiddenTransactions);
    }

    /**
     * Intact records of a transaction that may have committed, but whose marker is lost. Tails and consumers with
     * {@code read_committed} skip them, and compaction deletes them. {@code tidemark log dump --records} shows them.
     * If a broker was killed, the transaction may instead still be open, and then ends as usual.
     *
     * @param log the log; {@code log-0} for a standalone one
     * @param producerId the producer, whose records may lie between those of others
     * @param firstOffset the offset of the first record
     * @param nextOffset the offset after the last record
     * @param records the number of records
     */
    public record HiddenTransaction(
            TopicPartition log, long producerId, long firstOffset, long nextOffset, long records) {}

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
