package io.tidemark.coordination.postgres;

import static io.tidemark.coordination.ContractCase.committed;
import static io.tidemark.coordination.postgres.Clients.assertSays;
import static io.tidemark.coordination.postgres.Clients.creation;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.zaxxer.hikari.HikariDataSource;
import io.tidemark.coordination.AccessDeniedException;
import io.tidemark.coordination.Await;
import io.tidemark.coordination.ConnectionLostException;
import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.CoordinationConfig;
import io.tidemark.coordination.Coordinations;
import io.tidemark.coordination.Credentials;
import io.tidemark.coordination.Key;
import io.tidemark.coordination.ReadMode;
import io.tidemark.coordination.RejectionContract;
import io.tidemark.coordination.Secret;
import io.tidemark.coordination.SecretLeaks;
import io.tidemark.coordination.TestIdentity;
import io.tidemark.coordination.TlsConfig;
import io.tidemark.coordination.TlsStore;
import io.tidemark.coordination.internal.TlsMaterial;
import io.tidemark.coordination.postgres.internal.DriverSockets;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Properties;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/** SCRAM logins over mutual TLS. No password may appear in a log or an error. */
@Tag("slow")
@Isolated
class PostgresSecurityTest extends RejectionContract {
    private static final String PASSWORD = "c0rrect &h%rse ü";
    private static final String WRONG = "wr0ng-battery";

    private volatile String password = PASSWORD;
    private TestServer server;
    private TestIdentity authority;
    private TestIdentity own;
    private TestIdentity valid;
    private TestIdentity expired;
    private SecretLeaks leaks;

    @BeforeAll
    void start(@TempDir Path directory) throws IOException {
        server = TestServer.create(
                directory, "ssl = on", "ssl_ca_file = 'ca.crt'", "password_encryption = scram-sha-256");
        authority = TestIdentity.authority(directory, "ca");
        TestIdentity identity = authority.issue("server", "ip:127.0.0.1", false);
        valid = authority.issue("client", "dns:client", false);
        expired = authority.issue("expired", "dns:client", true);
        own = new TestIdentity(directory, "own").replaceWith(valid);
        server.write("ca.crt", Files.readString(authority.certificatePem()));
        server.write("server.crt", Files.readString(identity.certificatePem()));
        server.write("server.key", Files.readString(identity.keyPem()));
        Files.setPosixFilePermissions(
                server.postgres.data().resolve("server.key"), PosixFilePermissions.fromString("rw-------"));
        server.write(
                "pg_hba.conf",
                "hostssl all tidemark 127.0.0.1/32 scram-sha-256\nhost all postgres 127.0.0.1/32 trust\n");
        server.start().sql("ALTER ROLE tidemark PASSWORD '" + PASSWORD + "'");
        leaks = SecretLeaks.watch(PASSWORD, WRONG);
    }

    @AfterAll
    void stop() {
        if (leaks != null) {
            leaks.close();
            server.close();
            leaks.assertNone();
        }
    }

    private TlsConfig tls() {
        return TlsConfig.ofTrust(TlsStore.of(authority.certificatePem())).withKey(TlsStore.of(own.bothPem()));
    }

    private Coordination open(String host, TlsConfig tls, CoordinationConfig.Builder config) {
        return Coordinations.open(
                "postgresql://" + host + ":" + server.port() + "/tidemark",
                config.credentials(Credentials.password("tidemark", Secret.from(() -> password)))
                        .tls(tls)
                        .build());
    }

    @Override
    protected Coordination openClient(CoordinationConfig.Builder config) {
        return open("127.0.0.1", tls(), config);
    }

    @Override
    protected void reconnect(Coordination client) {
        server.sql("SELECT count(pg_terminate_backend(pid)) FROM pg_stat_activity WHERE usename = 'tidemark'");
    }

    @Override
    protected List<Fault> rejections() {
        return List.of(
                new Fault("a wrong password", () -> password = WRONG, () -> password = PASSWORD),
                new Fault("an expired certificate", () -> own.replaceWith(expired), () -> own.replaceWith(valid)),
                new Fault(
                        "revoked permissions",
                        () -> server.sql("REVOKE ALL ON ALL TABLES IN SCHEMA public FROM tidemark"),
                        () -> server.sql("GRANT ALL ON ALL TABLES IN SCHEMA public TO tidemark")));
    }

