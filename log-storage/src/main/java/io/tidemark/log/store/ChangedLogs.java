package io.tidemark.log.store;

import io.tidemark.log.core.OpenLog;
import io.tidemark.log.state.MaintenanceFlag;
import java.util.ArrayList;
import java.util.List;

/**
 * Selects the logs for a maintenance cycle. Checking an idle log takes many cache misses, so a large store checks all
 * logs only once a second, and otherwise those that changed. Maintenance thread only.
 */
final class ChangedLogs {
    private static final int SMALL_STORE_LOGS = 64;
    private static final long INTERVAL_MS = 1_000;

    private final List<OpenLog> selected = new ArrayList<>();
    private final List<MaintenanceFlag> flags = new ArrayList<>();
    private final MaintenanceFlag any = new MaintenanceFlag();
    private final Runnable setAny = any::set;
    private List<OpenLog> known = List.of();
    private boolean isWatched;
    private long changedMs;
    private long allDueMs = Long.MIN_VALUE;

    /** Takes the cached list of {@link OpenLogs}. The result is valid until the next call. */
    @SuppressWarnings("ReferenceEquality")
    List<OpenLog> select(List<OpenLog> logs, long nowMs) {
        if (logs != known) {
            flags.clear();
            logs.forEach(log -> flags.add(log.owners().status().changed()));
            flags.forEach(flag -> flag.reportTo(setAny));
            known = logs;
        }
        selected.clear();
        final boolean checksAll = logs.size() <= SMALL_STORE_LOGS || nowMs >= allDueMs;
        allDueMs = checksAll ? nowMs + INTERVAL_MS : allDueMs;
        if ((!checksAll || isWatched) && any.clear()) {
            changedMs = nowMs;
            for (int i = 0; i < flags.size(); i++) {
                if (flags.get(i).clear()) {
                    selected.add(logs.get(i));
                }
            }
        }
        return checksAll ? logs : selected;
    }

    /** Calls a listener at the first change after each cycle. Call it before the cycles begin, or under their lock. */
    void watch(Runnable onChange) {
        isWatched = true;
        any.reportTo(onChange);
    }

    /** Returns when a cycle last found a change in a watched store. */
    long changedMs() {
        return changedMs;
    }

    boolean isWatched() {
        return isWatched;
    }
}
