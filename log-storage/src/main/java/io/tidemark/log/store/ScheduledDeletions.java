package io.tidemark.log.store;

import io.tidemark.log.core.OpenLog;
import io.tidemark.log.io.NoDescriptorException;
import io.tidemark.log.io.NoSpaceException;
import io.tidemark.log.state.LogStartChange;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Applies {@code Log.scheduleDeleteBefore}, with one checkpoint write for all logs. Maintenance thread only. */
final class ScheduledDeletions {
    private static final long INTERVAL_MS = 100;

    private final OffsetCheckpoints offsets;
    private final Map<OpenLog, LogStartChange> due = new LinkedHashMap<>();
    private long nextMs = Long.MIN_VALUE;

    ScheduledDeletions(OffsetCheckpoints offsets) {
        this.offsets = offsets;
    }

    int run(List<OpenLog> open, long nowMs) throws IOException {
        if (nowMs < nextMs) {
            return 0;
        }
        nextMs = nowMs + INTERVAL_MS;
        try {
            for (int i = 0; i < open.size(); i++) {
                prepare(open.get(i));
            }
            if (!due.isEmpty()) {
                offsets.raiseLogStarts(List.copyOf(due.values()));
                due.forEach(ScheduledDeletions::delete);
            }
            return due.size();
        } catch (final NoSpaceException | NoDescriptorException e) {
            // The requests stay scheduled.
            return 0;
        } finally {
            due.clear();
        }
    }

    private void prepare(OpenLog log) {
        try {
            final LogStartChange change = log.retention().prepareScheduled();
            if (change != null) {
                due.put(log, change);
            }
        } catch (final IOException | RuntimeException e) {
            onFailure(log, e);
        }
    }

    private static void delete(OpenLog log, LogStartChange change) {
        try {
            log.retention().delete(change.startOffset(), change.truncations());
        } catch (final IOException | RuntimeException e) {
            onFailure(log, e);
        }
    }

    private static void onFailure(OpenLog log, Exception cause) {
        if (!NoDescriptorException.explains(cause)) {
            log.fail(cause);
        }
    }
}
