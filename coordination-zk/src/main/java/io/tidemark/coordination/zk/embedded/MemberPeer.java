package io.tidemark.coordination.zk.embedded;

import io.tidemark.coordination.CoordinationServer;
import io.tidemark.coordination.TlsConfig;
import io.tidemark.coordination.spi.TlsMaterial;
import io.tidemark.coordination.zk.embedded.MemberList.Member;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.apache.zookeeper.common.X509Exception;
import org.apache.zookeeper.server.NIOServerCnxnFactory;
import org.apache.zookeeper.server.ServerCnxnFactory;
import org.apache.zookeeper.server.ZKDatabase;
import org.apache.zookeeper.server.admin.DummyAdminServer;
import org.apache.zookeeper.server.persistence.FileTxnSnapLog;
import org.apache.zookeeper.server.quorum.Election;
import org.apache.zookeeper.server.quorum.FastLeaderElection;
import org.apache.zookeeper.server.quorum.Leader;
import org.apache.zookeeper.server.quorum.MultipleAddresses;
import org.apache.zookeeper.server.quorum.QuorumCnxManager;
import org.apache.zookeeper.server.quorum.QuorumPeer;
import org.apache.zookeeper.server.quorum.QuorumPeerConfig.ConfigException;
import org.apache.zookeeper.server.quorum.Vote;
import org.apache.zookeeper.server.quorum.flexible.QuorumMaj;
import org.apache.zookeeper.server.quorum.flexible.QuorumVerifier;
import org.jspecify.annotations.Nullable;

/**
 * ZooKeeper's server, configured without JVM-wide state.
 *
 * <p>A member without data may have lost transactions that it acknowledged, so its vote could elect a leader that lacks
 * them. It abstains until it has copied the data of a leader that the others elected, or until every other member
 * reports that it is empty too. The peer's thread writes the volatile fields.
 */
final class MemberPeer extends QuorumPeer {
    /** ZooKeeper counts neither the vote nor the epoch acknowledgement of a member that reports this zxid. */
    static final long ABSTAINING_ZXID = -1;

    private static final int TICK_MS = 100;
    private static final int SYNC_TICKS_MIN = 5;

    /** A step of joining a leader takes up to six fsyncs. */
    private static final int INIT_TICKS_MIN = 200;

    private static final int CONNECTIONS_PER_HOST_MAX = 256;
    private static final int FAST_LEADER_ELECTION = 3;

    private final MemberList members;
    private final Member own;
    private final MemberAddresses addresses;
    private final Consumer<Throwable> onFailure;
    private final @Nullable TlsConfig tls;
    private @Nullable TlsClientPort tlsPort;
    private @Nullable ZKDatabase database;
    private volatile boolean isNewEnsemble;
    private volatile @Nullable Member withOtherList;

    MemberPeer(MemberList members, Member own, CoordinationServer.Config config, Consumer<Throwable> onFailure)
            throws IOException {
        this.members = members;
        this.own = own;
        addresses = new MemberAddresses(own, members.bind());
        this.onFailure = onFailure;
        tls = config.security().tls().orElse(null);
        if (tls != null) {
            Internals.set(QuorumPeer.class, "x509Util", this, new TlsPeerSockets(tls));
        }
        // The default opens port 8080 if the host has Jetty.
        Internals.set(QuorumPeer.class, "adminServer", this, new DummyAdminServer());
        setUncaughtExceptionHandler((thread, thrown) -> onFailure.accept(thrown));
        setMyid(own.serverId());
        setElectionType(FAST_LEADER_ELECTION);
        setSslQuorum(tls != null);
        setTickTime(TICK_MS);
        // A silent leader must be replaced, and the sessions moved, before the brokers' leases end.
        int syncTicks = Math.max(SYNC_TICKS_MIN, (int) (config.sessionTtl().toMillis() / 8 / TICK_MS));
        setSyncLimit(syncTicks);
        setInitLimit(Math.max(INIT_TICKS_MIN, syncTicks));
        setMinSessionTimeout(2 * TICK_MS);
        setMaxSessionTimeout((int) TimeUnit.MINUTES.toMillis(10));
    }

