package io.tidemark.security.internal;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidemark.coordination.CoordinationException;
import io.tidemark.coordination.Secret;
import io.tidemark.coordination.TlsStore;
import io.tidemark.coordination.internal.TlsMaterial;
import io.tidemark.coordination.internal.support.SystemSeam;
import io.tidemark.coordination.internal.support.TypedText;
import io.tidemark.security.SecurityConfig;
import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.KeyStoreException;
import java.security.PrivateKey;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import javax.net.ssl.KeyManager;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.X509ExtendedTrustManager;
import javax.net.ssl.X509KeyManager;

/**
 * The contents of the configured TLS files at one moment. Methods throw IllegalArgumentException with the key and the
 * file, and never quote contents.
 */
final class TlsFiles {
    static final String WRONG_KEY = "the private key does not belong to the first certificate";

    private static final int FILE_BYTES_MAX = 16 * 1024 * 1024;
    private static final String CLUSTER_KEY = "ssl.cluster.key.file";
    private static final String PEM_START = "-----BEGIN";
    private static final Pattern ENCRYPTED_KEY = Pattern.compile("BEGIN ENCRYPTED PRIVATE KEY|Proc-Type: 4,ENCRYPTED");
    private static final String GENERAL_ADVICE = "check its contents, format and password";
    private static final String ENCODING_ADVICE = "; save a PEM file as UTF-8";
    private static final List<String> KEY_TYPES = List.of("RSA", "RSASSA-PSS", "EC", "EdDSA");

    private final SecurityConfig config;
    private final String keyStoreKey;
    private final String trustStoreKey;

    private final byte[] keyStore;
    private final byte[] keyFile;
    private final byte[] trustStore;

    TlsFiles(SecurityConfig config) {
        this.config = config;
        this.keyStoreKey = config.clusterKey().isPresent() ? CLUSTER_KEY : "ssl.keystore.location";
        this.trustStoreKey = config.clusterKey().isPresent() ? CLUSTER_KEY : "ssl.truststore.location";
        this.keyStore = read(keyStoreKey, config.keyStore());
        this.keyFile = read("ssl.key.location", config.keyFile());
        this.trustStore = read(trustStoreKey, config.trustStore());
    }

    boolean hasSameContents(TlsFiles other) {
        return Arrays.equals(keyStore, other.keyStore)
                && Arrays.equals(keyFile, other.keyFile)
                && Arrays.equals(trustStore, other.trustStore);
    }

    X509ExtendedTrustManager trustManager() {
        X509ExtendedTrustManager trust = parseTrustStore();
        // The certificate of an issuer would admit everyone else to whom it has given one.
        if (config.clusterKey().isPresent() && !isOneSelfIssued(trust.getAcceptedIssuers())) {
            throw new IllegalArgumentException(CLUSTER_KEY + " must hold one key and one self-signed certificate: file="
                    + config.clusterKey().get() + "; create it as docs/operations/security.md shows");
        }
        return trust;
    }

    private static boolean isOneSelfIssued(X509Certificate[] trusted) {
        return trusted.length == 1 && trusted[0].getIssuerX500Principal().equals(trusted[0].getSubjectX500Principal());
    }

    private X509ExtendedTrustManager parseTrustStore() {
        byte[] contents = PemConversion.fromDerCertificate(trustStore);
        String text = TypedText.decode(contents);
        try {
            return TlsMaterial.trustManagerOf(
                    config.trustStore().isEmpty()
                            ? null
                            : TlsMaterial.parseTrustStore(
                                    contents,
                                    format(config.trustStoreType(), text),
                                    config.trustStorePassword().isEmpty()
                                            ? null
                                            : reveal(config.trustStorePassword())));
        } catch (IOException | GeneralSecurityException | IllegalArgumentException | CoordinationException e) {
            // Without the password, the encrypted certificates of a PKCS #12 file are skipped.
            String advice = config.trustStorePassword().isEmpty()
                    ? "a PKCS #12 file also needs ssl.truststore.password"
                    : GENERAL_ADVICE;
            throw unusable(
                    trustStoreKey,
                    config.trustStore(),
                    e,
                    text.contains(PEM_START) ? GENERAL_ADVICE : advice + ENCODING_ADVICE);
        }
    }

