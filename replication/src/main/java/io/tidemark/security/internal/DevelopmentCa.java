package io.tidemark.security.internal;

import io.tidemark.coordination.internal.support.PrivateFiles;
import io.tidemark.security.SecurityConfig;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.PublicKey;
import java.security.Signature;
import java.time.Duration;
import java.time.Instant;
import java.util.Date;
import java.util.List;
import org.bouncycastle.asn1.ASN1Encodable;
import org.bouncycastle.asn1.ASN1Integer;
import org.bouncycastle.asn1.DERBitString;
import org.bouncycastle.asn1.DERSequence;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.AlgorithmIdentifier;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.ExtensionsGenerator;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.SubjectPublicKeyInfo;
import org.bouncycastle.asn1.x509.TBSCertificate;
import org.bouncycastle.asn1.x509.Time;
import org.bouncycastle.asn1.x509.V3TBSCertificateGenerator;
import org.bouncycastle.asn1.x9.X9ObjectIdentifiers;
import org.bouncycastle.util.IPAddress;

/**
 * A certificate authority for the demo, benchmarks and tests. Its own key exists only in memory. Callers must add
 * Bouncy Castle, which brokers and clients do not need. Thread-safe.
 */
public final class DevelopmentCa {
    private static final Duration VALIDITY = Duration.ofDays(30);
    private static final String NAME = "Tidemark development CA";

    private final Path directory;
    private final KeyPair keys = newKeys();
    private long serial;

    private DevelopmentCa(Path directory) {
        this.directory = directory;
    }

    /** Creates an authority that writes its files to the directory. */
    public static DevelopmentCa create(Path directory) {
        DevelopmentCa ca = new DevelopmentCa(directory);
        ca.write(ca.trustStore(), ca.certify(NAME, ca.keys.getPublic(), List.of(), VALIDITY));
        return ca;
    }

    /** Returns the PEM file with the authority's certificate. */
    public Path trustStore() {
        return directory.resolve("ca.crt");
    }

    /** Returns settings that trust this authority and use a new certificate for {@code CN=name}. */
    public SecurityConfig.Builder config(String name) {
        return SecurityConfig.builder().trustStore(trustStore()).keyStore(issue(name));
    }

    /** Writes {@code name.pem} with a new key and a certificate for {@code CN=name} on loopback. */
    public Path issue(String name) {
        return issue(name, List.of("localhost", "127.0.0.1", "::1"), VALIDITY);
    }

    /** A negative validity gives an expired certificate. */
    public Path issue(String name, List<String> hosts, Duration validity) {
        KeyPair own = newKeys();
        Path file = directory.resolve(name + ".pem");
        write(
                file,
                PemConversion.block("PRIVATE KEY", own.getPrivate().getEncoded())
                        + certify(name, own.getPublic(), hosts, validity));
        return file;
    }

    synchronized String certify(String name, PublicKey key, List<String> hosts, Duration validity) {
        AlgorithmIdentifier algorithm = new AlgorithmIdentifier(X9ObjectIdentifiers.ecdsa_with_SHA256);
        V3TBSCertificateGenerator fields = new V3TBSCertificateGenerator();
        fields.setSerialNumber(new ASN1Integer(BigInteger.valueOf(++serial)));
        fields.setSignature(algorithm);
        fields.setIssuer(new X500Name("CN=" + NAME));
        fields.setSubject(new X500Name("CN=" + name));
        fields.setSubjectPublicKeyInfo(SubjectPublicKeyInfo.getInstance(key.getEncoded()));
        fields.setStartDate(new Time(Date.from(Instant.now().minus(VALIDITY))));
        fields.setEndDate(new Time(Date.from(Instant.now().plus(validity))));
        try {
            ExtensionsGenerator extensions = new ExtensionsGenerator();
            extensions.addExtension(
                    Extension.basicConstraints, true, new BasicConstraints(key.equals(keys.getPublic())));
            if (!hosts.isEmpty()) {
                extensions.addExtension(Extension.subjectAlternativeName, false, names(hosts));
            }
            fields.setExtensions(extensions.generate());
            TBSCertificate unsigned = fields.generateTBSCertificate();
            Signature signature = Signature.getInstance("SHA256withECDSA");
            signature.initSign(keys.getPrivate());
            signature.update(unsigned.getEncoded());
            ASN1Encodable[] parts = {unsigned, algorithm, new DERBitString(signature.sign())};
            return PemConversion.block("CERTIFICATE", new DERSequence(parts).getEncoded());
        } catch (IOException | GeneralSecurityException e) {
            throw new IllegalStateException("cannot create a certificate: name=" + name, e);
        }
    }

    private static GeneralNames names(List<String> hosts) {
        return new GeneralNames(hosts.stream()
                .map(host ->
                        new GeneralName(IPAddress.isValid(host) ? GeneralName.iPAddress : GeneralName.dNSName, host))
                .toArray(GeneralName[]::new));
    }

    private static KeyPair newKeys() {
        try {
            KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
            generator.initialize(256);
            return generator.generateKeyPair();
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("the JDK cannot create elliptic curve keys", e);
        }
    }

    private void write(Path file, String text) {
        try {
            // Only its owner can read a temporary file.
            Path temporary = Files.createTempFile(PrivateFiles.createDirectories(directory), "new", ".tmp");
            Files.move(Files.writeString(temporary, text), file, StandardCopyOption.ATOMIC_MOVE);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot write a certificate: file=" + file, e);
        }
    }
}
