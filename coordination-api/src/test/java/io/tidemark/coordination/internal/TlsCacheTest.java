package io.tidemark.coordination.internal;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.tidemark.coordination.CoordinationException;
import io.tidemark.coordination.Secret;
import io.tidemark.coordination.TestIdentity;
import io.tidemark.coordination.TlsConfig;
import io.tidemark.coordination.TlsStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.FileTime;
import java.security.cert.X509Certificate;
import java.util.concurrent.atomic.AtomicReference;
import javax.net.ssl.X509KeyManager;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** The ways in which TLS files are renewed. */
@Tag("slow")
final class TlsCacheTest {
    private static TestIdentity old;
    private static TestIdentity renewed;

    @TempDir
    Path directory;

    @BeforeAll
    static void createIdentities(@TempDir Path shared) {
        old = TestIdentity.create(shared, "old", "ip:127.0.0.1");
        renewed = TestIdentity.create(shared, "new", "ip:127.0.0.1");
    }

    private static TlsCache cacheOf(Path keyAndTrust) {
        return new TlsCache(TlsConfig.ofTrust(TlsStore.of(keyAndTrust)).withKey(TlsStore.of(keyAndTrust)));
    }

    private static void assertUses(String own, String trusted, TlsCache cache) {
        TlsMaterial material = cache.get();
        X509KeyManager keys =
                (X509KeyManager) material.keyManagers().orElseThrow().getKeyManagers()[0];
        assertEquals(own, name(keys.getCertificateChain(keys.getClientAliases("EC", null)[0])[0]));
        assertEquals(trusted, name(material.trustManager().getAcceptedIssuers()[0]));
    }

    private static String name(X509Certificate certificate) {
        return certificate.getSubjectX500Principal().getName().substring("CN=".length());
    }

    @Test
    void shouldParseAFileOnlyWhenItsContentsChange() throws IOException {
        Path file = Files.copy(old.bothPem(), directory.resolve("both.pem"));
        TlsCache cache = cacheOf(file);
        TlsMaterial first = cache.get();
        Files.copy(old.bothPem(), file, StandardCopyOption.REPLACE_EXISTING);
        assertSame(first.keyManagers().orElseThrow(), cache.get().keyManagers().orElseThrow());
        assertSame(first.trustManager(), cache.get().trustManager());

        Files.copy(renewed.bothPem(), file, StandardCopyOption.REPLACE_EXISTING);
        assertUses("new", "new", cache);
        assertSame(
                cache.get().keyManagers().orElseThrow(),
                cache.get().keyManagers().orElseThrow());
    }

    @Test
    void shouldNoticeARewriteWithTheSameSizeAndTime() throws IOException {
        Path file = directory.resolve("both.pem");
        TlsCache cache = cacheOf(file);
        for (TestIdentity identity : new TestIdentity[] {old, renewed, old}) {
            Files.writeString(file, "%-4096s".formatted(Files.readString(identity.bothPem())));
            Files.setLastModifiedTime(file, FileTime.fromMillis(0));
            assertUses(identity.name(), identity.name(), cache);
        }
    }

    // Kubernetes links each file through the link ..data, and replaces only that one.
    @Test
    @DisabledOnOs(value = OS.WINDOWS, disabledReason = "symbolic links need a privilege")
    void shouldFollowEachSwapOfASymbolicLink() throws IOException {
        TlsCache cache = cacheOf(Files.createSymbolicLink(directory.resolve("both.pem"), Path.of("..data/both.pem")));
        for (TestIdentity identity : new TestIdentity[] {old, renewed, old}) {
            Path version = Files.createTempDirectory(directory, "version");
            Files.copy(identity.bothPem(), version.resolve("both.pem"));
            Path link = Files.createSymbolicLink(directory.resolve("..data_tmp"), version);
            Files.move(link, directory.resolve("..data"), StandardCopyOption.ATOMIC_MOVE);
            assertUses(identity.name(), identity.name(), cache);
        }
    }

    @Test
    void shouldKeepTheOldKeyUntilItsCertificateIsRenewedToo() throws IOException {
        Path key = Files.copy(old.bothPem(), directory.resolve("key.pem"));
        Path trust = Files.copy(old.certificatePem(), directory.resolve("trust.pem"));
        TlsCache cache = new TlsCache(TlsConfig.ofTrust(TlsStore.of(trust)).withKey(TlsStore.of(key)));
        Object keys = cache.get().keyManagers().orElseThrow();

        Files.writeString(key, Files.readString(old.certificatePem()) + Files.readString(renewed.keyPem()));
        assertSame(keys, cache.get().keyManagers().orElseThrow());
        Files.writeString(key, Files.readString(renewed.certificatePem()) + Files.readString(old.keyPem()));
        // The unusable key does not hold back the other file.
        Files.write(trust, Files.readAllBytes(renewed.certificatePem()));
        assertUses("old", "new", cache);
        Files.write(key, Files.readAllBytes(renewed.bothPem()));
        assertUses("new", "new", cache);
    }

    @Test
    void shouldKeepTheOldContentsWhileAFileIsMissingOrIncomplete() throws IOException {
        Path file = directory.resolve("both.pem");
        TlsCache cache = cacheOf(file);
        assertThrows(CoordinationException.class, cache::get);
        Files.copy(old.bothPem(), file);
        assertUses("old", "old", cache);

        Files.delete(file);
        assertUses("old", "old", cache);
        for (int length : new int[] {0, 100}) {
            Files.writeString(file, Files.readString(renewed.bothPem()).substring(0, length));
            assertUses("old", "old", cache);
        }
        Files.write(file, Files.readAllBytes(renewed.bothPem()));
        assertUses("new", "new", cache);
    }

    @Test
    void shouldOpenAFileWhosePasswordIsRenewedAfterIt() throws IOException {
        Path key = Files.copy(old.pkcs12(), directory.resolve("key.p12"));
        AtomicReference<String> password = new AtomicReference<>("wrong");
        TlsCache cache = new TlsCache(TlsConfig.ofTrust(TlsStore.of(old.certificatePem()))
                .withKey(TlsStore.of(key, Secret.from(password::get))));
        // The same cause shows that the file was not opened a second time.
        assertSame(
                assertThrows(CoordinationException.class, cache::get).getCause().getCause(),
                assertThrows(CoordinationException.class, cache::get).getCause().getCause());
        password.set(TestIdentity.PASSWORD);
        assertUses("old", "old", cache);

        Files.write(key, Files.readAllBytes(renewed.pkcs12()));
        for (String notYet : new String[] {"previous", ""}) {
            password.set(notYet);
            assertUses("old", "old", cache);
        }
        password.set(TestIdentity.PASSWORD);
        assertUses("new", "old", cache);
    }
}
