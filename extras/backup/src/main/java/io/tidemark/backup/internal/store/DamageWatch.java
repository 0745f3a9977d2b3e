package io.tidemark.backup.internal.store;

import io.tidemark.log.archive.upload.Audit;
import io.tidemark.log.archive.upload.Availability;
import io.tidemark.log.archive.upload.Manifest;
import io.tidemark.log.archive.upload.OffsetRanges;
import io.tidemark.log.archive.upload.RestoreCheck;
import io.tidemark.log.io.ObjectStore;
import java.io.IOException;
import java.util.concurrent.TimeUnit;

/**
 * Tells a writer which of its journal's objects are lost. The log's audit finds changed bytes, but lists the objects
 * only hourly at best. This lists them every few rounds, so that a bucket's lifecycle rule is noticed within minutes.
 * Owned by the writer's thread.
 */
final class DamageWatch {
    private static final int ROUNDS_MIN = 5;
    private static final long PAUSE_NS_MAX = TimeUnit.HOURS.toNanos(1);

    private final ObjectStore store;

    /** Whether the takeover has found damage, and has not said where. */
    private boolean isUnlocated;

    private long damagedBelow;
    private int roundsLeft;
    private long listedNs;

    DamageWatch(ObjectStore store, boolean isDamaged) {
        this.store = store;
        this.isUnlocated = isDamaged;
    }

    /** Is called once a round. Returns the offset below which objects are known to be lost, or 0. */
    long damagedBelow(boolean hasAuditFinding) throws IOException {
        if (isUnlocated) {
            final Manifest manifest = Audit.currentManifest(store);
            note(RestoreCheck.run(store, manifest, bytes -> {}).lost());
            isUnlocated = false;
        }
        if (hasAuditFinding) {
            note(Audit.readLost(store));
        }
        if (--roundsLeft <= 0 || System.nanoTime() - listedNs >= PAUSE_NS_MAX) {
            final Availability found = Availability.check(store, damagedBelow, Long.MAX_VALUE, 1);
            found.damage().forEach(damage -> damagedBelow = Math.max(damagedBelow, damage.nextOffset()));
            // A large backup is listed less often, so that this costs about one request a round.
            roundsLeft = Math.max(ROUNDS_MIN, found.requests());
            listedNs = System.nanoTime();
        }
        return damagedBelow;
    }

    private void note(OffsetRanges lost) {
        damagedBelow = lost.isEmpty() ? damagedBelow : Math.max(damagedBelow, lost.end());
    }
}
