package io.tidemark.tools.admin;

import io.tidemark.metadata.image.TopicConfig;
import java.util.List;
import java.util.Map;

/**
 * States a topic's retention with units, so that a user notices a number that lacked one. Commands print it to standard
 * error, because scripts parse their output.
 */
final class RetentionNote {
    static final List<String> KEYS = List.of(
            TopicConfig.RETENTION_MS,
            TopicConfig.RETENTION_BYTES,
            TopicConfig.RETENTION_CONSUMED_MS,
            TopicConfig.CLEANUP_POLICY);

    private static final List<Unit> TIMES =
            List.of(new Unit("d", 86_400_000), new Unit("h", 3_600_000), new Unit("min", 60_000), new Unit("s", 1000));
    private static final List<Unit> SIZES =
            List.of(new Unit("GiB", 1 << 30), new Unit("MiB", 1 << 20), new Unit("KiB", 1 << 10));

    private record Unit(String name, long size) {}

    private RetentionNote() {}

    /** Describes a topic's own settings. A client does not know the brokers' defaults. */
    static String of(Map<String, String> settings) {
        String policy = settings.getOrDefault(TopicConfig.CLEANUP_POLICY, TopicConfig.DELETE);
        if (!policy.contains(TopicConfig.DELETE)) {
            return "retention: no limit on time or size, because cleanup.policy=" + policy;
        }
        String ms = settings.get(TopicConfig.RETENTION_MS);
        String bytes = settings.get(TopicConfig.RETENTION_BYTES);
        return "retention: "
                + (ms == null ? "the brokers' retention.ms (no limit by default)" : limit(ms, TIMES, "ms", "time"))
                + (bytes == null ? "" : ", " + limit(bytes, SIZES, "bytes", "size") + " per partition")
                + consumed(settings);
    }

    private static String consumed(Map<String, String> settings) {
        if (!TopicConfig.deletesConsumed(settings)) {
            return "";
        }
        String ms = settings.getOrDefault(TopicConfig.RETENTION_CONSUMED_MS, "0");
        return "; records that every group has committed go after " + limit(ms, TIMES, "ms", "time");
    }

    private static String limit(String setting, List<Unit> units, String smallestUnit, String quantity) {
        long value = Long.parseLong(setting);
        if (value < 0) {
            return "no limit on " + quantity;
        }
        return units.stream()
                .filter(unit -> value > 0 && value % unit.size() == 0)
                .map(unit -> value / unit.size() + " " + unit.name())
                .findFirst()
                .orElse(value + " " + smallestUnit);
    }
}
