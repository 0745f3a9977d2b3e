package io.tidemark.security.internal;

import io.tidemark.security.ClientAuth;
import io.tidemark.security.Principal;
import io.tidemark.security.SecurityConfig;
import io.tidemark.text.LogText;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A broker's loaded certificates, users and access rules. Thread-safe; only opening and reloading block. */
public final class BrokerSecurity {
    private static final Logger LOG = LoggerFactory.getLogger(BrokerSecurity.class);

    private final SecurityConfig config;
    private final TlsEngines tls;
    private final AccessControl access;
    private final @Nullable ReloadingUsers users;
    private final @Nullable LoginSource login;

    /** Used only by the thread that reloads. */
    private boolean hasCertificateProblem;

    private BrokerSecurity(SecurityConfig config) {
        this.config = config;
        this.tls = TlsEngines.ofBroker(config);
        this.access = new AccessControl(config, tls.ownSubjects());
        this.users = config.credentialsFile().map(ReloadingUsers::new).orElse(null);
        this.login = config.protocol().usesSasl() ? new LoginSource(config) : null;
        if (users != null && login != null && !login.current().prepareFor(users.current())) {
            throw new IllegalArgumentException(
                    "the broker's own user and password are not in its credentials file: user="
                            + login.current().user() + ", file="
                            + config.credentialsFile().orElseThrow() + "; correct them, or run 'tidemark user add'");
        }
    }

    public static BrokerSecurity none() {
        return open(SecurityConfig.none());
    }

    /**
     * Reads the configured files.
     *
     * @throws IllegalArgumentException if one is unusable
     */
    public static BrokerSecurity open(SecurityConfig config) {
        return new BrokerSecurity(config);
    }

    /** Returns why the settings do not suit a broker. Does no I/O. */
    public static List<String> problems(SecurityConfig config) {
        List<String> problems = new ArrayList<>();
        boolean usesTls = config.protocol().usesTls();
        boolean asksForCertificates = config.clientAuth() != ClientAuth.NONE;
        if (config.keyStore().isEmpty() && (usesTls || asksForCertificates || hasTlsSettings(config))) {
            problems.add("a broker needs ssl.keystore.location to use TLS; for plaintext, remove every ssl.* key");
        }
        if (config.keyStore().isPresent() && !usesTls && !config.allowPlaintext()) {
            problems.add("brokers that require TLS would reject each other: security.inter.broker.protocol="
                    + config.protocol() + "; remove it, or set security.allow.plaintext=true");
        }
        if (asksForCertificates && config.trustStore().isEmpty()) {
            problems.add(
                    "ssl.client.auth needs ssl.truststore.location, or any public authority could issue identities");
        }
        if (config.username().isPresent() && config.credentialsFile().isEmpty()) {
            problems.add("a broker needs sasl.credentials.file to use logins");
        }
        problems.addAll(settingsWithoutEffect(config));
        return problems;
    }

    private static boolean hasTlsSettings(SecurityConfig config) {
        return config.trustStore().isPresent()
                || config.keyStoreType().isPresent()
                || !config.verifyHostname()
                || !config.cipherSuites().isEmpty()
                || !config.tlsVersions().equals(SecuritySetting.TLS_VERSIONS.defaultValue());
    }

    private static List<String> settingsWithoutEffect(SecurityConfig config) {
        List<String> problems = new ArrayList<>();
        if (!config.superUsers().isEmpty()
                && config.authorizer().isEmpty()
                && config.authorizerClassName().isEmpty()
                && config.rulesFile().isEmpty()) {
            problems.add("super.users has no effect, because every client has all rights without an authorizer;"
                    + " set authorizer.rules.file, or remove it");
        }
        if (config.trustStoreType().isPresent() && config.trustStore().isEmpty()) {
            problems.add("ssl.truststore.type has no effect; set ssl.truststore.location, or remove it");
        }
        // While a running cluster is being secured, a broker may have its login before it uses it.
        if (config.username().isPresent() && !config.protocol().usesSasl() && !config.allowAnonymous()) {
            problems.add("the broker's login has no effect: security.inter.broker.protocol=" + config.protocol()
                    + "; remove that key, or sasl.username and its password");
        }
        return problems;
    }

