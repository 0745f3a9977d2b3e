package io.tidemark.backup.internal;

import io.tidemark.backup.BackupDescription;
import io.tidemark.backup.BackupException;
import io.tidemark.log.CorruptLogException;
import io.tidemark.log.OffsetOutOfRangeException;
import io.tidemark.log.RecordCursor;
import io.tidemark.log.RemoteLog;
import io.tidemark.log.RemoteSummary;
import io.tidemark.log.StorageException;
import io.tidemark.log.archive.upload.DamagedObjectException;
import java.io.IOException;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Reads what the writers have uploaded of one cluster's journal by the time of the open. Fences no writer. */
final class JournalReader implements AutoCloseable {
    /** Receives the records of the journal. */
    interface Handler {
        /** The record is valid during the call. */
        void onRecord(RecordKey key, RecordCursor record, int batchBytes);

        /** The read continues after the damage, unless this method throws. */
        void onDamage(DamagedObjectException damage);
    }

    private final String clusterId;
    private final String location;
    private final RemoteLog archive;
    private final RemoteSummary summary;

    JournalReader(BackupStore store, String clusterId) {
        this.clusterId = clusterId;
        this.location = store.journalOf(clusterId);
        this.archive = RemoteLog.open(location);
        try {
            summary = translated(archive::describe);
        } catch (RuntimeException | Error e) {
            archive.close();
            throw e;
        }
    }

    RemoteSummary summary() {
        return summary;
    }

    /** Returns the problem that an error of the archive states, without the advice and the offsets of its log. */
    static String problemOf(Throwable failure) {
        return String.valueOf(failure.getMessage())
                .split(";|, fromOffset=", 2)[0]
                .replace("the archive", "the backup");
    }

    private <T> T translated(Supplier<T> read) {
        try {
            return read.get();
        } catch (OffsetOutOfRangeException e) {
            throw expired(e);
        } catch (DamagedObjectException e) {
            throw new BackupException(
                    "a restore point cannot be read, because " + problemOf(e) + "; put the object back, or restore an"
                            + " earlier point with --accept-loss. A running writer replaces the last point",
                    e);
        } catch (CorruptLogException e) {
            throw new BackupException(
                    "the backup is corrupt: " + problemOf(e) + "; put the object back, or delete everything below "
                            + location + ", so that the writer starts a new backup",
                    e);
        } catch (StorageException e) {
            throw new BackupException(
                    "the backup cannot be read: " + problemOf(e) + "; check that the store is reachable", e);
        }
    }

    private BackupException expired(@Nullable Throwable cause) {
        return new BackupException(
                "the restore point has expired: location=" + location + "; choose a later one, and first delete any"
                        + " topic whose restore is unfinished",
                cause);
    }

    /** Passes on a range of records. {@code toOffset} is exclusive. */
    void forEach(long fromOffset, long toOffset, Handler handler) {
        long next = fromOffset;
        while (next < toOffset) {
            final long from = next;
            next = translated(() -> forEachUntilDamage(from, toOffset, handler));
        }
    }

    private long forEachUntilDamage(long fromOffset, long toOffset, Handler handler) {
        try {
            archive.forEachBatch(fromOffset, toOffset, batch -> {
                final RecordCursor record = batch.records();
                if (record.next()) {
                    handler.onRecord(RecordKey.decode(record.key(), location), record, batch.sizeInBytes());
                }
            });
            return toOffset;
        } catch (DamagedObjectException e) {
            handler.onDamage(e);
            return Math.max(fromOffset + 1, e.nextOffset());
        }
    }

    /** Returns the last point, or null. With {@code skipsDamage}, that is the last one that can be read. */
    @Nullable
    Point last(boolean skipsDamage) {
        return before(summary.endOffset(), skipsDamage);
    }

    /** Returns the offset of the first point with this or a later time, or the end. Only points have a timestamp. */
    long offsetForTime(long timeMs, boolean skipsDamage) {
        final long offset = translated(() -> {
            try {
                return archive.offsetForTimestamp(Math.max(0, timeMs));
            } catch (DamagedObjectException e) {
                if (!skipsDamage) {
                    throw e;
                }
                return e.fromOffset();
            }
        });
        return offset < 0 ? summary.endOffset() : Math.min(offset, summary.endOffset());
    }

    /** Returns the point with an offset. */
    Point at(long offset) {
        final Point point = before(offset + 1, false);
        if (point == null || point.offset() != offset) {
            throw expired(null);
        }
        return point;
    }

    /** Returns the last point below an offset. Each key names the point before it, so this takes at most two reads. */
    @Nullable
    Point before(long endOffset, boolean skipsDamage) {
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

    BackupDescription describe(Point last) {
        return last.describe(
                clusterId, location, summary.sizeBytes(), Journal.firstPointMs(summary.positions(), last.timeMs()));
    }

    @Override
    public void close() {
        archive.close();
    }
}
