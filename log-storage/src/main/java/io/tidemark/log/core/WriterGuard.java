package io.tidemark.log.core;

import io.tidemark.log.TopicPartition;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * Says which thread may append to a log. Usually that is one thread, the first that appends, and asking costs a
 * comparison and a fence. Work on the active segment that others have found to be due is done by that thread too, or,
 * while nobody owns the log, by whoever takes the lock. A log that is shared has no owner: each append takes the lock,
 * which costs some tens of nanoseconds.
 *
 * <p>Whoever closes a log takes its memory away, so that a close waits until nobody is inside. An owner says that he is
 * inside and then looks whether the log is being closed; who closes it says so and then looks whether the owner is
 * inside. A full fence stands between the two steps on either side, so one of them sees the other. Without it the
 * process would end with the append that comes last (RealDiskTest).
 */
public final class WriterGuard {
    private static final VarHandle INSIDE;

    static {
        try {
            INSIDE = MethodHandles.lookup().findVarHandle(WriterGuard.class, "inside", int.class);
        } catch (final ReflectiveOperationException e) {
            throw new ExceptionInInitializerError(e);
        }
    }

    private final TopicPartition partition;
    private final boolean isShared;
    /** Held while the owner changes, and by whoever works on a log without owner. */
    private final ReentrantLock lock = new ReentrantLock();

    private volatile @Nullable Thread owner;
    /** How many calls of the owner are under way: one, or more where one does the due work of others. Owner writes. */
    private volatile int inside;

    private volatile boolean isClosing;

    /**
     * Nobody's log.
     *
     * @param partition names the log
     * @param isShared whether any thread may append
     */
    public WriterGuard(TopicPartition partition, boolean isShared) {
        this.partition = partition;
        this.isShared = isShared;
    }

    /**
     * To be called before the log's end is changed; {@link #exit()} comes after it.
     *
     * @throws IllegalStateException when another thread owns the log
     */
    public void enter() {
        if (isShared) {
            lock.lock();
            return;
        }
        if (owner != Thread.currentThread()) {
            claim();
        }
        final int before = (int) INSIDE.get(this);
        // The volatile store is the fence in front of the load behind it; see the class comment.
        inside = before + 1;
        if (isClosing && before == 0) {
            awaitClosed();
        }
    }

    /** Steps aside until the log is closed, so that what the owner does next finds it so. */
    private void awaitClosed() {
        INSIDE.setRelease(this, 0);
        lock.lock();
        try {
            inside = 1;
        } finally {
            lock.unlock();
        }
    }

    private void claim() {
        lock.lock();
        try {
            final Thread other = owner;
            if (other != null) {
                throw new IllegalStateException("log is owned by another thread: log=" + partition + ", owner="
                        + other.getName() + ", caller=" + Thread.currentThread().getName()
                        + "; append by one thread, or let the owner give the log up first");
            }
            owner = Thread.currentThread();
        } finally {
            lock.unlock();
        }
    }

    /**
     * To be called before the log is closed; {@link #exitClosed()} comes after it. Waits for an append that is under
     * way, and lets none begin before the log is closed.
     */
    public void enterToClose() {
        lock.lock();
        isClosing = true;
        if (owner != Thread.currentThread()) {
            while (inside > 0) {
                Thread.onSpinWait();
            }
        }
    }

    /** Ends what {@link #enterToClose()} began: whoever comes now finds the log closed. */
    public void exitClosed() {
        lock.unlock();
    }

    /** Ends what {@link #enter()} began. */
    public void exit() {
        if (isShared) {
            lock.unlock();
        } else {
            INSIDE.setRelease(this, (int) INSIDE.get(this) - 1);
        }
    }

    /** Lets another thread become the owner; nothing happens when the caller is not the owner. */
    public void releaseOwnership() {
        if (owner == Thread.currentThread()) {
            lock.lock();
            try {
                owner = null;
            } finally {
                lock.unlock();
            }
        }
    }

    /**
     * Whether the caller is the owner.
     *
     * @return false when another thread is, or nobody
     */
    boolean isOwnedByCaller() {
        return owner == Thread.currentThread();
    }

    /**
     * Does what only the owner may do, if the caller is the owner or there is none.
     *
     * @param work to be done
     * @return whether it was done
     */
    boolean tryRun(Runnable work) {
        lock.lock();
        try {
            if (owner != null && owner != Thread.currentThread()) {
                return false;
            }
            work.run();
            return true;
        } finally {
            lock.unlock();
        }
    }
}
