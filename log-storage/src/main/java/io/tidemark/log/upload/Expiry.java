package io.tidemark.log.upload;

import io.tidemark.log.CorruptLogException;
import io.tidemark.log.retention.RetentionRules;
import java.io.IOException;
import java.util.List;

/** Applies retention and deletions to the contents of an archive. Only whole objects expire. */
final class Expiry {
    private final EntryTree tree;
    private final RetentionRules rules;
    private final long nowMs;
    private long startOffset;
    private long bytes;

    Expiry(EntryTree tree, LocalState local, long nowMs) {
        this.tree = tree;
        this.nowMs = nowMs;
        rules = local.retention();
        startOffset = local.deletedBelow();
    }

    /** Returns the contents with a new start and size. A deletion may pass the end. */
    Manifest.Contents apply(Manifest.Contents contents) throws IOException {
        startOffset = Math.max(startOffset, contents.startOffset());
        bytes = contents.entries().stream().mapToLong(Entry::bytes).sum();
        trim(contents.entries());
        return new Manifest.Contents(
                startOffset,
                Math.max(startOffset, contents.endOffset()),
                bytes,
                contents.last(),
                contents.compaction(),
                contents.entries().stream()
                        .filter(entry -> entry.endOffset() > startOffset)
                        .toList());
    }

    private void trim(List<Entry> entries) throws IOException {
        for (final Entry entry : entries) {
            if (entry.endOffset() > startOffset
                    && nowMs - entry.storedAtMs() <= rules.ageMaxMs()
                    && bytes - entry.bytes() < rules.bytesMax()) {
                trimWithin(entry);
                return;
            }
            bytes -= entry.bytes();
            startOffset = Math.max(startOffset, entry.endOffset());
        }
    }

    private void trimWithin(Entry entry) throws IOException {
        try {
            if (entry.level() > 0) {
                trim(tree.childrenOf(entry));
            }
        } catch (final CorruptLogException unknown) {
            // A damaged page must not stop uploads. It expires as a whole.
        }
    }
}
