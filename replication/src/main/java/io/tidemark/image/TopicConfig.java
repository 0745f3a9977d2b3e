package io.tidemark.image;

import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * A topic's overrides of the broker defaults.
 *
 * @param overrides validated values in canonical form, sorted by setting name
 */
public record TopicConfig(Map<String, String> overrides) {
    public static final long NO_LIMIT = -1;
    public static final String RETENTION_MS = "retention.ms";
    public static final String RETENTION_BYTES = "retention.bytes";
    public static final String UNCLEAN_ELECTION = "unclean.leader.election.enable";
    public static final String CLEANUP_POLICY = "cleanup.policy";
    public static final String DELETE_RETENTION_MS = "delete.retention.ms";
    public static final String MIN_CLEANABLE_DIRTY_RATIO = "min.cleanable.dirty.ratio";
    public static final String MIN_COMPACTION_LAG_MS = "min.compaction.lag.ms";
    public static final String MAX_COMPACTION_LAG_MS = "max.compaction.lag.ms";
    public static final String SEGMENT_BYTES = "segment.bytes";
    public static final String SEGMENT_MS = "segment.ms";
    public static final String MAX_MESSAGE_BYTES = "max.message.bytes";
    public static final String TIMESTAMP_TYPE = "message.timestamp.type";
    public static final String TIMESTAMP_BEFORE_MAX_MS = "message.timestamp.before.max.ms";
    public static final String TIMESTAMP_AFTER_MAX_MS = "message.timestamp.after.max.ms";
    public static final String TIMESTAMP_DIFFERENCE_MAX_MS = "message.timestamp.difference.max.ms";
    public static final String CREATE_TIME = "CreateTime";
    public static final String LOG_APPEND_TIME = "LogAppendTime";
    /** The settings that brokers of version 1 know. A broker can have a default for each of them. */
    public static final List<String> VERSION_1_NAMES = List.of(
            RETENTION_BYTES,
            RETENTION_MS,
            UNCLEAN_ELECTION,
            CLEANUP_POLICY,
            DELETE_RETENTION_MS,
            MIN_CLEANABLE_DIRTY_RATIO,
            MIN_COMPACTION_LAG_MS,
            MAX_COMPACTION_LAG_MS,
            SEGMENT_BYTES,
            SEGMENT_MS);

    public static final List<String> NAMES = Stream.concat(
                    VERSION_1_NAMES.stream(),
                    Stream.of(
                            MAX_MESSAGE_BYTES,
                            TIMESTAMP_TYPE,
                            TIMESTAMP_BEFORE_MAX_MS,
                            TIMESTAMP_AFTER_MAX_MS,
                            TIMESTAMP_DIFFERENCE_MAX_MS))
            .toList();
    public static final TopicConfig DEFAULT = new TopicConfig(Map.of());

    private static final List<String> VERSION_0_NAMES = List.of(RETENTION_BYTES, RETENTION_MS, UNCLEAN_ELECTION);
    private static final String COMPACT = "compact";
    private static final String DELETE = "delete";
    private static final String NONE = "none";
    /** 100 years. */
    private static final long DURATION_MS_MAX = 3_155_760_000_000L;

    private static final int SEGMENT_BYTES_MIN = 1024;
    private static final int SEGMENT_BYTES_MAX = Integer.MAX_VALUE - 0xffff;

    public TopicConfig {
        Map<String, String> valid = new TreeMap<>();
        overrides.forEach((name, text) -> valid.put(name, text.isEmpty() ? "" : canonical(name, text)));
        valid.values().removeIf(String::isEmpty);
        long lagMin = Long.parseLong(valid.getOrDefault(MIN_COMPACTION_LAG_MS, "0"));
        long lagMax = Long.parseLong(valid.getOrDefault(MAX_COMPACTION_LAG_MS, "-1"));
        if (lagMax != NO_LIMIT && lagMin > lagMax) {
            throw new IllegalArgumentException("the minimum lag exceeds the maximum: " + MIN_COMPACTION_LAG_MS + "="
                    + lagMin + ", " + MAX_COMPACTION_LAG_MS + "=" + lagMax);
        }
        overrides = Collections.unmodifiableMap(valid);
    }

    /**
     * Applies changes by setting name. An empty value restores the default; unknown names are ignored.
     *
     * @throws IllegalArgumentException if a value is malformed or out of range
     */
    public TopicConfig with(Map<String, String> changes) {
        Map<String, String> merged = new TreeMap<>(overrides);
        merged.putAll(changes);
        return new TopicConfig(merged);
    }

    /** Returns the overridden settings, sorted by name. */
    public Map<String, String> toMap() {
        return overrides;
    }

    /** Returns the value of a whole-number setting, or empty for the default. */
    public OptionalLong number(String name) {
        String text = overrides.get(name);
        return text == null ? OptionalLong.empty() : OptionalLong.of(Long.parseLong(text));
    }

    public OptionalDouble minCleanableDirtyRatio() {
        String text = overrides.get(MIN_CLEANABLE_DIRTY_RATIO);
        return text == null ? OptionalDouble.empty() : OptionalDouble.of(Double.parseDouble(text));
    }

    /** Returns the effective age limit, or empty for the broker's. */
    public OptionalLong retentionMs() {
        return hasRetention() ? number(RETENTION_MS) : OptionalLong.of(NO_LIMIT);
    }

    /** Returns the effective size limit, or empty for the broker's. */
    public OptionalLong retentionBytes() {
        return hasRetention() ? number(RETENTION_BYTES) : OptionalLong.of(NO_LIMIT);
    }

    /** Returns the size of the largest batch that the leader accepts, or empty for the broker's limit. */
    public OptionalLong maxMessageBytes() {
        return number(MAX_MESSAGE_BYTES);
    }

