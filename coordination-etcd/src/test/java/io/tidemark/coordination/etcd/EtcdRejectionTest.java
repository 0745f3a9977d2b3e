package io.tidemark.coordination.etcd;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.coordination.AccessDeniedException;
import io.tidemark.coordination.Await;
import io.tidemark.coordination.ConnectionLostException;
import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.CoordinationConfig;
import io.tidemark.coordination.Coordinations;
import io.tidemark.coordination.Credentials;
import io.tidemark.coordination.FreePorts;
import io.tidemark.coordination.Key;
import io.tidemark.coordination.MemberProxies;
import io.tidemark.coordination.ReadMode;
import io.tidemark.coordination.RejectionContract;
import io.tidemark.coordination.Secret;
import io.tidemark.coordination.TestIdentity;
import io.tidemark.coordination.TlsConfig;
import io.tidemark.coordination.TlsStore;
import io.tidemark.coordination.WatchView;
import io.tidemark.testing.NeedsEtcd;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Three real members with TLS, client certificates and users. etcd reads its certificate for each handshake. */
@Tag("slow")
@Tag("long")
@NeedsEtcd
class EtcdRejectionTest extends RejectionContract {
    private static final int MEMBERS = 3;
    private static final String USER = "member";
    private static final String PASSWORD = "known-to-members";
    private static final Key KEY = Key.of("/absent");
    private static final String ADDRESS = "ip:127.0.0.1";

    private final MemberProxies proxies = new MemberProxies();
    private final List<TestIdentity> served = new ArrayList<>();
    private List<EtcdServer> members = List.of();
    private EtcdServer first;
    private TestIdentity authority;
    private TestIdentity valid;
    private TestIdentity expired;
    private TestIdentity misnamed;
    private TestIdentity untrusted;
    private TestIdentity own;

    @BeforeAll
    void start(@TempDir Path directory) {
        authority = TestIdentity.authority(directory, "authority");
        valid = authority.issue("valid", ADDRESS, false);
        expired = authority.issue("expired", ADDRESS, true);
        misnamed = authority.issue("misnamed", "dns:elsewhere.example", false);
        untrusted = TestIdentity.create(directory, "untrusted", ADDRESS);
        own = new TestIdentity(directory, "client").replaceWith(valid);
        for (int i = 0; i < MEMBERS; i++) {
            served.add(new TestIdentity(directory, "member-" + i).replaceWith(valid));
        }
        List<String> options =
                List.of("--bcrypt-cost=4", "--client-cert-auth", "--trusted-ca-file=" + authority.certificatePem());
        members = EtcdServer.members(directory, MEMBERS, i -> Optional.of(served.get(i)), options);
        members.forEach(EtcdServer::launch);
        members.forEach(EtcdServer::awaitServing);
        first = members.get(0);
        first.enableUsers(USER, PASSWORD, "/test");
    }

    @AfterAll
    void stop() {
        proxies.close();
        members.forEach(EtcdServer::close);
    }

    @Override
    protected Coordination openClient(CoordinationConfig.Builder config) {
        return open(members.stream().map(EtcdServer::port).toList(), config);
    }

    private Coordination open(List<Integer> ports, CoordinationConfig.Builder config) {
        config.credentials(Credentials.password(USER, Secret.of(PASSWORD)))
                .tls(TlsConfig.ofTrust(TlsStore.of(authority.certificatePem())).withKey(TlsStore.of(own.bothPem())));
        return proxies.open(ports, servers -> Coordinations.open("etcd://" + servers + "/test", config.build()));
    }

    @Override
    protected void reconnect(Coordination client) {
        proxies.dropConnections(client);
    }

    @Override
    protected int members() {
        return MEMBERS;
    }

    @Override
    protected List<Fault> rejections() {
        List<Fault> faults = new ArrayList<>(List.of(
                certificate(served, expired),
                certificate(List.of(own), expired),
                new Fault(
                        "changed password",
                        () -> first.changePassword(USER, "another"),
                        () -> first.changePassword(USER, PASSWORD)),
                new Fault("revoked role", () -> first.revokeRole(USER), () -> first.grantRole(USER))));
        if (Boolean.getBoolean("tidemark.long")) {
            faults.addAll(List.of(certificate(served, untrusted), certificate(served, misnamed)));
        }
        return faults;
    }

    @Override
    protected List<Fault> toleratedFaults() {
        return List.of(
                certificate(served.subList(0, 1), expired),
                certificate(served.subList(1, 2), untrusted),
                certificate(served.subList(0, 2), misnamed),
                new Fault("disabled authentication", first::disableUsers, first::enableUsersAgain));
    }

    private Fault certificate(List<TestIdentity> files, TestIdentity wrong) {
        return new Fault(
                wrong.name() + " certificate of "
                        + files.stream().map(TestIdentity::name).toList(),
                () -> files.forEach(each -> each.replaceWith(wrong)),
                () -> files.forEach(each -> each.replaceWith(valid)));
    }

    // Without a token, etcd takes the user from the client's certificate, and denies it the permission.
    @Test
    void shouldLogInWhenAuthenticationIsEnabledLater() {
        first.disableUsers();
        try (Coordination client = open(List.of(first.port()), patient())) {
            Await.value(client.get(KEY, ReadMode.LINEARIZABLE));
            first.enableUsersAgain();
            Await.done(client.watch(Key.ROOT, new WatchView()).ready());
            assertTrue(Await.value(client.get(KEY, ReadMode.LINEARIZABLE)).isEmpty());
        }
    }

    @Test
    void shouldBlameCertificatesOnlyIfHalfOfTheMembersReject() {
        Fault fault = certificate(served.subList(0, 2), expired);
        fault.begin().run();
        int down = FreePorts.next();
        CoordinationConfig.Builder brief = CoordinationConfig.builder().operationTimeout(Duration.ofSeconds(1));
        try (Coordination two = open(List.of(first.port(), members.get(1).port(), down), patient());
                Coordination one = open(List.of(first.port(), down, down), brief)) {
            String text = Await.failure(AccessDeniedException.class, two.get(KEY, ReadMode.LOCAL))
                    .toString();
            assertTrue(
                    text.contains("CertificateExpiredException") && text.lines().count() == 1, text);
            Await.until(
                    () -> "a timeout that names the member with the expired certificate",
                    () -> Await.failure(ConnectionLostException.class, one.get(KEY, ReadMode.LOCAL))
                            .toString()
                            .contains("rejectedBy="));
        } finally {
            fault.end().run();
        }
    }

    private static CoordinationConfig.Builder patient() {
        return CoordinationConfig.builder().operationTimeout(Await.DEADLINE);
    }
}
