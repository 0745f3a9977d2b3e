package io.tidemark.log.checkpoint;

import io.tidemark.log.format.BatchDescriptor;
import io.tidemark.log.replica.shared.EpochEnd;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * The history of a log's leader epochs: which epoch began at which offset. Both grow strictly. Immutable, because it
 * changes rarely and is read by any thread. Its file has Kafka's layout: a line "0", a line with the number of entries,
 * then lines of epoch and start offset.
 */
public final class LeaderEpochs {
    /** No epoch yet. */
    public static final LeaderEpochs EMPTY = new LeaderEpochs(new int[0], new long[0]);

    private final int[] epochs;
    private final long[] starts;

    private LeaderEpochs(int[] epochs, long[] starts) {
        this.epochs = epochs;
        this.starts = starts;
    }

    public int count() {
        return epochs.length;
    }

    /**
     * Returns the epoch of an entry.
     *
     * @param number 0 is the oldest
     */
    public int epoch(int number) {
        return epochs[number];
    }

    /**
     * Returns the first offset of an entry.
     *
     * @param number 0 is the oldest
     */
    public long startOffset(int number) {
        return starts[number];
    }

    /**
     * Returns the last epoch that began.
     *
     * @return an epoch, {@code NO_EPOCH} when there is none
     */
    public int latest() {
        return epochs.length == 0 ? BatchDescriptor.NO_EPOCH : epochs[epochs.length - 1];
    }

    /** Adds an epoch unless it is at or below the latest, dropping earlier epochs that have no records. */
    public LeaderEpochs with(int epoch, long startOffset) {
        if (epoch <= latest()) {
            return this;
        }
        final int kept = truncatedTo(startOffset).count();
        final int[] moreEpochs = Arrays.copyOf(epochs, kept + 1);
        final long[] moreStarts = Arrays.copyOf(starts, kept + 1);
        moreEpochs[kept] = epoch;
        moreStarts[kept] = startOffset;
        return new LeaderEpochs(moreEpochs, moreStarts);
    }

    /** Returns whether another history begins with all the epochs of this one that start below an offset. */
    public boolean isKnownBelow(long offset, LeaderEpochs other) {
        for (int i = 0; i < epochs.length && starts[i] < offset; i++) {
            if (i == other.count() || epochs[i] != other.epochs[i] || starts[i] != other.starts[i]) {
                return false;
            }
        }
        return true;
    }

    /** Drops the epochs that start at or after an offset. */
    public LeaderEpochs truncatedTo(long endOffset) {
        int kept = epochs.length;
        while (kept > 0 && starts[kept - 1] >= endOffset) {
            kept--;
        }
        return kept == epochs.length
                ? this
                : new LeaderEpochs(Arrays.copyOf(epochs, kept), Arrays.copyOf(starts, kept));
    }

    /**
     * The history without epochs that ended at or before an offset. The one that holds the offset keeps its own start,
     * which a batch that reaches across the offset may need.
     */
    public LeaderEpochs startingAt(long logStartOffset) {
        int gone = 0;
        while (gone + 1 < epochs.length && starts[gone + 1] <= logStartOffset) {
            gone++;
        }
        return gone == 0
                ? this
                : new LeaderEpochs(
                        Arrays.copyOfRange(epochs, gone, epochs.length),
                        Arrays.copyOfRange(starts, gone, starts.length));
    }

    /** Returns the epoch of the record before an offset, or {@code NO_EPOCH}. */
    public int epochBefore(long offset) {
        final int found = Arrays.binarySearch(starts, offset);
        final int earlier = found >= 0 ? found : -found - 1;
        return earlier == 0 ? BatchDescriptor.NO_EPOCH : epochs[earlier - 1];
    }

    public EpochEnd endOf(int epoch, long logStartOffset, long logEndOffset) {
        final int index = epoch >= latest() ? epochs.length - 1 : Arrays.binarySearch(epochs, epoch);
        final int number = index >= 0 ? index : -index - 2;
        // Called for every fetch. A single allocation site lets escape analysis remove the result object.
        final int found = number < 0 ? BatchDescriptor.NO_EPOCH : epochs[number];
        final long next = number + 1 < epochs.length ? starts[number + 1] : logEndOffset;
        return new EpochEnd(found, number < 0 ? logStartOffset : next);
    }

    public String encode() {
        final StringBuilder text =
                new StringBuilder().append("0\n").append(epochs.length).append('\n');
        for (int i = 0; i < epochs.length; i++) {
            text.append(epochs[i]).append(' ').append(starts[i]).append('\n');
        }
        return text.toString();
    }

    /**
     * Parses the text of the file.
     *
     * @return the history; null when anything in it is not as it should be
     */
    public static @Nullable LeaderEpochs parse(String text) {
        final String[] lines = text.split("\n", -1);
        if (lines.length < 3 || !lines[0].equals("0") || SmallNumber.parse(lines[1]) != lines.length - 3L) {
            return null;
        }
        final int[] epochs = new int[lines.length - 3];
        final long[] starts = new long[epochs.length];
        for (int i = 0; i < epochs.length; i++) {
            final String[] fields = lines[i + 2].split(" ", -1);
            final long epoch = fields.length == 2 ? SmallNumber.parse(fields[0]) : -1;
            final long start = fields.length == 2 ? SmallNumber.parse(fields[1]) : -1;
            if (epoch < 0
                    || epoch > Integer.MAX_VALUE
                    || start < 0
                    || (i > 0 && (epoch <= epochs[i - 1] || start <= starts[i - 1]))) {
                return null;
            }
            epochs[i] = (int) epoch;
            starts[i] = start;
        }
        return new LeaderEpochs(epochs, starts);
    }
}
