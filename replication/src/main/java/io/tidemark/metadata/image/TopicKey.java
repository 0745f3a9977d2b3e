package io.tidemark.metadata.image;

import io.tidemark.log.Compression;
import io.tidemark.log.setting.LogSetting;
import io.tidemark.log.setting.Setting;
import io.tidemark.log.setting.Setting.Section;
import io.tidemark.text.LogText;
import io.tidemark.text.Unit;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.BinaryOperator;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A topic setting and the values that it accepts. {@link #ALL} includes every topic key of Kafka 3 and 4.
 */
public final class TopicKey {
    /** Kafka's type of a value. */
    public enum Type {
        BOOLEAN,
        STRING,
        INT,
        LONG,
        DOUBLE,
        LIST
    }

    /** Kafka's highest limit on the size of a decompressed record, which is also its default. */
    private static final int DECOMPRESSED_BYTES_MAX = Integer.MAX_VALUE - 8;
    /** A topic's settings are sent with the state of each of its partitions, so they must stay short. */
    private static final int REPLICA_LIST_LENGTH_MAX = 256;

    private static final Pattern REPLICA = Pattern.compile("[0-9]{1,10}:[0-9]{1,10}");
    private static final Pattern FORMAT_VERSION = Pattern.compile("[0-9](\\.[0-9]{1,2}){1,3}(-IV[0-9])?");

    private static final Section TOPIC = new Section("Topic");

    /** These are fields of a topic's state, so {@link #ALL} does not have them. */
    private static final List<Setting<?>> STATE_KEYS = List.of(
            TOPIC.define("min.isr", "")
                    .defaultInWords("The broker's")
                    .describedAs("Writes with acks ALL are rejected while the ISR is smaller than this; 1 to the"
                            + " replication factor"),
            TOPIC.define("durability", "fsynced")
                    .describedAs("With `fsynced`, acknowledgements with acks ALL wait for an fsync. With `replicated`"
                            + " they do not, so a power failure of all replicas can lose the latest records. A change"
                            + " takes effect when the whole ISR has fsynced the committed records, and `topic describe`"
                            + " then shows it"));

    public static final List<TopicKey> ALL = List.of(
            new TopicKey(TopicConfig.CLEANUP_POLICY, Type.LIST, TopicKey::policy)
                    .withDefault(TopicConfig.DELETE)
                    .describedAs("`delete` applies retention, `compact` keeps the last record of each key,"
                            + " `compact,delete` does both, and `none` leaves deletion to `deleteRecords`"),
            whole(TopicConfig.RETENTION_MS, -1)
                    .defaultInWords("The broker's")
                    .describedAs("How long records are kept; -1 for no limit"),
            whole(TopicConfig.RETENTION_BYTES, Long.MIN_VALUE)
                    .defaultInWords("The broker's")
                    .describedAs(
                            "The oldest segment of a partition is deleted if the others still have this many bytes;"
                                    + " negative for no limit"),
            whole(TopicConfig.RETENTION_CONSUMED_MS, -1)
                    .withDefault(TopicConfig.NO_LIMIT)
                    .describedAs("Records of this age are deleted once every group of the topic has committed them;"
                            + " -1 turns that off. Needs `cleanup.policy=delete`"),
            whole(TopicConfig.DELETE_RETENTION_MS, 0)
                    .withDefault(LogSetting.TOMBSTONE_RETENTION.defaultValue())
                    .describedAs("Minimum time for which compaction keeps a tombstone"),
            new TopicKey(TopicConfig.MIN_CLEANABLE_DIRTY_RATIO, Type.DOUBLE, TopicKey::ratio)
                    .withDefault(LogSetting.DIRTY_RATIO_MIN.defaultValue())
                    .describedAs(
                            "Share of the closed segments that must be uncompacted before compaction starts; 0 to 1"),
            whole(TopicConfig.MIN_COMPACTION_LAG_MS, 0)
                    .withDefault(LogSetting.COMPACTION_LAG_MIN.defaultValue())
                    .describedAs("Minimum age of a record before it is compacted"),
            timeLimit(TopicConfig.MAX_COMPACTION_LAG_MS)
                    .withDefault(LogSetting.COMPACTION_LAG_MAX.defaultValue())
                    .describedAs("Age at which a record is compacted regardless of the ratio. Must not be below the"
                            + " minimum lag"),
            integer(TopicConfig.SEGMENT_BYTES, 14, Integer.MAX_VALUE)
                    .defaultInWords("The broker's")
                    .describedAs("Size of new segments. The size in effect is 1 KiB to just under 2 GiB. A larger batch"
                            + " gets its own segment"),
            integer(TopicConfig.INTERNAL_SEGMENT_BYTES, 1, Integer.MAX_VALUE)
                    .describedAs("Kafka's key for tests, which overrides `segment.bytes`"),
            timeLimit(TopicConfig.SEGMENT_MS)
                    .withDefault(LogSetting.SEGMENT_AGE.defaultValue())
                    .describedAs("Age at which the active segment is closed; -1 for no limit"),
            flag(TopicConfig.UNCLEAN_ELECTION)
                    .withDefault(false)
                    .describedAs(
                            "Lets any replica lead a partition that has no eligible leader. This can lose committed"
                                    + " records"),
            choice(TopicConfig.RECOVERY_QUORUM, TopicConfig.ALL, TopicConfig.MAJORITY)
                    .withDefault(TopicConfig.ALL)
                    .describedAs("How many replicas of an `fsynced` partition must return after a power failure before"
                            + " it gets a leader: `all` or `majority`"),
            integer(TopicConfig.MIN_INSYNC_REPLICAS, 1, Integer.MAX_VALUE)
                    .defaultInWords("The broker's `min.isr`")
                    .describedAs("Sets `min.isr`. A value above the number of replicas means that all replicas must be"
                            + " in sync"),
            whole(TopicConfig.FLUSH_MESSAGES, 1)
                    .defaultInWords("1, or no limit if the topic is `replicated`")
                    .describedAs("Any count below 2147483647 sets `durability=fsynced`. Other counts, and"
                            + " deleting the key, leave the durability as it is"),
            whole(TopicConfig.FLUSH_MS, 0)
                    .defaultInWords("The broker's `flush.interval.ms`")
                    .describedAs("Time after which each replica fsyncs new records in the background. Acknowledgements"
                            + " do not wait for it"),
            integer(TopicConfig.MAX_MESSAGE_BYTES, 0, Integer.MAX_VALUE)
                    .defaultInWords("The broker's `batch.bytes.max`")
                    .describedAs("Largest new batch, after compression and with its header. A value above 15 MiB is"
                            + " treated as 15 MiB"),
            choice(TopicConfig.TIMESTAMP_TYPE, TopicConfig.CREATE_TIME, TopicConfig.LOG_APPEND_TIME)
                    .defaultInWords("The broker's `timestamp.type`")
                    .describedAs("`CreateTime` keeps the producer's time, and `LogAppendTime` stores the leader's"),
            whole(TopicConfig.TIMESTAMP_BEFORE_MAX_MS, 0)
                    .defaultInWords("No limit")
                    .describedAs("With `CreateTime`, a batch is rejected if a record's timestamp is more than this"
                            + " behind the leader's clock"),
            whole(TopicConfig.TIMESTAMP_AFTER_MAX_MS, 0)
                    .defaultInWords("No limit")
                    .describedAs(
                            "With `CreateTime`, a batch is rejected if a record's timestamp is more than this ahead"
                                    + " of the leader's clock"),
            whole(TopicConfig.TIMESTAMP_DIFFERENCE_MAX_MS, 0)
                    .defaultInWords("No limit")
                    .describedAs("Kafka 3's key for both directions. It applies in each direction that has no limit of"
                            + " its own"),
            choice("compression.type", "producer", "uncompressed", "gzip", "snappy", "lz4", "zstd")
                    .storedOnly("producer"),
            new TopicKey(
                            "compression.gzip.level",
                            Type.INT,
                            (name, text) -> text.equals("-1") ? text : number(name, text, 1, 9, ", or -1"))
                    .storedOnly("-1"),
            integer("compression.lz4.level", 1, 17).storedOnly("9"),
            integer("compression.zstd.level", -131_072, 22).storedOnly("3"),
            flag("errors.deadletterqueue.group.enable").storedOnly("false"),
            whole("file.delete.delay.ms", 0).storedOnly("60000"),
            new TopicKey(TopicConfig.FOLLOWER_THROTTLED_REPLICAS, Type.LIST, TopicKey::replicas).storedOnly(""),
            new TopicKey(TopicConfig.LEADER_THROTTLED_REPLICAS, Type.LIST, TopicKey::replicas).storedOnly(""),
            integer("index.interval.bytes", 0, Integer.MAX_VALUE).storedOnly("4096"),
            whole("local.retention.bytes", -2).storedOnly("-2"),
            whole("local.retention.ms", -2).storedOnly("-2"),
            new TopicKey("max.decompressed.message.bytes", Type.INT, TopicKey::decompressedBytes)
                    .storedOnly(Integer.toString(DECOMPRESSED_BYTES_MAX)),
            flag("message.downconversion.enable").storedOnly(null),
            new TopicKey("message.format.version", Type.STRING, TopicKey::formatVersion).storedOnly(null),
            flag("preallocate").storedOnly("false"),
            whole("remote.copy.lag.bytes", -1).storedOnly("-1"),
            whole("remote.copy.lag.ms", -1).storedOnly("0"),
            flag("remote.log.copy.disable").storedOnly("false"),
            flag("remote.log.delete.on.disable").storedOnly("false"),
            new TopicKey("remote.storage.enable", Type.BOOLEAN, TopicKey::remoteStorage).storedOnly("false"),
            integer("segment.index.bytes", 4, Integer.MAX_VALUE).storedOnly("10485760"),
            whole("segment.jitter.ms", 0).storedOnly("0"));

    private static final Map<String, TopicKey> BY_NAME =
            ALL.stream().collect(Collectors.toUnmodifiableMap(TopicKey::name, key -> key));

    private final Setting<?> setting;
    private final Type type;
    /** Maps the name and a text to the normal form of the value. */
    private final BinaryOperator<String> parser;

    private final boolean hasEffect;
    private final @Nullable String kafkaDefault;

    private TopicKey(String name, Type type, BinaryOperator<String> parser) {
        this(TOPIC.define(name, ""), type, parser, true, null);
    }

    private TopicKey(
            Setting<?> setting,
            Type type,
            BinaryOperator<String> parser,
            boolean hasEffect,
            @Nullable String kafkaDefault) {
        this.setting = setting;
        this.type = type;
        this.parser = parser;
        this.hasEffect = hasEffect;
        this.kafkaDefault = kafkaDefault;
    }

    public static Optional<TopicKey> named(String name) {
        return Optional.ofNullable(BY_NAME.get(name));
    }

    /** Returns the definitions of the keys that have an effect. */
    public static List<Setting<?>> settings() {
        List<Setting<?>> settings = new ArrayList<>(STATE_KEYS);
        ALL.stream().filter(TopicKey::hasEffect).forEach(key -> settings.add(key.setting));
        return settings;
    }

    public String name() {
        return setting.key();
    }

    public Type type() {
        return type;
    }

    /** Returns false for a key that is only stored and described. */
    public boolean hasEffect() {
        return hasEffect;
    }

    /** Returns the default of a key without effect, unless Kafka 4 has removed the key. */
    public Optional<String> kafkaDefault() {
        return Optional.ofNullable(kafkaDefault);
    }

    /**
     * Returns a value in the form in which Kafka describes it, so a duration or size loses its unit.
     *
     * @throws IllegalArgumentException if the value is malformed, out of range, or cannot be honoured
     */
    public String parse(String text) {
        return parser.apply(name(), text.strip());
    }

    private TopicKey withDefault(Object value) {
        return new TopicKey(
                TOPIC.define(name(), value).describedAs(setting.description()), type, parser, hasEffect, kafkaDefault);
    }

    private TopicKey defaultInWords(String rule) {
        return new TopicKey(setting.defaultInWords(rule), type, parser, hasEffect, kafkaDefault);
    }

    private TopicKey describedAs(String text) {
        return new TopicKey(setting.describedAs(text), type, parser, hasEffect, kafkaDefault);
    }

    private TopicKey storedOnly(@Nullable String byDefault) {
        return new TopicKey(setting, type, parser, false, byDefault);
    }

    private static TopicKey whole(String key, long first) {
        return new TopicKey(key, Type.LONG, (name, text) -> number(name, text, first, Long.MAX_VALUE, ""));
    }

    private static TopicKey integer(String key, int first, int last) {
        return new TopicKey(key, Type.INT, (name, text) -> number(name, text, first, last, ""));
    }

    private static TopicKey timeLimit(String key) {
        return new TopicKey(
                key,
                Type.LONG,
                (name, text) ->
                        text.equals("-1") ? text : number(name, text, 1, Long.MAX_VALUE, ", or -1 for no limit"));
    }

    private static TopicKey flag(String key) {
        return new TopicKey(key, Type.BOOLEAN, TopicKey::trueOrFalse);
    }

    private static TopicKey choice(String key, String... values) {
        return new TopicKey(
                key,
                Type.STRING,
                (name, text) -> Arrays.stream(values)
                        .filter(text::equalsIgnoreCase)
                        .findFirst()
                        .orElseThrow(() -> invalid("unknown value", name, text, "; choose one of " + List.of(values))));
    }

    private static String number(String name, String text, long first, long last, String alternative) {
        long value;
        try {
            value = Long.parseLong(Unit.toPlain(name, text));
        } catch (NumberFormatException notANumber) {
            throw invalid("a setting must be a whole number", name, text, "");
        } catch (IllegalArgumentException expected) {
            throw invalid("a setting must be " + expected.getMessage(), name, text, "");
        }
        if (value < first || value > last) {
            throw invalid(
                    "out of range",
                    name,
                    text,
                    "; choose " + first + (last == Long.MAX_VALUE ? " or more" : " to " + last) + alternative);
        }
        return Long.toString(value);
    }

    private static String trueOrFalse(String name, String text) {
        String value = text.toLowerCase(Locale.ROOT);
        if (!value.equals("true") && !value.equals("false")) {
            throw invalid("a setting must be true or false", name, text, "");
        }
        return value;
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
        throw invalid("out of range", name, text, "; choose a number from 0 to 1");
    }

    private static List<String> items(String text) {
        return Arrays.stream(text.split(",", -1)).map(String::strip).distinct().toList();
    }

    private static String policy(String name, String text) {
        List<String> parts = items(text.toLowerCase(Locale.ROOT));
        if (!List.of(TopicConfig.COMPACT, TopicConfig.DELETE).containsAll(parts)
                && !parts.equals(List.of(TopicConfig.NONE))) {
            throw invalid(
                    "unknown cleanup policy", name, text, "; choose 'delete', 'compact', 'compact,delete' or 'none'");
        }
        return String.join(",", parts);
    }

    /** A long list becomes "*", which stands for all replicas. */
    private static String replicas(String name, String text) {
        List<String> parts =
                items(text).stream().filter(part -> !part.isEmpty()).toList();
        if (!parts.equals(List.of("*")) && !parts.stream().allMatch(REPLICA.asMatchPredicate())) {
            throw invalid("malformed list of replicas", name, text, "; use PARTITION:BROKER,... or *");
        }
        String list = String.join(",", parts);
        return list.length() > REPLICA_LIST_LENGTH_MAX ? "*" : list;
    }

    private static String formatVersion(String name, String text) {
        if (!FORMAT_VERSION.matcher(text).matches()) {
            throw invalid("not a Kafka version", name, text, "; use a version such as 3.0-IV1, or remove the setting");
        }
        return text;
    }

    private static String remoteStorage(String name, String text) {
        if (trueOrFalse(name, text).equals("true")) {
            throw invalid(
                    "there is no remote storage",
                    name,
                    text,
                    "; remove the setting, and provide disk space for the whole retention");
        }
        return "false";
    }

    private static String decompressedBytes(String name, String text) {
        return number(
                name,
                text,
                Compression.DECOMPRESSED_BYTES_MAX,
                DECOMPRESSED_BYTES_MAX,
                ", because a topic cannot lower the limit on decompressed records");
    }

    private static IllegalArgumentException invalid(String problem, String name, String text, String advice) {
        return new IllegalArgumentException(problem + ": " + name + "=" + LogText.escape(text) + advice);
    }
}
