package io.tidemark.coordination.zk.embedded;

import io.tidemark.coordination.internal.support.SystemSeam;
import io.tidemark.coordination.zk.embedded.Greeting.Position;
import java.net.InetSocketAddress;
import java.util.Map;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.apache.zookeeper.server.quorum.FastLeaderElection.Notification;
import org.apache.zookeeper.server.quorum.QuorumPeer.QuorumServer;
import org.apache.zookeeper.server.quorum.QuorumPeer.ServerState;
import org.apache.zookeeper.server.quorum.flexible.QuorumVerifier;
import org.jspecify.annotations.Nullable;

/**
 * The queue from which a member's election reads votes. It drops those of members with another member list, and those
 * that the {@link Ballot} does not count. Polled by the peer's thread.
 */
@SuppressWarnings("serial")
final class VoteFilter extends LinkedBlockingQueue<Notification> {
    /** The election repeats its vote after each empty poll, and would back off to a minute. */
    private static final long POLL_NS_MAX = TimeUnit.SECONDS.toNanos(2);

    private static final long CHECK_NS = TimeUnit.MILLISECONDS.toNanos(100);
    private static final int CAPACITY = 1024;

    private final MemberPeer peer;
    private final Ballot ballot;
    private final LongSupplier nanoClock = SystemSeam.nanoClock();

    /** Ends a round of the election. */
    static final class NextRound extends RuntimeException {}

    VoteFilter(MemberPeer peer, Membership membership) {
        super(CAPACITY);
        this.peer = peer;
        ballot = new Ballot(membership);
    }

    void beginRound() {
        ballot.beginRound(peer.members().size());
    }

    @Override
    public @Nullable Notification poll(long timeout, TimeUnit unit) throws InterruptedException {
        long deadlineNs = nanoClock.getAsLong() + Math.min(unit.toNanos(timeout), POLL_NS_MAX);
        while (true) {
            if (ballot.needsNextRound(peer)) {
                throw new NextRound();
            }
            long leftNs = deadlineNs - nanoClock.getAsLong();
            Notification vote = super.poll(Math.min(leftNs, CHECK_NS), TimeUnit.NANOSECONDS);
            if (vote == null && leftNs <= CHECK_NS) {
                ballot.timeOut();
                return null;
            }
            if (vote != null && counts(vote)) {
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
        return ballot.counts(
                sender,
                Internals.get(Notification.class, "state", vote) == ServerState.LOOKING,
                new Position((Long) Internals.get(Notification.class, "peerEpoch", vote), zxid));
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
