package io.tidemark.statemachine.core;

import org.jspecify.annotations.Nullable;

/**
 * Lets a host that the log's start has overtaken postpone automatic snapshots, whose trimming could otherwise overtake
 * every restore that it begins. The host repeats a record until it reads one of them promptly. A host that takes long
 * to write a snapshot does the same, so that no other host replaces its request, but only while it makes progress.
 * Thread-safe.
 */
public final class Hold {
    private static final long INTERVAL_NS = 500_000_000;
    private static final long EFFECT_NS = 6 * INTERVAL_NS;

    /** A host that never catches up must not make the log grow without a limit. */
    private static final long DURATION_MAX_NS = 15 * 60 * 1_000_000_000L;

    private final long host;
    private final long silenceMinNs;
    private boolean behind;
    private long behindSinceNs;
    private boolean writing;
    private long writingSinceNs;
    private long progressNs;
    private long longestSilenceNs;
    private long silenceMaxNs;
    private long writingMaxNs = DURATION_MAX_NS;
    private long nextSendNs;
    private long postponedUntilNs;

    /** Creates the hold of a host whose snapshot may make no progress for {@code silenceNs}. */
    public Hold(long host, long silenceNs, long nowNs) {
        this.host = host;
        this.silenceMinNs = Math.min(DURATION_MAX_NS, Math.max(EFFECT_NS, silenceNs));
        this.silenceMaxNs = silenceMinNs;
        this.postponedUntilNs = nowNs;
    }

    /** Reports that records which this host needs were trimmed. */
    public synchronized void onFellBehind(long nowNs) {
        if (!behind) {
            behind = true;
            behindSinceNs = nowNs;
            nextSendNs = nowNs;
        }
    }

    /** Reports that this host begins or ends a snapshot. */
    public synchronized void onWriting(boolean isWriting, long nowNs) {
        writing = isWriting;
        writingSinceNs = nowNs;
        progressNs = nowNs;
        longestSilenceNs = 0;
        if (!behind) {
            nextSendNs = nowNs + INTERVAL_NS;
        }
    }

    /** Reports that this host's snapshot has written or read bytes. */
    public synchronized void onProgress(long nowNs) {
        longestSilenceNs = Math.max(longestSilenceNs, nowNs - progressNs);
        progressNs = nowNs;
    }

    /**
     * Reports that this host's snapshot is complete, and allows the next one twice its time. Only the last request
     * counts, so hosts that all exceed the limits would otherwise replace each other's requests for ever.
     */
    public synchronized void onWritten(long nowNs) {
        onProgress(nowNs);
        silenceMaxNs = Math.min(DURATION_MAX_NS, Math.max(silenceMinNs, 2 * longestSilenceNs));
        writingMaxNs = Math.max(DURATION_MAX_NS, 2 * (nowNs - writingSinceNs));
    }

    /** Returns whether this host's snapshot hangs or does not end, so that another host should write one. */
    public synchronized boolean isStalled(long nowNs) {
        return writing && (nowNs - progressNs >= silenceMaxNs || nowNs - writingSinceNs >= writingMaxNs);
    }

    /** Returns a record to append, or null if none is due. */
    public synchronized byte @Nullable [] poll(long nowNs) {
        final boolean holdsForWriting = writing && !isStalled(nowNs);
        if (!(behind || holdsForWriting) || nowNs - nextSendNs < 0) {
            return null;
        }
        nextSendNs = nowNs + INTERVAL_NS;
        // After the limit, the record only serves to find out whether the host has caught up.
        final boolean postpones = holdsForWriting || nowNs - behindSinceNs < DURATION_MAX_NS;
        return Records.of(Records.Type.HOLD, host, nowNs, postpones ? 1 : 0);
    }

    /** Takes a record from {@link Replica.Events#onHold}. */
    public synchronized void observe(long sender, long sentNs, boolean postpones, long nowNs) {
        if (sender == host) {
            behind &= nowNs - sentNs > INTERVAL_NS;
        } else if (postpones) {
            postponedUntilNs = nowNs + EFFECT_NS;
        }
    }

    public synchronized boolean postponesSnapshots(long nowNs) {
        return nowNs - postponedUntilNs < 0;
    }
}
