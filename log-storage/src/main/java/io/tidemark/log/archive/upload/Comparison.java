package io.tidemark.log.archive.upload;

import io.tidemark.log.format.BatchDescriptor;
import io.tidemark.log.format.LostBatch;
import io.tidemark.log.io.ObjectStore;
import io.tidemark.log.memory.Buffers;
import java.io.IOException;
import java.util.function.Supplier;
import org.agrona.DirectBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Compares the records of a log with those of an archive, by the last batch that both should have. Deterministic.
 *
 * @param known the last manifest that the log has stored, if it has one
 * @param endOffset the end of the records that the archive may have from this log
 */
record Comparison(Claim claim, @Nullable Manifest known, long endOffset, LocalState local, Supplier<BatchInput> log) {
    /** Whether another directory has deleted or compacted records that this log still expects in the archive. */
    boolean hasOtherRemoved(Manifest found) {
        return known != null
                && !claim.isOwnWork(found, known)
                && (found.startOffset() > Math.max(known.startOffset(), local.deletedBelow())
                        || !found.contents()
                                .compaction()
                                .equals(known.contents().compaction()));
    }

    /**
     * Whether the log may catch up without an operator. Its files may be a copy of a log that is still running, unless
     * they lack records that they once had.
     */
    boolean mayCatchUp(Manifest found) {
        return known != null && endOffset < known.endOffset() && claim.isOwnWork(found, known);
    }

    /** Whether the log and the archive have the same records at the offsets that both have reached. */
    boolean agreesWith(Manifest found) throws IOException {
        return found.endOffset() > endOffset ? isContinuedBy(found) : includes(found);
    }

    /** Whether the log can append what it lacks. It would keep values whose tombstones compaction has removed. */
    boolean canReach(Manifest found) {
        return found.endOffset() <= endOffset
                || (found.startOffset() <= endOffset
                        && found.contents().compaction().removedBelow() <= endOffset);
    }

    private boolean includes(Manifest found) {
        final Manifest.LastBatch last = found.contents().last();
        final boolean isKnown = known != null
                && known.endOffset() == found.endOffset()
                && known.contents().last().equals(last);
        if (!isLocal(last.baseOffset())) {
            return isKnown || isFromThisLog(found, found.endOffset());
        }
        // A compaction that crashed may have changed the batch without recording that.
        if (isKnown && known != null && known.compacts()) {
            return true;
        }
        try (BatchInput input = log.get()) {
            final DirectBuffer batches = input.read(last.baseOffset());
            return batches != null && (LostBatch.is(batches, 0) || last.equals(Manifest.LastBatch.at(batches, 0)));
        }
    }

    private boolean isContinuedBy(Manifest found) throws IOException {
        final boolean hasOnlyKnown = known != null && endOffset <= known.endOffset();
        final Manifest.LastBatch own =
                known != null && hasOnlyKnown ? known.contents().last() : lastLocalBatch();
        final long comparableFrom =
                Math.max(found.startOffset(), found.contents().compaction().cleanedOffset());
        return own.baseOffset() < comparableFrom
                ? hasOnlyKnown || isFromThisLog(found, endOffset)
                : own.equals(archivedBatch(claim.store(), found, own.baseOffset()));
    }

    /** Without a batch to compare, only the writer shows whether the records below an offset are the same. */
    private boolean isFromThisLog(Manifest found, long offset) {
        final Standing standing = claim.standing();
        return known == null
                || standing.hasWritten(found, known)
                || (found.writer().equals(known.writer()) && offset <= standing.sharedEnd());
    }

    /** A batch that was deleted or compacted cannot be compared. */
    private boolean isLocal(long offset) {
        return offset >= Math.max(local.startOffset(), local.compaction().cleanedOffset());
    }

    private Manifest.LastBatch lastLocalBatch() {
        try (BatchInput input = log.get()) {
            final DirectBuffer batches = isLocal(endOffset - 1) ? input.read(endOffset - 1) : null;
            return batches == null || LostBatch.is(batches, 0)
                    ? Manifest.LastBatch.NONE
                    : Manifest.LastBatch.at(batches, 0);
        }
    }

    static Manifest.LastBatch archivedBatch(ObjectStore store, Manifest found, long offset) throws IOException {
        final Entry entry = new EntryTree(store).find(found.contents().entries(), offset);
        final BlockIndex index = entry == null ? null : new BlockIndex(EntryTree.readIndex(store, entry));
        if (entry == null || index == null || index.find(offset) >= index.blocks()) {
            return Manifest.LastBatch.NONE;
        }
        final int number = index.find(offset);
        final DirectBuffer block = Buffers.wrap(
                EntryTree.readVerified(store, entry, index.position(number), index.length(number), index.crc(number)));
        int at = 0;
        while (BatchDescriptor.lastOffset(block, at) < offset) {
            at += (int) BatchDescriptor.sizeInBytes(block, at);
        }
        return Manifest.LastBatch.at(block, at);
    }
}
