package io.tidemark.statemachine.core;

import org.jspecify.annotations.Nullable;

/**
 * Lets a host that the log's start has overtaken postpone automatic snapshots, whose trimming could otherwise overtake
 * every restore that it begins. The host repeats a record until it reads one of them promptly. A host that takes long
 * to write a snapshot does the same, so that no other host replaces its request. Thread-safe.
 */
public final class Hold {
    private static final long INTERVAL_NS = 500_000_000;
    private static final long EFFECT_NS = 6 * INTERVAL_NS;

    /** A host that never catches up must not make the log grow without a limit. */
    private static final long DURATION_MAX_NS = 15 * 60 * 1_000_000_000L;

    private final long host;
    private boolean behind;
    private long behindSinceNs;
    private boolean writing;
    private long writingSinceNs;
    private long nextSendNs;
    private long postponedUntilNs;

    public Hold(long host, long nowNs) {
        this.host = host;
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
        if (!behind) {
            nextSendNs = nowNs + INTERVAL_NS;
        }
    }

    /** Returns a record to append, or null if none is due. */
    public synchronized byte @Nullable [] poll(long nowNs) {
        final boolean holdsForWriting = writing && nowNs - writingSinceNs < DURATION_MAX_NS;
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
