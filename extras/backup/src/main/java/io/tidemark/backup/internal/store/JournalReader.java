package io.tidemark.backup.internal.store;

import io.tidemark.backup.BackupDescription;
import io.tidemark.backup.BackupException;
import io.tidemark.log.CorruptLogException;
import io.tidemark.log.OffsetOutOfRangeException;
import io.tidemark.log.RecordCursor;
import io.tidemark.log.RemoteLog;
import io.tidemark.log.RemoteSummary;
import io.tidemark.log.StorageException;
import io.tidemark.log.archive.upload.Availability;
import io.tidemark.log.archive.upload.DamagedObjectException;
import io.tidemark.log.archive.upload.Entry;
import io.tidemark.log.archive.upload.MissingManifest;
import io.tidemark.log.archive.upload.RebuiltManifest;
import io.tidemark.log.io.ObjectStoreException;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Reads what the writers have uploaded of one cluster's journal by the time of the open. Fences no writer. */
public final class JournalReader implements AutoCloseable {
    /** Receives the records of the journal. */
    public interface Handler {
        /** The record is valid during the call. */
        void onRecord(RecordKey key, RecordCursor record, int batchBytes);

        /** The read continues after the damage, unless this method throws. */
        void onDamage(DamagedObjectException damage);
    }

    private static final int PROBLEMS_MAX = 20;
    private static final int EXAMINED_MAX = 1_000;

    private final String clusterId;
    private final String location;
    private final JournalStore objects;
    private final RemoteLog archive;
    private final RemoteSummary summary;
    private @Nullable String manifestProblem;

    /** The damaged objects whose parts were looked for. */
    private final Set<Entry> examined = new HashSet<>();

    public JournalReader(BackupStore store, String clusterId) {
        this.clusterId = clusterId;
        this.location = store.journalOf(clusterId);
        this.objects = JournalStore.open(location);
        this.archive = RemoteLog.open(objects);
        try {
            summary = translated(this::describeArchive);
        } catch (RuntimeException | Error e) {
            close();
            throw e;
        }
    }

    private RemoteSummary describeArchive() throws IOException {
        try {
            return archive.describe();
        } catch (StorageException e) {
            if (!(e instanceof MissingManifest.Failure)) {
                throw e;
            }
        }
        manifestProblem = Journal.substituteUnreadableManifest(objects);
        return archive.describe();
    }

    public RemoteSummary summary() {
        return summary;
    }

    /**
     * Returns null, unless the manifest is missing or corrupt. This reader then has the points that it has found among
     * the objects, and cannot know whether there were later ones. A caller must tell the user so.
     */
    public @Nullable String manifestProblem() {
        return manifestProblem;
    }

    /**
     * Returns a problem for each of the last 20 objects of a range that are missing, truncated, or in a storage class
     * that cannot be read. It lists the objects, and downloads no record. {@code toOffset} is exclusive.
     */
    public List<String> unavailable(long fromOffset, long toOffset) {
        return translated(() -> {
            List<DamagedObjectException> found;
            do {
                found = Availability.check(objects.retrying(), fromOffset, toOffset, PROBLEMS_MAX)
                        .damage();
            } while (usesPartsOfAny(found));
            return found.stream()
                    .map(damage -> StoreErrors.problemOf(withRefusal(damage)))
                    .toList();
        });
    }

    private boolean usesPartsOfAny(List<DamagedObjectException> found) throws IOException {
        boolean usesParts = false;
        for (DamagedObjectException damage : found) {
            usesParts |= usesPartsOf(damage);
        }
        return usesParts;
    }

    /** Returns whether later reads take the parts of a merged object that a copy of the location lacks. */
    private boolean usesPartsOf(DamagedObjectException damage) throws IOException {
        if (examined.size() == EXAMINED_MAX || !examined.add(damage.entry())) {
            return false;
        }
        final RebuiltManifest rebuilt = RebuiltManifest.withPartsOf(objects.retrying(), damage.entry());
        if (rebuilt != null) {
            objects.substitute(rebuilt.version(), rebuilt.manifest());
        }
        return rebuilt != null;
    }

    /** Adds the store's error if the object only appears to be missing. */
    private DamagedObjectException withRefusal(DamagedObjectException damage) {
        final ObjectStoreException refusal = objects.refusalOf(damage.entry().key());
        if (refusal != null && damage.getCause() == null) {
            damage.initCause(refusal);
        }
        return damage;
    }

    private interface Read<T> {
        T run() throws IOException;
    }

    private <T> T translated(Read<T> read) {
        try {
            return read.run();
        } catch (OffsetOutOfRangeException e) {
            throw expired(e);
        } catch (DamagedObjectException e) {
            throw new BackupException(
                    "a restore point cannot be read, because " + StoreErrors.problemOf(withRefusal(e))
                            + "; put the object back, or restore an earlier point with --accept-loss. A running writer"
                            + " replaces the last point",
                    e);
        } catch (StorageException | IOException e) {
            throw StoreErrors.failed("read", location, e);
        }
    }

