package io.tidemark.log.state;

import org.jspecify.annotations.Nullable;

/**
 * Tells maintenance that a log has changed. Thread-safe. An append pays for one load and no fence, so one that races
 * with {@link #clear} can go unnoticed until maintenance next checks all logs.
 */
public final class MaintenanceFlag {
    private volatile boolean isSet = true;

    private volatile @Nullable MaintenanceFlag parent;

    public MaintenanceFlag() {}

    /** Sets another flag now, and whenever this one becomes set. */
    public void reportTo(MaintenanceFlag other) {
        parent = other;
        other.set();
    }

    /** Call after the change. */
    public void set() {
        if (!isSet) {
            isSet = true;
            final MaintenanceFlag other = parent;
            if (other != null) {
                other.set();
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
}
