package io.tidemark.statemachine.core;

import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether one host's results are the odd ones, and what its {@link Vote} says.
 *
 * <p>Every host publishes digests of its results, and compares those of every other host with its own. A host whose
 * digest has differed is an <i>opponent</i> from then on. A host is <i>outvoted</i> while a running opponent has a
 * higher {@link Rank}. Ranks are totally ordered, so some host is not outvoted. A host is <i>contradicted</i> if an
 * opponent that no longer runs was not overruled, until the next snapshot.
 *
 * <p>Hosts vote once a round while they have new results or a dispute. A round ends only when the host has read its own
 * vote, so an outage of the brokers makes no host seem absent.
 */
public final class Agreement {
    private static final int PEERS_MAX = 256;
    /** How long a snapshot waits for the votes of other hosts. */
    private static final long COMPARISON_NS = 2 * VoteSchedule.ROUND_NS;

    private static final int ABSENT_ROUNDS = 5;

    /** How long better hosts may leave a snapshot request unanswered. Covers three of their attempts. */
    private static final int LAST_RESORT_ROUNDS = 20;

    /** The weight of witnesses that overrules an opponent. */
    private static final int OVERRULED = 2;

    private static final long NEVER = Long.MAX_VALUE;

    private final long host;
    private final Results results;
    private final VoteSchedule schedule;

    /** The least recently heard first. */
    private final Map<Long, Peer> peers = new LinkedHashMap<>();

    private boolean isStrict;
    private long since = NEVER;

    /** Where the results differed before the checkpoint from which this host continued, or -1. */
    private long inheritedBelow = -1;

    // Set by evaluate.
    private Verdict verdict = Verdict.AGREES;
    private long differsBelow = -1;
    private long betterHost;
    private int flags;
    private int confirmedSupport = 1;
    private boolean isAsked;

    private long firstVoteNs;
    private boolean hasReadOwnVote;
    private long roundNs;
    private int unansweredRounds;
    private long awaitedEnd;
    private long awaitedSinceNs;

    /** What the votes say about this host's results. */
    public enum Verdict {
        AGREES,
        /** They differ from those of hosts that no longer run. */
        CONTRADICTED,
        /** They differ from those of a running host that outranks this one. */
        OUTVOTED
    }

    /** More support wins, then agreement with earlier hosts, and then the longer time as a host. */
    private record Rank(int support, boolean isContradicted, long since, long host) {
        static final Comparator<Rank> BEST_FIRST = Comparator.<Rank>comparingInt(rank -> -rank.support)
                .thenComparing(Rank::isContradicted)
                .thenComparingLong(Rank::since)
                .thenComparingLong(Rank::host);
    }

    private static final class Peer {
        final long since;
        Vote vote;
        long voteOffset;
        long agreedEnd;
        int silentRounds;

        // The end and the offset of its first vote that differed.
        long differsBelow = -1;
        long differedAt;

        /** The weight of the hosts that were running then, and had this host's results. */
        int witnesses;

        /** Whether it had more support than this host when it was last running. */
        boolean hadMajority;

        Peer(long since, Vote vote) {
            this.since = since;
            this.vote = vote;
        }

        boolean isRunning() {
            return silentRounds < ABSENT_ROUNDS && !vote.has(Vote.LEAVING);
        }

        boolean isOpponent() {
            return differsBelow >= 0;
        }

        boolean admitsDifference() {
            return vote.has(Vote.OUTVOTED | Vote.CONTRADICTED);
        }
    }

    Agreement(long host, Results results) {
        this.host = host;
        this.results = results;
        this.schedule = new VoteSchedule(results);
    }

    /** Makes every verdict last until its cause is gone, and keeps a contradicted host from outvoting another. */
    public void enforce() {
        isStrict = true;
    }

    public Verdict verdict() {
        return verdict;
    }

    /** Returns an offset below which the results of the {@link #verdict} differ. */
    public long differsBelow() {
        return differsBelow;
    }

    /** Returns whether a running host has other results, whichever of the two is outvoted. */
    public boolean hasOpponent() {
        return peers.values().stream().anyMatch(peer -> peer.isOpponent() && peer.isRunning());
    }

    /** Returns a host that should write the snapshots instead of this one, or 0. */
    public long betterHost() {
        return unansweredRounds < LAST_RESORT_ROUNDS ? betterHost : 0;
    }

    /** Returns whether this host's results cannot be compared until the next snapshot request. */
    public boolean needsInterval() {
        return results.isPrivate();
    }

