package io.tidemark.tools.compat;

import io.tidemark.broker.BrokerConfig;
import io.tidemark.broker.ControllerConfig;
import io.tidemark.log.LogConfig;
import io.tidemark.security.SecurityConfig;
import io.tidemark.security.internal.Scram;
import io.tidemark.text.Unit;
import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Takes the defaults and ranges of keys from the running code, and formats them. */
final class KeyValues {
    private static final String NO_LIMIT = "-1";
    private static final String INT_MAX = Integer.toString(Integer.MAX_VALUE);
    private static final Pattern RANGE = Pattern.compile("must be between (\\S+) and (\\S+):");

    private record Scale(long size, String suffix) {}

    private static final Map<Unit, List<Scale>> SCALES = Map.of(
            Unit.BYTES,
            List.of(new Scale(1 << 30, "GiB"), new Scale(1 << 20, "MiB"), new Scale(1 << 10, "KiB")),
            Unit.MILLISECONDS,
            List.of(
                    new Scale(86_400_000, "d"),
                    new Scale(3_600_000, "h"),
                    new Scale(60_000, "min"),
                    new Scale(1000, "s"),
                    new Scale(1, "ms")));

    private KeyValues() {}

    /** Returns the defaults of broker, security and topic keys. */
    static Map<String, String> defaults() throws ReflectiveOperationException {
        BrokerConfig broker = BrokerConfig.from(requiredKeys());
        Map<Object, Object> values = new HashMap<>();
        Constructor<?> topics = Class.forName("io.tidemark.broker.internal.http.TopicSettings")
                .getDeclaredConstructor(BrokerConfig.class);
        topics.setAccessible(true);
        values.putAll((Map<?, ?>) field(topics.newInstance(broker), "defaults"));
        for (Object setting : (List<?>) field(Class.forName("io.tidemark.broker.BrokerSetting"), "ALL")) {
            values.put(field(setting, "key"), field(setting, "defaultValue"));
        }
        ControllerConfig controller = broker.controller();
        values.put("auto.leader.rebalance.enable", controller.autoLeaderRebalance());
        values.put("leader.imbalance.percent", controller.leaderImbalancePercent());
        values.put("leader.rebalance.interval.ms", controller.leaderRebalanceInterval());
        values.put("leader.election.wait.time.ms", controller.leaderElectionWaitTime());
        values.put("timestamp.type", broker.timestamps().type());
        values.put("timestamp.difference.max.ms", broker.timestamps().differenceMax());
        values.put("coordination.tls", broker.coordinationSecurity().tls().isPresent());
        addSecurity(broker.security(), values);
        Map<String, String> texts = new HashMap<>();
        values.forEach((key, value) -> texts.put(key.toString(), plain(key.toString(), value)));
        return texts;
    }

    private static void addSecurity(SecurityConfig security, Map<Object, Object> values) {
        // Files and secrets have no default.
        BrokerConfig.keys().stream()
                .filter(key -> key.matches(".*\\.(file|location|password|jaas\\.config)"))
                .forEach(key -> values.putIfAbsent(key, ""));
        values.put("security.allow.plaintext", security.allowPlaintext());
        values.put("security.reload.interval.ms", security.reloadInterval());
        values.put("ssl.client.auth", security.clientAuth().name().toLowerCase(Locale.ROOT));
        values.put("ssl.endpoint.identification.algorithm", security.verifyHostname() ? "https" : "");
        values.put("ssl.enabled.protocols", String.join(",", security.tlsVersions()));
        values.put("sasl.username", security.username().orElse(""));
        values.put("sasl.mechanism", Scram.MECHANISM);
        values.put("sasl.enabled.mechanisms", String.join(",", security.enabledMechanisms()));
        values.put("authorizer.class.name", security.authorizerClassName().orElse(""));
        values.put("super.users", String.join(";", security.superUsers()));
    }

    /** Returns a sentence with the range that the broker names when it rejects a value, or an empty string. */
    static String range(String key) {
        Properties properties = requiredKeys();
        properties.setProperty(key, "-2");
        try {
            var unused = BrokerConfig.from(properties);
            return "";
        } catch (IllegalArgumentException rejected) {
            Matcher range = RANGE.matcher(rejected.getMessage());
            return range.find() ? range(key, bound(key, range.group(1)), bound(key, range.group(2))) : "";
        }
    }

    private static String range(String key, String min, String max) {
        if (max.equals(NO_LIMIT) || max.equals(INT_MAX)) {
            return Long.parseLong(min) > 0 ? ". Minimum: " + show(key, min) : "";
        }
        return ". Range: " + show(key, min) + " to " + show(key, max);
    }

    private static String bound(String key, String text) {
        return isNumber(text) ? plain(key, Long.valueOf(text)) : plain(key, Duration.parse(text));
    }

    private static Properties requiredKeys() {
        Properties properties = new Properties();
        properties.putAll(Map.of("broker.id", "1", "data.directory", "unused", "coordination", "local:"));
        return properties;
    }

    /** Returns a value as a properties file would have it, without a unit. */
    static String plain(String key, Object value) {
        if (value == null) {
            return "";
        }
        if (value.equals(LogConfig.FOREVER) || value.equals(LogConfig.UNLIMITED)) {
            return NO_LIMIT;
        }
        if (value instanceof Duration time) {
            return Long.toString(key.endsWith(".us") ? time.toNanos() / 1000 : time.toMillis());
        }
        return value.toString();
    }

    /** Formats a plain value for a reader, in the largest unit that divides it. */
    static String show(String key, String value) {
        if (!isNumber(value)) {
            return value.isEmpty() ? "None" : "`" + value + "`";
        }
        if (value.equals(INT_MAX)) {
            return "No limit";
        }
        Optional<Unit> unit = Unit.ofKey(key);
        if (unit.isPresent() && value.equals(NO_LIMIT)) {
            return "-1 (no limit)";
        }
        long number = Long.parseLong(value);
        return unit.map(SCALES::get).orElse(List.of()).stream()
                .filter(scale -> number > 0 && number % scale.size() == 0)
                .map(scale -> (number / scale.size()) + scale.suffix())
                .findFirst()
                .orElse(value);
    }

    static boolean isNumber(String value) {
        return value.matches("-?\\d+");
    }

    /** Reads a field of an object, or a static field of a class. The tables of keys are not API. */
    static Object field(Object owner, String name) throws ReflectiveOperationException {
        Class<?> type = owner instanceof Class<?> given ? given : owner.getClass();
        Field field = type.getDeclaredField(name);
        field.setAccessible(true);
        return field.get(owner);
    }
}
