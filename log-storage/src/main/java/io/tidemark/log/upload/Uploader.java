package io.tidemark.log.upload;

import io.tidemark.log.io.ObjectStore;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Writes the archive of a log after a {@link Claim}, one step at a time. Deterministic, and not thread-safe. After a
 * step throws {@link IOException}, any step may follow.
 *
 * <p>An object is written before the manifest that names it, and deleted after the manifest that omits it. Every write
 * of the manifest is conditional. One whose result is unknown is settled before anything else is done.
 */
public final class Uploader {
    private static final long FULL_SWEEP_MS = 24 * 3_600_000L;
    private static final int ATTEMPTS_MAX = 5;

    private final ObjectStore store;
    private final Supplier<BatchInput> log;
    private final EntryTree tree;
    private final Sweep sweep;
    private Manifest manifest;
    private String version;
    private @Nullable Manifest unsettled;

    /** A write that {@link #unsettled} has replaced, and that may still arrive. */
    private @Nullable Manifest withdrawn;

    private @Nullable Rewrite rewrite;
    private long objectsNamed;
    private long sweptMs;

    /** A copy of a compacted log that will replace the archive's objects. */
    private static final class Rewrite {
        final long endOffset;
        final long safeBelow;

        /** The objects that were uploaded after {@code endOffset} meanwhile. */
        final List<Entry> later = new ArrayList<>();

        List<Entry> entries = List.of();
        long nextOffset;

        Rewrite(Manifest manifest, long safeBelow) {
            nextOffset = manifest.startOffset();
            endOffset = manifest.endOffset();
            this.safeBelow = safeBelow;
        }
    }

    public Uploader(ObjectStore store, EntryTree tree, Supplier<BatchInput> log, Manifest.Stored claimed) {
        this.store = store;
        this.tree = tree;
        this.log = log;
        manifest = claimed.manifest();
        version = claimed.version();
        sweptMs = manifest.clock().archiveMs();
        sweep = new Sweep(store, tree);
        sweep.request(manifest.compacts() ? 0 : manifest.endOffset());
    }

    /** Returns the last manifest that the store is known to have had. */
    public Manifest manifest() {
        return manifest;
    }

    /** Uploads one object of flushed records, and returns false if there are none. */
    public boolean upload(LocalState local) throws IOException {
        settle();
        final Manifest.Contents contents = manifest.contents();
        final long from = Math.max(contents.endOffset(), local.deletedBelow());
        if (from < local.startOffset()) {
            throw Claim.fenced(store, "the records from offset " + from + " were deleted before their upload");
        }
        boolean isWritten = false;
        try {
            final ObjectStream.Uploaded object = put(from, local.flushedOffset(), local);
            if (object != null) {
                final Entry entry = object.entry();
                final Manifest.LastBatch last = Objects.requireNonNullElse(object.last(), contents.last());
                final List<Entry> entries = tree.add(contents.entries(), entry, this::newName);
                if (rewrite != null) {
                    rewrite.later.add(entry);
                }
                write(
                        new Manifest.Contents(
                                contents.startOffset(), entry.endOffset(), 0, last, contents.compaction(), entries),
                        local);
            }
            isWritten = true;
            return object != null;
        } finally {
            if (!isWritten) {
                abandonRewrite();
                sweep.request(from);
            }
        }
    }

    private ObjectStream.@Nullable Uploaded put(long from, long limit, LocalState local) throws IOException {
        final boolean isLogStart = from <= Math.max(local.startOffset(), local.deletedBelow());
        final ObjectStream.Range range =
                new ObjectStream.Range(from, limit, LocalState.objectBytes(local.retention()), isLogStart);
        return from < limit ? ObjectStream.upload(store, log, range, newName(), archiveMs(local)) : null;
    }

    private String newName() {
        return manifest.writer().generation() + "-" + manifest.writer().run() + "-" + objectsNamed++;
    }

    private long archiveMs(LocalState local) {
        return manifest.clock().archiveMs()
                + Math.max(0, local.storeMs() - manifest.clock().storeMs());
    }

    /** Stores the settings, the positions and what retention drops. Returns false if none has changed. */
    public boolean refresh(LocalState local) throws IOException {
        settle();
        return write(manifest.contents(), local);
    }

    /** Checks that this is still the writer. */
    public void check() throws IOException {
        settle();
        requireCurrent(Manifest.read(store));
    }

    private boolean write(Manifest.Contents contents, LocalState local) throws IOException {
        final long nowMs = archiveMs(local);
        final Manifest.Contents kept = new Expiry(tree, local, nowMs).apply(contents);
        final Map<String, Long> positions =
                new TreeMap<>(Objects.requireNonNullElse(local.positions(), manifest.positions()));
        positions.replaceAll((name, offset) -> Math.min(offset, kept.endOffset()));
        if (kept.equals(manifest.contents())
                && positions.equals(manifest.positions())
                && local.settings().equals(manifest.settings())) {
            return false;
        }
        if (!Audit.hasNew(store, kept.entries(), manifest.contents().entries())) {
            throw new IOException("an object that was just written is not in the store");
        }
        unsettled = new Manifest(
                manifest.sequence() + 1,
                manifest.writer(),
                new Manifest.Clock(nowMs, local.storeMs(), local.wallMs()),
                kept,
                local.settings(),
                positions);
        if (!tryWrite(unsettled)) {
            settle();
        }
        return true;
    }

