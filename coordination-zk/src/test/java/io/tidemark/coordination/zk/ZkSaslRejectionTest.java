package io.tidemark.coordination.zk;

import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.CoordinationConfig;
import io.tidemark.coordination.Coordinations;
import io.tidemark.coordination.Credentials;
import io.tidemark.coordination.FreePorts;
import io.tidemark.coordination.MemberProxies;
import io.tidemark.coordination.RejectionContract;
import io.tidemark.coordination.Secret;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;

/** Real servers that require SASL: one, or three in a long run. Each has its own list of passwords. */
@Tag("slow")
class ZkSaslRejectionTest extends RejectionContract {
    private static final String PASSWORD = "known-to-members";

    private final MemberProxies proxies = new MemberProxies();
    private List<ZkProcess> members = List.of();
    private volatile String password = PASSWORD;

    @BeforeAll
    void start(@TempDir Path directory) {
        members = Boolean.getBoolean("tidemark.long")
                ? ZkEnsemble.prepare(directory)
                : List.of(ZkProcess.alone(directory));
        for (ZkProcess member : members) {
            member.withSasl(Map.of("member", PASSWORD)).withProperty("zookeeper.sessionRequireClientSASLAuth", "true");
            member.port(FreePorts.next());
            member.launch();
        }
        members.forEach(ZkProcess::awaitServing);
    }

    @AfterAll
    void stop() {
        proxies.close();
        members.forEach(ZkProcess::close);
    }

    @Override
    protected Coordination openClient(CoordinationConfig.Builder config) {
        config.credentials(Credentials.sasl("member", Secret.from(() -> password)));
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
        return List.of(new Fault("changed password", () -> password = "another", () -> password = PASSWORD));
    }

    @Override
    protected List<Fault> toleratedFaults() {
        return members.size() == 1
                ? List.of()
                : List.of(new Fault("changed password on one server", () -> expect("another"), () -> expect(PASSWORD)));
    }

    private void expect(String expected) {
        ZkProcess first = members.get(0);
        first.kill();
        first.withSasl(Map.of("member", expected)).launch();
        members.forEach(ZkProcess::awaitServing);
    }
}
