package io.tidemark.security.internal;

import io.tidemark.security.ClientAuth;
import io.tidemark.security.SecurityConfig;
import java.security.GeneralSecurityException;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates TLS engines from the last usable contents of the configured files. Changes are detected by contents, so it
 * does not matter how a file is replaced. Thread-safe.
 */
public final class TlsEngines {
    private static final Logger LOG = LoggerFactory.getLogger(TlsEngines.class);
    private static final int SESSION_TIMEOUT_SECONDS = 600;
    private static final int SESSIONS_MAX = 1024;
    private static final List<String> CIPHER_SUITES = List.of(
            "TLS_AES_128_GCM_SHA256",
            "TLS_AES_256_GCM_SHA384",
            "TLS_CHACHA20_POLY1305_SHA256",
            "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256",
            "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256",
            "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384",
            "TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384",
            "TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256",
            "TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256");

    private record Material(
            TlsFiles files,
            SSLContext context,
            X509ExtendedTrustManager trust,
            List<String> suites,
            OwnCertificates own) {}

    private final SecurityConfig config;
    private final boolean isBroker;
    private volatile @Nullable Material material;
    private @Nullable TlsFiles lastRead;
    private @Nullable String lastWarning;

    private TlsEngines(SecurityConfig config, boolean isBroker) {
        this.config = config;
        this.isBroker = isBroker;
        if (acceptsTls() || connectsWithTls()) {
            material = load(new TlsFiles(config));
        }
    }

    public static TlsEngines none() {
        return ofClient(SecurityConfig.none());
    }

    /**
     * Reads the files now and in {@link #reload}, so creating an engine does no I/O.
     *
     * @throws IllegalArgumentException if a file is unusable
     */
    public static TlsEngines ofBroker(SecurityConfig config) {
        return new TlsEngines(config, true);
    }

    /**
     * Reads the files now and for each new engine, so a client needs no thread to watch them.
     *
     * @throws IllegalArgumentException if a file is unusable
     */
    public static TlsEngines ofClient(SecurityConfig config) {
        return new TlsEngines(config, false);
    }

    public boolean acceptsTls() {
        return isBroker && config.keyStore().isPresent();
    }

    public boolean requiresTls() {
        return acceptsTls() && !config.allowPlaintext();
    }

    public boolean connectsWithTls() {
        return config.protocol().usesTls();
    }

    /** Returns the subjects of the certificates that this side can present. */
    Set<String> ownSubjects() {
        Material current = material;
        return current == null ? Set.of() : current.files.subjects();
    }

    /** Returns the certificates that a broker presents now. */
    public OwnCertificates certificates() {
        Material current = material;
        return current == null ? OwnCertificates.NONE : current.own;
    }

    public SSLEngine newServerEngine() {
        Material current = Objects.requireNonNull(material);
        SSLParameters parameters = parameters(current.suites);
        parameters.setUseCipherSuitesOrder(true);
        if (config.clientAuth() == ClientAuth.REQUIRED) {
            parameters.setNeedClientAuth(true);
        } else {
            parameters.setWantClientAuth(config.clientAuth() == ClientAuth.REQUESTED);
        }
        SSLEngine engine = current.context.createSSLEngine();
        engine.setUseClientMode(false);
        engine.setSSLParameters(parameters);
        return engine;
    }

    public SSLEngine newClientEngine(String host, int port) {
        if (!isBroker) {
            reload();
        }
        Material current = Objects.requireNonNull(material);
        SSLParameters parameters = parameters(current.suites);
        parameters.setEndpointIdentificationAlgorithm(config.verifyHostname() ? "HTTPS" : null);
        SSLEngine engine = current.context.createSSLEngine(host, port);
        engine.setUseClientMode(true);
        engine.setSSLParameters(parameters);
        return engine;
    }

