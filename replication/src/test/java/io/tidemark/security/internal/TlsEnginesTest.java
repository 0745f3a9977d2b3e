package io.tidemark.security.internal;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.coordination.Secret;
import io.tidemark.coordination.TlsStore;
import io.tidemark.coordination.internal.TlsMaterial;
import io.tidemark.security.SecurityConfig;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.KeyStore;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Loads real files, and checks the result with handshakes in memory. */
@Tag("slow")
class TlsEnginesTest {
    private final Path directory;
    private final DevelopmentCa ca;
    private final TlsEngines client;

    TlsEnginesTest(@TempDir Path directory) {
        this.directory = directory;
        ca = DevelopmentCa.create(directory);
        client = TlsEngines.ofClient(trusting().build());
    }

    @Test
    void shouldReloadHoweverTheFileIsReplaced() throws IOException {
        Path file = Files.createSymbolicLink(directory.resolve("current"), ca.issue("a"));
        TlsEngines broker = TlsEngines.ofBroker(trusting().keyStore(file).build());
        Files.move(
                Files.createSymbolicLink(directory.resolve("next"), ca.issue("b")),
                file,
                StandardCopyOption.ATOMIC_MOVE);
        broker.reload();
        assertEquals("CN=a", handshake(client, broker), "the contents have been seen only once");
        assertEquals("CN=b", reloaded(broker));
        Files.move(ca.issue("c"), file, StandardCopyOption.ATOMIC_MOVE);
        assertEquals("CN=c", reloaded(broker));
        var modified = Files.getLastModifiedTime(file);
        Files.setLastModifiedTime(Files.write(file, Files.readAllBytes(ca.issue("d"))), modified);
        assertEquals("CN=d", reloaded(broker));
    }

    @Test
    void shouldKeepTheOldMaterialWhileTheFileIsUnusableAndNotStartWithIt() throws IOException {
        Path file = ca.issue("old");
        SecurityConfig config = trusting().keyStore(file).build();
        TlsEngines broker = TlsEngines.ofBroker(config);
        String next = Files.readString(ca.issue("new"));
        Map<String, String> unusable = Map.of(
                "",
                "no certificate",
                "garbage",
                "cannot be used",
                next + certificate(next).substring(0, 100),
                "ends inside a PEM block",
                certificate(next),
                "no private key",
                key(Files.readString(file)) + certificate(next),
                "does not belong",
                Files.readString(ca.issue("late", List.of(), Duration.ofDays(-1))),
                "has expired");
        for (var contents : unusable.entrySet()) {
            Files.writeString(file, contents.getKey());
            assertEquals("CN=old", reloaded(broker));
            assertUnusable(config, contents.getValue());
        }
        Files.delete(file);
        assertEquals("CN=old", reloaded(broker));
        assertUnusable(config, "ssl.keystore.location cannot be read: file=" + file);
        Files.writeString(file, next);
        assertEquals("CN=new", reloaded(broker));
    }

    @Test
    void shouldGiveAClientTheCurrentTrustForEachConnection() throws IOException {
        DevelopmentCa next = DevelopmentCa.create(directory.resolve("next"));
        TlsEngines broker = TlsEngines.ofBroker(next.config("broker").build());
        assertThrows(SSLException.class, () -> handshake(client, broker));
        Files.writeString(ca.trustStore(), Files.readString(ca.trustStore()) + Files.readString(next.trustStore()));
        assertEquals("CN=broker", handshake(client, broker));
    }

    @Test
    void shouldReadAKeyFromItsOwnFile() throws IOException {
        String both = Files.readString(ca.issue("broker"));
        SecurityConfig config = trusting()
                .keyStore(Files.writeString(directory.resolve("tls.crt"), certificate(both)))
                .keyFile(Files.writeString(directory.resolve("tls.key"), key(both)))
                .build();
        assertEquals("CN=broker", handshake(client, TlsEngines.ofBroker(config)));
    }

    @ParameterizedTest
    @ValueSource(strings = {"RSA", "EC"})
    void shouldConvertATraditionalKey(String algorithm) throws Exception {
        KeyPairGenerator generator = KeyPairGenerator.getInstance(algorithm);
        generator.initialize(algorithm.equals("RSA") ? 1024 : 256);
        KeyPair pair = generator.generateKeyPair();
        byte[] pkcs8 = pair.getPrivate().getEncoded();
        String key = PemConversion.block(
                algorithm + " PRIVATE KEY",
                PrivateKeyInfo.getInstance(pkcs8).getPrivateKey().getOctets());
        String certificate = ca.certify("old", pair.getPublic(), List.of("localhost"), Duration.ofDays(1));
        Path file = Files.writeString(directory.resolve("old.pem"), (key + certificate).replace("\n", "\r\n"));
        SecurityConfig config = trusting().keyStore(file).build();
        assertEquals("CN=old", handshake(client, TlsEngines.ofBroker(config)));
        Files.writeString(file, certificate(Files.readString(ca.issue("other"))) + key);
        assertUnusable(config, "does not belong");
    }