    void onVote(long offset, Vote vote) {
        if (vote.host() == host) {
            since = Math.min(since, offset);
            schedule.onStored(vote.end());
            hasReadOwnVote = true;
            return;
        }
        final Peer known = peers.remove(vote.host());
        final Peer peer = known != null ? known : new Peer(vote.since() == Vote.NEW ? offset : vote.since(), vote);
        peers.put(vote.host(), peer);
        if (peers.size() > PEERS_MAX) {
            peers.remove(peers.keySet().iterator().next());
        }
        peer.vote = vote;
        peer.voteOffset = offset;
        peer.silentRounds = 0;
        schedule.hurryIf(vote.since() == Vote.NEW);
        final Results.Match match = results.compare(offset, vote.start(), vote.end(), vote.digest());
        if (match == Results.Match.SAME) {
            peer.agreedEnd = Math.max(peer.agreedEnd, vote.end());
        } else if (match == Results.Match.DIFFERENT && !peer.isOpponent()) {
            peer.differsBelow = vote.end();
            peer.differedAt = offset;
        }
        evaluate();
    }

    /** Reports a renewal or a hold, which a host also sends while its application is busy. */
    void onHeard(long sender) {
        final Peer peer = peers.get(sender);
        if (peer != null) {
            peer.silentRounds = 0;
            evaluate();
        }
    }

    void onSnapshotRequest(long offset) {
        results.onSnapshotRequest(offset);
        schedule.hurryIf(schedule.hasUnsent());
    }

    /** No host replays the commands before a complete snapshot, so earlier hosts no longer contradict this one. */
    void onSnapshotDone(long offset) {
        unansweredRounds = 0;
        if (verdict == Verdict.OUTVOTED || (isStrict && verdict != Verdict.AGREES)) {
            return;
        }
        inheritedBelow = -1;
        for (Peer peer : peers.values()) {
            if (peer.isOpponent() && peer.differsBelow <= offset) {
                peer.witnesses = OVERRULED;
                peer.hadMajority = false;
            }
        }
        evaluate();
    }

    /** Starts again at a snapshot, which has replaced any state that had differed. */
    void onRestored(long offset) {
        results.onRestored(offset);
        inheritedBelow = -1;
        peers.values().removeIf(Peer::isOpponent);
        evaluate();
    }

    private void evaluate() {
        final int flagsBefore = flags;
        final int supportBefore = confirmedSupport;
        int support = 1;
        int opponents = 0;
        boolean isContradicted = inheritedBelow >= 0;
        differsBelow = inheritedBelow;
        confirmedSupport = 1;
        isAsked = false;
        for (Peer peer : peers.values()) {
            if (peer.isOpponent() && peer.witnesses < OVERRULED) {
                peer.witnesses = Math.max(peer.witnesses, witnessesAgainst(peer));
            }
            if (peer.isRunning()) {
                opponents += peer.isOpponent() ? 1 : 0;
                support += peer.isOpponent() ? 0 : 1;
                confirmedSupport += !peer.isOpponent() && isConfirmed(peer) ? 1 : 0;
                isAsked |= peer.vote.has(Vote.DISPUTED);
            } else if (contradicts(peer)) {
                isContradicted = true;
                // One host against one says too little for a report, once the other has left.
                differsBelow = isStrict || peer.hadMajority || peer.witnesses == 0 ? peer.differsBelow : differsBelow;
            }
        }
        if (isStrict && isContradicted) {
            support = 0;
            confirmedSupport = 0;
        }
        verdict = differsBelow < 0 ? Verdict.AGREES : Verdict.CONTRADICTED;
        findBetterHost(new Rank(support, isContradicted, since, host), opponents);
        flags = (verdict == Verdict.OUTVOTED ? Vote.OUTVOTED : 0)
                | (isContradicted ? Vote.CONTRADICTED : 0)
                | (opponents > 0 || betterHost != 0 ? Vote.DISPUTED : 0);
        schedule.hurryIf(flags != flagsBefore || (opponents > 0 && confirmedSupport != supportBefore));
    }

    /** A host that has not answered this one's first vote may have crashed long ago. */
    private boolean isConfirmed(Peer peer) {
        return peer.voteOffset > since;
    }

    private static boolean contradicts(Peer peer) {
        return peer.isOpponent() && !peer.admitsDifference() && (peer.hadMajority || peer.witnesses < OVERRULED);
    }

    private int witnessesAgainst(Peer opponent) {
        int weight = weightOf(since, opponent);
        for (Peer peer : peers.values()) {
            if (!peer.isOpponent() && peer.agreedEnd >= opponent.differsBelow) {
                weight += weightOf(peer.since, opponent);
            }
        }
        return weight;
    }

    /** One witness that started before the opponent overrules it, and so do two that ran beside it. */
    private static int weightOf(long witnessSince, Peer opponent) {
        if (witnessSince < opponent.since) {
            return OVERRULED;
        }
        return witnessSince < opponent.differedAt ? 1 : 0;
    }

