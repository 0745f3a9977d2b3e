package io.tidemark.statemachine.core;

import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Decides when one host claims, renews and gives up the lease. The leader counts the timeout from when it sent a
 * renewal, and other hosts from when they applied it, so the leader's term ends first. A claim names the last lease
 * record that its host has seen, so a lagging host cannot replace a leader that still renews.
 */
public final class Election {
    private static final int SENDS_PER_TIMEOUT = 5;

    private final long host;
    private final long timeoutNs;
    private Lease lease = Lease.NONE;
    private long seenNs;
    private long nextSendNs;
    private long claimNotBeforeNs;
    private long lastTerm = Records.NO_TERM;
    private boolean mayLead = true;
    private boolean givesWay;
    private boolean leading;
    private long endNs;

    public Election(long host, long timeoutNs, long nowNs) {
        this.host = host;
        this.timeoutNs = timeoutNs;
        this.seenNs = nowNs;
        this.nextSendNs = nowNs;
        this.claimNotBeforeNs = nowNs;
    }

    /** Takes the lease from {@link Replica.Events#onLease}. */
    public void observe(Lease current, long nowNs) {
        final boolean continues = activeTerm(nowNs) == current.term();
        lease = current;
        seenNs = nowNs;
        leading = mayLead && current.host() == host && (continues || current.term() > lastTerm);
        if (current.host() == host) {
            lastTerm = Math.max(lastTerm, current.term());
        }
        if (leading) {
            endNs = continues ? later(endNs, endAfter(current.sentNs())) : endAfter(current.sentNs());
        } else if (current.host() == 0) {
            nextSendNs = nowNs;
        }
    }

    /**
     * Reports that a record from {@link #poll} is stored, so that a leader need not apply it in time. A renewal that is
     * stored during its term takes effect, because no other host has claimed yet.
     *
     * @param lagMaxNs how far behind the log the host may be
     */
    public void onStored(byte[] record, long lagMaxNs, long nowNs) {
        final ByteBuffer fields = Records.fields(record);
        if (Records.type(record) == Records.Type.RENEWAL
                && fields.getLong() == activeTerm(nowNs)
                && nowNs - lease.sentNs() < lagMaxNs) {
            endNs = later(endNs, endAfter(fields.getLong()));
        }
    }

    /** The last fifth is for stopping the duties, and for clocks that run at different rates. */
    private long endAfter(long sentNs) {
        return sentNs + timeoutNs - timeoutNs / SENDS_PER_TIMEOUT;
    }

    private static long later(long oneNs, long otherNs) {
        return oneNs - otherNs > 0 ? oneNs : otherNs;
    }

    /** Sets whether this host claims the lease. False also ends its term. */
    public void mayLead(boolean value) {
        mayLead = value;
        leading &= value;
    }

    /** Sets whether this host claims only if no other does. True also ends its term. */
    public void giveWay(boolean value) {
        leading &= givesWay || !value;
        givesWay = value;
    }

    /** Returns the term in which this host leads, or {@link Records#NO_TERM}. An ended term never returns. */
    public long activeTerm(long nowNs) {
        leading &= nowNs - endNs < 0;
        return leading ? lastTerm : Records.NO_TERM;
    }

    /** Ends a term of this host, and lets other hosts claim first. */
    public void abandon(long term, long nowNs) {
        leading &= term != lastTerm;
        claimNotBeforeNs = nowNs + timeoutNs;
    }

    /**
     * Returns a claim or renewal to append, or null if none is due.
     *
     * @param mayClaim whether the host has caught up and the duties of its last term have stopped
     */
    public byte @Nullable [] poll(long nowNs, boolean mayClaim) {
        if (nowNs - nextSendNs < 0) {
            return null;
        }
        final byte[] record;
        if (activeTerm(nowNs) != Records.NO_TERM) {
            record = Records.of(Records.Type.RENEWAL, lastTerm, nowNs);
        } else if (mayClaim && !mayLead && lease.host() == host) {
            record = Records.departure(host);
        } else if (mayClaim && mayLead && nowNs - claimNotBeforeNs >= 0 && isVacant(nowNs)) {
            record = Records.of(Records.Type.CLAIM, host, lease.offset(), timeoutNs, nowNs);
        } else {
            return null;
        }
        nextSendNs = nowNs + timeoutNs / SENDS_PER_TIMEOUT;
        return record;
    }

    private boolean isVacant(long nowNs) {
        final boolean isOthers = lease.host() != 0 && lease.host() != host;
        return nowNs - seenNs >= (isOthers ? lease.timeoutNs() + 1 : 0) + (givesWay ? timeoutNs : 0);
    }
}
