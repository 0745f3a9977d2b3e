package io.tidemark.security;

import io.tidemark.coordination.Secret;
import io.tidemark.coordination.TlsStore;
import io.tidemark.coordination.spi.TypedPath;
import io.tidemark.security.internal.Scram;
import io.tidemark.text.Unit;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * A setting of {@link SecurityConfig}, and the table of all of them. To add one, declare a constant here and give
 * {@link SecurityConfig} an accessor and a builder method. The manual is generated from the "Key" comments.
 *
 * @param key the main properties key, used in messages
 */
record SecuritySetting<T>(String key) {
    private static final String ENV_PREFIX = "${env:";

    /** Filled during class initialization, and never changed afterwards. */
    private static final Map<String, Parser> PARSERS = new TreeMap<>();

    // Key security.protocol, security.inter.broker.protocol (Security): The protocol of outgoing connections:
    // `PLAINTEXT`, `SSL`, `SASL_PLAINTEXT` or `SASL_SSL`. A connection never falls back to another protocol. Default:
    // TLS if any `ssl.` key is set, and SASL if a user is set.
    static final SecuritySetting<SecurityProtocol> PROTOCOL = of("security.protocol", choice(SecurityProtocol.class))
            .or("security.inter.broker.protocol", choice(SecurityProtocol.class));
    // Key security.allow.plaintext (Security): Broker: also accept plaintext.
    static final SecuritySetting<Boolean> ALLOW_PLAINTEXT = of("security.allow.plaintext", SecuritySetting::bool);
    // Key ssl.keystore.location (Security): The certificate chain and private key.
    static final SecuritySetting<Path> KEY_STORE = of("ssl.keystore.location", SecuritySetting::path);
    // Key ssl.keystore.type, ssl.truststore.type (Security): The format of the store: `PEM`, `PKCS12` or `JKS`.
    // Default: Detected.
    static final SecuritySetting<TlsStore.Format> KEY_STORE_TYPE = of("ssl.keystore.type", SecuritySetting::format);
    // Key ssl.keystore.password, ssl.key.password, ssl.truststore.password (Security): The password, or `${env:NAME}`
    // to read it from an environment variable. The option `--set` rejects a literal password. `ssl.key.password`
    // defaults to the key store's password.
    // Key ssl.keystore.password.file, ssl.key.password.file, ssl.truststore.password.file (Security): A file that holds
    // the password.
    static final SecuritySetting<Secret> KEY_STORE_PASSWORD = secret("ssl.keystore.password");
    // Key ssl.key.location (Security): The PEM private key, if it has its own file.
    static final SecuritySetting<Path> KEY_FILE = of("ssl.key.location", SecuritySetting::path);
    static final SecuritySetting<Secret> KEY_PASSWORD = secret("ssl.key.password");
    // Key ssl.truststore.location (Security): The trusted certificates. Required with `ssl.client.auth`. Default: The
    // JDK's.
    static final SecuritySetting<Path> TRUST_STORE = of("ssl.truststore.location", SecuritySetting::path);
    static final SecuritySetting<TlsStore.Format> TRUST_STORE_TYPE = of("ssl.truststore.type", SecuritySetting::format);
    static final SecuritySetting<Secret> TRUST_STORE_PASSWORD = secret("ssl.truststore.password");
    // Key ssl.client.auth (Security): Broker: whether peers must present a certificate: `required`, `requested` or
    // `none`.
    static final SecuritySetting<ClientAuth> CLIENT_AUTH = of("ssl.client.auth", choice(ClientAuth.class));
    // Key ssl.endpoint.identification.algorithm (Security): An empty value disables host name verification.
    static final SecuritySetting<Boolean> VERIFY_HOSTNAME =
            of("ssl.endpoint.identification.algorithm", SecuritySetting::isHttps);
    // Key ssl.enabled.protocols (Security): The allowed TLS versions: one or both of these two.
    static final SecuritySetting<List<String>> TLS_VERSIONS = of("ssl.enabled.protocols", SecuritySetting::list);
    // Key ssl.cipher.suites (Security): The allowed cipher suites, by the JDK's names, in order of preference. Default:
    // AES-GCM, then ChaCha20, with forward secrecy.
    static final SecuritySetting<List<String>> CIPHER_SUITES = of("ssl.cipher.suites", SecuritySetting::list);
    // Key sasl.username (Security): The user for outgoing connections.
    static final SecuritySetting<String> USERNAME = of("sasl.username", text -> text);
    // Key sasl.password, sasl.password.file (Security): That user's password, or a file that holds it. `${env:NAME}`
    // reads the password from an environment variable. The option `--set` rejects a literal password.
    static final SecuritySetting<Secret> PASSWORD = secret("sasl.password");
    // Key sasl.jaas.config (Security): User and password in Kafka's form:
    // `org.apache.kafka.common.security.scram.ScramLoginModule required username="NAME" password="TEXT";`.
    static final SecuritySetting<JaasConfig> JAAS =
            of("sasl.jaas.config", text -> JaasConfig.parse(secretValue(text).reveal(), SecuritySetting::secretValue));
    // Key sasl.mechanism, sasl.mechanism.inter.broker.protocol (Security): The mechanism of outgoing connections. No
    // other value is accepted.
    static final SecuritySetting<String> MECHANISM = of("sasl.mechanism", SecuritySetting::mechanism)
            .or("sasl.mechanism.inter.broker.protocol", SecuritySetting::mechanism);
    // Key sasl.enabled.mechanisms (Security): Broker: the mechanisms that the Kafka port accepts. If you set this key
    // and include `PLAIN`, the broker needs a key store.
    static final SecuritySetting<List<String>> ENABLED_MECHANISMS =
            of("sasl.enabled.mechanisms", text -> list(text.toUpperCase(Locale.ROOT)));
    // Key sasl.credentials.file (Security): Broker: the users who may log in.
    static final SecuritySetting<Path> CREDENTIALS_FILE = of("sasl.credentials.file", SecuritySetting::path);
    // Key security.allow.anonymous (Security): Broker: accept peers with neither a login nor a certificate. Default:
    // `false` with a credentials file, else `true`.
    static final SecuritySetting<Boolean> ALLOW_ANONYMOUS = of("security.allow.anonymous", SecuritySetting::bool);
    static final SecuritySetting<Authorizer> AUTHORIZER = new SecuritySetting<>("authorizer");
    // Key authorizer.class.name (Security): The class of a custom authorizer, to use instead of a rules file.
    static final SecuritySetting<String> AUTHORIZER_CLASS = of("authorizer.class.name", text -> text);
    // Key authorizer.rules.file (Security): Enables the built-in authorizer. Give every broker the same file.
    static final SecuritySetting<Path> RULES_FILE = of("authorizer.rules.file", SecuritySetting::path);
    // Key super.users (Security): Principals with all the rights of clients, separated by semicolons.
    static final SecuritySetting<List<String>> SUPER_USERS = of("super.users", SecuritySetting::principals);
    // Key broker.users (Security): Principals that may act as brokers, separated by semicolons. Default: The broker's
    // own principal at its start.
    static final SecuritySetting<List<String>> BROKER_USERS = of("broker.users", SecuritySetting::principals);
    // Key security.reload.interval.ms (Security): Broker: how often files are checked for changes; 10 ms to 1 day.
    static final SecuritySetting<Duration> RELOAD_INTERVAL = of("security.reload.interval.ms", SecuritySetting::millis);

