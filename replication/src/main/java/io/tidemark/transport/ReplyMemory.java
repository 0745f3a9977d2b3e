package io.tidemark.transport;

import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * A broker-wide budget for the clients' requests that wait and replies that are not written yet. Thread-safe.
 *
 * <table>
 * <caption>Effects</caption>
 * <tr><th>use above</th><th>effect</th></tr>
 * <tr><td>1/2</td><td>a connection gets its next reply only when the socket has taken the last</td></tr>
 * <tr><td>3/4</td><td>a connection that holds more than its share cannot add requests that wait</td></tr>
 * <tr><td>the limit</td><td>the connection that holds the most is closed</td></tr>
 * </table>
 *
 * <p>One connection may hold a large reply on top of the limit, because that reply could otherwise never be sent.
 *
 * <p>While clients leave room, followers use up to a quarter for their enlarged {@link ReplyBuffers}.
 */
public final class ReplyMemory {
    /** Smaller changes stay in their account, so that most requests write to no shared counter. */
    private static final int STEP_BYTES = 1024;

    /** The largest frame and what may be queued before it. */
    private static final long SPARED_BYTES_MAX = 20L << 20;

    /** Unread replies weigh more than the requests of a peer that reads. */
    private static final int BLOCKED_WEIGHT = 16;

    private static final long CLOSED = -1;

    private final long limitBytes;
    private final AtomicLong usedBytes = new AtomicLong();
    private final AtomicLong rejections = new AtomicLong();
    private final AtomicInteger holders = new AtomicInteger();
    private final Set<Account> accounts = new HashSet<>();
    private final AtomicInteger fetchers = new AtomicInteger();
    private final AtomicInteger growingFetchers = new AtomicInteger();
    private @Nullable Account spared;
    private long fetchBufferBytes;

    public ReplyMemory(long limitBytes) {
        this.limitBytes = limitBytes;
    }

    public long limitBytes() {
        return limitBytes;
    }

    public long usedBytes() {
        return usedBytes.get();
    }

    /** Returns the number of requests rejected and connections closed. */
    public long rejections() {
        return rejections.get();
    }

    @Override
    public String toString() {
        return "budget=replies, usedBytes=" + usedBytes() + ", limitBytes=" + limitBytes;
    }

    /** Counts the broker's connections to leaders. */
    AtomicInteger fetchers() {
        return fetchers;
    }

    /** Counts those of them that want an enlarged buffer. */
    AtomicInteger growingFetchers() {
        return growingFetchers;
    }

    long bytesPerFetcher() {
        return limitBytes / 4 / Math.max(1, fetchers.get());
    }

    /**
     * Replaces the charge for one connection's buffer, and returns the new one. It is at most an equal share, and keeps
     * the total well below the half at which clients are slowed.
     */
    synchronized long chargeFetchBuffer(long heldBytes, long wantedBytes) {
        final long share = limitBytes / 4 / Math.max(1, growingFetchers.get());
        final long room = Math.min(limitBytes / 4 - fetchBufferBytes, limitBytes / 8 * 3 - usedBytes());
        final long granted = Math.max(0, Math.min(Math.min(wantedBytes, share), heldBytes + room));
        releaseFetchBuffer(heldBytes - granted);
        return granted;
    }

    synchronized void releaseFetchBuffer(long bytes) {
        fetchBufferBytes -= bytes;
        usedBytes.addAndGet(-bytes);
    }

    private synchronized void add(Account account) {
        accounts.add(account);
    }

    private synchronized void remove(Account account) {
        if (accounts.remove(account)) {
            onChange(account.published.getAndSet(CLOSED), 0);
        }
    }

    private long onChange(long before, long after) {
        if (before == 0 || after == 0) {
            holders.addAndGet(Long.signum(after) - Long.signum(before));
        }
        return usedBytes.addAndGet(after - before);
    }