    @Test
    void shouldTrustADerCertificate() throws IOException {
        byte[] der =
                Base64.getMimeDecoder().decode(Files.readString(ca.trustStore()).replaceAll("-----.*-----", ""));
        Path file = Files.write(directory.resolve("ca.cer"), der);
        TlsEngines trusting = TlsEngines.ofClient(trusting().trustStore(file).build());
        assertEquals(
                "CN=a", handshake(trusting, TlsEngines.ofBroker(ca.config("a").build())));
    }

    @Test
    void shouldSayHowToCorrectAPemFile() throws IOException {
        Path file = ca.issue("broker");
        String both = Files.readString(file);
        SecurityConfig.Builder config = trusting().keyStore(file);
        Map<String, String> advice = Map.of(
                certificate(both),
                "ssl.key.location",
                Files.readString(ca.trustStore()) + both,
                "put the key's certificate first",
                both.replace("PRIVATE KEY", "ENCRYPTED PRIVATE KEY"),
                "ssl.key.password",
                both.replace("PRIVATE KEY", "EC PRIVATE KEY")
                        .replaceFirst("\n", "\nProc-Type: 4,ENCRYPTED\nDEK-Info: AES-256-CBC,00\n\n"),
                "openssl pkcs8 -topk8");
        for (var contents : advice.entrySet()) {
            Files.writeString(file, contents.getKey());
            assertUnusable(config.build(), contents.getValue());
        }
        assertUnusable(config.keyStoreType(TlsStore.Format.PKCS12).build(), "the file is PEM");
    }

    @ParameterizedTest
    @ValueSource(strings = {"PKCS12", "JKS"})
    void shouldReadBinaryStores(String type) throws Exception {
        KeyStore pem = TlsMaterial.parseKeyStore(Files.readAllBytes(ca.issue("broker")), TlsStore.Format.PEM, null);
        String alias = pem.aliases().nextElement();
        KeyStore store = KeyStore.getInstance(type);
        store.load(null, null);
        store.setKeyEntry("key", pem.getKey(alias, new char[0]), "inner".toCharArray(), pem.getCertificateChain(alias));
        store.setCertificateEntry("trusted", pem.getCertificate(alias));
        Path file = directory.resolve("store");
        try (var output = Files.newOutputStream(file)) {
            store.store(output, "outer".toCharArray());
        }
        SecurityConfig.Builder config = SecurityConfig.builder()
                .keyStore(file)
                .keyStorePassword(Secret.of("outer"))
                .keyPassword(Secret.of("inner"))
                .trustStore(file)
                .trustStorePassword(Secret.of("outer"));
        TlsEngines engines = TlsEngines.ofBroker(config.build());
        assertEquals("CN=broker", handshake(engines, engines));
        assertUnusable(config.keyStorePassword(Secret.of("wrong")).build(), "password was incorrect");
    }

    @Test
    void shouldRejectCipherSuitesThatCannotWork() {
        assertUnusable(trusting().cipherSuites(List.of("ROT13")).build(), "suite=ROT13");
        assertUnusable(
                trusting()
                        .cipherSuites(List.of("TLS_AES_128_GCM_SHA256"))
                        .tlsVersions(List.of("TLSv1.2"))
                        .build(),
                "ssl.enabled.protocols");
    }

    private SecurityConfig.Builder trusting() {
        return SecurityConfig.builder().trustStore(ca.trustStore());
    }

    private static String key(String pem) {
        return pem.substring(0, pem.indexOf("-----BEGIN CERTIFICATE"));
    }

    private static String certificate(String pem) {
        return pem.substring(key(pem).length());
    }

    private static void assertUnusable(SecurityConfig config, String expected) {
        String text = assertThrows(IllegalArgumentException.class, () -> TlsEngines.ofBroker(config))
                .toString();
        assertTrue(text.contains(expected), text);
    }

    private String reloaded(TlsEngines broker) throws SSLException {
        broker.reload();
        broker.reload();
        return handshake(client, broker);
    }

    /** Returns the subject that the server presented. Without a port, the client resumes no session. */
    private static String handshake(TlsEngines clients, TlsEngines servers) throws SSLException {
        SSLEngine connecting = clients.newClientEngine("localhost", -1);
        SSLEngine accepting = servers.newServerEngine();
        ByteBuffer up = ByteBuffer.allocate(65_536);
        ByteBuffer down = ByteBuffer.allocate(65_536);
        for (int i = 0; i < 20; i++) {
            step(connecting, down, up);
            step(accepting, up, down);
        }
        return connecting.getSession().getPeerPrincipal().getName();
    }

    private static void step(SSLEngine engine, ByteBuffer input, ByteBuffer output) throws SSLException {
        engine.wrap(ByteBuffer.allocate(0), output);
        engine.unwrap(input.flip(), ByteBuffer.allocate(32_768));
        input.compact();
        Runnable task = engine.getDelegatedTask();
        if (task != null) {
            task.run();
        }
    }
}
