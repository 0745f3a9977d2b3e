package io.tidemark.broker;

import static io.tidemark.broker.BrokerSetting.parseBoolean;
import static io.tidemark.broker.BrokerSetting.parseEnum;
import static io.tidemark.broker.BrokerSetting.parseMillis;
import static io.tidemark.broker.BrokerSetting.parseTimeLimit;

import io.tidemark.coordination.CoordinationSecurity;
import io.tidemark.log.TimestampType;
import io.tidemark.security.SecurityConfig;
import java.nio.file.InvalidPathException;
import java.util.Map;
import java.util.Properties;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiConsumer;

/** Parses a {@link BrokerConfig} from properties. */
final class BrokerProperties {
    private static final Map<String, BiConsumer<BrokerConfig.Builder, String>> SETTERS = setters();

    /** The prefix for the keys of {@link CoordinationSecurity}. */
    private static final String SECURITY = "coordination.";

    private BrokerProperties() {}

    /** Parses all keys. Throws one exception that lists every unknown key and malformed value. */
    static BrokerConfig.Builder parse(Properties properties) {
        BrokerConfig.Builder builder = BrokerConfig.builder();
        ConfigProblems problems = new ConfigProblems();
        Map<String, String> security = new TreeMap<>();
        for (String key : new TreeSet<>(properties.stringPropertyNames())) {
            if (SecurityConfig.KEYS.contains(key)) {
                continue;
            }
            String name = key.startsWith(SECURITY) ? key.substring(SECURITY.length()) : "";
            if (CoordinationSecurity.SETTINGS.contains(name)) {
                security.put(name, properties.getProperty(key));
                continue;
            }
            BiConsumer<BrokerConfig.Builder, String> setter = SETTERS.get(key);
            if (setter == null) {
                problems.add("unknown key: key=" + key + ", known=" + SETTERS.keySet() + ", and " + SECURITY
                        + " with one of " + CoordinationSecurity.SETTINGS);
                continue;
            }
            String text = properties.getProperty(key).trim();
            try {
                setter.accept(builder, text);
            } catch (NumberFormatException notANumber) {
                problems.add(key + " must be a whole number: " + key + "=" + text);
            } catch (InvalidPathException notAPath) {
                problems.add(key + " must be a path: " + key + "=" + text);
            } catch (IllegalArgumentException notAChoice) {
                problems.add(key + " must be " + notAChoice.getMessage() + ": " + key + "=" + text);
            }
        }
        try {
            builder.coordinationSecurity(CoordinationSecurity.from(security));
        } catch (IllegalArgumentException unusable) {
            problems.add("coordination security: " + unusable.getMessage());
        }
        try {
            builder.security(SecurityConfig.from(properties));
        } catch (IllegalArgumentException invalid) {
            problems.add(String.valueOf(invalid.getMessage()));
        }
        problems.throwIfAny();
        return builder;
    }

    private static Map<String, BiConsumer<BrokerConfig.Builder, String>> setters() {
        Map<String, BiConsumer<BrokerConfig.Builder, String>> setters = new TreeMap<>();
        for (BrokerSetting<?> setting : BrokerSetting.all()) {
            if (!setting.key().isEmpty()) {
                setters.put(setting.key(), setting::parseInto);
            }
        }
        // These keys each set one component of a nested configuration.
        setters.put(
                "timestamp.type",
                (builder, text) -> builder.timestamps(config -> config.withType(parseEnum(TimestampType.class, text))));
        setters.put(
                "timestamp.difference.max.ms",
                (builder, text) -> builder.timestamps(config -> config.withDifferenceMax(parseTimeLimit(text))));
        setters.put(
                "auto.leader.rebalance.enable",
                (builder, text) -> builder.controller(config -> config.withAutoLeaderRebalance(parseBoolean(text))));
        setters.put(
                "leader.imbalance.percent",
                (builder, text) ->
                        builder.controller(config -> config.withLeaderImbalancePercent(Integer.parseInt(text))));
        setters.put(
                "leader.rebalance.interval.ms",
                (builder, text) -> builder.controller(config -> config.withLeaderRebalanceInterval(parseMillis(text))));
        setters.put(
                "leader.election.wait.time.ms",
                (builder, text) -> builder.controller(config -> config.withLeaderElectionWaitTime(parseMillis(text))));
        return setters;
    }
}
