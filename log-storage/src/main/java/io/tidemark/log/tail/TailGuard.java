package io.tidemark.log.tail;

import org.jspecify.annotations.Nullable;

/**
 * Lets any thread close a tail without freeing memory that the reading thread still uses. A thread uses the tail from
 * {@link #enter} to {@link #leave}, which spans calls while it holds a record. Thread-safe.
 */
public final class TailGuard {
    private final Runnable release;
    private @Nullable Thread user;
    private boolean isClosed;

    /**
     * Creates an instance.
     *
     * @param release frees the tail's memory; may be called more than once
     */
    public TailGuard(Runnable release) {
        this.release = release;
    }

    /** Needs no lock, because only the caller can have stored its own thread. */
    public boolean isEntered() {
        return user == Thread.currentThread();
    }

    /** Makes the caller the tail's user, or returns false if the tail is closed. */
    public synchronized boolean enter() {
        if (isClosed) {
            leave();
            return false;
        }
        user = Thread.currentThread();
        return true;
    }

    public synchronized void leave() {
        user = null;
        if (isClosed) {
            release.run();
        }
    }

    /** Returns false if the release is left to the next call of the thread that uses the tail. */
    public synchronized boolean close() {
        isClosed = true;
        if (user != null && !isEntered() && user.isAlive()) {
            return false;
        }
        leave();
        return true;
    }
}