    /** The function throws IllegalArgumentException with a message that follows the key and quotes no secret. */
    record Parser(SecuritySetting<?> setting, Function<String, ?> function) {}

    static Map<String, Parser> parsers() {
        return Collections.unmodifiableMap(PARSERS);
    }

    @SuppressWarnings("unchecked") // The builder and the parsers store only a T under this key.
    Optional<T> get(Map<String, Object> values) {
        return Optional.ofNullable((T) values.get(key));
    }

    private static <T> SecuritySetting<T> of(String key, Function<String, T> parser) {
        return new SecuritySetting<T>(key).or(key, parser);
    }

    private SecuritySetting<T> or(String otherKey, Function<String, T> parser) {
        PARSERS.put(otherKey, new Parser(this, parser));
        return this;
    }

    private static SecuritySetting<Secret> secret(String key) {
        return of(key, SecuritySetting::secretValue).or(key + ".file", text -> Secret.file(path(text)));
    }

    private static Secret secretValue(String text) {
        if (text.startsWith(ENV_PREFIX) && text.endsWith("}")) {
            String name = text.substring(ENV_PREFIX.length(), text.length() - 1);
            String value = Objects.requireNonNullElse(System.getenv(name), "");
            require(!value.isEmpty(), "names an environment variable that is not set: name=" + name);
            return Secret.of(value);
        }
        require(!text.isEmpty(), "must not be empty");
        return Secret.of(text);
    }