    /**
     * Returns the subject of the client's certificate after a server's handshake, or null if there is none. Checks the
     * chain again, because a resumed session skips that check and may predate a reload or the certificate's expiry.
     */
    public @Nullable String clientPrincipal(SSLEngine engine) throws CertificateException {
        if (config.clientAuth() == ClientAuth.NONE) {
            return null;
        }
        Certificate[] presented;
        try {
            presented = engine.getSession().getPeerCertificates();
        } catch (SSLPeerUnverifiedException none) {
            if (config.clientAuth() == ClientAuth.REQUIRED) {
                throw new CertificateException("the session has no client certificate", none);
            }
            return null;
        }
        X509Certificate[] chain = Arrays.copyOf(presented, presented.length, X509Certificate[].class);
        chain[0].checkValidity();
        Objects.requireNonNull(material)
                .trust
                .checkClientTrusted(chain, chain[0].getPublicKey().getAlgorithm());
        String subject = chain[0].getSubjectX500Principal().getName();
        if (subject.isEmpty()) {
            throw new CertificateException("the client certificate has an empty subject");
        }
        return subject;
    }

    /**
     * Loads changed files, or warns once and keeps the previous material. Blocks. A broker waits until two calls see
     * the same contents, because a partly written list of certificates can be well-formed.
     */
    public synchronized void reload() {
        Material current = material;
        if (current == null) {
            return;
        }
        try {
            TlsFiles files = new TlsFiles(config);
            boolean isStable = !isBroker || (lastRead != null && files.hasSameContents(lastRead));
            lastRead = files;
            if (isStable && !files.hasSameContents(current.files)) {
                Material next = load(files);
                Optional<String> problem = next.own.problem();
                if (problem.isPresent() && current.own.problem().isEmpty()) {
                    throw new IllegalArgumentException(problem.get());
                }
                material = next;
                LOG.info(
                        "reloaded the TLS files: keyStore={}, trustStore={}",
                        config.keyStore().orElse(null),
                        config.trustStore().orElse(null));
            }
            lastWarning = null;
        } catch (RuntimeException unusable) {
            String warning = String.valueOf(unusable.getMessage());
            if (!warning.equals(lastWarning)) {
                LOG.warn("keeping the previous TLS certificates: {}", warning);
            }
            lastWarning = warning;
        }
    }

    private SSLParameters parameters(List<String> suites) {
        return new SSLParameters(
                suites.toArray(String[]::new), config.tlsVersions().toArray(String[]::new));
    }

    private Material load(TlsFiles files) {
        X509ExtendedTrustManager trust = files.trustManager();
        try {
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(files.keyManagers(), new TrustManager[] {trust}, null);
            context.getClientSessionContext().setSessionTimeout(SESSION_TIMEOUT_SECONDS);
            context.getServerSessionContext().setSessionTimeout(SESSION_TIMEOUT_SECONDS);
            context.getServerSessionContext().setSessionCacheSize(SESSIONS_MAX);
            List<String> suites = cipherSuites(context);
            // Fails if no suite fits a version. It also loads the JDK's TLS classes here instead of on a lane.
            SSLEngine trial = context.createSSLEngine();
            trial.setUseClientMode(true);
            trial.setSSLParameters(parameters(suites));
            trial.beginHandshake();
            OwnCertificates own =
                    isBroker ? OwnCertificates.of(files.chains(), trust.getAcceptedIssuers()) : OwnCertificates.NONE;
            return new Material(files, context, trust, suites, own);
        } catch (GeneralSecurityException | SSLException e) {
            throw new IllegalArgumentException(
                    "cannot initialize TLS: cause=" + e.getMessage()
                            + "; check ssl.enabled.protocols and ssl.cipher.suites",
                    e);
        }
    }

    private List<String> cipherSuites(SSLContext context) {
        List<String> supported = List.of(context.getSupportedSSLParameters().getCipherSuites());
        for (String suite : config.cipherSuites()) {
            if (!supported.contains(suite)) {
                throw new IllegalArgumentException(
                        "ssl.cipher.suites names a suite that this JDK lacks: suite=" + suite);
            }
        }
        return config.cipherSuites().isEmpty()
                ? CIPHER_SUITES.stream().filter(supported::contains).toList()
                : config.cipherSuites();
    }
}
