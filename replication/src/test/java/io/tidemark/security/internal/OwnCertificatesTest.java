package io.tidemark.security.internal;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.coordination.Secret;
import io.tidemark.security.SecurityConfig;
import java.io.ByteArrayInputStream;
import java.math.BigInteger;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.time.Duration;
import java.time.Instant;
import java.util.Date;
import java.util.List;
import java.util.Set;
import org.bouncycastle.asn1.ASN1Encodable;
import org.bouncycastle.asn1.ASN1Integer;
import org.bouncycastle.asn1.DERBitString;
import org.bouncycastle.asn1.DERSequence;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.AlgorithmIdentifier;
import org.bouncycastle.asn1.x509.SubjectPublicKeyInfo;
import org.bouncycastle.asn1.x509.Time;
import org.bouncycastle.asn1.x509.V3TBSCertificateGenerator;
import org.bouncycastle.asn1.x9.X9ObjectIdentifiers;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Chains of a broker, an intermediate authority and a root. Dates are in days from now. */
@Tag("slow")
class OwnCertificatesTest {
    private final Instant now = Instant.ofEpochSecond(Instant.now().getEpochSecond());
    private final KeyPair keys;
    private final Path file;
    private final SecurityConfig config;

    OwnCertificatesTest(@TempDir Path directory) throws Exception {
        keys = KeyPairGenerator.getInstance("EC").generateKeyPair();
        file = directory.resolve("keys");
        config = SecurityConfig.builder()
                .keyStore(file)
                .keyStorePassword(Secret.of("secret"))
                .trustStore(Files.writeString(directory.resolve("ca"), pem(certificate("root", "root", -9, 9))))
                .build();
    }

    // The last certificate has always expired. It is the root, or the root as signed by an older authority.
    @ParameterizedTest
    @CsvSource({
        "PEM, -9, 9, root, 172800",
        "PEM, -9, 1, older, 86400",
        "PEM, -9, -1, root, -86400",
        "PKCS12, -9, -1, root, -86400",
        "JKS, 1, 9, root, -1"
    })
    void shouldCheckTheChainBelowTheRoot(String format, int from, int to, String rootIssuer, long seconds)
            throws Exception {
        write(format, from, to, rootIssuer);

        OwnCertificates own = TlsEngines.ofBroker(config).certificates();

        assertEquals(seconds, own.secondsLeft(now.toEpochMilli()).orElseThrow());
        assertEquals(seconds < 0, own.problem().isPresent());
        own.problem().ifPresent(problem -> assertTrue(problem.contains("subject=CN=intermediate"), problem));
    }

    @Test
    void shouldReplaceAnInvalidChainAndKeepAValidOne() throws Exception {
        write("PEM", -9, -1, "root");
        TlsEngines engines = TlsEngines.ofBroker(config);

        for (int to : List.of(1, -1)) {
            write("PEM", -9, to, "root");
            engines.reload();
            engines.reload();
            assertFalse(engines.certificates().problem().isPresent());
        }
    }

    @ParameterizedTest
    @CsvSource({"ISO-8859-1, ''", "UTF-8, '\uFEFF'", "UTF-16LE, '\uFEFF'", "UTF-16BE, '\uFEFF'"})
    void shouldReadPemFilesWithAPreamble(Charset charset, String mark) throws Exception {
        write("PEM", -9, 9, "root");
        for (Path pem : List.of(file, config.trustStore().orElseThrow())) {
            String text = mark + "Bag Attributes\n    friendlyName: Müller\n" + Files.readString(pem);
            Files.writeString(pem, text.replace("\n", "\r\n"), charset);
        }

        TlsFiles files = new TlsFiles(config);

        assertEquals(Set.of("CN=broker"), files.subjects());
        assertEquals(1, files.trustManager().getAcceptedIssuers().length);
    }

    @Test
    void shouldSayToSavePemFilesAsUtf8() throws Exception {
        write("PEM", -9, 9, "root");
        for (Path pem : List.of(file, config.trustStore().orElseThrow())) {
            Files.writeString(pem, Files.readString(pem), StandardCharsets.UTF_16LE);
        }

        TlsFiles files = new TlsFiles(config);

        for (Executable load : List.<Executable>of(files::keyManagers, files::trustManager)) {
            String message = assertThrows(IllegalArgumentException.class, load).getMessage();
            assertTrue(message.contains("save a PEM file as UTF-8"), message);
        }
    }

    private void write(String format, int from, int to, String rootIssuer) throws Exception {
        Certificate[] chain = {
            certificate("broker", "intermediate", -9, 2),
            certificate("intermediate", "root", from, to),
            certificate("root", rootIssuer, -9, -5)
        };
        if (format.equals("PEM")) {
            Files.writeString(
                    file,
                    PemConversion.block("PRIVATE KEY", keys.getPrivate().getEncoded())
                            + pem(chain[0])
                            + pem(chain[1])
                            + pem(chain[2]));
            return;
        }
        KeyStore store = KeyStore.getInstance(format);
        store.load(null, null);
        store.setKeyEntry("own", keys.getPrivate(), "secret".toCharArray(), chain);
        try (var out = Files.newOutputStream(file)) {
            store.store(out, "secret".toCharArray());
        }
    }

    private static String pem(Certificate certificate) throws Exception {
        return PemConversion.block("CERTIFICATE", certificate.getEncoded());
    }

    /** Its signature is a placeholder, because no handshake uses it. */
    private Certificate certificate(String subject, String issuer, int from, int to) throws Exception {
        var algorithm = new AlgorithmIdentifier(X9ObjectIdentifiers.ecdsa_with_SHA256);
        var fields = new V3TBSCertificateGenerator();
        fields.setSerialNumber(new ASN1Integer(BigInteger.ONE));
        fields.setSignature(algorithm);
        fields.setIssuer(new X500Name("CN=" + issuer));
        fields.setSubject(new X500Name("CN=" + subject));
        fields.setSubjectPublicKeyInfo(
                SubjectPublicKeyInfo.getInstance(keys.getPublic().getEncoded()));
        fields.setStartDate(new Time(Date.from(now.plus(Duration.ofDays(from)))));
        fields.setEndDate(new Time(Date.from(now.plus(Duration.ofDays(to)))));
        ASN1Encodable[] parts = {fields.generateTBSCertificate(), algorithm, new DERBitString(new byte[8])};
        return CertificateFactory.getInstance("X.509")
                .generateCertificate(new ByteArrayInputStream(new DERSequence(parts).getEncoded()));
    }
}
