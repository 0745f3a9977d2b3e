package io.tidemark.metadata.image;

import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * A topic's overrides of the broker defaults. Immutable.
 *
 * <p>Tools that manage topics compare what they set with what is described, so each value is kept {@link #asSet as it
 * was set}. Everything else reads the {@link #toMap values in effect}.
 */
public final class TopicConfig {
    public static final long NO_LIMIT = -1;
    public static final String RETENTION_MS = "retention.ms";
    public static final String RETENTION_BYTES = "retention.bytes";
    public static final String RETENTION_CONSUMED_MS = "retention.consumed.ms";
    public static final String UNCLEAN_ELECTION = "unclean.leader.election.enable";
    /** Which replicas of an FSYNCED partition must return after all have lost power. */
    public static final String RECOVERY_QUORUM = "recovery.quorum";

    public static final String CLEANUP_POLICY = "cleanup.policy";
    public static final String DELETE_RETENTION_MS = "delete.retention.ms";
    public static final String MIN_CLEANABLE_DIRTY_RATIO = "min.cleanable.dirty.ratio";
    public static final String MIN_COMPACTION_LAG_MS = "min.compaction.lag.ms";
    public static final String MAX_COMPACTION_LAG_MS = "max.compaction.lag.ms";
    public static final String SEGMENT_BYTES = "segment.bytes";
    public static final String INTERNAL_SEGMENT_BYTES = "internal.segment.bytes";
    public static final String SEGMENT_MS = "segment.ms";
    /** Records the value from which {@link TopicState#minIsr} was set. */
    public static final String MIN_INSYNC_REPLICAS = "min.insync.replicas";
    /** Records the value from which {@link TopicState#durability} was set. */
    public static final String FLUSH_MESSAGES = "flush.messages";

    public static final String FLUSH_MS = "flush.ms";
    public static final String MAX_MESSAGE_BYTES = "max.message.bytes";
    public static final String TIMESTAMP_TYPE = "message.timestamp.type";
    public static final String TIMESTAMP_BEFORE_MAX_MS = "message.timestamp.before.max.ms";
    public static final String TIMESTAMP_AFTER_MAX_MS = "message.timestamp.after.max.ms";
    public static final String TIMESTAMP_DIFFERENCE_MAX_MS = "message.timestamp.difference.max.ms";
    public static final String LEADER_THROTTLED_REPLICAS = "leader.replication.throttled.replicas";
    public static final String FOLLOWER_THROTTLED_REPLICAS = "follower.replication.throttled.replicas";
    public static final String CREATE_TIME = "CreateTime";
    public static final String LOG_APPEND_TIME = "LogAppendTime";
    public static final String COMPACT = "compact";
    public static final String DELETE = "delete";
    public static final String NONE = "none";
    public static final String ALL = "all";
    public static final String MAJORITY = "majority";

    /** The settings that decide which records retention and compaction delete. Those of a group must fit together. */
    public static final List<List<String>> RETENTION_GROUPS = List.of(
            List.of(RETENTION_MS),
            List.of(RETENTION_BYTES),
            List.of(CLEANUP_POLICY, RETENTION_CONSUMED_MS),
            List.of(DELETE_RETENTION_MS),
            List.of(MIN_COMPACTION_LAG_MS, MAX_COMPACTION_LAG_MS));

    /** The settings for which a broker can have a default. */
    public static final List<String> NAMES_WITH_DEFAULT = List.of(
            RETENTION_BYTES,
            RETENTION_MS,
            UNCLEAN_ELECTION,
            CLEANUP_POLICY,
            DELETE_RETENTION_MS,
            MIN_CLEANABLE_DIRTY_RATIO,
            MIN_COMPACTION_LAG_MS,
            MAX_COMPACTION_LAG_MS,
            SEGMENT_BYTES,
            SEGMENT_MS,
            RECOVERY_QUORUM);

    public static final List<String> NAMES =
            TopicKey.ALL.stream().map(TopicKey::name).toList();
    public static final TopicConfig DEFAULT = new TopicConfig(Map.of());

    /** 100 years. */
    private static final long DURATION_MS_MAX = 3_155_760_000_000L;

    private static final int SEGMENT_BYTES_MIN = 1024;
    private static final int SEGMENT_BYTES_MAX = Integer.MAX_VALUE - 0xffff;

    private final Map<String, String> asSet;
    private final Set<String> inherited;
    private final Map<String, String> overrides;

    /**
     * Validates settings by name. Empty values and unknown names are ignored.
     *
     * @throws IllegalArgumentException if a value is malformed or out of range
     */
    public TopicConfig(Map<String, String> settings) {
        this(settings, Set.of());
    }

    private TopicConfig(Map<String, String> settings, Set<String> inheritedNames) {
        Map<String, String> valid = new TreeMap<>();
        settings.forEach((name, text) -> TopicKey.named(name)
                .filter(key -> !text.isEmpty())
                .ifPresent(key -> valid.put(key.name(), key.parse(text))));
        valid.values().removeIf(String::isEmpty);
        long lagMin = Long.parseLong(valid.getOrDefault(MIN_COMPACTION_LAG_MS, "0"));
        long lagMax = Long.parseLong(valid.getOrDefault(MAX_COMPACTION_LAG_MS, "-1"));
        if (lagMax != NO_LIMIT && lagMin > lagMax) {
            throw new IllegalArgumentException("the minimum lag exceeds the maximum: " + MIN_COMPACTION_LAG_MS + "="
                    + lagMin + ", " + MAX_COMPACTION_LAG_MS + "=" + lagMax);
        }
        Map<String, String> effective = new TreeMap<>(valid);
        if (valid.containsKey(INTERNAL_SEGMENT_BYTES)) {
            effective.put(SEGMENT_BYTES, valid.get(INTERNAL_SEGMENT_BYTES));
        }
        effective.replaceAll(TopicConfig::inEffect);
        effective.remove(UNCLEAN_ELECTION, "false");
        requireDeletePolicy(effective);
        asSet = Collections.unmodifiableMap(valid);
        overrides = effective.equals(valid) ? asSet : Collections.unmodifiableMap(effective);
        inherited =
                Set.copyOf(inheritedNames.stream().filter(valid::containsKey).toList());
    }

    /** A later reader of a compacted topic or of a state machine's needs the records that all others have read. */
    private static void requireDeletePolicy(Map<String, String> effective) {
        String policy = effective.getOrDefault(CLEANUP_POLICY, DELETE);
        if (deletesConsumed(effective) && !policy.equals(DELETE)) {
            throw new IllegalArgumentException(RETENTION_CONSUMED_MS + " needs " + CLEANUP_POLICY + "=" + DELETE
                    + ", because compacted topics and state machines need their consumed records; remove one of the"
                    + " two settings: " + CLEANUP_POLICY + "=" + policy);
        }
    }

    /** Returns whether a topic with these values in effect deletes the records that its groups have consumed. */
    public static boolean deletesConsumed(Map<String, String> effective) {
        String text = effective.get(RETENTION_CONSUMED_MS);
        return text != null && !text.startsWith("-");
    }

    public boolean deletesConsumed() {
        return deletesConsumed(overrides);
    }

    /** Maps Kafka's range of a value to that which a log accepts. */
    private static String inEffect(String name, String text) {
        return switch (name) {
            case RETENTION_MS, RETENTION_CONSUMED_MS, SEGMENT_MS, MAX_COMPACTION_LAG_MS -> limit(text, DURATION_MS_MAX);
            case RETENTION_BYTES -> limit(text, Long.MAX_VALUE - 1);
            case DELETE_RETENTION_MS, MIN_COMPACTION_LAG_MS -> nearest(text, 0, DURATION_MS_MAX);
            case SEGMENT_BYTES -> nearest(text, SEGMENT_BYTES_MIN, SEGMENT_BYTES_MAX);
            case CLEANUP_POLICY -> text.contains(",") ? COMPACT + "," + DELETE : text;
            default -> text;
        };
    }

    private static String limit(String text, long last) {
        long value = Long.parseLong(text);
        return value < 0 || value > last ? Long.toString(NO_LIMIT) : text;
    }

    private static String nearest(String text, long first, long last) {
        return Long.toString(Math.max(first, Math.min(last, Long.parseLong(text))));
    }

    /**
     * Applies changes by setting name. An empty value restores the default; unknown names are ignored.
     *
     * @throws IllegalArgumentException if a value is malformed or out of range
     */
    public TopicConfig with(Map<String, String> changes) {
        Map<String, String> merged = new TreeMap<>(asSet);
        merged.putAll(changes);
        Set<String> unchanged = new TreeSet<>(inherited);
        unchanged.removeAll(changes.keySet());
        return new TopicConfig(merged, unchanged);
    }

    /** Replaces the named settings with those of another configuration. */
    public TopicConfig withValuesOf(TopicConfig other, List<String> names) {
        Map<String, String> changes = new TreeMap<>();
        names.forEach(name -> changes.put(name, other.asSet.getOrDefault(name, "")));
        return with(changes)
                .inheriting(names.stream().filter(other::isInherited).toList());
    }

    /** Marks settings as copies of a broker's defaults, until they are changed. */
    public TopicConfig inheriting(Collection<String> names) {
        Set<String> all = new TreeSet<>(inherited);
        all.addAll(names);
        return new TopicConfig(asSet, all);
    }

    /** Returns whether the value is a copy of a broker's default, and was not set on the topic. */
    public boolean isInherited(String name) {
        return inherited.contains(name);
    }

    /** Returns the settings as Kafka would describe them, sorted by name. */
    public Map<String, String> asSet() {
        return asSet;
    }

    /** Returns the overridden settings with the values in effect, sorted by name. */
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

    /** Returns the longest time until a record is fsynced, {@link #NO_LIMIT}, or empty for the broker's. */
    public OptionalLong flushMs() {
        String text = overrides.get(FLUSH_MS);
        return text == null ? OptionalLong.empty() : OptionalLong.of(Long.parseLong(limit(text, DURATION_MS_MAX)));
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

    public boolean recoversWithMajority() {
        return MAJORITY.equals(overrides.get(RECOVERY_QUORUM));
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

    /**
     * Returns 0 to 3 for the first of the releases 0.1 to 0.4 that could copy all of this configuration, or 4 if 0.9
     * could not. An earlier one left out what it did not know, and such a copy may still be saved beside a log.
     */
    int formatVersion() {
        if (asSet.containsKey(RETENTION_CONSUMED_MS)) {
            return 4;
        }
        if (asSet.containsKey(RECOVERY_QUORUM)) {
            return 3;
        }
        if (keepsAllRecords()
                || !inherited.isEmpty()
                || !asSet.equals(overrides)
                || !NAMES_WITH_DEFAULT.containsAll(asSet.keySet())) {
            return 2;
        }
        return List.of(RETENTION_BYTES, RETENTION_MS, UNCLEAN_ELECTION).containsAll(asSet.keySet()) ? 0 : 1;
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof TopicConfig that && asSet.equals(that.asSet) && inherited.equals(that.inherited);
    }

    @Override
    public int hashCode() {
        return asSet.hashCode();
    }

    @Override
    public String toString() {
        return asSet.toString();
    }
}
