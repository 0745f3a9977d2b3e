package io.tidemark.backup.internal.write;

import io.tidemark.backup.BackupException;
import io.tidemark.backup.internal.store.BackupStore;
import io.tidemark.backup.internal.store.Origin;
import io.tidemark.backup.internal.store.Origins;
import io.tidemark.backup.internal.store.Point;
import io.tidemark.log.io.ObjectStore;
import io.tidemark.text.LogText;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the objects beside a writer's journal, through which readers find it: the cluster's entry in the list, and its
 * {@link Origin}. Owned by the writer's thread.
 */
final class Registration {
    private static final Logger LOG = LoggerFactory.getLogger(Registration.class);

    /**
     * Each writer writes both objects at its start, and then this often. A rule that deletes objects after 30 days
     * would otherwise remove them between two nightly runs, when no writer can put them back.
     */
    private static final long REFRESH_MS = TimeUnit.DAYS.toMillis(1);

    private final BackupStore store;
    private final Origins origins;
    private final String clusterId;
    private final LongSupplier wallClock;
    private @Nullable Origin origin;
    /** When this writer first read the origin. A cut from then on has all that the restore has written. */
    private long originReadMs;

    private long refreshedMs;
    private boolean hasWarned;

    Registration(BackupStore store, String clusterId, LongSupplier wallClock) {
        this.store = store;
        this.origins = new Origins(store);
        this.clusterId = clusterId;
        this.wallClock = wallClock;
    }

    /** Reads the origin, and puts back what has gone. Only a missing entry fails the round. */
    void beforeCut() {
        store.register(clusterId);
        final long nowMs = wallClock.getAsLong();
        final boolean isDue = Math.abs(nowMs - refreshedMs) >= REFRESH_MS;
        try {
            followOrigin(isDue);
        } catch (IOException e) {
            warn(e);
        }
        if (isDue) {
            refreshedMs = nowMs;
            try {
                store.refresh(clusterId);
            } catch (BackupException e) {
                LOG.debug("the list of clusters cannot be refreshed: location={}", store.location(), e);
            }
        }
    }

    private void followOrigin(boolean rewrites) throws IOException {
        final ObjectStore.Versioned stored = origins.intact(clusterId);
        if (stored == null) {
            if (origin != null) {
                origins.put(clusterId, origin);
            }
            return;
        }
        final Origin found = Origin.decode(stored.bytes());
        if (!found.equals(origin)) {
            origin = found;
            originReadMs = wallClock.getAsLong();
        }
        if (rewrites) {
            origins.replace(clusterId, stored.version(), found);
        }
    }

    /** Adds an uploaded point to the origin, if it is the first that has all of the restore. */
    void afterPoint(Point point) {
        final Origin read = origin;
        if (read == null || read.since() != null || point.completeMs() < originReadMs) {
            return;
        }
        try {
            final ObjectStore.Versioned stored = origins.intact(clusterId);
            if (stored != null
                    && Origin.decode(stored.bytes()).equals(read)
                    && origins.replace(clusterId, stored.version(), read.since(point))) {
                origin = read.since(point);
            }
        } catch (IOException e) {
            warn(e);
        }
    }

    private void warn(IOException cause) {
        if (!hasWarned && !Thread.currentThread().isInterrupted()) {
            hasWarned = true;
            LOG.warn(
                    "the cluster's origin cannot be read or written, so a restore may need --cluster: location={},"
                            + " cluster={}, cause={}",
                    store.location(),
                    clusterId,
                    LogText.escapeWhole(cause.toString()));
        }
    }
}
