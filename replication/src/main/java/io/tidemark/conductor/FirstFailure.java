package io.tidemark.conductor;

import org.jspecify.annotations.Nullable;

/** The failure that has stopped a broker. Recording it needs no memory; its readers build the message. Thread-safe. */
public final class FirstFailure {
    private volatile @Nullable Throwable cause;
    private volatile @Nullable String reason;

    /** Does nothing after the first call. The reason must exist in advance: a literal allocates at its first use. */
    public synchronized void record(String what, @Nullable Throwable thrown) {
        if (reason == null) {
            cause = thrown;
            reason = what;
        }
    }

    public boolean isRecorded() {
        return reason != null;
    }

    public @Nullable Throwable cause() {
        return cause;
    }

    /** Returns the reason, followed by the cause unless the reason quotes it. */
    public String text() {
        String what = String.valueOf(reason);
        Throwable thrown = cause;
        boolean isComplete = thrown == null || (thrown.getMessage() != null && what.contains(thrown.getMessage()));
        return isComplete ? what : what + ": " + thrown;
    }
}