    /** Returns whether the leader replaces timestamps with its own time, or empty for the broker's choice. */
    public Optional<Boolean> usesAppendTime() {
        return Optional.ofNullable(overrides.get(TIMESTAMP_TYPE)).map(LOG_APPEND_TIME::equals);
    }

    /** Returns how old a timestamp may be: {@code Long.MAX_VALUE} for no limit, or empty for the broker's. */
    public OptionalLong timestampBeforeMaxMs() {
        return timestampLimit(TIMESTAMP_BEFORE_MAX_MS);
    }

    /** Returns how far ahead a timestamp may be: {@code Long.MAX_VALUE} for no limit, or empty for the broker's. */
    public OptionalLong timestampAfterMaxMs() {
        return timestampLimit(TIMESTAMP_AFTER_MAX_MS);
    }

    /** As in Kafka 3.6 to 3.9, the limit for both directions applies where a direction has none of its own. */
    private OptionalLong timestampLimit(String name) {
        OptionalLong own = number(name);
        OptionalLong both = number(TIMESTAMP_DIFFERENCE_MAX_MS);
        return both.isPresent() && own.orElse(Long.MAX_VALUE) == Long.MAX_VALUE ? both : own;
    }

    public boolean isUncleanElectionAllowed() {
        return overrides.containsKey(UNCLEAN_ELECTION);
    }

    public boolean isCompacted() {
        return overrides.getOrDefault(CLEANUP_POLICY, DELETE).contains(COMPACT);
    }

    /** Returns whether the cleanup policy deletes old segments. */
    public boolean hasRetention() {
        return overrides.getOrDefault(CLEANUP_POLICY, DELETE).contains(DELETE);
    }

    /** Returns whether only a request to delete records removes any. */
    public boolean keepsAllRecords() {
        return NONE.equals(overrides.get(CLEANUP_POLICY));
    }

    /** Returns the oldest schema version whose brokers know all of these overrides. */
    public int sinceVersion() {
        if (keepsAllRecords() || !VERSION_1_NAMES.containsAll(overrides.keySet())) {
            return 2;
        }
        return VERSION_0_NAMES.containsAll(overrides.keySet()) ? 0 : 1;
    }

    /** Returns an empty string if there is nothing to store. */
    private static String canonical(String name, String text) {
        return switch (name) {
            case RETENTION_MS -> whole(name, text, 0, DURATION_MS_MAX, true);
            case RETENTION_BYTES -> whole(name, text, 0, Long.MAX_VALUE - 1, true);
            case DELETE_RETENTION_MS, MIN_COMPACTION_LAG_MS -> whole(name, text, 0, DURATION_MS_MAX, false);
            case SEGMENT_BYTES -> whole(name, text, SEGMENT_BYTES_MIN, SEGMENT_BYTES_MAX, false);
            case SEGMENT_MS, MAX_COMPACTION_LAG_MS -> whole(name, text, 1, DURATION_MS_MAX, true);
            case UNCLEAN_ELECTION -> flag(name, text);
            case CLEANUP_POLICY -> policy(text);
            case MIN_CLEANABLE_DIRTY_RATIO -> ratio(name, text);
            case MAX_MESSAGE_BYTES -> whole(name, text, 0, Integer.MAX_VALUE, false);
            case TIMESTAMP_TYPE -> timestampType(text);
            case TIMESTAMP_BEFORE_MAX_MS, TIMESTAMP_AFTER_MAX_MS, TIMESTAMP_DIFFERENCE_MAX_MS ->
                whole(name, text, 0, Long.MAX_VALUE, false);
            default -> "";
        };
    }

    private static String timestampType(String text) {
        return Stream.of(CREATE_TIME, LOG_APPEND_TIME)
                .filter(text::equalsIgnoreCase)
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException("unknown timestamp type: " + TIMESTAMP_TYPE + "=" + text
                        + "; choose CreateTime or LogAppendTime"));
    }

    private static String whole(String name, String text, long first, long last, boolean mayBeUnlimited) {
        long value;
        try {
            value = Long.parseLong(text);
        } catch (NumberFormatException notANumber) {
            throw new IllegalArgumentException("a setting must be a whole number: " + name + "=" + text, notANumber);
        }
        if ((value < first || value > last) && !(mayBeUnlimited && value == NO_LIMIT)) {
            throw new IllegalArgumentException("out of range: " + name + "=" + value + "; choose " + first + " to "
                    + last + (mayBeUnlimited ? ", or -1 for no limit" : ""));
        }
        return Long.toString(value);
    }

    private static String flag(String name, String text) {
        return switch (text.toLowerCase(Locale.ROOT)) {
            case "true" -> "true";
            case "false" -> "";
            default -> throw new IllegalArgumentException("a setting must be true or false: " + name + "=" + text);
        };
    }

    private static String policy(String text) {
        List<String> parts = Arrays.stream(text.toLowerCase(Locale.ROOT).split(",", -1))
                .map(String::strip)
                .distinct()
                .sorted()
                .toList();
        if (!List.of(COMPACT, DELETE).containsAll(parts) && !parts.equals(List.of(NONE))) {
            throw new IllegalArgumentException("unknown cleanup policy: " + CLEANUP_POLICY + "=" + text
                    + "; choose 'delete', 'compact', 'compact,delete' or 'none'");
        }
        return String.join(",", parts);
    }

    private static String ratio(String name, String text) {
        try {
            double value = Double.parseDouble(text);
            if (value >= 0 && value <= 1) {
                return Double.toString(value);
            }
        } catch (NumberFormatException notANumber) {
            // Rejected below, like a number out of range.
        }
        throw new IllegalArgumentException("out of range: " + name + "=" + text + "; choose a number from 0 to 1");
    }
}
