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
 * {@link SecurityConfig} an accessor and a builder method.
 *
 * @param key the main properties key, used in messages
 */
record SecuritySetting<T>(String key) {
    private static final String ENV_PREFIX = "${env:";

    /** Filled during class initialization, and never changed afterwards. */
    private static final Map<String, Parser> PARSERS = new TreeMap<>();

    static final SecuritySetting<SecurityProtocol> PROTOCOL = of("security.protocol", choice(SecurityProtocol.class))
            .or("security.inter.broker.protocol", choice(SecurityProtocol.class));
    static final SecuritySetting<Boolean> ALLOW_PLAINTEXT = of("security.allow.plaintext", SecuritySetting::bool);
    static final SecuritySetting<Path> KEY_STORE = of("ssl.keystore.location", SecuritySetting::path);
    static final SecuritySetting<TlsStore.Format> KEY_STORE_TYPE = of("ssl.keystore.type", SecuritySetting::format);
    static final SecuritySetting<Secret> KEY_STORE_PASSWORD = secret("ssl.keystore.password");
    static final SecuritySetting<Path> KEY_FILE = of("ssl.key.location", SecuritySetting::path);
    static final SecuritySetting<Secret> KEY_PASSWORD = secret("ssl.key.password");
    static final SecuritySetting<Path> TRUST_STORE = of("ssl.truststore.location", SecuritySetting::path);
    static final SecuritySetting<TlsStore.Format> TRUST_STORE_TYPE = of("ssl.truststore.type", SecuritySetting::format);
    static final SecuritySetting<Secret> TRUST_STORE_PASSWORD = secret("ssl.truststore.password");
    static final SecuritySetting<ClientAuth> CLIENT_AUTH = of("ssl.client.auth", choice(ClientAuth.class));
    static final SecuritySetting<Boolean> VERIFY_HOSTNAME =
            of("ssl.endpoint.identification.algorithm", SecuritySetting::isHttps);
    static final SecuritySetting<List<String>> TLS_VERSIONS = of("ssl.enabled.protocols", SecuritySetting::list);
    static final SecuritySetting<List<String>> CIPHER_SUITES = of("ssl.cipher.suites", SecuritySetting::list);
    static final SecuritySetting<String> USERNAME = of("sasl.username", text -> text);
    static final SecuritySetting<Secret> PASSWORD = secret("sasl.password");
    static final SecuritySetting<JaasConfig> JAAS =
            of("sasl.jaas.config", text -> JaasConfig.parse(secretValue(text).reveal(), SecuritySetting::secretValue));
    static final SecuritySetting<String> MECHANISM = of("sasl.mechanism", SecuritySetting::mechanism)
            .or("sasl.mechanism.inter.broker.protocol", SecuritySetting::mechanism);
    static final SecuritySetting<List<String>> ENABLED_MECHANISMS =
            of("sasl.enabled.mechanisms", text -> list(text.toUpperCase(Locale.ROOT)));
    static final SecuritySetting<Path> CREDENTIALS_FILE = of("sasl.credentials.file", SecuritySetting::path);
    static final SecuritySetting<Boolean> ALLOW_ANONYMOUS = of("security.allow.anonymous", SecuritySetting::bool);
    static final SecuritySetting<Authorizer> AUTHORIZER = new SecuritySetting<>("authorizer");
    static final SecuritySetting<String> AUTHORIZER_CLASS = of("authorizer.class.name", text -> text);
    static final SecuritySetting<Path> RULES_FILE = of("authorizer.rules.file", SecuritySetting::path);
    static final SecuritySetting<List<String>> SUPER_USERS = of("super.users", SecuritySetting::principals);
    static final SecuritySetting<List<String>> BROKER_USERS = of("broker.users", SecuritySetting::principals);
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
