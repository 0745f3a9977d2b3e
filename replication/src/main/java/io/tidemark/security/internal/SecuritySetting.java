package io.tidemark.security.internal;

import io.tidemark.coordination.Secret;
import io.tidemark.coordination.TlsStore;
import io.tidemark.coordination.internal.support.TypedPath;
import io.tidemark.log.setting.Setting;
import io.tidemark.log.setting.Setting.Section;
import io.tidemark.security.Authorizer;
import io.tidemark.security.ClientAuth;
import io.tidemark.security.SecurityConfig;
import io.tidemark.security.SecurityProtocol;
import io.tidemark.text.Unit;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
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
import org.jspecify.annotations.Nullable;

/**
 * A setting of {@link SecurityConfig}, and the table of all of them. To add one, declare a constant here and give
 * {@link SecurityConfig} an accessor and a builder method. A default is written as in a properties file.
 *
 * @param key the main properties key, used in messages
 */
public record SecuritySetting<T>(String key, @Nullable T fixedDefault) {
    private static final Section SECURITY = new Section("Security");
    private static final String ENV_PREFIX = "${env:";

    /** Filled during class initialization, and never changed afterwards. */
    private static final Map<String, Parser> PARSERS = new TreeMap<>();

    private static final List<Setting<?>> KEYS = new ArrayList<>();

    public static final SecuritySetting<SecurityProtocol> PROTOCOL = withAlias(
            SECURITY.define("security.protocol", "")
                    .defaultInWords("TLS if any `ssl.` key is set, and SASL if a user is set")
                    .describedAs("The protocol of outgoing connections: `PLAINTEXT`, `SSL`, `SASL_PLAINTEXT` or"
                            + " `SASL_SSL`. A connection never falls back to another protocol"),
            choice(SecurityProtocol.class),
            "security.inter.broker.protocol");
    public static final SecuritySetting<Boolean> ALLOW_PLAINTEXT = of(
            SECURITY.define("security.allow.plaintext", "false").describedAs("Broker: also accept plaintext"),
            SecuritySetting::bool);
    public static final SecuritySetting<Path> CLUSTER_KEY = of(
            SECURITY.define("ssl.cluster.key.file", "")
                    .describedAs("A PEM file with a key and its self-signed certificate, which all brokers and clients"
                            + " share. It is the key store and the trust store, and only its holders can connect"),
            SecuritySetting::path);
    public static final SecuritySetting<Path> KEY_STORE = of(
            SECURITY.define("ssl.keystore.location", "").describedAs("The certificate chain and private key"),
            SecuritySetting::path);
    public static final SecuritySetting<TlsStore.Format> KEY_STORE_TYPE = of(
            SECURITY.define("ssl.keystore.type", "")
                    .defaultInWords("Detected")
                    .describedAs("The format of the key store: `PEM`, `PKCS12` or `JKS`"),
            SecuritySetting::format);
    public static final SecuritySetting<Secret> KEY_STORE_PASSWORD = secret(SECURITY.define("ssl.keystore.password", "")
            .describedAs("The password of the key store, or `${env:NAME}` to read it from an environment"
                    + " variable. The option `--set` rejects a literal password"));
    public static final SecuritySetting<Path> KEY_FILE = of(
            SECURITY.define("ssl.key.location", "").describedAs("The PEM private key, if it has its own file"),
            SecuritySetting::path);
    public static final SecuritySetting<Secret> KEY_PASSWORD = secret(SECURITY.define("ssl.key.password", "")
            .defaultInWords("The key store's password")
            .describedAs("The password of the private key, or `${env:NAME}` to read it from an environment"
                    + " variable. The option `--set` rejects a literal password"));
    public static final SecuritySetting<Path> TRUST_STORE = of(
            SECURITY.define("ssl.truststore.location", "")
                    .defaultInWords("The JDK's")
                    .describedAs("The trusted certificates. Required with `ssl.client.auth`"),
            SecuritySetting::path);
    public static final SecuritySetting<TlsStore.Format> TRUST_STORE_TYPE = of(
            SECURITY.define("ssl.truststore.type", "")
                    .defaultInWords("Detected")
                    .describedAs("The format of the trust store: `PEM`, `PKCS12` or `JKS`"),
            SecuritySetting::format);
    public static final SecuritySetting<Secret> TRUST_STORE_PASSWORD =
            secret(SECURITY.define("ssl.truststore.password", "")
                    .describedAs("The password of the trust store, or `${env:NAME}` to read it from an environment"
                            + " variable. The option `--set` rejects a literal password"));
    public static final SecuritySetting<ClientAuth> CLIENT_AUTH = of(
            SECURITY.define("ssl.client.auth", "none")
                    .defaultInWords("`required` with a cluster key, else `none`")
                    .describedAs("Broker: whether peers must present a certificate: `required`, `requested` or `none`"),
            choice(ClientAuth.class));
    public static final SecuritySetting<Boolean> VERIFY_HOSTNAME = of(
            SECURITY.define("ssl.endpoint.identification.algorithm", "https")
                    .describedAs("An empty value disables host name verification, as a cluster key does by default"),
            SecuritySetting::isHttps);
    public static final SecuritySetting<List<String>> TLS_VERSIONS = of(
            SECURITY.define("ssl.enabled.protocols", "TLSv1.3,TLSv1.2")
                    .describedAs("The allowed TLS versions: one or both of these two"),
            SecuritySetting::list);
    public static final SecuritySetting<List<String>> CIPHER_SUITES = of(
            SECURITY.define("ssl.cipher.suites", "")
                    .defaultInWords("AES-GCM, then ChaCha20, with forward secrecy")
                    .describedAs("The allowed cipher suites, by the JDK's names, in order of preference"),
            SecuritySetting::list);
    public static final SecuritySetting<String> USERNAME =
            of(SECURITY.define("sasl.username", "").describedAs("The user for outgoing connections"), text -> text);
    public static final SecuritySetting<Secret> PASSWORD = secret(SECURITY.define("sasl.password", "")
            .describedAs("The password of `sasl.username`, or `${env:NAME}` to read it from an environment"
                    + " variable. The option `--set` rejects a literal password"));
    public static final SecuritySetting<JaasConfig> JAAS = of(
            SECURITY.define("sasl.jaas.config", "")
                    .describedAs("User and password in Kafka's form:"
                            + " `org.apache.kafka.common.security.scram.ScramLoginModule required username=\"NAME\""
                            + " password=\"TEXT\";`"),
            text -> JaasConfig.parse(secretValue(text).reveal(), SecuritySetting::secretValue));
    public static final SecuritySetting<String> MECHANISM = withAlias(
            SECURITY.define("sasl.mechanism", Scram.MECHANISM)
                    .describedAs("The mechanism of outgoing connections. No other value is accepted"),
            SecuritySetting::mechanism,
            "sasl.mechanism.inter.broker.protocol");
    public static final SecuritySetting<List<String>> ENABLED_MECHANISMS = of(
            SECURITY.define("sasl.enabled.mechanisms", "SCRAM-SHA-256,SCRAM-SHA-512,PLAIN")
                    .describedAs("Broker: the mechanisms that the Kafka port accepts. If you set this key and include"
                            + " `PLAIN`, the broker needs a key store"),
            text -> list(text.toUpperCase(Locale.ROOT)));
    public static final SecuritySetting<Path> CREDENTIALS_FILE = of(
            SECURITY.define("sasl.credentials.file", "").describedAs("Broker: the users who may log in"),
            SecuritySetting::path);
    public static final SecuritySetting<Boolean> ALLOW_ANONYMOUS = of(
            SECURITY.define("security.allow.anonymous", "")
                    .defaultInWords("`true` on loopback without a credentials file, else `false`")
                    .describedAs("Broker: accept peers with neither a login nor a certificate"),
            SecuritySetting::bool);
    public static final SecuritySetting<Authorizer> AUTHORIZER = new SecuritySetting<>("authorizer", null);
    public static final SecuritySetting<String> AUTHORIZER_CLASS = of(
            SECURITY.define("authorizer.class.name", "")
                    .describedAs("The class of a custom authorizer, to use instead of a rules file"),
            text -> text);
    public static final SecuritySetting<Path> RULES_FILE = of(
            SECURITY.define("authorizer.rules.file", "")
                    .describedAs("Enables the built-in authorizer. Give every broker the same file"),
            SecuritySetting::path);
    public static final SecuritySetting<List<String>> SUPER_USERS = of(
            SECURITY.define("super.users", "")
                    .describedAs("Principals with all the rights of clients, separated by semicolons. Needs an"
                            + " authorizer"),
            SecuritySetting::principals);
    public static final SecuritySetting<List<String>> BROKER_USERS = of(
            SECURITY.define("broker.users", "")
                    .defaultInWords("The broker's own principal at its start")
                    .describedAs("Principals that may act as brokers, separated by semicolons"),
            SecuritySetting::principals);
    public static final SecuritySetting<Duration> RELOAD_INTERVAL = of(
            SECURITY.define("security.reload.interval.ms", "1000")
                    .describedAs("Broker: how often files are checked for changes; 10 ms to 1 day"),
            SecuritySetting::millis);

