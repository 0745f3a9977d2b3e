package io.tidemark.log.archive.upload;

import io.tidemark.log.io.ObjectStore;
import java.io.IOException;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Replaces objects of an archive by a {@link Merge} or a {@link Rewrite}. Deterministic, and not thread-safe. */
final class Replacement {
    private static final long MERGE_PAUSE_MS = 3_600_000;

    private final EntryTree tree;
    private final Supplier<BatchInput> log;
    private final ManifestWriter writer;
    private final ObjectSize size;
    private final Drafts drafts;
    private final Merge merge;
    private @Nullable Rewrite rewrite;
    private long knownLosses;
    private long mergeAtMs;

    /** The cleaned offset at which a full store last started a rewrite. */
    private long rewrittenForOffset;

    Replacement(ObjectStore store, EntryTree tree, Supplier<BatchInput> log, ManifestWriter writer, ObjectSize size) {
        this.tree = tree;
        this.log = log;
        this.writer = writer;
        this.size = size;
        drafts = writer.copies();
        merge = new Merge(store, log);
    }

    /** Does one step of merging, and returns false if none is due. The manifest is settled. */
    boolean merge(LocalState local) throws IOException {
        if (rewrite != null) {
            return false;
        }
        final long nowMs = writer.nowMs();
        final ObjectStream.Measured object =
                nowMs < mergeAtMs ? null : merge.next(writer.manifest(), local, size.limit(nowMs));
        if (object == null) {
            return drafts.discard();
        }
        final Manifest.Contents before = writer.manifest().contents();
        final List<Entry> entries;
        try {
            final Entry entry = size.put(object, drafts, nowMs);
            entries = tree.splice(before.entries(), entry.baseOffset(), entry.endOffset(), List.of(entry), drafts);
        } catch (final IOException e) {
            if (!FullStore.isFull(e)) {
                throw e;
            }
            pauseMerges();
            return true;
        }
        writer.write(before.with(entries, before.compaction()), local, drafts::publish);
        return true;
    }

    /** Fewer objects are not worth a shorter grace period. Returns whether this has deleted an unfinished one. */
    boolean pauseMerges() {
        mergeAtMs = writer.nowMs() + MERGE_PAUSE_MS;
        return rewrite == null && drafts.discard();
    }

    /** Starts a rewrite for a lost entry. The manifest is settled. */
    void replace(Entry lost, LocalState local) throws IOException {
        final Manifest manifest = writer.manifest();
        if ((rewrite != null && !rewrite.isDone())
                || !tree.contains(manifest.contents().entries(), lost.key(), lost.endOffset())) {
            return;
        }
        knownLosses = writer.losses();
        if (manifest.compacts()
                && local.compaction().removedBelow() <= local.compaction().safeBelow()) {
            restart(new Rewrite(tree, log, manifest, local, false));
        } else if (!manifest.compacts()
                && lost.baseOffset() >= local.compaction().cleanedOffset()) {
            restart(new Rewrite(tree, log, manifest, local, lost));
        }
    }

    /** Does one step of rewriting, and returns false if none is due. The manifest is settled. */
    boolean rewrite(LocalState local) throws IOException {
        if (writer.losses() != knownLosses) {
            knownLosses = writer.losses();
            restart(rewrite == null ? null : rewrite.again(writer.manifest(), local));
        }
        rewrite = rewrite != null && rewrite.isDone() ? null : rewrite;
        if (local.compaction().removedBelow() > local.compaction().safeBelow()) {
            // A compaction is removing tombstones, and would overtake any copy.
            return false;
        }
        if (rewrite == null && Rewrite.isDue(writer.manifest(), local)) {
            restart(new Rewrite(tree, log, writer.manifest(), local, false));
        } else if (rewrite != null && rewrite.isOvertaken(local)) {
            restart(rewrite.again(writer.manifest(), local));
        }
        if (rewrite != null) {
            try {
                advance(rewrite, local);
            } catch (final IOException | RuntimeException e) {
                // The sweep must not wait for a repair that keeps failing. The audit asks again.
                rewrite = rewrite != null && rewrite.isRepair() ? null : rewrite;
                throw e;
            }
            return true;
        }
        return false;
    }

    private void restart(@Nullable Rewrite next) {
        drafts.discard();
        rewrite = next;
    }

    /** The step that publishes a copy reads no record, so that its state shows every tombstone that the copy missed. */
    private void advance(Rewrite copy, LocalState local) throws IOException {
        final long nowMs = writer.nowMs();
        final ObjectStream.Measured object = copy.next(writer.manifest(), local, size.limit(local, nowMs), nowMs);
        if (object == null) {
            writer.write(copy.apply(writer.manifest().contents(), local, drafts), local, () -> {
                drafts.publish();
                copy.beginNextPiece();
            });
        } else if (object.isEmpty()) {
            restart(null);
            throw new IOException("an object of the archive ends within a batch of the log: offset="
                    + object.entry().baseOffset());
        } else {
            copy.add(size.put(object, drafts, nowMs), drafts);
        }
    }

    /** Like {@link #rewrite}, in a full store. It follows each compaction of the log, whatever that has removed. */
    boolean rewriteForRoom(LocalState local) throws IOException {
        rewrite = rewrite != null && rewrite.isDone() && writer.isSettled() ? null : rewrite;
        if (local.compaction().cleanedOffset() > rewrittenForOffset || (rewrite != null && !rewrite.isPiecewise())) {
            rewrittenForOffset = local.compaction().cleanedOffset();
            restart(new Rewrite(tree, log, writer.manifest(), local, true));
        }
        if (rewrite == null) {
            return false;
        }
        writer.settle();
        return rewrite(local) || rewrite == null;
    }
}