    /** Loads the data, binds the ports and starts to look for a leader. The caller must {@link #close} in any case. */
    void open(MemberDirectory directory) throws IOException, ConfigException {
        setTxnFactory(directory.files());
        database = directory.newDatabase();
        setZKDatabase(database);
        if (tls != null) {
            var unused = TlsMaterial.read(tls);
        }
        Map<Long, QuorumServer> servers = new HashMap<>();
        for (Member member : members.all()) {
            String address = member.host() + ":" + member.quorumPort() + ":" + member.electionPort();
            servers.put(member.serverId(), new QuorumServer(member.serverId(), address));
        }
        setQuorumVerifier(new QuorumMaj(servers), false);
        initConfigInZKDatabase();
        tlsPort = tls == null ? null : new TlsClientPort(tls);
        ServerCnxnFactory clients = tlsPort == null ? new NIOServerCnxnFactory() : tlsPort.factory();
        clients.configure(addresses.listening(own.clientPort()), CONNECTIONS_PER_HOST_MAX, -1, false);
        setCnxnFactory(clients);
        start();
    }

    /** Stops the server and waits for the peer's thread. */
    void close() throws IOException, InterruptedException {
        shutdown();
        join(TimeUnit.SECONDS.toMillis(5));
        if (tlsPort != null) {
            tlsPort.close();
        }
        // The peer's thread may have reopened the log.
        getTxnFactory().close();
    }

    ZKDatabase database() {
        return getZkDb();
    }

    List<Member> members() {
        return members.all();
    }

    long serverId() {
        return own.serverId();
    }

    boolean hasQuorum() {
        return getZabState() == ZabState.BROADCAST;
    }

    boolean abstains() {
        try {
            return !isNewEnsemble && getCurrentEpoch() == 0;
        } catch (IOException unreadable) {
            throw new UncheckedIOException(unreadable);
        }
    }

    void sawOtherList(long serverId) {
        withOtherList = members.all().get((int) serverId - 1);
    }

    /** Returns a member whose vote in the current election named other members, or null. */
    @Nullable
    Member withOtherList() {
        return withOtherList;
    }

    /** Returns the other members to which this one has no connection. */
    List<Member> unreachable() {
        QuorumCnxManager connections = getQuorumCnxManager();
        return members.all().stream()
                .filter(member -> !member.equals(own) && !connections.connectedToPeer(member.serverId()))
                .toList();
    }

    @Override
    public long getLastLoggedZxid() {
        return abstains() ? ABSTAINING_ZXID : super.getLastLoggedZxid();
    }

    @Override
    protected Election createElectionAlgorithm(int algorithm) {
        Election election = super.createElectionAlgorithm(algorithm);
        Internals.set(FastLeaderElection.class, "recvqueue", election, new VoteFilter(this));
        return new Election() {
            @Override
            public Vote lookForLeader() throws InterruptedException {
                try {
                    return election.lookForLeader();
                } catch (VoteFilter.NewEnsemble everyMemberIsEmpty) {
                    isNewEnsemble = true;
                    return election.lookForLeader();
                } finally {
                    withOtherList = null;
                }
            }

            @Override
            public void shutdown() {
                election.shutdown();
            }
        };
    }

    /** Without its quorum port, the member would win every election and never lead. */
    @Override
    protected Leader makeLeader(FileTxnSnapLog files) throws IOException, X509Exception {
        try {
            return new PatientLeader(this, files, Objects.requireNonNull(database));
        } catch (IOException failed) {
            onFailure.accept(addresses.cannotBind(own.quorumPort(), failed));
            throw failed;
        }
    }

    @Override
    public MultipleAddresses getQuorumAddress() {
        return addresses.quorum(super.getQuorumAddress());
    }

    @Override
    public MultipleAddresses getElectionAddress() {
        return addresses.election(super.getElectionAddress());
    }

    @Override
    public void setAcceptedEpoch(long epoch) throws IOException {
        ((MemberFiles) getTxnFactory()).replace(() -> super.setAcceptedEpoch(epoch));
    }

    @Override
    public void setCurrentEpoch(long epoch) throws IOException {
        ((MemberFiles) getTxnFactory()).replace(() -> super.setCurrentEpoch(epoch));
    }

    /** The URI is the only member list, so there is no configuration file to write. */
    @Override
    public QuorumVerifier setQuorumVerifier(QuorumVerifier verifier, boolean writeToDisk) {
        return super.setQuorumVerifier(verifier, false);
    }

    @Override
    public void setLastSeenQuorumVerifier(QuorumVerifier verifier, boolean writeToDisk) {
        super.setLastSeenQuorumVerifier(verifier, false);
    }
}
