package io.tidemark.backup.internal.write;

import io.tidemark.backup.internal.store.Journal;
import io.tidemark.backup.internal.store.WriterClock;
import io.tidemark.log.RemoteSummary;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * Judges whether another instance still writes. Once this instance has seen that one at work, it measures the silence
 * itself. By the manifest's time, two hosts whose clocks differ by more than the lease would take the journal from each
 * other once an interval. Owned by the writer's thread.
 */
final class LeaseWatch {
    private final WriterClock clock;
    private @Nullable Instant updated;
    private long seenUptimeMs;
    private boolean hasSeenWriter;

    LeaseWatch(WriterClock clock) {
        this.clock = clock;
    }

    void onFenced() {
        hasSeenWriter = true;
    }

    boolean isLeased(RemoteSummary summary) {
        if (!summary.updated().equals(updated)) {
            hasSeenWriter |= updated != null;
            updated = summary.updated();
            seenUptimeMs = clock.uptimeMs();
        }
        final long silentMs = clock.uptimeMs() - seenUptimeMs;
        return Journal.isLeased(summary, hasSeenWriter ? summary.updated().toEpochMilli() + silentMs : clock.nowMs());
    }
}
