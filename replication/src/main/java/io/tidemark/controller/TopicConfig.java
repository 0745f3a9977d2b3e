package io.tidemark.controller;

import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeMap;

/**
 * A topic's overrides of the broker defaults.
 *
 * @param retentionMs how long records are kept, or {@link #NO_LIMIT}; empty for the broker's setting
 * @param retentionBytes the size that retention trims a partition towards but never below, or {@link #NO_LIMIT}; empty
 *     for the broker's setting
 * @param isUncleanElectionAllowed whether a replica that may lack committed records can be elected as a last resort
 */
public record TopicConfig(OptionalLong retentionMs, OptionalLong retentionBytes, boolean isUncleanElectionAllowed) {
    public static final long NO_LIMIT = -1;
    public static final TopicConfig DEFAULT = new TopicConfig(OptionalLong.empty(), OptionalLong.empty(), false);
    public static final String RETENTION_MS = "retention.ms";
    public static final String RETENTION_BYTES = "retention.bytes";
    public static final String UNCLEAN_ELECTION = "unclean.leader.election.enable";
    public static final List<String> NAMES = List.of(RETENTION_BYTES, RETENTION_MS, UNCLEAN_ELECTION);
    /** 100 years. */
    static final long RETENTION_MS_MAX = 3_155_760_000_000L;

    public TopicConfig {
        check(RETENTION_MS, retentionMs, RETENTION_MS_MAX);
        check(RETENTION_BYTES, retentionBytes, Long.MAX_VALUE - 1);
    }

    private static void check(String name, OptionalLong value, long last) {
        if (value.isPresent() && (value.getAsLong() < NO_LIMIT || value.getAsLong() > last)) {
            throw new IllegalArgumentException("out of range: " + name + "=" + value.getAsLong() + "; choose 0 to "
                    + last + ", or -1 for no limit");
        }
    }

    /**
     * Applies changes by setting name. An empty value restores the default; unknown names are ignored.
     *
     * @throws IllegalArgumentException if a value is malformed or out of range
     */
    public TopicConfig with(Map<String, String> changes) {
        return new TopicConfig(
                value(changes, RETENTION_MS, retentionMs),
                value(changes, RETENTION_BYTES, retentionBytes),
                booleanValue(changes, UNCLEAN_ELECTION, isUncleanElectionAllowed));
    }

    private static boolean booleanValue(Map<String, String> changes, String name, boolean before) {
        String text = changes.get(name);
        if (text == null) {
            return before;
        }
        if (!List.of("", "true", "false").contains(text)) {
            throw new IllegalArgumentException("a setting must be true or false: " + name + "=" + text);
        }
        return text.equals("true");
    }

    private static OptionalLong value(Map<String, String> changes, String name, OptionalLong before) {
        String text = changes.get(name);
        if (text == null) {
            return before;
        }
        try {
            return text.isEmpty() ? OptionalLong.empty() : OptionalLong.of(Long.parseLong(text));
        } catch (NumberFormatException notANumber) {
            throw new IllegalArgumentException("a setting must be a whole number: " + name + "=" + text, notANumber);
        }
    }

    /** Returns the overridden settings, sorted by name. */
    public Map<String, String> toMap() {
        Map<String, String> map = new TreeMap<>();
        retentionMs.ifPresent(value -> map.put(RETENTION_MS, Long.toString(value)));
        retentionBytes.ifPresent(value -> map.put(RETENTION_BYTES, Long.toString(value)));
        if (isUncleanElectionAllowed) {
            map.put(UNCLEAN_ELECTION, "true");
        }
        return map;
    }
}