    private boolean tryWrite(Manifest next) throws IOException {
        final String written = next.replace(store, version);
        if (written != null) {
            adopt(next, written);
        }
        return written != null;
    }

    private void adopt(Manifest next, String nextVersion) {
        if (next.startOffset() > manifest.startOffset()) {
            sweep.request(Long.MAX_VALUE);
        }
        manifest = next;
        version = nextVersion;
        unsettled = null;
        withdrawn = null;
    }

    /** Repeats a write until the store has it. A request that arrives late then fails its condition. */
    private void settle() throws IOException {
        for (int attempt = 0; unsettled != null; attempt++) {
            if (attempt == ATTEMPTS_MAX) {
                throw new IOException("the store rejects a conditional write whose condition holds");
            }
            final Manifest.Stored found = Manifest.read(store);
            if (found != null
                    && (found.manifest().equals(unsettled) || found.manifest().equals(withdrawn))) {
                adopt(found.manifest(), found.version());
                return;
            }
            requireCurrent(found);
            if (!Audit.hasNew(
                    store, unsettled.contents().entries(), manifest.contents().entries())) {
                // The objects went elsewhere, such as below a mount point. A write that changes nothing takes its turn.
                withdrawn = unsettled;
                unsettled = new Manifest(
                        unsettled.sequence(),
                        manifest.writer(),
                        unsettled.clock(),
                        manifest.contents(),
                        manifest.settings(),
                        manifest.positions());
                abandonRewrite();
            }
            tryWrite(unsettled);
        }
    }

    /**
     * Checks the object that holds an offset before its records leave the disk, and uploads it again if it is gone.
     * Returns the offset after it.
     *
     * @throws DamagedObjectException if the log cannot replace it
     */
    public long ensureStored(long offset, LocalState local, Consumer<Entry> onReplaced) throws IOException {
        final Entry entry = tree.find(manifest.contents().entries(), offset);
        if (entry == null || offset < manifest.startOffset()) {
            return entry == null ? manifest.endOffset() : manifest.startOffset();
        }
        if (!Audit.has(store, entry)) {
            check();
            if (entry.baseOffset() < local.startOffset() || !ObjectStream.uploadAgain(store, log, entry)) {
                throw new DamagedObjectException("missing or corrupt", store, entry);
            }
            onReplaced.accept(entry);
        }
        return entry.endOffset();
    }

    private void requireCurrent(Manifest.@Nullable Stored found) throws IOException {
        if (found == null) {
            throw Claim.missing(store);
        }
        if (!found.manifest().equals(manifest)) {
            final boolean isReplaced = found.manifest().writer().equals(manifest.writer())
                    || found.manifest().sequence() < manifest.sequence();
            throw isReplaced
                    ? Claim.rolledBack(store)
                    : Claim.fenced(store, "another process has taken over the archive");
        }
        version = found.version();
    }

    /** Does one step of replacing a compacted log's objects or of deleting garbage. Returns false if none is due. */
    public boolean maintain(LocalState local) throws IOException {
        settle();
        if (rewrite == null && manifest.compacts() && isRewriteDue(local)) {
            rewrite = new Rewrite(manifest, local.compaction().safeBelow());
        }
        if (rewrite != null) {
            advance(rewrite, local);
            return true;
        }
        if (archiveMs(local) - sweptMs >= FULL_SWEEP_MS) {
            sweptMs = archiveMs(local);
            sweep.request(0);
        }
        if (!sweep.isDue()) {
            return false;
        }
        check();
        sweep.step(manifest);
        return true;
    }

    /** A value leaves the archive when its tombstone leaves the log, or when most of the archive is garbage. */
    private boolean isRewriteDue(LocalState local) {
        final Manifest.Compaction archived = manifest.contents().compaction();
        return local.compaction().removedBelow() > archived.safeBelow()
                || (local.compaction().cleanedOffset() > archived.cleanedOffset()
                        && manifest.contents().bytes() > 2 * local.sizeBytes());
    }

    private void advance(Rewrite copy, LocalState local) throws IOException {
        final long from = Math.max(copy.nextOffset, Math.max(local.startOffset(), local.deletedBelow()));
        boolean isAdvanced = false;
        try {
            if (from < copy.endOffset) {
                final Entry entry =
                        Objects.requireNonNull(put(from, copy.endOffset, local)).entry();
                copy.entries = tree.add(copy.entries, entry, this::newName);
                copy.nextOffset = entry.endOffset();
                isAdvanced = true;
            } else if (local.compaction().removedBelow() <= copy.safeBelow) {
                // Otherwise the copy may have a value without the tombstone that deletes it.
                finish(copy, local);
            }
        } finally {
            if (!isAdvanced) {
                abandonRewrite();
            }
        }
    }

    private void finish(Rewrite copy, LocalState local) throws IOException {
        List<Entry> entries = copy.entries;
        for (final Entry entry : copy.later) {
            entries = tree.add(entries, entry, this::newName);
        }
        final Manifest.Contents before = manifest.contents();
        // A pass in progress has not recorded its end, which is at most that of the archive.
        final Manifest.Compaction compaction = new Manifest.Compaction(
                Math.max(before.endOffset(), local.compaction().cleanedOffset()),
                copy.safeBelow,
                local.compaction().removedBelow());
        write(
                new Manifest.Contents(before.startOffset(), before.endOffset(), 0, before.last(), compaction, entries),
                local);
    }

    private void abandonRewrite() {
        if (rewrite != null) {
            rewrite = null;
            sweep.request(0);
        }
    }
}
