package io.tidemark.coordination.zk.embedded;

import io.tidemark.coordination.zk.embedded.Greeting.Position;
import java.util.HashSet;
import java.util.Set;

/**
 * Decides which votes a member's election counts, and detects that the ensemble is new: every other member reports that
 * it has no transactions. Used by the peer's thread.
 */
final class Ballot {
    /** ZooKeeper counts neither the vote nor the epoch acknowledgement of a member that reports this zxid. */
    static final long ABSTAINING_ZXID = -1;

    /** The start of the first epoch, which a member reaches without any transaction. */
    private static final long EMPTY_ZXID_MAX = 1L << 32;

    /** One timeout may only mean that a reply is slow. */
    private static final int STALLS_MAX = 2;

    private final Membership membership;
    private final Set<Long> emptyMembers = new HashSet<>();
    private final Set<Long> votersOfOlderData = new HashSet<>();
    private boolean abstains;
    private int stalls;
    private int members;

    Ballot(Membership membership) {
        this.membership = membership;
    }

    void beginRound(int memberCount) {
        members = memberCount;
        abstains = membership.abstains();
        votersOfOlderData.clear();
        stalls = 0;
    }

    /**
     * Runs when no vote has counted for a while (R31). ZooKeeper ignores the votes of earlier rounds, and learns of a
     * later round only from a vote that counts. So a copy with the most recent data raises its round until it is heard.
     */
    void timeOut() {
        Position floor = membership.floor();
        if (floor != null
                && 2 * votersOfOlderData.size() >= members
                && membership.greeting().position().compareTo(floor) >= 0) {
            stalls++;
        }
    }

    /** Returns whether the round must end, because the member may vote from here on, has a new list, or stalls. */
    boolean needsNextRound(Peer peer) {
        return (abstains && !membership.abstains()) || !peer.runsWith(membership.roster()) || stalls >= STALLS_MAX;
    }

    /**
     * Judges the vote of a member with the same list, which may be this one (R30).
     *
     * @param isLooking false if the sender reports the leader that it has already chosen
     */
    boolean counts(long sender, boolean isLooking, Position candidate) {
        votersOfOlderData.remove(sender);
        if (!isLooking) {
            emptyMembers.remove(sender);
            return true;
        }
        if (!abstains) {
            Position floor = membership.floor();
            if (candidate.zxid() == ABSTAINING_ZXID) {
                return false;
            }
            boolean isOlder = floor != null && candidate.compareTo(floor) < 0;
            if (isOlder) {
                votersOfOlderData.add(sender);
            }
            return !isOlder;
        }
        if (membership.hasData() || candidate.zxid() > EMPTY_ZXID_MAX || reportsTransactions(sender)) {
            emptyMembers.remove(sender);
        } else if (sender != membership.identity().own().serverId()
                && emptyMembers.add(sender)
                && emptyMembers.size() == members - 1) {
            membership.found();
        }
        return false;
    }

    /** The vote of a copy that abstains looks like that of an empty member. */
    private boolean reportsTransactions(long sender) {
        return membership
                .roster()
                .withServerId(sender)
                .map(membership.contacts()::latest)
                .filter(greeting -> greeting.position().zxid() > EMPTY_ZXID_MAX)
                .isPresent();
    }
}
