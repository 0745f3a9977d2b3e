package io.tidemark.coordination.zk.embedded;

import io.tidemark.coordination.spi.SystemSeam;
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

    private static final int CAPACITY = 1024;

    private final MemberPeer peer;
    private final LongSupplier nanoClock = SystemSeam.nanoClock();
    private final Set<Long> emptyMembers = new HashSet<>();

    /** Ends the election round of a member that may vote from here on. */
    static final class NewEnsemble extends RuntimeException {}

    VoteFilter(MemberPeer peer) {
        super(CAPACITY);
        this.peer = peer;
    }

    @Override
    public @Nullable Notification poll(long timeout, TimeUnit unit) throws InterruptedException {
        long deadlineNs = nanoClock.getAsLong() + Math.min(unit.toNanos(timeout), POLL_NS_MAX);
        while (true) {
            Notification vote = super.poll(deadlineNs - nanoClock.getAsLong(), TimeUnit.NANOSECONDS);
            if (vote == null || counts(vote)) {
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
        if (!peer.abstains()) {
            return zxid != MemberPeer.ABSTAINING_ZXID;
        }
        if (zxid > EMPTY_ZXID_MAX) {
            emptyMembers.remove(sender);
        } else if (sender != peer.serverId()
                && emptyMembers.add(sender)
                && emptyMembers.size() == peer.getView().size() - 1) {
            throw new NewEnsemble();
        }
        return false;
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
