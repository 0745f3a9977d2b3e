package io.tidemark.log.segment;

/** Decides which batches of a segment get an entry in its two indexes. Not thread-safe. */
public final class IndexBuilder {
    /** The interval while index memory is scarce. A lookup then reads more batch headers. */
    public static final int SPARSE_INTERVAL_BYTES = 128 * 1024;
    /** Entries are reported in groups, because the counter is shared among threads. */
    private static final int REPORTED_ENTRIES = 32;

    private static final int ENTRY_BYTES = 3 * Long.BYTES;

    private final IndexMemory memory;
    private final OffsetIndex index;
    private final TimeIndex times;
    private final long baseOffset;
    private final int intervalBytes;
    private long bytesSinceEntry;
    private boolean isComplete = true;

    public IndexBuilder(SegmentDirectory directory, long baseOffset) {
        this(directory.newOffsetIndex(), directory.newTimeIndex(), baseOffset, directory.indexIntervalBytes(), 0);
    }

    public IndexBuilder(OffsetIndex index, TimeIndex times, long baseOffset, int intervalBytes, long bytesSinceEntry) {
        this.memory = index.entries().memory();
        this.index = index;
        this.times = times;
        this.baseOffset = baseOffset;
        // A search by time relies on this limit.
        this.intervalBytes = Math.min(intervalBytes, SPARSE_INTERVAL_BYTES);
        this.bytesSinceEntry = bytesSinceEntry;
    }

    public void add(long lastOffset, int position, int sizeInBytes, long maxTimestamp) {
        final long relative = lastOffset - baseOffset;
        times.add(maxTimestamp, relative);
        // A segment of an older build may hold offsets too far from its base (ST-02): those are found by scanning.
        if (isEntryDue() && relative <= Integer.MAX_VALUE && !index.isFull() && tryMakeRoom()) {
            index.append((int) relative, position);
            times.addEntry();
            bytesSinceEntry = 0;
            if (index.entryCount() % REPORTED_ENTRIES == 0) {
                memory.onAdded(REPORTED_ENTRIES * ENTRY_BYTES);
            }
        }
        bytesSinceEntry += sizeInBytes;
    }

    /** The batch is stored already, so a full heap must cost only its entries. */
    private boolean tryMakeRoom() {
        try {
            index.entries().add(index.entryCount(), 0);
            times.makeRoom();
            return true;
        } catch (final OutOfMemoryError e) {
            return false;
        }
    }

    /** Adds a batch that gets no entry, because readers would take the entry as proof of its offset. */
    void addUnconfirmed(long lastOffset, long maxTimestamp) {
        times.add(maxTimestamp, lastOffset - baseOffset);
    }

    /** Records that corrupt batches were left out. */
    void markIncomplete() {
        isComplete = false;
    }

    boolean isComplete() {
        return isComplete;
    }

    private boolean isEntryDue() {
        return bytesSinceEntry > intervalBytes && (bytesSinceEntry > SPARSE_INTERVAL_BYTES || !memory.isScarce());
    }

    public OffsetIndex index() {
        return index;
    }

    public TimeIndex times() {
        return times;
    }

    /** Whether the segment should be rolled before an index takes more entries than its file may. */
    public boolean isFull() {
        return index.isFull() || times.isFull();
    }

    /** Ends building: the largest timestamp gets its entry. More batches may be added nevertheless. */
    public void finish() {
        times.finish();
    }
}
