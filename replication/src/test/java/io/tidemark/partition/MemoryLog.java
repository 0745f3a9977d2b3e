package io.tidemark.partition;

import io.tidemark.log.checkpoint.LeaderEpochs;
import java.util.ArrayList;
import java.util.List;

/** An in-memory log of uniquely identified records that uses the real {@link LeaderEpochs}. */
final class MemoryLog implements EpochHistory {
    record Entry(int epoch, long id) {}

    private LeaderEpochs epochs = LeaderEpochs.EMPTY;
    private List<Entry> entries = new ArrayList<>();
    private long start;

    long start() {
        return start;
    }

    long end() {
        return start + entries.size();
    }

    Entry at(long offset) {
        return entries.get((int) (offset - start));
    }

    void startEpoch(int epoch) {
        epochs = epochs.with(epoch, end());
    }

    void append(Entry entry) {
        if (entry.epoch() < epochs.latest()) {
            // A replicated record replaces an empty epoch.
            epochs = epochs.truncatedTo(end());
        }
        epochs = epochs.with(entry.epoch(), end());
        entries.add(entry);
    }

    void truncateTo(long offset) {
        entries = new ArrayList<>(entries.subList(0, (int) (offset - start)));
        epochs = entries.isEmpty() ? LeaderEpochs.EMPTY : epochs.truncatedTo(offset);
    }

    void truncateFullyAndStartAt(long offset) {
        entries = new ArrayList<>();
        epochs = LeaderEpochs.EMPTY;
        start = offset;
    }

    void deleteBefore(long offset) {
        entries = new ArrayList<>(entries.subList((int) (offset - start), entries.size()));
        start = offset;
        epochs = epochs.startingAt(offset);
    }

    @Override
    public int lastBatchEpoch() {
        return entries.isEmpty() ? NO_EPOCH : entries.get(entries.size() - 1).epoch();
    }

    @Override
    public EpochEnd endOffsetForEpoch(int epoch) {
        io.tidemark.log.replica.shared.EpochEnd end = epochs.endOf(epoch, start, end());
        return new EpochEnd(end.epoch(), end.endOffset());
    }

    /** The leader's side: whether a fetch diverges. */
    boolean diverges(int lastFetchedEpoch, long fetchOffset) {
        EpochEnd end = endOffsetForEpoch(lastFetchedEpoch);
        return PartitionLeader.diverges(lastFetchedEpoch, fetchOffset, end.epoch(), end.endOffset());
    }
}
