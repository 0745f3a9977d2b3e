package io.tidemark.coordination.zk.embedded;

import io.tidemark.coordination.spi.SystemSeam;
import io.tidemark.coordination.zk.embedded.Greeting.Position;
import java.net.InetSocketAddress;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.apache.zookeeper.server.quorum.FastLeaderElection.Notification;
import org.apache.zookeeper.server.quorum.QuorumPeer.QuorumServer;
import org.apache.zookeeper.server.quorum.QuorumPeer.ServerState;
import org.apache.zookeeper.server.quorum.flexible.QuorumVerifier;
import org.jspecify.annotations.Nullable;

/**
 * The queue from which a member's election reads votes. It drops those of members with another member list, and detects
 * that the ensemble is new: every other member reports that it has no transactions. Polled by the peer's thread.
 */
@SuppressWarnings("serial")
final class VoteFilter extends LinkedBlockingQueue<Notification> {
    /** The start of the first epoch, which a member reaches without any transaction. */
    private static final long EMPTY_ZXID_MAX = 1L << 32;

    /** The election repeats its vote after each empty poll, and would back off to a minute. */
    private static final long POLL_NS_MAX = TimeUnit.SECONDS.toNanos(2);

    private static final long CHECK_NS = TimeUnit.MILLISECONDS.toNanos(100);
    private static final int CAPACITY = 1024;

    private final MemberPeer peer;
    private final Membership membership;
    private final LongSupplier nanoClock = SystemSeam.nanoClock();
    private final Set<Long> emptyMembers = new HashSet<>();
    private boolean abstains;

    /** Ends the election round of a member that may vote from here on, or has a new list. */
    static final class NextRound extends RuntimeException {}

    VoteFilter(MemberPeer peer, Membership membership) {
        super(CAPACITY);
        this.peer = peer;
        this.membership = membership;
    }

    void beginRound() {
        abstains = membership.abstains();
    }

    @Override
    public @Nullable Notification poll(long timeout, TimeUnit unit) throws InterruptedException {
        long deadlineNs = nanoClock.getAsLong() + Math.min(unit.toNanos(timeout), POLL_NS_MAX);
        while (true) {
            if ((abstains && !membership.abstains()) || !peer.runsWith(membership.roster())) {
                throw new NextRound();
            }
            long leftNs = deadlineNs - nanoClock.getAsLong();
            Notification vote = super.poll(Math.min(leftNs, CHECK_NS), TimeUnit.NANOSECONDS);
            if (vote == null ? leftNs <= CHECK_NS : counts(vote)) {
                return vote;
            }
        }
    }

    private boolean counts(Notification vote) {
        long sender = (Long) Internals.get(Notification.class, "sid", vote);
        long zxid = (Long) Internals.get(Notification.class, "zxid", vote);
        if (Internals.get(Notification.class, "qv", vote) instanceof QuorumVerifier theirs
                && !isOwnList(theirs.getAllMembers())) {
            peer.sawOtherList(sender);
            return false;
        }
        if (Internals.get(Notification.class, "state", vote) != ServerState.LOOKING) {
            emptyMembers.remove(sender);
            return true;
        }
        if (!abstains) {
            Position floor = membership.floor();
            Position candidate = new Position((Long) Internals.get(Notification.class, "peerEpoch", vote), zxid);
            return zxid != MemberPeer.ABSTAINING_ZXID && (floor == null || candidate.compareTo(floor) >= 0);
        }
        if (membership.hasData() || zxid > EMPTY_ZXID_MAX || reportsTransactions(sender)) {
            emptyMembers.remove(sender);
        } else if (sender != peer.serverId()
                && emptyMembers.add(sender)
                && emptyMembers.size() == peer.getView().size() - 1) {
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

    private boolean isOwnList(Map<Long, QuorumServer> theirs) {
        Map<Long, QuorumServer> own = peer.getView();
        return own.keySet().equals(theirs.keySet())
                && own.values().stream().allMatch(member -> isSame(member, theirs.get(member.id)));
    }

    private static boolean isSame(QuorumServer own, @Nullable QuorumServer theirs) {
        if (theirs == null) {
            return false;
        }
        InetSocketAddress first = own.addr.getOne();
        InetSocketAddress second = theirs.addr.getOne();
        // A name may resolve to another address than at the start.
        return first.equals(second)
                || (first.getPort() == second.getPort() && first.getHostString().equals(second.getHostString()));
    }
}
