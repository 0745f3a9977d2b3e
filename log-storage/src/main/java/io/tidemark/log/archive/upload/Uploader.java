package io.tidemark.log.archive.upload;

import io.tidemark.log.CorruptLogException;
import io.tidemark.log.io.ObjectStore;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Writes the archive of a log after a {@link Claim}, one step at a time. Deterministic, and not thread-safe. After a
 * request to the store has thrown, any step may follow.
 *
 * <p>An object is written before the manifest that names it, and deleted a {@link GracePeriod} after the manifest that
 * omits it. A step that finds the store full frees what the settings allow, and tries again.
 */
public final class Uploader {
    /** Each attempt in a full store gives up twice as many saved manifests as the last, up to 1,024. */
    private static final int DOUBLINGS_MAX = 10;

    @FunctionalInterface
    private interface Step {
        boolean run() throws IOException;
    }

    private final ObjectStore store;
    private final Supplier<BatchInput> log;
    private final EntryTree tree;
    private final ManifestWriter writer;
    private final ObjectSize size = new ObjectSize();
    private final Replacement replacement;
    private final FullStore fullStore;
    private boolean hasUploaded;
    private boolean isFirstSweep = true;

    public Uploader(ObjectStore store, EntryTree tree, Supplier<BatchInput> log, Manifest.Stored claimed) {
        this.store = store;
        this.tree = tree;
        this.log = log;
        writer = new ManifestWriter(store, tree, claimed);
        replacement = new Replacement(store, tree, log, writer, size);
        fullStore = new FullStore(writer, replacement);
    }

    /** Returns the last manifest that the store is known to have had. */
    public Manifest manifest() {
        return writer.manifest();
    }

    /** Returns, once, what the application should be told about the last steps. */
    public @Nullable String takeWarning() {
        return writer.takeWarning();
    }

    /** Limits the size after which the next objects take no further batch. */
    public void limitObjects(long bytes) {
        size.limitTo(bytes);
    }

    /** Uploads one object of flushed records, or makes room for it. Returns false if there are none. */
    public boolean upload(LocalState local) throws IOException {
        try {
            return withRoom(local, true, () -> uploadNext(local));
        } catch (final IOException | CorruptLogException e) {
            cleanUp(local);
            throw e;
        }
    }

    /** Retention and the sweep do not wait for an upload that keeps failing. They make no request unless one is due. */
    private void cleanUp(LocalState local) {
        try {
            if (writer.isSettled() && writer.expire(local, 0) > manifest().startOffset()) {
                writer.refresh(local);
            }
            writer.sweepStep();
        } catch (final IOException | CorruptLogException e) {
            // The next attempt repeats it, and the upload's failure is the one to report.
        }
    }

    private boolean uploadNext(LocalState local) throws IOException {
        writer.settle();
        final Manifest.Contents contents = manifest().contents();
        final long from = Math.max(contents.endOffset(), local.deletedBelow());
        if (from < local.startOffset()) {
            throw FencedException.whileRunning(
                    store, "the records from offset " + from + " were deleted before their upload");
        }
        final Drafts drafts = writer.uploads();
        // A retry leaves out what was appended since, so that it has the same bytes.
        final long limit = Math.min(local.flushedOffset(), drafts.endOffset(from));
        final ObjectStream.Measured object = measure(local, limit, size.limit(local, writer.nowMs()));
        if (object == null) {
            drafts.discard();
            return false;
        }
        deleteUnfinished();
        final Entry entry = size.put(object, drafts, writer.nowMs());
        writer.write(
                new Manifest.Contents(
                        contents.startOffset(),
                        entry.endOffset(),
                        0,
                        Objects.requireNonNullElse(object.last(), contents.last()),
                        contents.compaction(),
                        tree.splice(contents.entries(), from, entry.endOffset(), List.of(entry), drafts),
                        contents.drops()),
                local,
                drafts::publish);
        return true;
    }

