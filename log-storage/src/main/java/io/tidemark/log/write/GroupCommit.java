package io.tidemark.log.write;

import io.tidemark.log.state.FlushPoint;
import io.tidemark.log.state.LogOwners;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * Lets concurrent flush calls share an fsync. One caller, the leader, flushes while the others wait. It then releases
 * those whose offsets are durable, and the oldest remaining waiter leads next. A waiter is released only by the flushed
 * offset, so after a failure or truncation it leads and gets its own result.
 *
 * <p>The next flush starts once all released callers have resumed. Callers that append in a loop then form one group
 * instead of two that alternate, and no timer is needed. Thread-safe; the monitor is never held during I/O.
 */
final class GroupCommit {
    private enum Status {
        WAITING,
        DURABLE,
        LEADER
    }

    /** Linked directly, so that releasing waiters cannot fail for lack of memory. */
    private static final class Waiter {
        private final Thread thread = Thread.currentThread();
        private final long offset;
        private volatile Status status = Status.WAITING;
        private @Nullable Waiter next;

        Waiter(long offset) {
            this.offset = offset;
        }

        Status await() {
            boolean isInterrupted = false;
            while (status == Status.WAITING) {
                LockSupport.park(this);
                isInterrupted |= Thread.interrupted();
            }
            if (isInterrupted) {
                thread.interrupt();
            }
            return status;
        }

        void wake(Status result) {
            status = result;
            LockSupport.unpark(thread);
        }
    }

    private final FlushPoint flushPoint;
    private @Nullable Waiter head;
    private @Nullable Waiter tail;

    /** Counts the leader and the released waiters that have not resumed. The queue is empty when it is 0. */
    private int active;

    GroupCommit(LogOwners owners) {
        flushPoint = owners.flushPoint();
    }

    /**
     * Waits until an exclusive offset is durable or the caller leads. Ignores interrupts and keeps the flag. The caller
     * must not hold the flush lock.
     *
     * @return true if the caller must flush and then call {@link #finish()}, whatever the outcome
     */
    boolean join(long offset) {
        final Waiter waiter;
        synchronized (this) {
            if (active == 0) {
                active = 1;
                return true;
            }
            waiter = new Waiter(offset);
            enqueue(waiter);
        }
        if (waiter.await() == Status.LEADER) {
            return true;
        }
        leave();
        return false;
    }

    /** Ends the leader's turn. */
    void finish() {
        for (Waiter waiter = removeDurable(); waiter != null; waiter = waiter.next) {
            waiter.wake(Status.DURABLE);
        }
        leave();
    }

    private synchronized @Nullable Waiter removeDurable() {
        // Read under the monitor: an older value could predate a truncation and cover a waiter's reused offset.
        final long flushed = flushPoint.flushedOffset();
        Waiter durable = null;
        Waiter waiter = head;
        head = null;
        tail = null;
        while (waiter != null) {
            final Waiter next = waiter.next;
            if (waiter.offset <= flushed) {
                waiter.next = durable;
                durable = waiter;
                active++;
            } else {
                enqueue(waiter);
            }
            waiter = next;
        }
        return durable;
    }

    private void enqueue(Waiter waiter) {
        waiter.next = null;
        if (tail == null) {
            head = waiter;
        } else {
            tail.next = waiter;
        }
        tail = waiter;
    }

    private void leave() {
        final Waiter leader;
        synchronized (this) {
            leader = head;
            if (active > 1 || leader == null) {
                active--;
                return;
            }
            head = leader.next;
            if (head == null) {
                tail = null;
            }
        }
        leader.wake(Status.LEADER);
    }
}