    // The server closes the connection once it has read the certificate, often while the client is still writing.
    @Test
    void shouldReportARejectedCertificateInEveryAttempt() {
        TlsConfig rejected = tls().withKey(TlsStore.of(expired.bothPem()));
        var sockets = new DriverSockets.Settings(
                socket -> {}, TlsMaterial.read(rejected).context());
        String url = "jdbc:postgresql://127.0.0.1:%d/tidemark?sslmode=require&socketFactory=%s&sslfactory=%<s"
                .formatted(server.port(), DriverSockets.class.getName());
        for (int attempt = 0; attempt < 20; attempt++) {
            SQLException error = assertThrows(SQLException.class, () -> sockets.connect(url, new Properties()));
            assertSays("check the certificates", SqlErrors.ofLogin("server", error));
        }
    }

    @Test
    void shouldVerifyTheServer() {
        TlsConfig otherAuthority = TlsConfig.ofTrust(TlsStore.of(valid.certificatePem()));
        try (Coordination otherName = open("localhost", tls(), Clients.patient());
                Coordination untrusted = open("127.0.0.1", otherAuthority, Clients.patient());
                Coordination anyName = open("localhost", tls().withoutHostnameCheck(), Clients.patient())) {
            for (Coordination client : List.of(otherName, untrusted)) {
                assertSays("TLS handshake", Await.failure(AccessDeniedException.class, client.commit(creation("/no"))));
            }
            committed(anyName.commit(creation("/yes")));
        }
    }

    @Test
    void shouldLogInAndVerifyAsAProvidersUriSays() {
        String uri = "postgres://tidemark:c0rrect%20&h%25rse%20%C3%BC@127.0.0.1:" + server.port() + "/tidemark?";
        String verified = uri + "sslmode=verify-full&sslrootcert=" + authority.certificatePem();
        try (Clients clients = new Clients()) {
            committed(clients.open(uri + "sslmode=require&channel_binding=require")
                    .commit(creation("/bound")));
            committed(clients.open(verified).commit(creation("/verified")));
            for (String rejected : List.of(
                    uri + "sslmode=disable",
                    uri + "sslmode=verify-full",
                    uri + "ssl=true",
                    uri + "sslmode=require&sslrootcert=" + valid.certificatePem(),
                    verified.replace("c0rrect", WRONG))) {
                try (Coordination client = clients.open(rejected)) {
                    leaks.check(Await.failure(AccessDeniedException.class, client.commit(creation("/no"))));
                }
            }
        }
    }

    @Test
    void shouldUseTheCurrentCredentialsOfAPool() {
        try (HikariDataSource pool = new HikariDataSource()) {
            pool.setJdbcUrl("jdbc:postgresql://127.0.0.1:" + server.port() + "/tidemark");
            pool.setCredentialsProvider(() -> com.zaxxer.hikari.util.Credentials.of("tidemark", PASSWORD));
            pool.setMaximumPoolSize(1);
            try (Coordination client =
                    PostgresCoordination.open(pool, "c", Clients.patient().build())) {
                committed(client.commit(creation("/provided")));
            }
        }
    }

    @Test
    void shouldAskASubclassForItsPasswordIfThePoolDoes() throws SQLException {
        String flag = "com.zaxxer.hikari.legacy.supportUserPassDataSourceOverride";
        try (HikariDataSource pool = new HikariDataSource() {
                    @Override
                    public String getPassword() {
                        return PASSWORD;
                    }
                };
                Clients clients = new Clients()) {
            pool.setJdbcUrl("jdbc:postgresql://127.0.0.1:" + server.port() + "/tidemark");
            pool.setUsername("tidemark");
            pool.setMaximumPoolSize(1);
            // HikariCP reads the flag once in a JVM, so the pool starts without it.
            pool.setPassword(PASSWORD);
            pool.getConnection().close();
            pool.setPassword(WRONG);
            System.setProperty(flag, "true");
            Coordination client = clients.add(
                    PostgresCoordination.open(pool, "c", Clients.patient().build()));
            committed(client.commit(creation("/overridden")));
        } finally {
            System.clearProperty(flag);
        }
    }

    @Test
    void shouldNotQuoteTheUrlOfADataSource() {
        DataSource failing = (DataSource) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {DataSource.class}, (proxy, method, arguments) -> {
                    throw new SQLException("No driver for jdbc:pg://app:" + WRONG + "@db/shop?password=" + WRONG);
                });
        CoordinationConfig config = CoordinationConfig.builder()
                .operationTimeout(Duration.ofSeconds(2))
                .build();
        try (Coordination client = PostgresCoordination.open(failing, "c", config)) {
            Throwable failure = Await.failure(ConnectionLostException.class, client.get(Key.ROOT, ReadMode.LOCAL));
            assertSays("No driver for", failure);
            leaks.check(failure);
        }
        leaks.assertNone();
    }
}
