package io.tidemark.coordination.internal;

import io.tidemark.coordination.CoordinationException;
import io.tidemark.coordination.Secret;
import io.tidemark.coordination.TlsConfig;
import io.tidemark.coordination.TlsStore;
import io.tidemark.coordination.internal.support.SystemSeam;
import io.tidemark.coordination.internal.support.TypedText;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.Signature;
import java.security.cert.Certificate;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import javax.net.ssl.KeyManager;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;

/**
 * The keys and certificates loaded from a {@link TlsConfig}. A back end reads them again for each
 * connection, to pick up renewed certificates. Errors never quote file contents. Immutable.
 */
public final class TlsMaterial {
    private static final int FILE_SIZE_BYTES_MAX = 16 * 1024 * 1024;
    private static final Map<String, String> SIGNATURES =
            Map.of("RSA", "SHA256withRSA", "EC", "SHA256withECDSA", "EdDSA", "EdDSA");

    private final X509ExtendedTrustManager trust;
    private final Optional<KeyManagerFactory> keys;

    TlsMaterial(TlsConfig config, X509ExtendedTrustManager checking, Optional<KeyManagerFactory> keys) {
        this.trust = config.verifyHostname() ? checking : new NoHostnameTrustManager(checking);
        this.keys = keys;
    }

    /**
     * Loads the configured files. Blocks.
     *
     * @throws CoordinationException if a file or password is unreadable or invalid
     */
    public static TlsMaterial read(TlsConfig config) {
        return new TlsCache(config).get();
    }

    static CoordinationException unusable(TlsConfig config, Exception cause) {
        return new CoordinationException(
                "TLS files cannot be used: trust=" + name(config.trust()) + ", key=" + name(config.key())
                        + "; check their paths, permissions, formats and passwords",
                cause);
    }

    private static String name(Optional<TlsStore> store) {
        return store.map(given -> given.format() + " " + given.file()).orElse("none");
    }

    /**
     * Returns a trust manager for the certificates of a store, or for the JDK's if it is null.
     *
     * @throws GeneralSecurityException if the JDK cannot create one
     */
    public static X509ExtendedTrustManager trustManagerOf(@Nullable KeyStore trusted) throws GeneralSecurityException {
        TrustManagerFactory factory = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        factory.init(trusted);
        for (TrustManager manager : factory.getTrustManagers()) {
            if (manager instanceof X509ExtendedTrustManager checking) {
                return checking;
            }
        }
        throw new GeneralSecurityException("the JDK provides no X.509 trust manager");
    }

    /**
     * Parses the contents of a trust store file.
     *
     * @throws IOException if they are malformed or the password is wrong
     * @throws GeneralSecurityException if they hold no usable certificate
     */
    public static KeyStore parseTrustStore(byte[] contents, TlsStore.Format format, char @Nullable [] password)
            throws IOException, GeneralSecurityException {
        if (format == TlsStore.Format.PKCS12) {
            KeyStore read = pkcs12(contents, password);
            for (String alias : Collections.list(read.aliases())) {
                if (read.isCertificateEntry(alias)) {
                    return read;
                }
            }
            throw new GeneralSecurityException(
                    "the file holds no trusted certificate; add one with keytool -importcert");
        }
        KeyStore trusted = emptyStore();
        int index = 0;
        for (Certificate certificate : pem(contents).certificates()) {
            trusted.setCertificateEntry("trusted-" + index, certificate);
            index++;
        }
        return trusted;
    }

    static KeyManagerFactory keyManagersOf(KeyStore own, char[] entryPassword) throws GeneralSecurityException {
        KeyManagerFactory factory = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
        factory.init(own, entryPassword);
        return factory;
    }

    /**
     * Parses the contents of a key store file. The entry for a PEM key gets the same password, or an empty one.
     *
     * @throws IOException if they are malformed or the password is wrong
     * @throws GeneralSecurityException if they hold no usable key and certificate
     */
    public static KeyStore parseKeyStore(byte[] contents, TlsStore.Format format, char @Nullable [] password)
            throws IOException, GeneralSecurityException {
        if (format == TlsStore.Format.PKCS12) {
            return pkcs12(contents, password);
        }
        PemFile file = pem(contents);
        List<Certificate> chain = file.certificates();
        PrivateKey key = file.privateKey(password);
        KeyStore own = emptyStore();
        own.setKeyEntry("own", key, password == null ? new char[0] : password, chain.toArray(Certificate[]::new));
        return own;
    }

    /**
     * Returns false if a private key does not belong to a certificate, as when only one of them has been renewed. The
     * JDK loads such a pair, and then fails every handshake. A key other than RSA, EC or EdDSA is not checked.
     *
     * @throws GeneralSecurityException if the key cannot sign
     */
    public static boolean isPair(PrivateKey key, Certificate certificate) throws GeneralSecurityException {
        String algorithm = SIGNATURES.get(key.getAlgorithm());
        if (algorithm == null) {
            return true;
        }
        if (!key.getAlgorithm().equals(certificate.getPublicKey().getAlgorithm())) {
            return false;
        }
        Signature signature = Signature.getInstance(algorithm);
        signature.initSign(key);
        signature.update((byte) 1);
        byte[] signed = signature.sign();
        signature.initVerify(certificate.getPublicKey());
        signature.update((byte) 1);
        return signature.verify(signed);
    }

    static byte[] contents(TlsStore store) throws IOException {
        return SystemSeam.readFile(store.file(), FILE_SIZE_BYTES_MAX);
    }

    private static KeyStore emptyStore() throws IOException, GeneralSecurityException {
        KeyStore store = KeyStore.getInstance("PKCS12");
        store.load(null, null);
        return store;
    }

    private static KeyStore pkcs12(byte[] contents, char @Nullable [] password)
            throws IOException, GeneralSecurityException {
        KeyStore read = KeyStore.getInstance("PKCS12");
        read.load(new ByteArrayInputStream(contents), password);
        return read;
    }

    private static PemFile pem(byte[] text) {
        // Non-ASCII bytes can occur only between the blocks.
        return new PemFile(TypedText.decode(text));
    }

    static char @Nullable [] password(TlsStore store) {
        return store.password().map(Secret::reveal).map(String::toCharArray).orElse(null);
    }

    /** Returns the trust manager. It verifies host names if both the connection and the configuration enable that. */
    public X509ExtendedTrustManager trustManager() {
        return trust;
    }

    /** Returns the key managers for the client certificate, or empty if none is configured. */
    public Optional<KeyManagerFactory> keyManagers() {
        return keys;
    }

    /**
     * Returns a new context for JDK sockets. It has no session to resume, so its first handshake checks certificates.
     *
     * @throws CoordinationException if the JDK does not support TLS
     */
    public SSLContext context() {
        try {
            SSLContext context = SSLContext.getInstance("TLS");
            KeyManager @Nullable [] own =
                    keys.map(KeyManagerFactory::getKeyManagers).orElse(null);
            context.init(own, new TrustManager[] {trust}, null);
            return context;
        } catch (GeneralSecurityException unusable) {
            throw new CoordinationException("cannot initialize TLS; check the JDK's security settings", unusable);
        }
    }
}