    private void findBetterHost(Rank own, int opponents) {
        betterHost = 0;
        Rank best = own;
        for (Peer peer : peers.values()) {
            if (peer.isRunning() && peer.isOpponent()) {
                // The host that votes first has not seen the others differ yet, and claims too much.
                final int support = Math.min(peer.vote.support(), opponents);
                final Rank rank = new Rank(support, peer.vote.has(Vote.CONTRADICTED), peer.since, peer.vote.host());
                peer.hadMajority = support > own.support;
                if (Rank.BEST_FIRST.compare(rank, best) < 0) {
                    best = rank;
                    betterHost = rank.host;
                    verdict = Verdict.OUTVOTED;
                    differsBelow = peer.differsBelow;
                }
            } else if (peer.isRunning() && own.isContradicted && betterHost == 0 && !peer.admitsDifference()) {
                betterHost = peer.vote.host();
            }
        }
    }

    /** Starts to wait for the votes on all results so far, because this host has captured a snapshot. */
    public void beginComparison(long nowNs) {
        awaitedEnd = results.end();
        awaitedSinceNs = nowNs;
    }

    /** Returns whether the votes that could outvote this host have arrived, or are overdue. */
    public boolean isCompared(long nowNs) {
        int running = 1;
        int agreeing = 1;
        int awaited = 0;
        for (Peer peer : peers.values()) {
            running += peer.isRunning() ? 1 : 0;
            awaited += isAwaited(peer) ? 1 : 0;
            agreeing += peer.isRunning() && !peer.isOpponent() && !isAwaited(peer) ? 1 : 0;
        }
        // A host that continued from a checkpoint learns of the others only from their answers to its first vote.
        final boolean knowsPeers = since != NEVER && (inheritedBelow < 0 || nowNs - firstVoteNs >= COMPARISON_NS);
        if (knowsPeers && (awaited == 0 || 2 * agreeing > running)) {
            return true;
        }
        if (nowNs - awaitedSinceNs < COMPARISON_NS) {
            return false;
        }
        peers.values().stream().filter(this::isAwaited).forEach(peer -> peer.silentRounds = ABSENT_ROUNDS);
        evaluate();
        return true;
    }

    private boolean isAwaited(Peer peer) {
        return peer.isRunning() && !peer.isOpponent() && (peer.vote.end() < awaitedEnd || !isConfirmed(peer));
    }

    /** Returns whether {@link #poll} will return a vote within a round, even if no record arrives. */
    public boolean hasVoteDue() {
        return schedule.hasNews() || since == NEVER || isAsked || (flags & Vote.DISPUTED) != 0;
    }

    /**
     * Returns a vote to append, or null if none is due. Call it only once the host has caught up.
     *
     * @param isUnanswered whether the last snapshot request has led to no snapshot, and no host is working on one
     */
    public byte @Nullable [] poll(long nowNs, boolean isUnanswered) {
        unansweredRounds = isUnanswered ? unansweredRounds : 0;
        if (hasReadOwnVote && nowNs - roundNs >= VoteSchedule.ROUND_NS) {
            endRound(nowNs);
        }
        if (!schedule.hasVoted()) {
            firstVoteNs = nowNs;
            roundNs = nowNs;
        }
        final Results.Interval interval = schedule.poll(nowNs, hasVoteDue());
        return interval == null ? null : vote(interval, flags);
    }

    private void endRound(long nowNs) {
        hasReadOwnVote = false;
        roundNs = nowNs;
        unansweredRounds = betterHost == 0 ? 0 : Math.min(LAST_RESORT_ROUNDS, unansweredRounds + 1);
        peers.values().forEach(peer -> peer.silentRounds = Math.min(ABSENT_ROUNDS, peer.silentRounds + 1));
        evaluate();
    }

    /** Returns the last vote of a host that closes. */
    public byte[] leave() {
        return vote(results.after(results.end() - 1), flags | Vote.LEAVING);
    }

    private byte[] vote(Results.Interval interval, int withFlags) {
        final long first = since == NEVER ? Vote.NEW : since;
        return new Vote(host, first, interval.start, interval.end, (int) interval.digest, confirmedSupport, withFlags)
                .encode();
    }

    /** Writes what a host needs to continue at an offset. */
    void write(DataOutput out, long nextOffset) throws IOException {
        out.writeLong(differsBelow);
        results.write(out, nextOffset);
    }

    void read(DataInput in, long nextOffset) throws IOException {
        inheritedBelow = in.readLong();
        results.read(in, nextOffset, inheritedBelow >= 0);
        evaluate();
    }
}