    KeyManager[] keyManagers() {
        if (config.keyStore().isEmpty()) {
            return new KeyManager[0];
        }
        String keys = TypedText.decode(keyStore) + TypedText.decode(keyFile);
        try {
            TlsStore.Format format = format(config.keyStoreType(), keys);
            char[] keyPassword = reveal(config.keyPassword().or(config::keyStorePassword));
            KeyStore store = format == TlsStore.Format.PEM
                    ? TlsMaterial.parseKeyStore(PemConversion.withPkcs8Key(keys).getBytes(UTF_8), format, keyPassword)
                    : TlsMaterial.parseKeyStore(keyStore, format, reveal(config.keyStorePassword()));
            checkKeys(store, keyPassword);
            KeyManagerFactory factory = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
            factory.init(store, keyPassword);
            return factory.getKeyManagers();
        } catch (IOException | GeneralSecurityException | IllegalArgumentException | CoordinationException e) {
            throw unusable(keyStoreKey, config.keyStore(), e, keyAdvice(keys, e));
        }
    }

    private String keyAdvice(String keys, Exception cause) {
        if (!keys.contains(PEM_START)) {
            return GENERAL_ADVICE + ENCODING_ADVICE;
        }
        if (cause instanceof KeyStoreException) {
            return "put the key's certificate first, and each issuer after the certificate that it signed";
        }
        if (!keys.contains("PRIVATE KEY-----")) {
            return "append the key to the file, or name its file in ssl.key.location" + ENCODING_ADVICE;
        }
        String advice = GENERAL_ADVICE;
        if (ENCRYPTED_KEY.matcher(keys).find() && !(cause instanceof CertificateException)) {
            advice = "check ssl.key.password; an encrypted key must be PKCS #8 with AES, as written by"
                    + " openssl pkcs8 -topk8 -v2 aes-256-cbc -in OLD -out NEW";
        }
        return config.keyFile().map(file -> "the key is in " + file + "; ").orElse("") + advice;
    }

    Set<String> subjects() {
        return chains().stream()
                .map(chain -> chain[0].getSubjectX500Principal().getName())
                .collect(Collectors.toSet());
    }

    List<X509Certificate[]> chains() {
        List<X509Certificate[]> chains = new ArrayList<>();
        for (KeyManager manager : keyManagers()) {
            if (manager instanceof X509KeyManager own) {
                for (String algorithm : KEY_TYPES) {
                    for (String alias :
                            Objects.requireNonNullElse(own.getClientAliases(algorithm, null), new String[0])) {
                        chains.add(own.getCertificateChain(alias));
                    }
                }
            }
        }
        return chains;
    }

    private static void checkKeys(KeyStore store, char[] password) throws GeneralSecurityException {
        boolean hasKey = false;
        for (String alias : Collections.list(store.aliases())) {
            if (store.getKey(alias, password) instanceof PrivateKey key
                    && store.getCertificate(alias) instanceof X509Certificate certificate) {
                checkValidity(certificate);
                if (!TlsMaterial.isPair(key, certificate)) {
                    throw new GeneralSecurityException(WRONG_KEY);
                }
                hasKey = true;
            }
        }
        if (!hasKey) {
            throw new GeneralSecurityException("the file holds no private key with a certificate");
        }
    }

    private static void checkValidity(X509Certificate certificate) throws CertificateException {
        try {
            certificate.checkValidity();
        } catch (CertificateException e) {
            throw new CertificateException(
                    "the certificate has expired or is not valid yet (" + e.getMessage() + ")", e);
        }
    }

    private static TlsStore.Format format(Optional<TlsStore.Format> configured, String contents) throws IOException {
        int lastBlock = contents.lastIndexOf(PEM_START);
        if (lastBlock >= 0 && !contents.substring(lastBlock).matches("(?s).*-----END [^-]+-----.*")) {
            throw new IOException("the file ends inside a PEM block");
        }
        if (lastBlock >= 0 && configured.equals(Optional.of(TlsStore.Format.PKCS12))) {
            throw new IOException("the file is PEM, but the configured type is not");
        }
        return configured.orElse(contents.isEmpty() || lastBlock >= 0 ? TlsStore.Format.PEM : TlsStore.Format.PKCS12);
    }

    private static char[] reveal(Optional<Secret> password) {
        return password.map(Secret::reveal).orElse("").toCharArray();
    }

    private static byte[] read(String key, Optional<Path> file) {
        try {
            return file.isEmpty() ? new byte[0] : SystemSeam.readFile(file.get(), FILE_BYTES_MAX);
        } catch (IOException e) {
            throw new IllegalArgumentException(
                    key + " cannot be read: file=" + file.get().toAbsolutePath() + ", cause="
                            + e.getClass().getSimpleName() + "; check its path and permissions",
                    e);
        }
    }

    private static IllegalArgumentException unusable(String key, Optional<Path> file, Exception cause, String advice) {
        return new IllegalArgumentException(
                key + " cannot be used: file=" + file.map(Path::toString).orElse("the JDK's default") + ", cause="
                        + (cause.getMessage() == null ? cause.getClass().getSimpleName() : cause.getMessage())
                        + "; " + advice,
                cause);
    }
}
