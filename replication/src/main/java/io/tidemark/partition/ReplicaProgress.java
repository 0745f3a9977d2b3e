package io.tidemark.partition;

/**
 * A leader's view of one follower in the current epoch: its fetch offset, last caught-up time and liveness.
 *
 * <p>A fetch at the log end is caught up now. A fetch that reaches the log end seen by the previous fetch was caught up
 * at that earlier time. A follower that keeps pace is therefore not penalized by bursts or continuous appends. The
 * record limit applies only to a follower that neither keeps pace nor reduces its lag.
 *
 * <p>Owned by the progress stage. Does not allocate.
 *
 * <p>Source: the lastCaughtUpTime of KAFKA-2476 and KIP-16; KAFKA-4485.
 */
final class ReplicaProgress {
    private static final long NEVER = -1;

    private final int broker;
    private final LagLimit lag;
    private long incarnation = NEVER;
    private long fetchOffset = NEVER;
    private long fetchNs;
    private long logEndAtFetch = Long.MAX_VALUE;
    private long caughtUpNs;
    /** When the follower was last within the record limit, kept pace, or reduced its lag. */
    private long progressNs;
    /** The smallest lag in records since the follower was last within the limit or kept pace. */
    private long leastMissing = Long.MAX_VALUE;

    private long storedIncarnation = NEVER;
    private long proposedIncarnation = NEVER;
    private long registeredIncarnation = NEVER;
    private long goneUpTo = NEVER;
    private long suspectUpTo = NEVER;
    /** False from removal from the ISR until the next fetch, since the follower may have stopped. */
    private boolean fetchedSinceLeft = true;

    /** Whether the follower has neither fetched nor confirmed a round since a read barrier expired for lack of it. */
    private boolean owesRound;

    private long owesRoundSinceNs;

    private ReplicaStorage storage = ReplicaStorage.WRITABLE;

    ReplicaProgress(int broker, LagLimit lag) {
        this.broker = broker;
        this.lag = lag;
    }

    int broker() {
        return broker;
    }

    /** Returns the highest incarnation that has fetched in this epoch, or -1. */
    long incarnation() {
        return incarnation;
    }

    /** Returns the offset of the last fetch in this epoch, or -1. */
    long fetchOffset() {
        return fetchOffset;
    }

    /** Applies the stored ISR. A new member gets the full lag time. */
    void onStored(PartitionState state, long nowNs) {
        long entry = state.isrIncarnation(broker);
        if (entry != storedIncarnation) {
            fetchedSinceLeft &= entry >= 0;
            storedIncarnation = entry;
            caughtUpNs = nowNs;
            progressNs = nowNs;
            leastMissing = Long.MAX_VALUE;
        }
    }

    void onProposed(PartitionState proposed) {
        proposedIncarnation = proposed.isrIncarnation(broker);
    }

    void onProposalOver() {
        proposedIncarnation = NEVER;
    }

    /** Returns whether a newer incarnation is known. */
    boolean isSuperseded(long fetching) {
        return fetching < incarnation || fetching < storedIncarnation || fetching < registeredIncarnation;
    }

    void onFetch(long fetching, long offset, long logEndOffset, long nowNs) {
        if (fetching != incarnation) {
            incarnation = fetching;
            logEndAtFetch = Long.MAX_VALUE;
        }
        if (offset >= logEndOffset) {
            caughtUpNs = nowNs;
        } else if (offset >= logEndAtFetch && fetchNs - caughtUpNs > 0) {
            caughtUpNs = fetchNs;
        }
        long missing = logEndOffset - offset;
        boolean keepsPace = missing <= lag.maxRecords() || offset >= logEndAtFetch;
        if (keepsPace || missing < leastMissing) {
            progressNs = nowNs;
            leastMissing = keepsPace ? Long.MAX_VALUE : missing;
        }
        fetchOffset = offset;
        fetchedSinceLeft = true;
        owesRound = false;
        fetchNs = nowNs;
        logEndAtFetch = logEndOffset;
        suspectUpTo = Math.min(suspectUpTo, fetching - 1);
    }

    /**
     * Marks a follower at the previous log end as caught up until now. Otherwise the first append after an idle period
     * would make it appear to have lagged for the whole period.
     */
    void onLogGrew(long logEndBefore, long nowNs) {
        if (fetchOffset >= logEndBefore && storedIncarnation == incarnation) {
            caughtUpNs = nowNs;
        }
        if (logEndBefore - fetchOffset <= lag.maxRecords()) {
            progressNs = nowNs;
            leastMissing = Long.MAX_VALUE;
        }
    }

    /** Starts the lag time of a follower that delays read barriers. In an idle partition, nothing else would. */
    void onRoundOverdue(long sinceNs) {
        if (!owesRound) {
            owesRound = true;
            owesRoundSinceNs = sinceNs;
        }
    }

