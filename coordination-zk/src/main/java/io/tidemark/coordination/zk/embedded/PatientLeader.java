package io.tidemark.coordination.zk.embedded;

import java.io.IOException;
import java.net.Socket;
import org.apache.zookeeper.server.ZKDatabase;
import org.apache.zookeeper.server.persistence.FileTxnSnapLog;
import org.apache.zookeeper.server.quorum.Leader;
import org.apache.zookeeper.server.quorum.LeaderZooKeeperServer;
import org.apache.zookeeper.server.quorum.LearnerHandler;
import org.apache.zookeeper.server.quorum.QuorumPeer;

/**
 * A leader that keeps followers with slow disks. ZooKeeper has one limit for a follower's silence and for its fsync of
 * a proposal. The leader still resigns after {@code syncLimit} ticks without pings from a majority.
 */
final class PatientLeader extends Leader {
    private final QuorumPeer peer;

    PatientLeader(QuorumPeer peer, FileTxnSnapLog files, ZKDatabase database) throws IOException {
        super(peer, new LeaderZooKeeperServer(files, peer, database));
        this.peer = peer;
    }

    /** The time after which the leader disconnects a follower that owes an acknowledgement. */
    @Override
    public int syncTimeout() {
        return peer.getTickTime() * peer.getInitLimit();
    }

    /** The handler's thread calls this after it has read the first packet, and before it writes one. */
    @Override
    public void registerLearnerHandlerBean(LearnerHandler handler, Socket socket) {
        QuorumStreams.install(handler);
        super.registerLearnerHandlerBean(handler, socket);
    }
}
