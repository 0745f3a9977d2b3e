package io.tidemark.statemachine;

/**
 * Limits a host's pending commands to those that it applies in a target time. One command at a time is timed, and the
 * commands that were pending with it give the rate. One thread at a time may send; any may remove.
 */
final class Window {
    private static final int INITIAL = 32;

    /** Lets a host gain a share while other hosts keep the latency at the target. */
    private static final int ADDED = 4;

    private static final long TARGET_MIN_NS = 250_000_000;

    private final long targetNs;
    private volatile int size = INITIAL;
    private volatile long timed = -1;
    private long timedSinceNs;
    private int pendingThen;

    Window(Settings settings) {
        final long limitNs =
                Math.min(settings.timeout().toNanos(), settings.leaderTimeout().toNanos());
        this.targetNs = Math.max(TARGET_MIN_NS, limitNs / 5);
    }

    int size() {
        return size;
    }

    void onSent(long sequence, int pending, long nowNs) {
        if (timed < 0) {
            timedSinceNs = nowNs;
            pendingThen = pending;
            timed = sequence;
        }
    }

    void onRemoved(long sequence) {
        if (sequence == timed) {
            final double share = (double) targetNs / Math.max(1, System.nanoTime() - timedSinceNs);
            size = (int) Math.min(Submissions.PENDING_MAX, pendingThen * share + ADDED);
            timed = -1;
        }
    }
}
