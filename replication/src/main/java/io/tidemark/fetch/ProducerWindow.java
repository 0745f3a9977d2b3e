package io.tidemark.fetch;

import java.util.ArrayList;

/**
 * Limits how far producers with acks LEADER or NONE can run ahead of one follower. Their appends fill the window, fetch
 * replies free it, and their connections are not read while it is full. Owned by the progress stage.
 *
 * <p>A reply that reaches a partition's log end frees all of that partition's bytes. Any other reply frees only a
 * fraction of its size, so a follower that is behind always gains on the producers, but does not stop them.
 */
final class ProducerWindow {
    /** A follower that frees nothing of a full window for this long is ignored until it fetches again. */
    private static final long STALL_NS = 1_000_000_000L;

    private static final long SIZE_IN_FETCHES = 4;
    private static final int IN_SYNC_DIVISOR = 4;
    private static final int CATCH_UP_DIVISOR = 2;
    /** Producers with acks ALL can keep the high watermark ahead of a joining replica. */
    private static final int JOIN_ATTEMPTS_MAX = 2;

    private final FetchSession session;
    private final ArrayList<Pausable> paused = new ArrayList<>();

    /** The sum of {@link FetchEntry.WindowShare#bytes}. */
    private long inSyncBytes;
    /** Pooled, so that a busy partition is not limited to its own share of a large catch-up. */
    private long catchUpBytes;

    private long stallAtNs;
    private int joinAttempts;

    ProducerWindow(FetchSession session) {
        this.session = session;
    }

    /** Counts an append, and returns whether it paused the producer. */
    boolean onAppended(FetchEntry entry, int bytes, Pausable producer, long nowNs) {
        if (entry.isCatchingUp()) {
            catchUpBytes += bytes;
        } else {
            entry.share.bytes += bytes;
            inSyncBytes += bytes;
        }
        if (!isFull() || paused.contains(producer)) {
            return false;
        }
        if (paused.isEmpty()) {
            stallAtNs = nowNs + STALL_NS;
        }
        paused.add(producer);
        producer.pause();
        return true;
    }

    void onSent(FetchEntry entry, boolean reachedEnd, long nowNs) {
        long before = inSyncBytes + catchUpBytes;
        if (entry.isCatchingUp()) {
            entry.share.joining = true;
            if (!reachedEnd) {
                catchUpBytes = Math.max(0, catchUpBytes - entry.payloadLength / CATCH_UP_DIVISOR);
            } else if (isFull() && ++joinAttempts > JOIN_ATTEMPTS_MAX) {
                clearCatchUp();
            }
            remove(entry);
        } else {
            free(
                    entry,
                    reachedEnd
                            ? entry.share.bytes
                            : Math.min(entry.share.bytes, entry.payloadLength / IN_SYNC_DIVISOR));
        }
        if (inSyncBytes + catchUpBytes < before) {
            stallAtNs = nowNs + STALL_NS;
        }
    }

    /** A replica must fetch at the high watermark to join the ISR, so a full window stays full until it has. */
    void onFetch(FetchEntry entry) {
        if (entry.share.joining && !entry.isCatchingUp()) {
            entry.share.joining = false;
            clearCatchUp();
        }
    }

    /** Frees the bytes of a partition that the follower no longer fetches as a member of the ISR. */
    void remove(FetchEntry entry) {
        free(entry, entry.share.bytes);
    }

    /** Frees what is counted for replicas outside the ISR. */
    void clearCatchUp() {
        joinAttempts = 0;
        catchUpBytes = 0;
        resumeUnlessFull();
    }

    long deadlineNs() {
        return paused.isEmpty() ? Long.MAX_VALUE : stallAtNs;
    }

    /** Resumes all producers, and ignores each partition until the follower requests it again. */
    void suspend() {
        session.entries.forEach(entry -> {
            entry.share.stalled = true;
            remove(entry);
        });
        clearCatchUp();
    }

    private void free(FetchEntry entry, long bytes) {
        entry.share.bytes -= bytes;
        inSyncBytes -= bytes;
        resumeUnlessFull();
    }

    private void resumeUnlessFull() {
        if (!isFull()) {
            for (int i = 0; i < paused.size(); i++) {
                paused.get(i).unpause();
            }
            paused.clear();
        }
    }

    private boolean isFull() {
        return Math.max(inSyncBytes, catchUpBytes) > SIZE_IN_FETCHES * session.maxBytes;
    }
}
