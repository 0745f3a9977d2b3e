package io.tidemark.coordination.zk.embedded;

import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.CoordinationConfig;
import io.tidemark.coordination.CoordinationMembers;
import io.tidemark.coordination.CoordinationProvider;
import io.tidemark.coordination.CoordinationServer;
import io.tidemark.coordination.MemberHosts;
import io.tidemark.coordination.zk.ZkCoordinationProvider;
import java.net.URI;
import java.util.Optional;

/**
 * The provider for {@code zk+embedded://h1:2181,h2:2181,h3:2181/chroot}, a ZooKeeper ensemble whose members run inside
 * the listed hosts. For a client, the URI means the same as with the scheme {@code zk}. Thread-safe.
 */
public final class EmbeddedZkProvider implements CoordinationProvider {
    /** Creates the provider; called by {@link java.util.ServiceLoader}. */
    public EmbeddedZkProvider() {}

    @Override
    public String scheme() {
        return "zk+embedded";
    }

    @Override
    public Coordination open(URI uri, CoordinationConfig config) {
        return new ZkCoordinationProvider().open(MemberList.parse(uri).clientUri(), config);
    }

    @Override
    public Optional<MemberHosts> memberHosts(URI uri, int id) {
        MemberList members = MemberList.parse(uri);
        return Optional.of(new MemberAddresses(members.withId(id), members.bind()).hosts(members.all()));
    }

    @Override
    public Optional<CoordinationServer> serve(URI uri, CoordinationServer.Config config) {
        MemberList members = MemberList.parse(uri);
        MemberList.Member own = members.withId(config.id());
        members.checkSecurity(config.security());
        return Optional.of(EmbeddedServer.start(members, own, config));
    }

    @Override
    public void forceNewEnsemble(URI uri, CoordinationServer.Config config) {
        MemberList members = MemberList.parse(uri);
        members.checkSecurity(config.security());
        ForcedEnsemble.create(members, config);
    }

    @Override
    public CoordinationMembers members(URI uri, CoordinationConfig config) {
        MemberList members = MemberList.parse(uri);
        return new MemberChanges(members, config, new RemoteEnsemble(members, config));
    }
}
