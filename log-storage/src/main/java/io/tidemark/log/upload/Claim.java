package io.tidemark.log.upload;

import io.tidemark.log.WriterFencedException;
import io.tidemark.log.format.LostBatch;
import io.tidemark.log.io.ObjectStore;
import io.tidemark.log.layout.LogFile;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.agrona.DirectBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Makes a process the writer of an archive. A claim raises the generation, so every write of an earlier writer then
 * fails its condition. Deterministic.
 *
 * @param logId the topic id of the claiming log
 * @param run differs for each open of a log
 */
public record Claim(ObjectStore store, String logId, String run) {
    static final String LOCAL_FILE = "the file " + LogFile.REMOTE.text() + " beside the log's segments";

    private static final int ATTEMPTS_MAX = 20;

    @FunctionalInterface
    private interface Change {
        Manifest apply(@Nullable Manifest found) throws IOException;
    }

    /**
     * Claims the archive of a log that has written it.
     *
     * @param known the last manifest that the log has stored, if it has one
     * @param inheritedEnd the log end when the log was opened
     */
    public Manifest.Stored resume(
            @Nullable Manifest known, long inheritedEnd, LocalState local, Supplier<BatchInput> log)
            throws IOException {
        return write(found -> {
            if (found == null) {
                throw missing(store);
            }
            final String problem = contradiction(found, known, inheritedEnd, local, log);
            if (problem != null) {
                throw fenced(store, problem);
            }
            final Manifest.Clock then = found.clock();
            // A log that was moved to another store has another clock.
            final long passedMs = Math.min(local.storeMs() - then.storeMs(), local.wallMs() - then.wallMs());
            return claimed(found, Math.max(0, passedMs), local.storeMs(), local.wallMs());
        });
    }

    /** Creates an empty archive at the log's start. */
    public Manifest.Stored create(LocalState local) throws IOException {
        if (!store.list(Entry.PREFIX, "", 1).isEmpty()) {
            throw missing(store);
        }
        final long start = local.startOffset();
        return write(found -> {
            if (found != null) {
                throw fenced(store, "another log has created the archive");
            }
            return new Manifest(
                    1,
                    new Manifest.Writer(1, logId, run),
                    new Manifest.Clock(0, local.storeMs(), local.wallMs()),
                    new Manifest.Contents(start, start, 0, Manifest.LastBatch.NONE, local.compaction(), List.of()),
                    local.settings(),
                    Map.of());
        });
    }

    /** Claims the archive of another log, for a restore. The time without a writer does not age the records. */
    public Manifest.Stored takeOver(long storeMs, long wallMs) throws IOException {
        return write(found -> {
            if (found == null) {
                throw missing(store);
            }
            return claimed(found, 0, storeMs, wallMs);
        });
    }

    private Manifest claimed(Manifest found, long passedMs, long storeMs, long wallMs) {
        return new Manifest(
                found.sequence() + 1,
                new Manifest.Writer(found.writer().generation() + 1, logId, run),
                new Manifest.Clock(found.clock().archiveMs() + passedMs, storeMs, wallMs),
                found.contents(),
                found.settings(),
                found.positions());
    }

    /** A write that reports failure may have succeeded, so only the next read decides. */
    private Manifest.Stored write(Change change) throws IOException {
        for (int attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
            final Manifest.Stored found = Manifest.read(store);
            if (found != null && found.manifest().writer().run().equals(run)) {
                return found;
            }
            final Manifest next = change.apply(found == null ? null : found.manifest());
            final String version = next.replace(store, found == null ? null : found.version());
            if (version != null) {
                return new Manifest.Stored(next, version);
            }
        }
        throw new IOException("the manifest keeps changing; stop the process that writes it");
    }

    /** Whether this log has written a manifest. A log whose topic id was corrupt has a new one. */
    public boolean isOwn(Manifest found, @Nullable Manifest known) {
        final String writer = found.writer().logId();
        return writer.equals(logId)
                || (known != null && writer.equals(known.writer().logId()));
    }

    private @Nullable String contradiction(
            Manifest found, @Nullable Manifest known, long inheritedEnd, LocalState local, Supplier<BatchInput> log) {
        if (!isOwn(found, known)) {
            return "another log has taken over the archive, probably by a restore";
        }
        if (known != null && found.sequence() < known.sequence()) {
            throw rolledBack(store);
        }
        if (found.endOffset() > inheritedEnd) {
            return "the archive has records up to offset " + found.endOffset() + " but the log only up to "
                    + inheritedEnd + ", so the directory is an older copy";
        }
        if (local.startOffset() > Math.max(found.endOffset(), local.deletedBelow())) {
            return "the log starts at offset " + local.startOffset() + ", after the end of the archive at "
                    + found.endOffset();
        }
        // A compaction that crashed may have changed the batch without recording that.
        final boolean isVouchedFor = known != null
                && known.compacts()
                && known.contents().last().equals(found.contents().last());
        return isVouchedFor || hasBatch(found.contents().last(), local, log)
                ? null
                : "the log and the archive have different records";
    }

    /** A batch that was deleted, compacted or lost cannot be compared. */
    private static boolean hasBatch(Manifest.LastBatch last, LocalState local, Supplier<BatchInput> log) {
        if (last.baseOffset() < Math.max(local.startOffset(), local.compaction().cleanedOffset())) {
            return true;
        }
        try (BatchInput input = log.get()) {
            final DirectBuffer batches = input.read(last.baseOffset());
            return batches != null && (LostBatch.is(batches, 0) || last.equals(Manifest.LastBatch.at(batches, 0)));
        }
    }

    static WriterFencedException fenced(ObjectStore store, String problem) {
        return stopped(
                store,
                problem,
                "stop appending here and use the log that has the archive, or get it with"
                        + " Log.restore or 'tidemark remote"
                        + " restore'; to keep this log instead, open it with a new location");
    }

    static WriterFencedException rolledBack(ObjectStore store) {
        return stopped(
                store,
                "the archive was replaced by an older copy",
                "put the current archive back; to continue with the older one, close the log and delete " + LOCAL_FILE);
    }

    private static WriterFencedException stopped(ObjectStore store, String problem, String advice) {
        return new WriterFencedException("the log may not write to its archive: " + problem + ": location="
                + store.location() + "; nothing is uploaded, and retention deletes nothing: " + advice);
    }

    /** Not final: the disk of the store may be unmounted, or the manifest may be put back. */
    public static IOException missing(ObjectStore store) {
        return new FileNotFoundException("the archive has no manifest: location=" + store.location()
                + "; check that the store is mounted; if only the key " + Manifest.KEY + " is lost, replace it with "
                + LOCAL_FILE + "; if the whole archive is lost, open the log with a new location");
    }
}