    /** Returns the next object to upload, or null. */
    private ObjectStream.@Nullable Measured measure(LocalState local, long limit, long bytesMax) throws IOException {
        final long from = Math.max(manifest().endOffset(), local.deletedBelow());
        final boolean isLogStart = from <= local.firstOffset();
        final ObjectStream.Measured object = from < limit
                ? ObjectStream.measure(log, new ObjectStream.Range(from, limit, bytesMax, isLogStart), writer.nowMs())
                : null;
        return object == null || object.isEmpty() ? null : object;
    }

    /** Comes before the first upload, so that a process that always dies during it leaves one object at most. */
    private void deleteUnfinished() {
        try {
            if (!hasUploaded && manifest().writer().generation() > 1) {
                writer.sweep().deleteUnfinished(manifest());
            }
        } catch (final IOException e) {
            // A store that rejects listings still takes uploads. The sweep finds the objects later.
        }
        hasUploaded = true;
    }

    /** Stores the settings, the positions and what retention drops. Returns false if none has changed. */
    public boolean refresh(LocalState local) throws IOException {
        return withRoom(local, false, () -> writer.refresh(local));
    }

    /** Checks that this is still the writer. */
    public void check() throws IOException {
        writer.settle();
        writer.readBack();
    }

    /**
     * Checks the object that holds an offset before its records leave the disk, and uploads it again if it is gone.
     * Returns the offset after it.
     *
     * @throws DamagedObjectException if the log cannot replace it
     */
    public long ensureStored(long offset, LocalState local, Consumer<Entry> onReplaced) throws IOException {
        final Manifest manifest = manifest();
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

    /** Makes {@link #maintain} replace a lost object or page with new ones from the log, unless it is busy. */
    public void replace(Entry lost, LocalState local) throws IOException {
        writer.settle();
        replacement.replace(lost, local);
    }

    /** Does one step of a rewrite, a sweep or a merge. Returns false if none is due. */
    public boolean maintain(LocalState local) throws IOException {
        return withRoom(local, true, () -> {
            writer.settle();
            return sweepFirst() || replacement.rewrite(local) || writer.sweepStep() || replacement.merge(local);
        });
    }

    /** What the last run has left goes before this one copies anything, unless the store fails to delete it. */
    private boolean sweepFirst() throws IOException {
        if (isFirstSweep) {
            isFirstSweep = false;
            isFirstSweep = writer.sweepStep();
        }
        return isFirstSweep;
    }

    /**
     * Repeats a step as long as it fails for lack of space and some can be freed.
     *
     * @param isRepeated whether the caller takes the step again after it has returned true
     */
    private boolean withRoom(LocalState local, boolean isRepeated, Step step) throws IOException {
        writer.begin(local);
        for (int attempt = 0; ; attempt++) {
            try {
                return step.run();
            } catch (final IOException e) {
                final FullStore.Result result = FullStore.isFull(e) && attempt < FullStore.ATTEMPTS_MAX
                        ? makeRoom(local, 1 << Math.min(attempt, DOUBLINGS_MAX))
                        : FullStore.Result.NOTHING;
                if (result == FullStore.Result.ADVANCED && isRepeated) {
                    return true;
                } else if (result != FullStore.Result.FREED) {
                    throw FullStore.withAdvice(e, manifest());
                }
            }
        }
    }

    private FullStore.Result makeRoom(LocalState local, int cuts) throws IOException {
        if (fullStore.deleteUnnamed(cuts)) {
            return FullStore.Result.FREED;
        }
        final ObjectStream.Measured waiting =
                measure(local, local.flushedOffset(), LocalState.objectBytes(local.retention()));
        final long waitingBytes = waiting == null ? 0 : waiting.entry().bytes();
        final FullStore.Result result = fullStore.drop(local, waitingBytes);
        // A compacted log leaves the rest of the space to its next rewrite.
        return result == FullStore.Result.NOTHING
                        && writer.isSettled()
                        && !manifest().compacts()
                        && size.shrinkToFit(waitingBytes, writer.nowMs())
                ? FullStore.Result.FREED
                : result;
    }
}
