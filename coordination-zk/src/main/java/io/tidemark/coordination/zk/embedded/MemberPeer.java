package io.tidemark.coordination.zk.embedded;

import io.tidemark.coordination.CoordinationServer;
import io.tidemark.coordination.internal.TlsCache;
import io.tidemark.coordination.zk.embedded.MemberList.Member;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.StringReader;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.apache.zookeeper.common.X509Exception;
import org.apache.zookeeper.server.DataNode;
import org.apache.zookeeper.server.DataTree;
import org.apache.zookeeper.server.NIOServerCnxnFactory;
import org.apache.zookeeper.server.ServerCnxnFactory;
import org.apache.zookeeper.server.ZKDatabase;
import org.apache.zookeeper.server.ZooKeeperServer;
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
import org.apache.zookeeper.server.quorum.auth.QuorumAuthLearner;
import org.apache.zookeeper.server.quorum.auth.QuorumAuthServer;
import org.apache.zookeeper.server.quorum.flexible.QuorumMaj;
import org.apache.zookeeper.server.quorum.flexible.QuorumVerifier;
import org.jspecify.annotations.Nullable;

/**
 * ZooKeeper's server, configured without JVM-wide state.
 *
 * <p>A member without data may have lost transactions that it acknowledged, so its vote could elect a leader that lacks
 * them. So may one that was restored from a copy. {@link Membership} decides when a member abstains. The member's own
 * thread writes {@code greeters}, and the peer's thread the other volatile fields.
 */
final class MemberPeer extends QuorumPeer implements Peer {
    private static final int TICK_MS = 100;
    private static final int SYNC_TICKS_MIN = 5;

    /** A step of joining a leader takes up to six fsyncs. */
    private static final int INIT_TICKS_MIN = 200;

    private static final int CONNECTIONS_PER_HOST_MAX = 256;
    private static final int FAST_LEADER_ELECTION = 3;

    private final Membership membership;
    private final Member own;
    private final MemberAddresses addresses;
    private final Consumer<Throwable> onFailure;
    private final @Nullable TlsCache tls;
    private @Nullable TlsClientPort tlsPort;
    private @Nullable ZKDatabase database;
    private volatile List<Greeter> greeters = List.of();
    private volatile Roster roster;
    private volatile @Nullable Member withOtherList;

