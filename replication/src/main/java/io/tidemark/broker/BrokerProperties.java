package io.tidemark.broker;

import io.tidemark.coordination.CoordinationSecurity;
import io.tidemark.log.LogConfig;
import io.tidemark.log.TimestampType;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Properties;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiConsumer;

/** Reads a {@link BrokerConfig} from text. Stateless; each key stands here once, beside the setter that takes it. */
final class BrokerProperties {
    private static final long NO_LIMIT = -1;
    private static final Map<String, BiConsumer<BrokerConfig.Builder, String>> SETTERS = new TreeMap<>(Map.ofEntries(
            Map.entry("broker.id", (builder, text) -> builder.brokerId(number(text))),
            Map.entry("data.directory", (builder, text) -> builder.dataDirectory(path(text))),
            Map.entry("coordination", BrokerConfig.Builder::coordination),
            Map.entry("host", BrokerConfig.Builder::host),
            Map.entry("advertised.host", BrokerConfig.Builder::advertisedHost),
            Map.entry("port", (builder, text) -> builder.port(number(text))),
            Map.entry("lanes", (builder, text) -> builder.lanes(number(text))),
            Map.entry("rack", BrokerConfig.Builder::rack),
            Map.entry("session.ttl.ms", (builder, text) -> builder.sessionTtl(millis(text))),
            Map.entry("replica.lag.max.ms", (builder, text) -> builder.replicaLagMax(millis(text))),
            Map.entry("replica.lag.max.records", (builder, text) -> builder.replicaLagMaxRecords(count(text))),
            Map.entry("on.coordination.loss", (builder, text) -> builder.onCoordinationLoss(onLoss(text))),
            Map.entry("min.isr", (builder, text) -> builder.minIsr(number(text))),
            Map.entry("delete.topic.enable", (builder, text) -> builder.deleteTopicEnable(model(text))),
            Map.entry("segment.bytes", (builder, text) -> builder.segmentBytes(number(text))),
            Map.entry("index.interval.bytes", (builder, text) -> builder.indexIntervalBytes(number(text))),
            Map.entry("batch.bytes.max", (builder, text) -> builder.batchBytesMax(number(text))),
            Map.entry("timestamp.type", (builder, text) -> {
                TimestampType type = timestampType(text);
                builder.timestamps(config -> config.withType(type));
            }),
            Map.entry("timestamp.difference.max.ms", (builder, text) -> {
                Duration difference = limit(text);
                builder.timestamps(config -> config.withDifferenceMax(difference));
            }),
            Map.entry("retention.ms", (builder, text) -> builder.retentionAge(limit(text))),
            Map.entry("retention.bytes", (builder, text) -> builder.retentionBytes(count(text))),
            Map.entry("data.bytes.max", (builder, text) -> builder.dataBytesMax(count(text))),
            Map.entry("reserve.bytes", (builder, text) -> builder.reserveBytes(Long.parseLong(text))),
            Map.entry("scrub.interval.ms", (builder, text) -> builder.scrubInterval(millis(text))),
            Map.entry("flush.interval.ms", (builder, text) -> builder.flushInterval(limit(text))),
            Map.entry("recovery.threads", (builder, text) -> builder.recoveryThreads(number(text))),
            Map.entry("start.timeout.ms", (builder, text) -> builder.startTimeout(millis(text))),
            Map.entry("close.timeout.ms", (builder, text) -> builder.closeTimeout(millis(text))),
            Map.entry("auto.leader.rebalance.enable", (builder, text) -> {
                boolean isOn = model(text);
                builder.controller(config -> config.withAutoLeaderRebalance(isOn));
            }),
            Map.entry("leader.imbalance.percent", (builder, text) -> {
                int percent = number(text);
                builder.controller(config -> config.withLeaderImbalancePercent(percent));
            }),
            Map.entry("leader.rebalance.interval.ms", (builder, text) -> {
                Duration interval = millis(text);
                builder.controller(config -> config.withLeaderRebalanceInterval(interval));
            }),
            Map.entry("leader.election.wait.time.ms", (builder, text) -> {
                Duration wait = millis(text);
                builder.controller(config -> config.withLeaderElectionWaitTime(wait));
            })));

    /** Stands before the settings of {@link CoordinationSecurity}. */
    private static final String SECURITY = "coordination.";

    private BrokerProperties() {}

    /**
     * Reads all keys.
     *
     * @param properties the values by key
     * @return a builder that holds them
     * @throws IllegalArgumentException if a key is unknown or a value cannot be read; the message lists all of them
     */
    static BrokerConfig.Builder parse(Properties properties) {
        BrokerConfig.Builder builder = BrokerConfig.builder();
        ConfigProblems problems = new ConfigProblems();
        Map<String, String> security = new TreeMap<>();
        for (String key : new TreeSet<>(properties.stringPropertyNames())) {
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
        problems.throwIfAny();
        return builder;
    }

    private static int number(String text) {
        return Integer.parseInt(text);
    }

    private static boolean model(String text) {
        return switch (text) {
            case "true" -> true;
            case "false" -> false;
            default -> throw new IllegalArgumentException("true or false");
        };
    }

    private static OnCoordinationLoss onLoss(String text) {
        return switch (text) {
            case "STOP" -> OnCoordinationLoss.STOP;
            case "CONTINUE_ACKS_ALL" -> OnCoordinationLoss.CONTINUE_ACKS_ALL;
            default -> throw new IllegalArgumentException("STOP or CONTINUE_ACKS_ALL");
        };
    }

    private static TimestampType timestampType(String text) {
        return switch (text) {
            case "CREATE_TIME" -> TimestampType.CREATE_TIME;
            case "APPEND_TIME" -> TimestampType.APPEND_TIME;
            default -> throw new IllegalArgumentException("CREATE_TIME or APPEND_TIME");
        };
    }

    private static Duration millis(String text) {
        return Duration.ofMillis(Long.parseLong(text));
    }

    /** A time of which -1 stands for one that never comes, as operators of Kafka know it. */
    private static Duration limit(String text) {
        long value = Long.parseLong(text);
        return value == NO_LIMIT ? LogConfig.FOREVER : Duration.ofMillis(value);
    }

    private static long count(String text) {
        long value = Long.parseLong(text);
        return value == NO_LIMIT ? LogConfig.UNLIMITED : value;
    }

    private static Path path(String text) {
        return Path.of(text);
    }
}