    /** Returns whether the broker presents a login or a certificate to brokers with the same settings. */
    public boolean hasIdentity() {
        return login != null || (config.protocol().usesTls() && config.clientAuth() != ClientAuth.NONE);
    }

    public SecurityConfig config() {
        return config;
    }

    public AccessControl access() {
        return access;
    }

    public TlsEngines tls() {
        return tls;
    }

    /** Returns the login for connections to brokers, or null if they use none. */
    public @Nullable LoginSource login() {
        return login;
    }

    /** Returns the users who may log in. Does not block. */
    public ScramUsers users() throws ScramException {
        if (users == null) {
            throw new ScramException("the broker accepts no logins, because it has no sasl.credentials.file");
        }
        return users.current();
    }

    /** Starts the server side of a login with {@link Scram#MECHANISM}. */
    public ScramServer newLogin() throws ScramException {
        return new ScramServer(users(), ScramHash.SHA_256);
    }

    /** Returns whether a peer can connect with neither a login nor a client certificate. */
    public boolean admitsAnonymous() {
        return config.allowAnonymous() && (config.clientAuth() != ClientAuth.REQUIRED || config.allowPlaintext());
    }

    /**
     * Checks the address that the broker is about to listen on. A name that does not resolve counts as reachable by
     * other machines, because it may resolve by then.
     *
     * @throws IllegalArgumentException if other machines could connect anonymously, and the user has not allowed that
     */
    public void requireSafeOn(String host) {
        if (!admitsAnonymous() || config.allowAnonymousBeyondLoopback()) {
            return;
        }
        InetAddress address = new InetSocketAddress(host, 0).getAddress();
        if (address == null || !address.isLoopbackAddress()) {
            throw new IllegalArgumentException("a broker needs authentication to listen beyond loopback: host="
                    + LogText.escape(host) + (address == null ? " (unknown)" : "") + "; " + authenticationAdvice()
                    + " (see docs/operations/security.md), or set security.allow.anonymous=true if everyone who can"
                    + " connect may read and delete all records");
        }
    }

    private String authenticationAdvice() {
        if (config.clientAuth() == ClientAuth.REQUIRED) {
            return "remove security.allow.plaintext, which admits peers without a certificate";
        }
        return config.keyStore().isPresent()
                ? "TLS alone admits every client, so set ssl.client.auth=required or sasl.credentials.file"
                : "set ssl.cluster.key.file, sasl.credentials.file, or a key store with ssl.client.auth=required";
    }

    /** Logs a warning if brokers with the same settings would not let this one replicate. */
    public void warnIfNotABroker() {
        Set<String> own = Set.of(Principal.ANONYMOUS.name());
        if (login != null) {
            own = Set.of(login.current().user());
        } else if (hasIdentity()) {
            own = tls.ownSubjects();
        }
        if (own.stream().noneMatch(name -> !name.isEmpty() && access.mayActAsBroker(new Principal(name)))) {
            LOG.warn(
                    "brokers with the same settings will reject this one: principal={}, broker.users={}; {}",
                    LogText.escape(String.join(";", own)),
                    LogText.escape(String.join(";", config.brokerUsers())),
                    hasIdentity()
                            ? "add the principal to broker.users, after a semicolon"
                            : "give it an identity with ssl.client.auth or sasl.username");
        }
    }

    /** Picks up changed files. An unusable file causes a warning and changes nothing. */
    public void reload() {
        access.reload();
        tls.reload();
        Optional<String> problem = tls.certificates().problem();
        if (problem.isPresent() && !hasCertificateProblem) {
            LOG.warn("the broker is not healthy, because new TLS connections fail: {}", problem.get());
        }
        hasCertificateProblem = problem.isPresent();
        if (users != null) {
            users.reload();
            if (login != null) {
                login.reload().prepareFor(users.current());
            }
        }
    }
}
