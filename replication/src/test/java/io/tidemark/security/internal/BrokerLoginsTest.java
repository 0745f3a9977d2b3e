package io.tidemark.security.internal;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.client.internal.CapturedLog;
import io.tidemark.coordination.Secret;
import io.tidemark.security.ClientAuth;
import io.tidemark.security.ScramCredentialsFile;
import io.tidemark.security.SecurityConfig;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class BrokerLoginsTest {
    private final Path file;

    BrokerLoginsTest(@TempDir Path directory) throws IOException {
        file = directory.resolve("users");
        ScramCredentialsFile.at(file).put("app", new char[] {'x'});
    }

    @Test
    void shouldKeepTheUsersAndWarnOnceForEachUnusableFile() throws IOException {
        ReloadingUsers users = new ReloadingUsers(file);
        try (CapturedLog log = new CapturedLog(ReloadingUsers.class)) {
            for (String text : List.of("", "", "app x", "app x")) {
                Files.writeString(file, text);
                users.reload();
            }
            Files.delete(file);
            users.reload();
            assertEquals(List.of("app"), users.current().names());
            assertEquals(3, log.remaining().size(), log.remaining()::toString);
        }
    }

    @Test
    @Tag("slow")
    void shouldWarnOnlyIfItsPeersWouldRejectTheBroker() {
        SecurityConfig.Builder login =
                SecurityConfig.builder().credentialsFile(file).login("app", Secret.of("x"));
        SecurityConfig.Builder tls =
                DevelopmentCa.create(file.resolveSibling("ca")).config("a");
        try (CapturedLog log = new CapturedLog(BrokerSecurity.class)) {
            BrokerSecurity.none().warnIfNotABroker();
            BrokerSecurity.open(login.build()).warnIfNotABroker();
            BrokerSecurity.open(tls.build()).warnIfNotABroker();
            BrokerSecurity.open(tls.clientAuth(ClientAuth.REQUIRED).build()).warnIfNotABroker();
            assertEquals(List.of(), log.remaining());
            BrokerSecurity.open(login.brokerUsers(List.of("other")).build()).warnIfNotABroker();
            BrokerSecurity.open(tls.brokerUsers(List.of("CN=a,CN=b")).build()).warnIfNotABroker();
            BrokerSecurity.open(tls.brokerUsers(List.of("CN=a"))
                            .clientAuth(ClientAuth.NONE)
                            .build())
                    .warnIfNotABroker();
            assertEquals(3, log.remaining().size());
        }
    }

    @Test
    void shouldWarnOfSuperUsersWithoutAnAuthorizer() throws IOException {
        SecurityConfig.Builder config = SecurityConfig.builder().superUsers(List.of("admin"));
        try (CapturedLog log = new CapturedLog(BrokerSecurity.class)) {
            BrokerSecurity.none().warnIfSuperUsersHaveNoEffect();
            BrokerSecurity.open(config.build()).warnIfSuperUsersHaveNoEffect();
            BrokerSecurity.open(config.rulesFile(Files.createFile(file.resolveSibling("rules")))
                            .build())
                    .warnIfSuperUsersHaveNoEffect();
            assertEquals(1, log.remaining().size());
        }
    }

    @Test
    void shouldWarnOnlyIfAnonymousPeersCanConnectFromOtherHosts() {
        InetSocketAddress wildcard = new InetSocketAddress(9092);
        SecurityConfig.Builder config = SecurityConfig.builder().credentialsFile(file);
        try (CapturedLog log = new CapturedLog(BrokerSecurity.class)) {
            BrokerSecurity.none().warnIfExposed(new InetSocketAddress(InetAddress.getLoopbackAddress(), 9092));
            BrokerSecurity.open(config.build()).warnIfExposed(wildcard);
            assertEquals(List.of(), log.remaining());
            BrokerSecurity.none().warnIfExposed(wildcard);
            BrokerSecurity.open(config.allowAnonymous(true).build()).warnIfExposed(wildcard);
            assertEquals(2, log.remaining().size());
        }
    }
}
