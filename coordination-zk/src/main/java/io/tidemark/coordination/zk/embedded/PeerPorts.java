package io.tidemark.coordination.zk.embedded;

import io.tidemark.coordination.internal.TlsCache;
import io.tidemark.coordination.zk.embedded.MemberList.Member;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.Socket;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.apache.zookeeper.server.quorum.MultipleAddresses;
import org.apache.zookeeper.server.quorum.QuorumCnxManager;
import org.apache.zookeeper.server.quorum.auth.NullQuorumAuthLearner;
import org.apache.zookeeper.server.quorum.auth.NullQuorumAuthServer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Hands a connection on the election or the quorum port to ZooKeeper only after an exchange of greetings that admits
 * it. Runs on ZooKeeper's connection threads.
 */
final class PeerPorts extends QuorumCnxManager {
    private static final Logger LOG = LoggerFactory.getLogger(PeerPorts.class);
    private static final int THREADS_MAX = 20;

    private final Membership membership;
    private final @Nullable TlsCache tls;

    /** ZooKeeper holds this object's own monitor while it resolves names, which must not delay a stop. */
    private final Object haltLock = new Object();

    private boolean isHalted;

    PeerPorts(MemberPeer peer, Membership membership, @Nullable TlsCache tls) {
        // The last argument moves accepted connections off the listener's thread.
        super(
                peer,
                peer.serverId(),
                peer.getView(),
                new NullQuorumAuthServer(),
                new NullQuorumAuthLearner(),
                GreetingWire.TIMEOUT_MS,
                false,
                THREADS_MAX,
                true);
        this.membership = membership;
        this.tls = tls;
    }

    @Override
    public void halt() {
        synchronized (haltLock) {
            isHalted = true;
        }
        super.halt();
    }

    /** {@link MemberThreads#wake} interrupts the caller so that it checks its stop flag. It would log a warning. */
    @Override
    public @Nullable Message pollRecvQueue(long timeout, TimeUnit unit) {
        try {
            return super.pollRecvQueue(timeout, unit);
        } catch (InterruptedException woken) {
            return null;
        }
    }

    /** ZooKeeper can still send a vote after {@link #halt}, and would log the rejected task as an error. */
    @Override
    public boolean initiateConnectionAsync(MultipleAddresses address, Long serverId) {
        synchronized (haltLock) {
            return !isHalted && super.initiateConnectionAsync(address, serverId);
        }
    }

    @Override
    public void initiateConnection(MultipleAddresses address, Long serverId) {
        Member to = membership.roster().withServerId(serverId).orElse(null);
        if (to == null) {
            return;
        }
        Socket socket = null;
        try {
            socket = GreetingWire.newSocket(tls);
            GreetingWire.connect(socket, to);
            // The other member may have connected during the greeting, and would close that connection for this one.
            if (greet(socket, to, membership) && !connectedToPeer(serverId)) {
                Internals.call(
                        QuorumCnxManager.class,
                        "startConnection",
                        List.of(Socket.class, Long.class),
                        this,
                        new QuorumStreams.ElectionSocket(socket),
                        serverId);
                socket = null;
            }
        } catch (IOException failed) {
            LOG.debug("cannot connect to a member: member={}", to, failed);
        } finally {
            closeQuietly(socket);
        }
    }

    @Override
    public void receiveConnection(Socket socket) {
        try {
            DataInputStream input = new DataInputStream(new BufferedInputStream(socket.getInputStream()));
            boolean isAdmitted = answer(socket, input, membership);
            input.mark(1);
            // A member that only wanted to greet closes the connection.
            if (isAdmitted && input.read() >= 0) {
                input.reset();
                Internals.call(
                        QuorumCnxManager.class,
                        "handleConnection",
                        List.of(Socket.class, DataInputStream.class),
                        this,
                        new QuorumStreams.ElectionSocket(socket),
                        input);
                return;
            }
        } catch (IOException failed) {
            LOG.debug("a connection to the election port failed: from={}", socket.getRemoteSocketAddress(), failed);
        }
        closeQuietly(socket);
    }

    /** Runs before a follower registers with its leader. */
    static void greetLeader(Socket socket, long serverId, Membership membership) throws IOException {
        Member leader = membership.roster().withServerId(serverId).orElse(null);
        if (leader == null || !greet(socket, leader, membership)) {
            throw new IOException("this member may not follow the leader: serverId=" + serverId);
        }
    }

    /** Runs before a leader reads a follower's first packet. */
    static void admitFollower(Socket socket, DataInputStream input, Membership membership) throws IOException {
        int timeoutMs = socket.getSoTimeout();
        socket.setSoTimeout(GreetingWire.TIMEOUT_MS);
        if (!answer(socket, input, membership)) {
            throw new IOException("the follower is not admitted");
        }
        socket.setSoTimeout(timeoutMs);
    }

    /** Returns whether the connection is admitted. */
    static boolean greet(Socket socket, Member to, Membership membership) throws IOException {
        Greeting own = membership.greeting();
        Greeting theirs = GreetingWire.exchange(socket, own);
        membership.heard(to, theirs);
        return membership.admits(own, theirs) && theirs.member().serverId() == to.serverId();
    }

    private static boolean answer(Socket socket, DataInputStream input, Membership membership) throws IOException {
        if (input.readLong() != GreetingWire.MAGIC) {
            return false;
        }
        Greeting theirs = GreetingWire.readAfterMagic(input);
        Greeting own = membership.greeting();
        if (theirs != null) {
            membership.heard(theirs.member(), theirs);
        }
        GreetingWire.write(socket, own);
        return theirs != null && membership.admits(own, theirs);
    }

    static void closeQuietly(@Nullable Socket socket) {
        try {
            if (socket != null) {
                socket.close();
            }
        } catch (IOException failed) {
            LOG.debug("a connection to a member cannot be closed", failed);
        }
    }
}
