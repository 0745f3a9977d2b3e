package io.tidemark.log.segment;

/**
 * The sizes and fsyncs of a segment's recent batches, from which its writer decides how to write the next ones. The
 * appender changes it. The maintenance thread and readers use only {@link #isStoring} and {@link #isFilling}.
 */
final class WritePattern {
    /**
     * Up to so many small batches per fsync, system calls cost less than the mapping. An fsync write-protects the page,
     * so the next store faults, and the next fsync writes a whole step of preallocation instead of one block.
     */
    private static final int WRITES_PER_FSYNC_MAX = 16;
    /** Hysteresis, so that a few batches of another size do not change how pages are prepared. */
    private static final int BALANCE_MAX = 256 * 1024;

    /** Bytes stored into the mapping lately, less those written, within {@link #BALANCE_MAX}. */
    private int balance;
    /** Like {@link #balance}, for bytes that need preallocation against those of large batches. */
    private int fillBalance;

    private volatile boolean isStoring;
    private volatile boolean isFilling = true;

    private int fsyncsSeen;
    /** Small batches since the last fsync began. */
    private long smallBatches;
    /** Whether the last fsync covered at most {@link #WRITES_PER_FSYNC_MAX} of them. */
    private boolean isFsyncedOften;

    WritePattern(boolean isStoring) {
        this.isStoring = isStoring;
    }

    /** Whether most bytes were stored into the mapping lately, as the next ones will be. */
    boolean isStoring() {
        return isStoring;
    }

    /** Whether most bytes needed preallocation lately. */
    boolean isFilling() {
        return isFilling;
    }

    /** Whether a mapped batch needs no {@link #record}, because neither balance can rise further. */
    boolean isSaturated() {
        return balance == BALANCE_MAX;
    }

    /** Whether a small batch would be mapped, and needs neither {@link #countMappable} nor {@link #record}. */
    boolean isSteady(int fsyncs) {
        return isSaturated() && smallBatches > WRITES_PER_FSYNC_MAX && fsyncs == fsyncsSeen;
    }

    /** Counts a batch that may use the mapping, and returns whether fsyncs are rare enough for that. */
    boolean countMappable(int fsyncs) {
        if (fsyncs != fsyncsSeen) {
            fsyncsSeen = fsyncs;
            isFsyncedOften = smallBatches <= WRITES_PER_FSYNC_MAX;
            smallBatches = 0;
        }
        return ++smallBatches > WRITES_PER_FSYNC_MAX || !isFsyncedOften;
    }

    void record(int length, boolean isMapped, boolean isLarge) {
        balance = weighed(balance, isMapped, length);
        fillBalance = weighed(fillBalance, !isLarge, length);
        if (isStoring != balance >= 0 || isFilling != fillBalance >= 0) {
            isStoring = balance >= 0;
            isFilling = fillBalance >= 0;
        }
    }

    private static int weighed(int sum, boolean adds, int length) {
        return (int) (adds ? Math.min(BALANCE_MAX, (long) sum + length) : Math.max(-BALANCE_MAX, (long) sum - length));
    }
}
