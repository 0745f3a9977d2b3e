package io.tidemark.coordination;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Credentials and TLS from files and settings. */
final class CoordinationSecurityTest {
    private static final String HIDDEN = "hush-77";

    @TempDir
    Path directory;

    private Path write(String name, String text) throws Exception {
        return Files.writeString(directory.resolve(name), text);
    }

    // The password is read at each use, so that it can be changed; neither is ever shown.
    @Test
    void shouldUseAClusterKeyAsBothStores() {
        TlsStore store = new TlsStore(Path.of("key"), TlsStore.Format.PEM, Optional.empty());
        assertEquals(
                CoordinationSecurity.none().with(TlsConfig.ofTrust(store).withKey(store)),
                CoordinationSecurity.from(Map.of("tls.cluster.key.file", "key")));
        assertThrows(
                IllegalArgumentException.class,
                () -> CoordinationSecurity.from(Map.of("tls.cluster.key.file", "key", "tls.trust.file", "ca.pem")));
    }

    @Test
    void shouldReadCredentialsFromAFile() throws Exception {
        Path file = write("credentials", "user=alice\npassword=" + HIDDEN + "\n");
        Credentials credentials = Credentials.file(file);
        assertEquals("alice", credentials.user());
        assertEquals(Credentials.Method.PASSWORD, credentials.method());
        assertEquals(HIDDEN, credentials.password().reveal());
        assertFalse(credentials.toString().contains(HIDDEN));
        write("credentials", "user=alice\npassword=changed\n");
        assertEquals("changed", credentials.password().reveal());
    }

    @Test
    void shouldFindThePasswordBesideTheFile() throws Exception {
        write("secret", HIDDEN + "\n");
        Credentials credentials =
                Credentials.file(write("credentials", "user=alice\npassword.file=secret\nmethod=sasl\n"));
        assertEquals(Credentials.Method.SASL, credentials.method());
        assertEquals(HIDDEN, credentials.password().reveal());
    }

    // A malformed file may contain the password anywhere.
    @Test
    void shouldShowNothingOfAnUnusableFile() throws Exception {
        for (String text : new String[] {
            HIDDEN,
            "password=" + HIDDEN,
            "user=alice",
            "user=alice\npassword=" + HIDDEN + "\nmethod=" + HIDDEN,
            "user=alice\npassword=" + HIDDEN + "\npassword.file=x",
            "user=alice:" + HIDDEN + "\npassword=" + HIDDEN,
            "user=alice\npassword=\\u" + HIDDEN
        }) {
            Path file = write("credentials", text);
            IllegalArgumentException rejected =
                    assertThrows(IllegalArgumentException.class, () -> Credentials.file(file), text);
            StringWriter shown = new StringWriter();
            rejected.printStackTrace(new PrintWriter(shown, true));
            assertFalse(shown.toString().contains(HIDDEN), shown.toString());
        }
        IllegalArgumentException missing =
                assertThrows(IllegalArgumentException.class, () -> Credentials.file(directory.resolve("none")));
        assertTrue(
                String.valueOf(missing.getMessage())
                        .contains(directory.resolve("none").toString()),
                missing.getMessage());
    }

    @Test
    void shouldTakeAllSettings() throws Exception {
        write("credentials", "user=alice\npassword=" + HIDDEN + "\n");
        write("trust-password", HIDDEN);
        CoordinationSecurity security = CoordinationSecurity.from(Map.of(
                "credentials.file", directory.resolve("credentials").toString(),
                "tls.trust.file", "ca.p12",
                "tls.trust.password.file", directory.resolve("trust-password").toString(),
                "tls.key.file", "own.pem",
                "tls.verify.hostname", "false"));
        CoordinationConfig config =
                security.applyTo(CoordinationConfig.builder()).build();
        assertEquals("alice", config.credentials().orElseThrow().user());
        TlsConfig tls = config.tls().orElseThrow();
        TlsStore trust = tls.trust().orElseThrow();
        assertEquals(Path.of("ca.p12"), trust.file());
        assertEquals(HIDDEN, trust.password().orElseThrow().reveal());
        assertEquals(TlsStore.Format.PEM, tls.key().orElseThrow().format());
        assertFalse(tls.verifyHostname());
        assertFalse(security.toString().contains(HIDDEN));
    }

    @Test
    void shouldEncryptOnlyWhenAsked() {
        assertEquals(CoordinationSecurity.none(), CoordinationSecurity.from(Map.of()));
        assertEquals(CoordinationSecurity.none(), CoordinationSecurity.from(Map.of("tls", "false")));
        assertEquals(
                TlsConfig.ofJdkTrust(),
                CoordinationSecurity.from(Map.of("tls", "true")).tls().orElseThrow());
    }

    @Test
    void shouldListAllProblemsOfSettings() {
        IllegalArgumentException rejected = assertThrows(
                IllegalArgumentException.class,
                () -> CoordinationSecurity.from(
                        Map.of("tls.key", "x", "tls.verify.hostname", "yes", "credentials.file", " ")));
        assertTrue(
                String.valueOf(rejected.getMessage()).contains("unknown setting: name=tls.key"), rejected.getMessage());
        assertTrue(
                String.valueOf(rejected.getMessage()).contains("tls.verify.hostname must be true or false"),
                rejected.getMessage());
        assertTrue(
                String.valueOf(rejected.getMessage()).contains("credentials.file must be a path"),
                rejected.getMessage());
        assertThrows(
                IllegalArgumentException.class,
                () -> CoordinationSecurity.from(Map.of("tls", "false", "tls.key.file", "k.pem")));
        assertThrows(
                IllegalArgumentException.class, () -> CoordinationSecurity.from(Map.of("tls.key.password.file", "p")));
    }
}
