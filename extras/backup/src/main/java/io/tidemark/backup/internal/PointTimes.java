package io.tidemark.backup.internal;

import org.jspecify.annotations.Nullable;

/** Finds a journal's points by their time. */
final class PointTimes {
    private PointTimes() {}

    /** Returns the last point at or before a time, or null if there is none or it has expired. */
    static @Nullable Point at(JournalReader reader, long timeMs, boolean skipsDamage) {
        return reader.before(reader.offsetForTime(timeMs + 1, skipsDamage), skipsDamage);
    }
}