    private BackupException expired(@Nullable Throwable cause) {
        return new BackupException(
                "the restore point has expired: location=" + location + "; choose a later one, and first delete any"
                        + " topic whose restore is unfinished",
                cause);
    }

    /** Passes on a range of records. {@code toOffset} is exclusive. */
    public void forEach(long fromOffset, long toOffset, Handler handler) {
        long next = fromOffset;
        while (next < toOffset) {
            final long from = next;
            next = translated(() -> forEachUntilDamage(from, toOffset, handler));
        }
    }

    private long forEachUntilDamage(long fromOffset, long toOffset, Handler handler) throws IOException {
        final long[] next = {fromOffset};
        try {
            archive.forEachBatch(fromOffset, toOffset, batch -> {
                final RecordCursor record = batch.records();
                if (record.next()) {
                    handler.onRecord(RecordKey.decode(record.key(), location), record, batch.sizeInBytes());
                }
                next[0] = batch.lastOffset() + 1;
            });
            return toOffset;
        } catch (DamagedObjectException e) {
            if (usesPartsOf(e)) {
                return next[0];
            }
            handler.onDamage(withRefusal(e));
            return Math.max(fromOffset + 1, e.nextOffset());
        }
    }

    /** Returns the last point, or null. With {@code skipsDamage}, that is the last one that can be read. */
    public @Nullable Point last(boolean skipsDamage) {
        return before(summary.endOffset(), skipsDamage);
    }

    /** Returns the offset of the first point with this or a later time, or the end. Only points have a timestamp. */
    long offsetForTime(long timeMs, boolean skipsDamage) {
        final long offset = translated(() -> {
            while (true) {
                try {
                    return archive.offsetForTimestamp(Math.max(0, timeMs));
                } catch (DamagedObjectException e) {
                    if (usesPartsOf(e)) {
                        continue;
                    } else if (!skipsDamage) {
                        throw e;
                    }
                    return e.fromOffset();
                }
            }
        });
        return offset < 0 ? summary.endOffset() : Math.min(offset, summary.endOffset());
    }

    /** Returns the point with an offset. */
    public Point at(long offset) {
        final Point point = search(offset + 1, false);
        if (point == null || point.offset() != offset) {
            throw expired(null);
        }
        return point;
    }

    /** Returns the last point below an offset. Without a manifest, the very last one needs {@code skipsDamage}. */
    @Nullable
    Point before(long endOffset, boolean skipsDamage) {
        if (manifestProblem != null && !skipsDamage && endOffset >= summary.endOffset()) {
            throw new BackupException(
                    "the latest restore points may be lost, because " + manifestProblem
                            + "; restore the last point that remains with --accept-loss, or put the object back. The"
                            + " next run of that cluster's backup writes it again",
                    new CorruptLogException(manifestProblem));
        }
        return search(endOffset, skipsDamage);
    }

    /** Each key names the point before it, so this takes at most two reads. */
    private @Nullable Point search(long endOffset, boolean skipsDamage) {
        final PointSearch search = new PointSearch(endOffset, skipsDamage);
        while (search.found == null && search.end > summary.startOffset()) {
            search.end--;
            forEach(search.end, search.end + 1, search);
        }
        return search.found == null || search.found.firstNeeded() < summary.startOffset() ? null : search.found;
    }

    private final class PointSearch implements Handler {
        private final boolean skipsDamage;
        private long end;
        private @Nullable Point found;

        PointSearch(long end, boolean skipsDamage) {
            this.end = end;
            this.skipsDamage = skipsDamage;
        }

        @Override
        public void onRecord(RecordKey key, RecordCursor record, int batchBytes) {
            end = key.lastPoint() + 1;
            if (key.chunk() != null) {
                return;
            }
            try {
                found = Point.decode(Objects.requireNonNull(record.value()), record.offset(), record.timestamp());
            } catch (IOException e) {
                throw new BackupException(
                        "a restore point is malformed: location=" + location + ", offset=" + record.offset()
                                + ", cause=" + e + "; choose another time",
                        e);
            }
        }

        @Override
        public void onDamage(DamagedObjectException damage) {
            if (!skipsDamage) {
                throw damage;
            }
            end = Math.min(end, damage.fromOffset());
        }
    }

    public BackupDescription describe(Point last) {
        return PointDescription.of(
                last,
                clusterId,
                location,
                summary.sizeBytes(),
                Journal.firstPointMs(summary.positions(), last.timeMs()));
    }

    @Override
    public void close() {
        try (objects) {
            archive.close();
        }
    }
}
