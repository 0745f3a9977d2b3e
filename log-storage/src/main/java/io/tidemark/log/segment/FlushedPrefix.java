package io.tidemark.log.segment;

import io.tidemark.log.io.FileHandle;
import io.tidemark.log.layout.LogFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The first batches of a segment, as an {@link IndexCheckpoint}, a roll or a close has summarized them after an fsync.
 *
 * @param sizeBytes where they end in the file
 * @param endOffset where they end in the log, exclusive
 * @param indexes their indexes, to which later batches can be added
 */
public record FlushedPrefix(int sizeBytes, long endOffset, IndexBuilder indexes) {
    /** Returns null unless the summary, both indexes and the segment agree, and the prefix is worth skipping. */
    public static @Nullable FlushedPrefix read(SegmentDirectory logDir, long baseOffset, int fileBytes) {
        final int bytesMin = IndexCheckpoint.stepBytes(0);
        final SegmentSummary summary = fileBytes < bytesMin ? null : logDir.readPrefixSummary(baseOffset, fileBytes);
        if (summary == null || summary.sizeBytes() < bytesMin) {
            return null;
        }
        final int bytesMax = SegmentDirectory.indexSizeMax(fileBytes);
        final ByteBuffer byOffset = logDir.readDerived(baseOffset, LogFile.INDEX, bytesMax);
        final ByteBuffer byTime = logDir.readDerived(baseOffset, LogFile.TIME_INDEX, bytesMax);
        if (byOffset == null || byTime == null) {
            return null;
        }
        dropEntriesAbove(byOffset, OffsetIndex.ENTRY_BYTES, summary.lastPosition());
        dropEntriesAbove(byTime, TimeIndex.ENTRY_BYTES, summary.lastOffset() - baseOffset);
        final IndexMemory memory = logDir.cache().memory();
        final OffsetIndex index = OffsetIndex.decode(byOffset, summary.sizeBytes(), logDir.indexBytesMax(), memory);
        final TimeIndex times = logDir.decodeTimes(byTime, summary);
        if (index == null || times == null) {
            return null;
        }
        memory.onAdded((int) (index.memoryBytes() + times.memoryBytes()));
        final int unindexed = summary.sizeBytes() - index.startAtOrBelow(Integer.MAX_VALUE);
        final IndexBuilder indexes = new IndexBuilder(index, times, baseOffset, logDir.indexIntervalBytes(), unindexed);
        return new FlushedPrefix(summary.sizeBytes(), summary.lastOffset() + 1, indexes);
    }

    /** A kill can leave entries that the summary does not cover. They are known by their last field. */
    private static void dropEntriesAbove(ByteBuffer entries, int entryBytes, long limit) {
        entries.limit(entries.limit() / entryBytes * entryBytes);
        while (entries.hasRemaining() && entries.getInt(entries.limit() - Integer.BYTES) > limit) {
            entries.limit(entries.limit() - entryBytes);
        }
    }

    /**
     * Passes on the first batch of each leader epoch. Epochs never decrease, so a binary search finds the next one.
     *
     * @return false if a header on the way is invalid, or does not continue its predecessor
     */
    public boolean findEpochs(FileHandle file, long baseOffset, int epochMin, Consumer<BatchScanner> firstBatches)
            throws IOException {
        final BatchScanner scanner =
                new BatchScanner(file, 0, sizeBytes, false, ByteBuffer.allocate(FileWindow.SHORT_READ_BYTES));
        long expected = baseOffset;
        int epoch = epochMin;
        while (scanner.next() && scanner.baseOffset() == expected && scanner.leaderEpoch() >= epoch) {
            if (scanner.position() == 0 || scanner.leaderEpoch() > epoch) {
                epoch = scanner.leaderEpoch();
                firstBatches.accept(scanner);
                skipWithin(epoch, scanner);
            }
            expected = scanner.lastOffset() + 1;
        }
        return scanner.position() == sizeBytes && expected == endOffset;
    }

    /** Moves to an epoch's last indexed batch. It stays before the last entry, whose epoch must not confirm itself. */
    private void skipWithin(int epoch, BatchScanner scanner) throws IOException {
        final OffsetIndex index = indexes.index();
        final int limit = index.startAtOrBelow(sizeBytes) - 1;
        long found = scanner.position();
        long reached = found;
        for (long step = 1L << 31; step > 0; step /= 2) {
            final int position = index.startAtOrBelow(Math.min(reached + step, limit));
            scanner.moveTo(position);
            if (position <= found || (scanner.next() && scanner.leaderEpoch() == epoch)) {
                reached += step;
                found = Math.max(found, position);
            }
        }
        scanner.moveTo(found);
        scanner.next();
    }
}
