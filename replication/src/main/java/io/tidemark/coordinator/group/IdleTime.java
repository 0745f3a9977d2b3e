package io.tidemark.coordinator.group;

/**
 * How long a group has had no member and no commit. Each coordinator measures its own part on a monotonic clock and
 * stores the sum periodically, so the result can be too low but never too high.
 */
final class IdleTime {
    /** A group that has been idle for this long is removed when others need its memory. Kafka expires it then. */
    static final long ABANDONED_MS = 7 * 24 * 3_600_000L;

    private static final long STORE_INTERVAL_MS = 3_600_000;

    private long sinceMs;
    private long earlierMs;
    private long storedMs;

    /** Sets the time that earlier coordinators measured. */
    void restore(long idleMs) {
        earlierMs = idleMs;
        storedMs = idleMs;
    }

    void onLoaded(long nowMs) {
        sinceMs = nowMs;
    }

    void onActive(long nowMs) {
        sinceMs = nowMs;
        restore(0);
    }

    void onStored(long idleMs) {
        storedMs = idleMs;
    }

    long underThisCoordinatorMs(long nowMs) {
        return nowMs - sinceMs;
    }

    long totalMs(long nowMs) {
        return earlierMs + nowMs - sinceMs;
    }

    boolean isStoreDue(long nowMs) {
        return storedMs < ABANDONED_MS && totalMs(nowMs) - storedMs >= STORE_INTERVAL_MS;
    }
}
