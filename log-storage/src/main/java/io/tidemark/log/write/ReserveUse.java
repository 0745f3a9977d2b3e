package io.tidemark.log.write;

import io.tidemark.log.InvalidBatchException;
import io.tidemark.log.LogConfig;
import io.tidemark.log.RecordBatch;
import io.tidemark.log.RecordCursor;
import io.tidemark.log.replica.shared.ReplicaLimits;
import io.tidemark.log.segment.DiskReserve.Use;
import org.agrona.DirectBuffer;
import org.jspecify.annotations.Nullable;

/** Decides whether a batch that found no space may use the disk reserve, because it lets the log free space. */
final class ReserveUse {
    private ReserveUse() {}

    static Use of(DirectBuffer buffer, int index, int length, LogConfig config, @Nullable ReplicaLimits replica) {
        final RecordBatch batch = new RecordBatch().wrap(buffer, index, length);
        if (batch.isControl() || (replica != null && replica.isNeededToDecide(batch))) {
            return Use.MARKER;
        }
        final Use ofAny = ofAnyBatch(replica);
        return ofAny == Use.APPEND && config.cleanupPolicy().compacts() && hasOnlyTombstones(batch)
                ? Use.TOMBSTONES
                : ofAny;
    }

    /** A follower that stopped before the marker of a transaction could never compact that transaction's log. */
    static Use ofAnyBatch(@Nullable ReplicaLimits replica) {
        if (replica != null && replica.storesCommits()) {
            return Use.COMMITS;
        }
        return replica != null && replica.mustKeepFetching() ? Use.TOMBSTONES : Use.APPEND;
    }

    private static boolean hasOnlyTombstones(RecordBatch batch) {
        try {
            final RecordCursor records = batch.streamRecords();
            while (records.next()) {
                if (records.valueLength() >= 0) {
                    return false;
                }
            }
            return true;
        } catch (final InvalidBatchException e) {
            // A follower stores batches whose codec it lacks.
            return false;
        } finally {
            batch.trim();
        }
    }
}