    /** The function throws IllegalArgumentException with a message that follows the key and quotes no secret. */
    public record Parser(SecuritySetting<?> setting, Function<String, ?> function) {}

    public static Map<String, Parser> parsers() {
        return Collections.unmodifiableMap(PARSERS);
    }

    @SuppressWarnings("unchecked") // The builder and the parsers store only a T under this key.
    public Optional<T> get(Map<String, Object> values) {
        return Optional.ofNullable((T) values.get(key));
    }

    /** Returns the default of a setting that has a fixed one. */
    public T defaultValue() {
        return Objects.requireNonNull(fixedDefault, key);
    }

    public T getOrDefault(Map<String, Object> values) {
        return get(values).orElse(defaultValue());
    }

    public static List<Setting<?>> keys() {
        return Collections.unmodifiableList(KEYS);
    }

    private static <T> SecuritySetting<T> of(Setting<String> key, Function<String, T> parser) {
        String text = key.defaultValue();
        return new SecuritySetting<T>(key.key(), text.isEmpty() ? null : parser.apply(text)).or(key, parser);
    }

    private SecuritySetting<T> or(Setting<String> otherKey, Function<String, T> parser) {
        KEYS.add(otherKey);
        PARSERS.put(otherKey.key(), new Parser(this, parser));
        return this;
    }

    private static <T> SecuritySetting<T> withAlias(Setting<String> key, Function<String, T> parser, String alias) {
        Setting<String> other = SECURITY.define(alias, key.defaultValue())
                .defaultInWords(key.defaultRule())
                .describedAs("Another name for `" + key.key() + "`");
        return of(key, parser).or(other, parser);
    }

    private static SecuritySetting<Secret> secret(Setting<String> key) {
        Setting<String> file =
                SECURITY.define(key.key() + ".file", "").describedAs("A file that holds `" + key.key() + "`");
        return of(key, SecuritySetting::secretValue).or(file, text -> Secret.file(path(text)));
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
