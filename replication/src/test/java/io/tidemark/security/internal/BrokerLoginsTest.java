package io.tidemark.security.internal;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.tidemark.client.internal.CapturedLog;
import io.tidemark.coordination.Secret;
import io.tidemark.security.ClientAuth;
import io.tidemark.security.ScramCredentialsFile;
import io.tidemark.security.SecurityConfig;
import java.io.IOException;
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
    void shouldAdmitAnonymousPeersBeyondLoopbackOnlyOnRequest() {
        for (String host : List.of("127.0.0.1", "127.0.0.7", "::1", "localhost")) {
            BrokerSecurity.none().requireSafeOn(host);
        }
        // The last one is malformed, and so stands for an unknown name without a lookup.
        for (String host : List.of("0.0.0.0", "::", "192.0.2.1", "[h1")) {
            assertThrows(
                    IllegalArgumentException.class, () -> BrokerSecurity.none().requireSafeOn(host));
            BrokerSecurity.open(SecurityConfig.builder().credentialsFile(file).build())
                    .requireSafeOn(host);
            BrokerSecurity.open(SecurityConfig.builder().allowAnonymous(true).build())
                    .requireSafeOn(host);
        }
    }
}