    private static String mechanism(String text) {
        require(
                text.equalsIgnoreCase(Scram.MECHANISM),
                "must be " + Scram.MECHANISM
                        + ", which works for every user; other mechanisms are only for Kafka clients: value=" + text);
        return Scram.MECHANISM;
    }

    private static Path path(String text) {
        require(!text.isEmpty() && text.indexOf('\0') < 0, "must be a path");
        try {
            return TypedPath.parse(text);
        } catch (IllegalArgumentException invalid) {
            throw new IllegalArgumentException("must be " + invalid.getMessage(), invalid);
        }
    }

    private static boolean bool(String text) {
        require(text.matches("(?i)true|false"), "must be true or false: value=" + text);
        return Boolean.parseBoolean(text);
    }

    private static boolean isHttps(String text) {
        require(text.matches("(?i)https|none|"), "must be https, or empty to accept any host name: value=" + text);
        return text.equalsIgnoreCase("https");
    }

    /** The JDK's reader of PKCS #12 also reads JKS. */
    private static TlsStore.Format format(String text) {
        require(text.matches("(?i)PEM|PKCS12|JKS"), "must be PEM, PKCS12 or JKS: value=" + text);
        return text.equalsIgnoreCase("PEM") ? TlsStore.Format.PEM : TlsStore.Format.PKCS12;
    }

    private static Duration millis(String text) {
        long millis;
        try {
            millis = Unit.MILLISECONDS.parse(text);
        } catch (IllegalArgumentException expected) {
            throw new IllegalArgumentException("must be " + expected.getMessage() + ": value=" + text, expected);
        }
        require(millis >= 0, "must be 0 or more: value=" + text);
        return Duration.ofMillis(millis);
    }

    /** Certificate subjects contain commas, so Kafka separates principals with semicolons. */
    private static List<String> principals(String text) {
        List<String> names = split(text, "(?<!\\\\);");
        require(
                names.stream().noneMatch(name -> name.matches("[^=]*,.*|.*,\\s*User:.*")),
                "must be separated by semicolons: value=" + text);
        return names;
    }

    private static List<String> list(String text) {
        return split(text, ",");
    }

    private static List<String> split(String text, String separator) {
        return Arrays.stream(text.split(separator, -1))
                .map(String::strip)
                .filter(item -> !item.isEmpty())
                .toList();
    }

    private static <E extends Enum<E>> Function<String, E> choice(Class<E> type) {
        String names = Arrays.stream(type.getEnumConstants()).map(Enum::name).collect(Collectors.joining("|"));
        return text -> {
            require(text.matches("(?i)" + names), "must be one of " + names + ": value=" + text);
            return Enum.valueOf(type, text.toUpperCase(Locale.ROOT));
        };
    }

    private static void require(boolean condition, String problem) {
        if (!condition) {
            throw new IllegalArgumentException(problem);
        }
    }
}
