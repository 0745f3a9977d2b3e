package io.tidemark.security.internal;

import io.tidemark.security.ClientAuth;
import io.tidemark.security.SecurityConfig;
import java.util.ArrayList;
import java.util.List;

/** What a broker has loaded from its {@link SecurityConfig}. Thread-safe; only opening and reloading block. */
public final class BrokerSecurity {
    private final SecurityConfig config;
    private final TlsEngines tls;

    private BrokerSecurity(SecurityConfig config) {
        this.config = config;
        this.tls = TlsEngines.ofBroker(config);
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
        if (config.keyStore().isEmpty()
                && (usesTls || asksForCertificates || config.trustStore().isPresent())) {
            problems.add("a broker needs ssl.keystore.location to use TLS");
        }
        if (config.keyStore().isPresent() && !usesTls && !config.allowPlaintext()) {
            problems.add("brokers that require TLS would reject each other: security.inter.broker.protocol="
                    + config.protocol() + "; remove it, or set security.allow.plaintext=true");
        }
        if (asksForCertificates && config.trustStore().isEmpty()) {
            problems.add(
                    "ssl.client.auth needs ssl.truststore.location, or any public authority could issue identities");
        }
        return problems;
    }

    public SecurityConfig config() {
        return config;
    }

    public TlsEngines tls() {
        return tls;
    }

    /** Picks up changed files. An unusable file causes a warning and changes nothing. */
    public void reload() {
        tls.reload();
    }
}
