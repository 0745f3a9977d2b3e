package io.tidemark.coordination.zk;

import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.CoordinationConfig;
import io.tidemark.coordination.Coordinations;
import io.tidemark.coordination.Credentials;
import io.tidemark.coordination.MemberProxies;
import io.tidemark.coordination.RejectionContract;
import io.tidemark.coordination.Secret;
import io.tidemark.coordination.TestIdentity;
import io.tidemark.coordination.TlsConfig;
import io.tidemark.coordination.TlsStore;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;

/** Three real servers with TLS and client certificates, and clients of the digest scheme. */
@Tag("slow")
@Tag("long")
class ZkRejectionTest extends RejectionContract {
    private static final boolean LONG = Boolean.getBoolean("tidemark.long");
    private static final String ADDRESS = "ip:127.0.0.1";
    private static final String OWNER = "member:known-to-members";
    private static final String OTHER = "other:known-to-others";
    private static final String HAS_DIGEST = "zookeeper.DigestAuthenticationProvider.enabled";

    private final MemberProxies proxies = new MemberProxies();
    private final List<TestIdentity> served = new ArrayList<>();
    private List<ZkProcess> members = List.of();
    private TestIdentity authority;
    private TestIdentity valid;
    private TestIdentity expired;
    private TestIdentity own;

    @BeforeAll
    void start(@TempDir Path directory) {
        authority = TestIdentity.authority(directory, "authority");
        valid = authority.issue("valid", ADDRESS, false);
        expired = authority.issue("expired", ADDRESS, true);
        own = new TestIdentity(directory, "client").replaceWith(valid);
        members = ZkEnsemble.prepare(directory);
        for (ZkProcess member : members) {
            TestIdentity files = new TestIdentity(directory, "member-" + served.size()).replaceWith(valid);
            served.add(files);
            member.withTls(files, authority, "need");
        }
        restart(members);
    }

    @AfterAll
    void stop() {
        proxies.close();
        members.forEach(ZkProcess::close);
    }

    private void restart(List<ZkProcess> changed) {
        changed.forEach(ZkProcess::kill);
        changed.forEach(ZkProcess::launch);
        members.forEach(ZkProcess::awaitServing);
    }

    @Override
    protected Coordination openClient(CoordinationConfig.Builder config) {
        config.credentials(Credentials.password("member", Secret.of("known-to-members")))
                .tls(TlsConfig.ofTrust(TlsStore.of(authority.certificatePem())).withKey(TlsStore.of(own.bothPem())));
        return proxies.open(
                members.stream().map(ZkProcess::port).toList(),
                servers -> Coordinations.open("zk://" + servers + "/test", config.build()));
    }

    @Override
    protected void reconnect(Coordination client) {
        proxies.dropConnections(client);
    }

    @Override
    protected int members() {
        return members.size();
    }

    @Override
    protected List<Fault> rejections() {
        List<Fault> faults = new ArrayList<>();
        faults.add(
                new Fault("expired client certificate", () -> own.replaceWith(expired), () -> own.replaceWith(valid)));
        if (LONG) {
            String server = members.get(0).plainAddress();
            faults.add(new Fault(
                    "changed ACL",
                    () -> ZkAdmin.changeOwner(server, "/test", OWNER, OTHER),
                    () -> ZkAdmin.changeOwner(server, "/test", OTHER, OWNER)));
            faults.add(authFailed(members.size()));
            wrongIdentities("all").forEach(wrong -> faults.add(certificate(members.size(), wrong)));
        }
        return faults;
    }

    @Override
    protected List<Fault> toleratedFaults() {
        List<Fault> faults = new ArrayList<>(List.of(authFailed(1)));
        if (LONG) {
            wrongIdentities("one").forEach(wrong -> faults.add(certificate(1, wrong)));
        }
        return faults;
    }

    private List<TestIdentity> wrongIdentities(String suffix) {
        return List.of(
                expired,
                authority.issue("misnamed-" + suffix, "dns:elsewhere.example", false),
                TestIdentity.create(authority.folder(), "untrusted-" + suffix, ADDRESS));
    }

    /** A server without the digest scheme puts ZooKeeper's client into its final state AuthFailed. */
    private Fault authFailed(int count) {
        return new Fault(
                "AuthFailed on " + count + " of the servers",
                () -> offerDigest(count, false),
                () -> offerDigest(count, true));
    }

    private void offerDigest(int count, boolean offers) {
        List<ZkProcess> changed = members.subList(0, count);
        changed.forEach(member -> member.withProperty(HAS_DIGEST, Boolean.toString(offers)));
        restart(changed);
    }

    private Fault certificate(int count, TestIdentity wrong) {
        return new Fault(
                wrong.name() + " certificate on " + count + " of the servers",
                () -> serve(count, wrong),
                () -> serve(count, valid));
    }

    private void serve(int count, TestIdentity identity) {
        served.subList(0, count).forEach(files -> files.replaceWith(identity));
        restart(members.subList(0, count));
    }
}
