package io.tidemark.log.archive.upload;

import io.tidemark.log.CleanupPolicy;
import io.tidemark.log.CorruptLogException;
import io.tidemark.log.checkpoint.SettingsFile;
import io.tidemark.log.retention.RetentionRules;
import java.io.IOException;
import java.util.List;
import java.util.Objects;

/** Applies retention and deletions to the contents of an archive. Only whole objects expire. */
final class Expiry {
    private static final List<String> RETENTION = List.of(SettingsFile.POLICY, "retentionAge", "retentionBytes");

    private final EntryTree tree;
    private final RetentionRules rules;
    private final long nowMs;
    private final long waitingBytes;
    private long startOffset;
    private long bytes;

    /**
     * Prepares one use.
     *
     * @param expiredBelow retention has already given up the records below this offset
     * @param waitingBytes records that count for the size of the log, although the archive does not have them yet
     */
    Expiry(EntryTree tree, LocalState local, long nowMs, long expiredBelow, long waitingBytes) {
        this.tree = tree;
        this.nowMs = nowMs;
        rules = local.retention();
        startOffset = Math.max(expiredBelow, local.deletedBelow());
        this.waitingBytes = waitingBytes;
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
                        .toList(),
                contents.drops());
    }

    /** Notes in new contents the time at which they lost records that a manifest had. */
    static Manifest.Contents dated(Manifest before, Manifest.Contents after, LocalState local) {
        final boolean hasRisen = after.startOffset() > before.startOffset();
        if (!hasRisen && after.compaction().equals(before.contents().compaction())) {
            return after;
        }
        // The start of a compacted log that also deletes follows its local retention.
        final String policy = local.settings().get(SettingsFile.POLICY);
        final boolean followsLog = before.compacts()
                && policy != null
                && CleanupPolicy.parse(policy).deletes();
        final boolean isDeletion = hasRisen
                && ((local.deletedBelow() > before.startOffset() && !followsLog)
                        || RETENTION.stream()
                                .anyMatch(name -> !Objects.equals(
                                        before.settings().get(name),
                                        local.settings().get(name))));
        final long wallMs = Math.max(local.wallMs(), before.clock().wallMs());
        final Manifest.Drops drops = after.drops();
        return after.with(
                isDeletion
                        ? new Manifest.Drops(drops.expiredWallMs(), wallMs)
                        : new Manifest.Drops(wallMs, drops.deletedWallMs()));
    }

    private void trim(List<Entry> entries) throws IOException {
        for (final Entry entry : entries) {
            if (entry.endOffset() > startOffset
                    && nowMs - entry.storedAtMs() <= rules.ageMaxMs()
                    && bytes + waitingBytes - entry.bytes() < rules.bytesMax()) {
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
