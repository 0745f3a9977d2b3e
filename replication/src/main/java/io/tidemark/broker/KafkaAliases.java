package io.tidemark.broker;

import io.tidemark.broker.GivenProperties.Value;
import io.tidemark.broker.internal.BrokerSetting;
import io.tidemark.broker.internal.KafkaNames;
import io.tidemark.text.ConfigKeys;
import io.tidemark.text.LogText;
import io.tidemark.text.Unit;
import java.util.List;
import java.util.Map;

/** Reads broker keys under their {@link KafkaNames}, and converts the values. */
final class KafkaAliases {
    private static final Map<String, Long> UNIT_MS =
            Map.of("ms", 1L, "seconds", 1000L, "minutes", 60_000L, "hours", 3_600_000L);
    /** 100 years. Kafka's users write the largest number for no limit. */
    private static final long UNLIMITED_ABOVE_MS = 3_155_760_000_000L;

    private static final long KAFKA_REPLICA_LAG_MS = 30_000;

    private KafkaAliases() {}

    static List<String> names() {
        return KafkaNames.ROWS.stream().flatMap(row -> row.stream().skip(1)).toList();
    }

    static void offer(GivenProperties given) {
        for (List<String> row : KafkaNames.ROWS) {
            given.firstOf(row.subList(1, row.size()))
                    .ifPresent(alias -> given.offer(row.get(0), alias, text -> convert(row.get(0), alias, text)));
        }
    }

    /** Adjusts values that are valid in Kafka, but outside this broker's ranges. */
    static void adjust(Map<String, Value> values) {
        Value session = values.get(BrokerSetting.SESSION_TTL.key());
        if (session != null && names().contains(session.source())) {
            long sessionMs = Long.parseLong(session.text());
            if (sessionMs > BrokerSetting.REPLICA_LAG_MAX.defaultValue().toMillis()) {
                values.putIfAbsent(
                        BrokerSetting.REPLICA_LAG_MAX.key(),
                        new Value(session.source(), Long.toString(Math.max(sessionMs, KAFKA_REPLICA_LAG_MS))));
            }
        }
        String requestMemory = BrokerSetting.REQUEST_MEMORY_BYTES.key();
        values.remove(requestMemory, new Value(requestMemory, "-1"));
    }

    /** Converts a value with a unit to a plain number for an own key. {@code source} is the key as it was written. */
    static String withoutUnit(String key, String source, String text) {
        try {
            return Unit.toPlain(key, text);
        } catch (IllegalArgumentException expected) {
            throw invalid(source, text, expected);
        }
    }

    private static IllegalArgumentException invalid(String key, String text, IllegalArgumentException expected) {
        return new IllegalArgumentException(
                key + " must be " + expected.getMessage() + ": " + key + "=" + LogText.escape(text), expected);
    }

    private static String convert(String key, String alias, String text) {
        Long unitMs = UNIT_MS.get(alias.substring(alias.lastIndexOf('.') + 1));
        if (unitMs != null) {
            return millis(alias, text, unitMs);
        }
        return switch (alias) {
            case "zookeeper.connect" -> ConfigKeys.zooKeeperUri(text);
            case "log.dirs", "log.dir" -> directory(alias, text);
            case "log.message.timestamp.type" ->
                text.replaceFirst("(?i)^CreateTime$", "CREATE_TIME").replaceFirst("(?i)^LogAppendTime$", "APPEND_TIME");
            default -> withoutUnit(key, alias, text);
        };
    }

    private static String millis(String alias, String text, long unitMs) {
        Unit unit = Unit.ofKey(alias).orElseThrow();
        boolean isPlain = Unit.isPlain(text);
        long count;
        try {
            if (!isPlain) {
                // Reports a malformed value in the unit of the alias.
                var unused = unit.convert(text);
            }
            count = (isPlain ? unit : Unit.MILLISECONDS).parse(text);
        } catch (IllegalArgumentException expected) {
            throw invalid(alias, text, expected);
        }
        long factor = isPlain ? unitMs : 1;
        return count < 0 || count > UNLIMITED_ABOVE_MS / factor ? "-1" : Long.toString(count * factor);
    }

    private static String directory(String alias, String text) {
        List<String> directories = ConfigKeys.items(text);
        if (directories.size() != 1) {
            throw new IllegalArgumentException(alias + " must name one directory: directories=" + directories.size()
                    + "; combine the disks into one volume, or run one broker per disk");
        }
        return directories.get(0);
    }
}
