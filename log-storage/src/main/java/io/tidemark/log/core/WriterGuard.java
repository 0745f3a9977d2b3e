package io.tidemark.log.core;

import io.tidemark.log.TopicPartition;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * Enforces a single writer. The first thread to append becomes the owner until it ends. Each check costs a
 * comparison and a fence.
 *
 * <p>While there is no owner, maintenance works under the lock. A shared log never has one, and each append takes
 * the lock (tens of nanoseconds).
 *
 * <p>Closing unmaps memory, so it must wait for the writer or the JVM would crash. The owner announces entry and then
 * checks for a close; the closer announces itself and then checks for the owner. A full fence on each side ensures that
 * one sees the other.
 */
public final class WriterGuard {
    /** An executor starts the next task while the thread of the previous one is still ending. */
    private static final long OWNER_END_WAIT_MS = 500;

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
    private final Runnable onOwnerEnded;
    /** Held to change the owner, or to work on a log without one. */
    private final ReentrantLock lock = new ReentrantLock();

    private volatile @Nullable Thread owner;
    /** Depth of the owner's nested calls. Written only by the owner. */
    private volatile int inside;

    private volatile boolean isClosing;

    /** {@code onOwnerEnded} completes what an owner left unfinished when its thread ended. */
    public WriterGuard(TopicPartition partition, boolean isShared, Runnable onOwnerEnded) {
        this.onOwnerEnded = onOwnerEnded;
        this.partition = partition;
        this.isShared = isShared;
    }

    /** Call before changing the log end, paired with {@link #exit()}. */
    public void enter() {
        if (isShared) {
            lock.lock();
            return;
        }
        if (owner != Thread.currentThread()) {
            claim();
        }
        final int before = (int) INSIDE.get(this);
        // The volatile store is the fence before the load after it; see the class comment.
        inside = before + 1;
        if (isClosing && before == 0) {
            awaitClosed();
        }
    }

    /** Waits for the close to finish, so that the owner then sees a closed log. */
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
        awaitOwnerEnd();
        lock.lock();
        try {
            forgetEndedOwner();
            final Thread other = owner;
            if (other != null) {
                throw new IllegalStateException("log is owned by another thread: log=" + partition + ", owner="
                        + other.getName() + ", caller=" + Thread.currentThread().getName()
                        + "; append from one thread, or call releaseOwnership() on the owner thread first");
            }
            owner = Thread.currentThread();
        } finally {
            lock.unlock();
        }
    }

    private void awaitOwnerEnd() {
        final Thread other = owner;
        if (other == null) {
            return;
        }
        boolean isInterrupted = Thread.interrupted();
        try {
            other.join(OWNER_END_WAIT_MS);
        } catch (final InterruptedException e) {
            isInterrupted = true;
        }
        if (isInterrupted) {
            Thread.currentThread().interrupt();
        }
    }

    /** Requires the lock. Seeing that a thread has ended also makes all its writes visible. */
    private void forgetEndedOwner() {
        final Thread other = owner;
        if (other != null && !other.isAlive()) {
            owner = null;
            inside = 0;
            if (!isClosing) {
                onOwnerEnded.run();
            }
        }
    }

    /** Waits for an append in progress and blocks new ones until {@link #exitClosed()}. */
    public void enterToClose() {
        lock.lock();
        isClosing = true;
        final Thread other = owner;
        if (other != null && other != Thread.currentThread()) {
            while (inside > 0 && other.isAlive()) {
                Thread.onSpinWait();
            }
        }
    }

    public void exitClosed() {
        lock.unlock();
    }

    public void exit() {
        if (isShared) {
            lock.unlock();
        } else {
            INSIDE.setRelease(this, (int) INSIDE.get(this) - 1);
        }
    }

    /** Lets another thread become the owner; has no effect if the caller is not the owner. */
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

    boolean isOwnedByCaller() {
        return owner == Thread.currentThread();
    }

    /** Runs the work if the caller is the owner or there is none, and returns whether it ran. */
    boolean tryRun(Runnable work) {
        lock.lock();
        try {
            forgetEndedOwner();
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
