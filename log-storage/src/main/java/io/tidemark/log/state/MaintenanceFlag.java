package io.tidemark.log.state;

import org.jspecify.annotations.Nullable;

/**
 * Tells maintenance that a log has changed. Thread-safe. An append pays for one load and no fence, so one that races
 * with {@link #clear} can go unnoticed until maintenance next checks all logs.
 */
public final class MaintenanceFlag {
    private volatile boolean isSet = true;

    private volatile @Nullable Runnable listener;

    public MaintenanceFlag() {}

    /** Calls a listener now, and whenever this flag becomes set. It runs within appends, so it must be quick. */
    public void reportTo(Runnable onSet) {
        listener = onSet;
        onSet.run();
    }

    /** Call after the change. */
    public void set() {
        if (!isSet) {
            isSet = true;
            final Runnable onSet = listener;
            if (onSet != null) {
                report(onSet);
            }
        }
    }

    /** Returns whether the flag was set. Call before reading the log's state. */
    public boolean clear() {
        if (!isSet) {
            return false;
        }
        isSet = false;
        return true;
    }

    /** The change is made, so its caller must not see an error. Maintenance finds it when it next checks all logs. */
    private static void report(Runnable onSet) {
        try {
            onSet.run();
        } catch (final StackOverflowError e) {
            return;
        }
    }
}