    MemberPeer(
            Membership membership,
            MemberAddresses addresses,
            CoordinationServer.Config config,
            @Nullable TlsCache tls,
            Consumer<Throwable> onFailure)
            throws IOException {
        this.membership = membership;
        this.addresses = addresses;
        roster = membership.roster();
        own = membership.identity().own();
        this.onFailure = onFailure;
        this.tls = tls;
        if (tls != null) {
            // The field is final, and only a class in ZooKeeper's package could override createX509Util.
            Internals.set(QuorumPeer.class, "x509Util", this, new TlsPeerSockets(tls));
        }
        // The default opens port 8080 if the host has Jetty.
        Internals.set(QuorumPeer.class, "adminServer", this, new DummyAdminServer());
        setUncaughtExceptionHandler((thread, thrown) -> onFailure.accept(thrown));
        Introductions introductions = new Introductions();
        Internals.set(QuorumPeer.class, "authLearner", this, introductions);
        Internals.set(QuorumPeer.class, "authServer", this, introductions);
        // Selects version 1 of the election protocol, because a member of 0.9 admits version 2 without a greeting.
        setMultiAddressEnabled(false);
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

    /** Uses ZooKeeper's hooks for authentication to let a follower and its leader check each other's identity. */
    private final class Introductions implements QuorumAuthLearner, QuorumAuthServer {
        @Override
        public void authenticate(Socket socket, String host) throws IOException {
            PeerPorts.greetLeader(socket, electedId(), membership);
        }

        @Override
        public void authenticate(Socket socket, DataInputStream input) throws IOException {
            PeerPorts.admitFollower(socket, input, membership);
        }

        /** ZooKeeper calls this from 3.9.6 on. There is nothing to release. */
        @Override
        public void shutdown() {}
    }

    /** Loads the data, binds the ports and starts to look for a leader. The caller must {@link #close} in any case. */
    void open(MemberDirectory directory) throws IOException, ConfigException {
        setTxnFactory(directory.files());
        database = directory.newDatabase();
        setZKDatabase(database);
        if (tls != null) {
            var unused = tls.get();
        }
        setQuorumVerifier(verifier(roster), false);
        initConfigInZKDatabase();
        tlsPort = tls == null ? null : new TlsClientPort(tls);
        InetSocketAddress address = addresses.listening(own.clientPort());
        setCnxnFactory(tlsPort == null ? plainPort(address) : tlsPort.factory(address, CONNECTIONS_PER_HOST_MAX));
        start();
        startGreeting();
    }

    private static ServerCnxnFactory plainPort(InetSocketAddress address) throws IOException {
        ServerCnxnFactory port = new NIOServerCnxnFactory() {
            /** The inherited method reads a total limit from a JVM-wide property, and warns if that is not set. */
            @Override
            protected void initMaxCnxns() {}
        };
        port.configure(address, CONNECTIONS_PER_HOST_MAX, -1, false);
        return port;
    }

    @Override
    public void startGreeting() {
        greeters.forEach(Greeter::close);
        greeters = membership
                .toGreet()
                .map(member -> Greeter.start(member, membership, tls))
                .toList();
    }

    @Override
    public void greetNow() {
        greeters.forEach(Greeter::greetNow);
    }

    /** ZooKeeper publishes the verifier's text in a node. Clients find a changed list there, in a comment. */
    private static QuorumVerifier verifier(Roster roster) throws ConfigException {
        Map<Long, QuorumServer> servers = new HashMap<>();
        for (Member member : roster.all()) {
            String address = member.host() + ":" + member.quorumPort() + ":" + member.electionPort();
            servers.put(member.serverId(), new QuorumServer(member.serverId(), address));
        }
        String published = roster.version() == 0
                ? ""
                : roster.all().stream()
                        .map(Member::toString)
                        .collect(Collectors.joining(",", "\n#tidemark.servers=", ""));
        return new QuorumMaj(servers) {
            @Override
            public String toString() {
                return super.toString() + published;
            }
        };
    }

    @Override
    public boolean runsWith(Roster list) {
        return roster.equals(list);
    }

    /** ZooKeeper does the same when one of its threads fails. */
    @Override
    public void leaveQuorum() {
        ZooKeeperServer server = getActiveServer();
        if (server != null && server.isRunning()) {
            server.getZooKeeperServerListener().notifyStopping("member list", 0);
        }
    }

    /** Runs before a round of an election, so that votes and acknowledgements of two lists are never added up. */
    private void takeCurrentList() {
        Roster current = membership.roster();
        if (runsWith(current)) {
            return;
        }
        try {
            QuorumVerifier verifier = verifier(current);
            // The setter wants a higher version, which would start ZooKeeper's own reconfiguration.
            synchronized (Internals.get(QuorumPeer.class, "QV_LOCK", this)) {
                Internals.set(QuorumPeer.class, "quorumVerifier", this, verifier);
                Internals.set(QuorumPeer.class, "lastSeenQuorumVerifier", this, verifier);
            }
        } catch (ConfigException invalid) {
            onFailure.accept(invalid);
            throw new IllegalStateException(invalid);
        }
        roster = current;
        getQuorumCnxManager().softHalt();
    }

    /** Stops the server and waits for the peer's thread. */
    void close() throws IOException, InterruptedException {
        greeters.forEach(Greeter::close);
        membership.detach();
        if (leads()) {
            // ZooKeeper does this last. A follower that it has disconnected would hear that it leads, and try to join.
            getElectionAlg().shutdown();
        }
        if (tlsPort != null) {
            tlsPort.beforeShutdown();
        }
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

    long serverId() {
        return own.serverId();
    }

    @Override
    public boolean isElecting() {
        return getZabState() == ZabState.ELECTION;
    }

    @Override
    public boolean leads() {
        return leader != null;
    }

    @Override
    public boolean hasQuorum() {
        return getZabState() == ZabState.BROADCAST;
    }

    List<Member> members() {
        return roster.all();
    }

    @Override
    public long electedId() {
        Vote vote = getCurrentVote();
        return vote == null ? -1 : vote.getId();
    }

    @Override
    public String ensembleId() {
        return EnsembleData.ensembleId(tree());
    }

    private DataTree tree() {
        return getZkDb().getDataTree();
    }

    @Override
    public long lastZxid() {
        return tree().lastProcessedZxid;
    }

    @Override
    public long committedZxid() {
        Long zxid = whileServing(this::lastZxid);
        return zxid == null ? 0 : zxid;
    }

    @Override
    public @Nullable Roster committedChange(String chroot, Identity of) {
        DataNode node = tree().getNode(chroot + Roster.CHANGE_KEY.path());
        return node == null ? null : whileServing(() -> EnsembleData.decodeChange(node.getData(), of));
    }

    /** A server that stops adds the uncommitted end of its log to the data. */
    private <T> @Nullable T whileServing(Supplier<@Nullable T> read) {
        ZooKeeperServer server = getActiveServer();
        if (server == null || !server.isRunning() || !hasQuorum()) {
            return null;
        }
        T value = read.get();
        return server.isRunning() ? value : null;
    }

    void sawOtherList(long serverId) {
        withOtherList = roster.withServerId(serverId).orElse(null);
    }

    /** Returns a member whose vote in the current election named other members, or null. */
    @Nullable
    Member withOtherList() {
        return withOtherList;
    }

    @Override
    public List<Member> unreachable() {
        QuorumCnxManager connections = getQuorumCnxManager();
        return roster.all().stream()
                .filter(member -> !member.equals(own) && !connections.connectedToPeer(member.serverId()))
                .toList();
    }

    @Override
    public long getLastLoggedZxid() {
        return membership.abstains() ? Ballot.ABSTAINING_ZXID : super.getLastLoggedZxid();
    }

    @Override
    protected Election createElectionAlgorithm(int algorithm) {
        Election election = super.createElectionAlgorithm(algorithm);
        VoteFilter votes = new VoteFilter(this, membership);
        Internals.set(FastLeaderElection.class, "recvqueue", election, votes);
        return new Election() {
            @Override
            public Vote lookForLeader() throws InterruptedException {
                while (true) {
                    takeCurrentList();
                    votes.beginRound();
                    try {
                        return election.lookForLeader();
                    } catch (VoteFilter.NextRound changed) {
                        // The next round uses the new list or vote.
                    } finally {
                        withOtherList = null;
                    }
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

    /** A follower calls this once for each connection, when its leader has accepted it. */
    @Override
    public void setLeaderAddressAndId(@Nullable MultipleAddresses address, long serverId) {
        super.setLeaderAddressAndId(address, serverId);
        if (address != null && follower != null) {
            QuorumStreams.install(follower);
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
        membership.beforeEpoch(this);
        ((MemberFiles) getTxnFactory()).replace(() -> super.setAcceptedEpoch(epoch));
    }

    @Override
    public void setCurrentEpoch(long epoch) throws IOException {
        membership.beforeEpoch(this);
        ((MemberFiles) getTxnFactory()).replace(() -> super.setCurrentEpoch(epoch));
        membership.afterEpoch(this, epoch);
        // A snapshot has the list of the member that wrote it.
        getZkDb().initConfigInZKDatabase(getQuorumVerifier());
    }

    @Override
    public synchronized void startLeaderElection() {
        membership.attach(this);
        super.startLeaderElection();
    }

    @Override
    public QuorumCnxManager createCnxnManager() {
        return new PeerPorts(this, membership, tls);
    }

    /** The host may have enabled ZooKeeper's own reconfiguration, which is a JVM-wide setting. */
    @Override
    public boolean isReconfigEnabled() {
        return false;
    }

    /** The inherited method logs an error for each vote of an ensemble with one member. */
    @Override
    public QuorumVerifier configFromString(String text) throws IOException, ConfigException {
        Properties properties = new Properties();
        properties.load(new StringReader(text));
        return new QuorumMaj(properties);
    }

    /** There is no configuration file to write. */
    @Override
    public QuorumVerifier setQuorumVerifier(QuorumVerifier verifier, boolean writeToDisk) {
        return super.setQuorumVerifier(verifier, false);
    }

    /** The inherited method also returns null without a configuration file, but warns. */
    @Override
    public @Nullable String getNextDynamicConfigFilename() {
        return null;
    }

    @Override
    public void setLastSeenQuorumVerifier(QuorumVerifier verifier, boolean writeToDisk) {
        super.setLastSeenQuorumVerifier(verifier, false);
    }
}