    void onRoundConfirmed() {
        owesRound = false;
    }

    private boolean delaysBarriers(long nowNs) {
        return owesRound && nowNs - owesRoundSinceNs > lag.maxNs();
    }

    /** Sets the running incarnation, or -1 if there is none. */
    void onRegistered(long registered) {
        if (registered >= 0) {
            goneUpTo = registered - 1;
        } else if (registeredIncarnation >= 0) {
            goneUpTo = registeredIncarnation;
        }
        registeredIncarnation = registered;
    }

    /** Marks incarnations up to the given one as dead, until a fetch shows otherwise. */
    void onDead(long upTo) {
        suspectUpTo = Math.max(suspectUpTo, upTo);
    }

    /**
     * Returns the acknowledged offset: {@link Long#MAX_VALUE} outside the maximal ISR, or -1 if the member's
     * incarnation has not fetched in this epoch (R1).
     */
    long acknowledged() {
        if (storedIncarnation < 0 && proposedIncarnation < 0) {
            return Long.MAX_VALUE;
        }
        // An entry stands for one process. Another process of that broker may have a different log (R6).
        boolean fetchedAsStored = storedIncarnation < 0 || storedIncarnation == incarnation;
        boolean fetchedAsProposed = proposedIncarnation < 0 || proposedIncarnation == incarnation;
        return fetchedAsStored && fetchedAsProposed ? fetchOffset : NEVER;
    }

    void onStorage(ReplicaStorage reported) {
        storage = reported;
    }

    boolean hasFullDisk() {
        return storage == ReplicaStorage.FULL;
    }

    /** Returns whether this is a running ISR member with the leader's whole log (R12a). */
    boolean canTakeOver(long logEndOffset) {
        return storedIncarnation >= 0 && storedIncarnation == registeredIncarnation && acknowledged() >= logEndOffset;
    }

    /** Returns whether the leader must remove this follower from the stored ISR (R8). */
    boolean mustLeave(long logEndOffset, boolean registrationsKnown, long nowNs) {
        if (storedIncarnation < 0) {
            return false;
        }
        if (storage != ReplicaStorage.WRITABLE || delaysBarriers(nowNs)) {
            return true;
        }
        if (storedIncarnation < incarnation
                || storedIncarnation < registeredIncarnation
                || storedIncarnation <= goneUpTo
                || storedIncarnation <= suspectUpTo) {
            return true;
        }
        // A caught-up follower of an idle partition stays in sync without fetching, but only while it is registered.
        // Otherwise missing fetches are the only sign of its failure.
        boolean alive = !registrationsKnown || registeredIncarnation == storedIncarnation;
        boolean hasAll = storedIncarnation == incarnation && fetchOffset >= logEndOffset;
        // Only the time limit applies before the first fetch of the epoch.
        boolean isFarBehind =
                fetchOffset >= 0 && logEndOffset - fetchOffset > lag.maxRecords() && nowNs - progressNs > lag.burstNs();
        return !(alive && hasAll) && (isFarBehind || nowNs - caughtUpNs > lag.maxNs());
    }

    /** Returns whether the follower meets the conditions for joining the ISR that the leader can see (R5). */
    boolean mayJoin(long joinOffset, long logEndOffset) {
        if (storage != ReplicaStorage.WRITABLE || owesRound) {
            return false;
        }
        return storedIncarnation < 0
                && incarnation >= 0
                && fetchOffset >= joinOffset
                && (fetchedSinceLeft || fetchOffset >= logEndOffset)
                && registeredIncarnation == incarnation
                && incarnation > suspectUpTo;
    }

    /** Explains why {@link #mustLeave} returned true. Names limits, so that partitions can be grouped by reason. */
    String shrinkReason(long nowNs) {
        if (storedIncarnation < Math.max(incarnation, registeredIncarnation)) {
            return "has a new incarnation";
        }
        if (storedIncarnation <= goneUpTo) {
            return "is no longer registered";
        }
        if (storedIncarnation <= suspectUpTo) {
            return "is unreachable";
        }
        if (storage != ReplicaStorage.WRITABLE) {
            return storage == ReplicaStorage.FULL ? "has a full disk" : "has a failed log";
        }
        if (delaysBarriers(nowNs)) {
            return "does not confirm read barriers";
        }
        long maxMs = lag.maxNs() / 1_000_000;
        return nowNs - caughtUpNs > lag.maxNs()
                ? "has lagged for " + (maxMs % 1000 == 0 ? maxMs / 1000 + " s" : maxMs + " ms")
                : "lags by more than " + lag.maxRecords() + " records";
    }
}