    private synchronized void evictIfFull() {
        while (isFull()) {
            Account worst = null;
            for (Account account : accounts) {
                if (worst == null || account.weight() > worst.weight()) {
                    worst = account;
                }
                if (spared == null || account.published.get() > spared.published.get()) {
                    spared = account;
                }
            }
            if (worst == null || worst.weight() == 0 || !isFull()) {
                return;
            }
            // A connection far above the others is the worst, whether or not its socket is full yet.
            final Account largest = spared;
            final Account victim = largest != null && largest.published.get() > SPARED_BYTES_MAX ? largest : worst;
            remove(victim);
            rejections.incrementAndGet();
            victim.evict.run();
        }
    }

    private boolean isFull() {
        final long largest = spared == null ? 0 : spared.published.get();
        return usedBytes() - (largest > limitBytes / 4 ? Math.min(largest, SPARED_BYTES_MAX) : 0) > limitBytes;
    }

    /** What one connection holds. It has no limit unless it has joined a budget. Owned by the connection's thread. */
    public static final class Account {
        private final AtomicLong published = new AtomicLong();
        private @Nullable ReplyMemory budget;
        private Runnable evict = () -> {};
        private volatile boolean isBlocked;
        private long bytes;

        /**
         * Starts counting against a budget. Call this at most once.
         *
         * @param onEvicted closes the connection soon; called on any thread, and must not block
         */
        public void join(ReplyMemory joined, Runnable onEvicted) {
            budget = joined;
            evict = onEvicted;
            joined.add(this);
        }

        /** Stops counting permanently. */
        public void leave() {
            if (budget != null) {
                budget.remove(this);
                budget = null;
                evict = () -> {};
            }
        }

        /** Records bytes taken or, if negative, freed. */
        public void add(long change) {
            bytes += change;
            final ReplyMemory shared = budget;
            final long before = published.get();
            final long after = bytes < STEP_BYTES ? 0 : bytes;
            if (shared != null
                    && before != CLOSED
                    && Math.abs(after - before) >= STEP_BYTES
                    && published.compareAndSet(before, after)
                    && shared.onChange(before, after) > shared.limitBytes
                    && after > before) {
                shared.evictIfFull();
            }
        }

        /** Returns whether replies must be made one at a time. */
        public boolean isShort() {
            return budget != null && (budget.usedBytes() > budget.limitBytes / 2 || published.get() == CLOSED);
        }

        /** Returns whether the connection must not add requests that wait. */
        public boolean isOverShare() {
            return wouldBeOverShare(0);
        }

        public boolean wouldBeOverShare(long moreBytes) {
            return wouldExceedShare(moreBytes, 6);
        }

        /**
         * Returns whether these further bytes would take the connection over its share of a nearly full budget. The
         * last eighth is left for what the lanes add to requests that are already admitted.
         */
        public boolean wouldOverflow(long moreBytes) {
            return wouldExceedShare(moreBytes, 7);
        }

        /** Returns whether so many more bytes would take the budget above a quarter. For memory that is optional. */
        public boolean wouldBeShort(long moreBytes) {
            return budget != null && budget.usedBytes() + moreBytes > budget.limitBytes / 4;
        }

        private boolean wouldExceedShare(long moreBytes, int eighths) {
            return budget != null
                    && budget.usedBytes() + moreBytes > budget.limitBytes / 8 * eighths
                    && bytes + moreBytes > budget.limitBytes / 4 / Math.max(1, budget.holders.get());
        }

        public void countRejection() {
            if (budget != null) {
                budget.rejections.incrementAndGet();
            }
        }

        /** Counts a rejected request, and returns the message for its sender. */
        public String reject() {
            countRejection();
            return "the broker has no memory for more waiting requests of this connection: " + budget
                    + ", connectionBytes=" + bytes + "; nothing was done, retry or raise memory.bytes";
        }

        /** Records whether the socket is full. */
        void setBlocked(boolean value) {
            isBlocked = value;
        }

        private long weight() {
            return published.get() * (isBlocked ? BLOCKED_WEIGHT : 1);
        }
    }
}
