package io.tidemark.security;

import io.tidemark.coordination.Secret;
import io.tidemark.coordination.TlsStore;
import io.tidemark.security.internal.JaasConfig;
import io.tidemark.security.internal.PlainLogin;
import io.tidemark.security.internal.ScramHash;
import io.tidemark.security.internal.SecuritySetting;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The security settings of a broker or a client. Immutable; {@link #toString} reveals no secrets. Files are read when
 * the broker or client starts, and again when they change.
 */
public final class SecurityConfig {
    /** The properties keys that {@link #from} reads. */
    public static final Set<String> KEYS = SecuritySetting.parsers().keySet();

    private static final List<String> TLS_VERSIONS = SecuritySetting.TLS_VERSIONS.defaultValue();
    private static final List<String> MECHANISMS =
            List.of(ScramHash.SHA_256.mechanism(), ScramHash.SHA_512.mechanism(), PlainLogin.MECHANISM);

    private final Map<String, Object> values;

    private SecurityConfig(Map<String, Object> values) {
        this.values = new TreeMap<>(values);
    }

    /** Returns settings without encryption, authentication or authorization. */
    public static SecurityConfig none() {
        return new SecurityConfig(Map.of());
    }

    /** Returns a builder with default values. */
    public static Builder builder() {
        return new Builder();
    }

    /**
     * Parses the {@link #KEYS} and ignores all other keys. A password is given as its text, as
     * <code>${env:NAME}</code>, or as the path of a file under its key with the suffix {@code .file}.
     *
     * @throws IllegalArgumentException listing every invalid or conflicting value
     */
    public static SecurityConfig from(Properties properties) {
        Builder builder = builder();
        List<String> problems = new ArrayList<>();
        SecuritySetting.parsers().forEach((key, parser) -> {
            Object given = properties.containsKey(key) ? properties.get(key) : properties.getProperty(key);
            if (given == null) {
                return;
            }
            try {
                Object value = parser.function().apply(text(given));
                Object other = builder.values.put(parser.setting().key(), value);
                if (other != null && !other.equals(value)) {
                    problems.add(key + " conflicts with another key for the same setting; remove one");
                }
            } catch (IllegalArgumentException invalid) {
                problems.add(key + " " + invalid.getMessage());
            }
        });
        return builder.build(problems);
    }

    private static String text(Object value) {
        if (value instanceof Collection<?> items) {
            return items.stream().map(String::valueOf).collect(Collectors.joining(","));
        }
        return value instanceof Class<?> type
                ? type.getName()
                : value.toString().strip();
    }

    /** Returns a builder with these settings. */
    public Builder toBuilder() {
        Builder builder = builder();
        builder.values.putAll(values);
        return builder;
    }

    /** Returns how outgoing connections are protected. */
    public SecurityProtocol protocol() {
        boolean hasTls = values.keySet().stream().anyMatch(key -> key.startsWith("ssl."));
        SecurityProtocol withLogin = hasTls ? SecurityProtocol.SASL_SSL : SecurityProtocol.SASL_PLAINTEXT;
        SecurityProtocol withoutLogin = hasTls ? SecurityProtocol.SSL : SecurityProtocol.PLAINTEXT;
        return SecuritySetting.PROTOCOL.get(values).orElse(username().isPresent() ? withLogin : withoutLogin);
    }

    /** Returns whether a broker with a key store also accepts plaintext. */
    public boolean allowPlaintext() {
        return SecuritySetting.ALLOW_PLAINTEXT.getOrDefault(values);
    }

    /** Returns the file with the key and the certificate that all brokers and clients share. */
    public Optional<Path> clusterKey() {
        return SecuritySetting.CLUSTER_KEY.get(values);
    }

    /** Returns the file with this side's certificate chain and private key. */
    public Optional<Path> keyStore() {
        return SecuritySetting.KEY_STORE.get(values).or(this::clusterKey);
    }

    /** Returns the format of the key store. */
    public Optional<TlsStore.Format> keyStoreType() {
        return SecuritySetting.KEY_STORE_TYPE.get(values);
    }

    /** Returns the password of the key store. */
    public Optional<Secret> keyStorePassword() {
        return SecuritySetting.KEY_STORE_PASSWORD.get(values);
    }

    /** Returns the PEM file with the private key, for a PEM key store that holds only certificates. */
    public Optional<Path> keyFile() {
        return SecuritySetting.KEY_FILE.get(values);
    }

    /** Returns the password of the private key. */
    public Optional<Secret> keyPassword() {
        return SecuritySetting.KEY_PASSWORD.get(values);
    }

    /** Returns the file with the trusted certificates. */
    public Optional<Path> trustStore() {
        return SecuritySetting.TRUST_STORE.get(values).or(this::clusterKey);
    }

    /** Returns the format of the trust store. */
    public Optional<TlsStore.Format> trustStoreType() {
        return SecuritySetting.TRUST_STORE_TYPE.get(values);
    }

    /** Returns the password of the trust store. */
    public Optional<Secret> trustStorePassword() {
        return SecuritySetting.TRUST_STORE_PASSWORD.get(values);
    }

    /** Returns whether a broker asks its peers for a certificate. */
    public ClientAuth clientAuth() {
        return SecuritySetting.CLIENT_AUTH
                .get(values)
                .orElse(clusterKey().isPresent() ? ClientAuth.REQUIRED : ClientAuth.NONE);
    }

    /** Returns whether a broker's certificate must name the host that was connected to. */
    public boolean verifyHostname() {
        // Only a holder of the cluster key is trusted, so a name would prove nothing more.
        return SecuritySetting.VERIFY_HOSTNAME.get(values).orElse(clusterKey().isEmpty());
    }

    /** Returns the enabled TLS versions. */
    public List<String> tlsVersions() {
        return SecuritySetting.TLS_VERSIONS.getOrDefault(values);
    }

    /** Returns the enabled cipher suites, in order of preference. */
    public List<String> cipherSuites() {
        return SecuritySetting.CIPHER_SUITES.get(values).orElse(List.of());
    }

    /** Returns the user that outgoing connections log in as. */
    public Optional<String> username() {
        return SecuritySetting.USERNAME
                .get(values)
                .or(() -> SecuritySetting.JAAS.get(values).map(JaasConfig::username));
    }

    /** Returns the password of {@link #username}. */
    public Optional<Secret> password() {
        return SecuritySetting.PASSWORD
                .get(values)
                .or(() -> SecuritySetting.JAAS.get(values).map(JaasConfig::password));
    }

    /** Returns the file with the users who may log in to a broker. */
    public Optional<Path> credentialsFile() {
        return SecuritySetting.CREDENTIALS_FILE.get(values);
    }

    /** Returns the SASL mechanisms of a broker's Kafka port. It offers PLAIN only on TLS connections. */
    public List<String> enabledMechanisms() {
        return SecuritySetting.ENABLED_MECHANISMS.getOrDefault(values);
    }

    /** Returns whether a broker accepts peers that have neither a login nor a client certificate. */
    public boolean allowAnonymous() {
        return SecuritySetting.ALLOW_ANONYMOUS
                .get(values)
                .orElse(credentialsFile().isEmpty());
    }

    /** Returns whether {@link #allowAnonymous} was set to true, and so also holds for a host that others can reach. */
    public boolean allowAnonymousBeyondLoopback() {
        return SecuritySetting.ALLOW_ANONYMOUS.get(values).orElse(false);
    }

    /** Returns how often the configured files are checked for changes. */
    public Duration reloadInterval() {
        return SecuritySetting.RELOAD_INTERVAL.getOrDefault(values);
    }

    private void checkLogin(List<String> problems) {
        requires(SecuritySetting.USERNAME, SecuritySetting.PASSWORD, problems);
        requires(SecuritySetting.PASSWORD, SecuritySetting.USERNAME, problems);
        requires(SecuritySetting.ENABLED_MECHANISMS, SecuritySetting.CREDENTIALS_FILE, problems);
        if (enabledMechanisms().isEmpty() || !MECHANISMS.containsAll(enabledMechanisms())) {
            problems.add(
                    "sasl.enabled.mechanisms must be one or more of " + MECHANISMS + ": value=" + enabledMechanisms());
        } else if (SecuritySetting.ENABLED_MECHANISMS
                        .get(values)
                        .orElse(List.of())
                        .contains(PlainLogin.MECHANISM)
                && keyStore().isEmpty()) {
            problems.add("sasl.enabled.mechanisms has PLAIN, which needs TLS; set ssl.keystore.location, or remove it");
        }
        if (SecuritySetting.JAAS.get(values).isPresent()
                && SecuritySetting.USERNAME.get(values).isPresent()) {
            problems.add("sasl.jaas.config and sasl.username are both set; remove one");
        }
        boolean wantsLogin = protocol().usesSasl()
                || (SecuritySetting.MECHANISM.get(values).isPresent()
                        && credentialsFile().isEmpty());
        if (wantsLogin && username().isEmpty()) {
            problems.add("SASL needs sasl.username and a password, or sasl.jaas.config");
        }
    }

    /** Returns the authorizer instance. */
    public Optional<Authorizer> authorizer() {
        return SecuritySetting.AUTHORIZER.get(values);
    }

    /** Returns the name of an {@link Authorizer} class. */
    public Optional<String> authorizerClassName() {
        return SecuritySetting.AUTHORIZER_CLASS.get(values);
    }

    /** Returns the rules file of the built-in authorizer. */
    public Optional<Path> rulesFile() {
        return SecuritySetting.RULES_FILE.get(values);
    }

    /** Returns the principals that have all the rights of clients. */
    public List<String> superUsers() {
        return SecuritySetting.SUPER_USERS.get(values).orElse(List.of());
    }

    /** Returns the principals that may act as brokers. */
    public List<String> brokerUsers() {
        return SecuritySetting.BROKER_USERS.get(values).orElse(List.of());
    }

    private void check(List<String> problems) {
        if (Stream.of(authorizer(), authorizerClassName(), rulesFile())
                        .filter(Optional::isPresent)
                        .count()
                > 1) {
            problems.add("set only one of authorizer.rules.file, authorizer.class.name and an authorizer instance");
        }
        checkLogin(problems);
        if (clusterKey().isPresent()
                && Stream.of(SecuritySetting.KEY_STORE, SecuritySetting.TRUST_STORE)
                        .anyMatch(store -> store.get(values).isPresent())) {
            problems.add("ssl.cluster.key.file replaces ssl.keystore.location and ssl.truststore.location; remove it"
                    + " or them");
        }
        requires(SecuritySetting.KEY_STORE_PASSWORD, SecuritySetting.KEY_STORE, problems);
        requires(SecuritySetting.KEY_FILE, SecuritySetting.KEY_STORE, problems);
        requires(SecuritySetting.KEY_PASSWORD, SecuritySetting.KEY_STORE, problems);
        requires(SecuritySetting.TRUST_STORE_PASSWORD, SecuritySetting.TRUST_STORE, problems);
        if (tlsVersions().isEmpty() || !TLS_VERSIONS.containsAll(tlsVersions())) {
            problems.add("ssl.enabled.protocols must be TLSv1.3, TLSv1.2 or both: value=" + tlsVersions());
        }
        if (reloadInterval().compareTo(Duration.ofMillis(10)) < 0
                || reloadInterval().compareTo(Duration.ofDays(1)) > 0) {
            problems.add("security.reload.interval.ms must be between 10 ms and 1 day: value=" + reloadInterval());
        }
    }

    private void requires(SecuritySetting<?> setting, SecuritySetting<?> needed, List<String> problems) {
        if (values.containsKey(setting.key()) && !values.containsKey(needed.key())) {
            problems.add(setting.key() + " is set, but " + needed.key() + " is not");
        }
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof SecurityConfig that && values.equals(that.values);
    }

    @Override
    public int hashCode() {
        return values.hashCode();
    }

    @Override
    public String toString() {
        return "SecurityConfig" + values;
    }

    /** Builds a {@link SecurityConfig}. Not thread-safe. */
    public static final class Builder {
        private final Map<String, Object> values = new TreeMap<>();

        private Builder() {}

        private <T> Builder set(SecuritySetting<T> setting, T value) {
            values.put(setting.key(), Objects.requireNonNull(value, setting.key()));
            return this;
        }

        /**
         * Sets how outgoing connections are protected. Default: TLS if any TLS setting is present, and a login if
         * there is a user. Key: {@code
         * security.protocol} or {@code security.inter.broker.protocol}.
         */
        public Builder protocol(SecurityProtocol value) {
            return set(SecuritySetting.PROTOCOL, value);
        }

        /**
         * Sets whether a broker with a key store also accepts plaintext. Default false. Key: {@code
         * security.allow.plaintext}.
         */
        public Builder allowPlaintext(boolean value) {
            return set(SecuritySetting.ALLOW_PLAINTEXT, value);
        }

        /**
         * Sets a PEM file with a private key and its self-signed certificate, which all brokers and clients share.
         * Connections then use TLS, and both sides must have this key. Everyone who has it has all rights. It replaces
         * the key store and the trust store. Key: {@code ssl.cluster.key.file}.
         */
        public Builder clusterKey(Path value) {
            return set(SecuritySetting.CLUSTER_KEY, value);
        }

        /**
         * Sets the file with this side's certificate chain and private key. A broker that has one accepts TLS. Key:
         * {@code ssl.keystore.location}.
         */
        public Builder keyStore(Path value) {
            return set(SecuritySetting.KEY_STORE, value);
        }

        /** Sets the format of the key store. Default: detected from the contents. Key: {@code ssl.keystore.type}. */
        public Builder keyStoreType(TlsStore.Format value) {
            return set(SecuritySetting.KEY_STORE_TYPE, value);
        }

        /** Sets the password of the key store. Key: {@code ssl.keystore.password}. */
        public Builder keyStorePassword(Secret value) {
            return set(SecuritySetting.KEY_STORE_PASSWORD, value);
        }

        /**
         * Sets the PEM file with the private key, for a PEM key store that holds only certificates. Key: {@code
         * ssl.key.location}.
         */
        public Builder keyFile(Path value) {
            return set(SecuritySetting.KEY_FILE, value);
        }

        /** Sets the password of the private key. Default: that of the key store. Key: {@code ssl.key.password}. */
        public Builder keyPassword(Secret value) {
            return set(SecuritySetting.KEY_PASSWORD, value);
        }

        /**
         * Sets the file with the trusted certificates. Default: the JDK's trust store. Key: {@code
         * ssl.truststore.location}.
         */
        public Builder trustStore(Path value) {
            return set(SecuritySetting.TRUST_STORE, value);
        }

        /**
         * Sets the format of the trust store. Default: detected from the contents. Key: {@code ssl.truststore.type}.
         */
        public Builder trustStoreType(TlsStore.Format value) {
            return set(SecuritySetting.TRUST_STORE_TYPE, value);
        }

        /** Sets the password of the trust store. Key: {@code ssl.truststore.password}. */
        public Builder trustStorePassword(Secret value) {
            return set(SecuritySetting.TRUST_STORE_PASSWORD, value);
        }

        /**
         * Sets whether a broker asks its peers for a certificate. Default: {@link ClientAuth#REQUIRED} with a
         * cluster key, else {@link ClientAuth#NONE}. Key: {@code ssl.client.auth}.
         */
        public Builder clientAuth(ClientAuth value) {
            return set(SecuritySetting.CLIENT_AUTH, value);
        }

        /**
         * Sets whether a broker's certificate must name the host that was connected to. Default: true, except with a
         * cluster key. Key: {@code ssl.endpoint.identification.algorithm} ({@code https} or empty).
         */
        public Builder verifyHostname(boolean value) {
            return set(SecuritySetting.VERIFY_HOSTNAME, value);
        }

        /**
         * Sets the enabled TLS versions. {@code TLSv1.3}, {@code TLSv1.2} or, by default, both. Key: {@code
         * ssl.enabled.protocols}.
         */
        public Builder tlsVersions(List<String> value) {
            return set(SecuritySetting.TLS_VERSIONS, List.copyOf(value));
        }

        /**
         * Sets the enabled cipher suites, in order of preference. Default empty, for AES-GCM and ChaCha20 with forward
         * secrecy. Key: {@code ssl.cipher.suites}.
         */
        public Builder cipherSuites(List<String> value) {
            return set(SecuritySetting.CIPHER_SUITES, List.copyOf(value));
        }

        /**
         * Sets the user that outgoing connections log in as, with SCRAM-SHA-256. Keys: {@code sasl.username} and
         * {@code sasl.password}, or {@code sasl.jaas.config}.
         */
        public Builder login(String username, Secret password) {
            values.remove(SecuritySetting.JAAS.key());
            return set(SecuritySetting.USERNAME, username).set(SecuritySetting.PASSWORD, password);
        }

        /** Sets a broker's {@link ScramCredentialsFile}, which enables logins. Key: {@code sasl.credentials.file}. */
        public Builder credentialsFile(Path value) {
            return set(SecuritySetting.CREDENTIALS_FILE, value);
        }

        /** Sets the SASL mechanisms of a broker's Kafka port. Default: all. Key: {@code sasl.enabled.mechanisms}. */
        public Builder enabledMechanisms(List<String> value) {
            return set(SecuritySetting.ENABLED_MECHANISMS, List.copyOf(value));
        }

        /**
         * Sets whether a broker accepts peers that have neither a login nor a client certificate. Default: only if it
         * listens on loopback and has no credentials file. Key: {@code security.allow.anonymous}.
         */
        public Builder allowAnonymous(boolean value) {
            return set(SecuritySetting.ALLOW_ANONYMOUS, value);
        }

        /**
         * Sets how often the configured files are checked for changes. 10 ms to 1 day; default 1 s. Key: {@code
         * security.reload.interval.ms}.
         */
        public Builder reloadInterval(Duration value) {
            return set(SecuritySetting.RELOAD_INTERVAL, value);
        }

        /**
         * Sets the authorizer instance. The caller keeps ownership of it.
         */
        public Builder authorizer(Authorizer value) {
            return set(SecuritySetting.AUTHORIZER, value);
        }

        /**
         * Sets the name of an {@link Authorizer} class. It needs a public constructor without parameters.
         * Key: {@code authorizer.class.name}.
         */
        public Builder authorizerClassName(String value) {
            return set(SecuritySetting.AUTHORIZER_CLASS, value);
        }

        /**
         * Sets the rules file of the built-in authorizer. Key: {@code authorizer.rules.file}.
         */
        public Builder rulesFile(Path value) {
            return set(SecuritySetting.RULES_FILE, value);
        }

        /**
         * Sets the principals that have all the rights of clients. Key: {@code super.users}.
         */
        public Builder superUsers(List<String> value) {
            return set(SecuritySetting.SUPER_USERS, List.copyOf(value));
        }

        /**
         * Sets the principals that may act as brokers. They also have all rights.
         * Default empty, for this broker's own user name or else certificate subject. Key: {@code broker.users}.
         */
        public Builder brokerUsers(List<String> value) {
            return set(SecuritySetting.BROKER_USERS, List.copyOf(value));
        }

        /**
         * Validates the values and returns the settings. Does no I/O.
         *
         * @throws IllegalArgumentException listing every invalid or conflicting value
         */
        public SecurityConfig build() {
            return build(new ArrayList<>());
        }

        private SecurityConfig build(List<String> problems) {
            SecurityConfig config = new SecurityConfig(values);
            config.check(problems);
            if (!problems.isEmpty()) {
                throw new IllegalArgumentException(String.join("; ", problems));
            }
            return config;
        }
    }
}
