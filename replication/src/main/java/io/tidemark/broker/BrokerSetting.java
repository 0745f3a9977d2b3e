package io.tidemark.broker;

import static java.time.Duration.ofDays;
import static java.time.Duration.ofHours;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;

import io.tidemark.controller.TopicCreation;
import io.tidemark.coordination.CoordinationSecurity;
import io.tidemark.coordination.spi.TypedPath;
import io.tidemark.group.GroupSettings;
import io.tidemark.log.LogConfig;
import io.tidemark.log.LogStoreConfig;
import io.tidemark.security.SecurityConfig;
import io.tidemark.transport.IdleYield;
import io.tidemark.wire.PartitionLanes;
import java.nio.file.Path;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * The definition of a broker setting, and the table of all of them.
 *
 * <p>To add a setting, declare a constant here and give {@link BrokerConfig} an accessor and a builder method. Parsing,
 * range checks, equality and {@code toString} follow from the constant. Other checks go in
 * {@link ConfigProblems#checkRules}.
 *
 * @param name the name of the accessor, used in error messages
 * @param key the properties key; empty if no single key sets the value
 */
record BrokerSetting<T>(
        String name, String key, T defaultValue, Function<String, T> parser, BiConsumer<T, ConfigProblems> validator) {
    private static final int KIB = 1024;
    private static final int MIB = 1024 * KIB;
    private static final int GIB = 1024 * MIB;
    /** Disables a limit in a properties file, as in Kafka. */
    private static final long NO_LIMIT = -1;
    /** Filled in declaration order during class initialization, and never changed afterwards. */
    private static final List<BrokerSetting<?>> ALL = new ArrayList<>();

    static final BrokerSetting<Integer> BROKER_ID = integer("brokerId", "broker.id", -1, 0, Integer.MAX_VALUE);
    static final BrokerSetting<Path> DATA_DIRECTORY =
            of("dataDirectory", "data.directory", Path.of(""), TypedPath::parse);
    static final BrokerSetting<String> COORDINATION = text("coordination", "coordination", "");
    static final BrokerSetting<CoordinationSecurity> COORDINATION_SECURITY =
            withoutKey("coordinationSecurity", CoordinationSecurity.none());
    static final BrokerSetting<Path> COORDINATION_NEXT_FILE =
            of("coordinationNextFile", "coordination.next.file", Path.of(""), TypedPath::parse);
    static final BrokerSetting<SecurityConfig> SECURITY = withoutKey("security", SecurityConfig.none());
    static final BrokerSetting<String> HOST = text("host", "host", "127.0.0.1");
    static final BrokerSetting<String> ADVERTISED_HOST = text("advertisedHost", "advertised.host", "");
    static final BrokerSetting<Integer> ADVERTISED_PORT = integer("advertisedPort", "advertised.port", 0, 0, 65535);
    static final BrokerSetting<Integer> PORT = integer("port", "port", 0, 0, 65535);
    static final BrokerSetting<Integer> KAFKA_PORT = integer("kafkaPort", "kafka.port", -1, -1, 65535);
    static final BrokerSetting<String> KAFKA_ADVERTISED_HOST = text("kafkaAdvertisedHost", "kafka.advertised.host", "");
    static final BrokerSetting<Integer> KAFKA_ADVERTISED_PORT =
            integer("kafkaAdvertisedPort", "kafka.advertised.port", 0, 0, 65535);
    static final BrokerSetting<Boolean> AUTO_CREATE_TOPICS =
            of("autoCreateTopics", "auto.create.topics.enable", true, BrokerSetting::parseBoolean);
    static final BrokerSetting<Integer> LANES =
            integer("lanes", "lanes", SystemDependencies.lanesByProcessors(), 1, PartitionLanes.LANES_MAX);
    static final BrokerSetting<String> RACK = text("rack", "rack", "");
    static final BrokerSetting<String> REPLICA_SELECTOR_CLASS =
            of("replicaSelectorClass", "replica.selector.class", "", text -> text, (value, problems) -> {
                if (!isReplicaSelector(value)) {
                    problems.add("replicaSelectorClass must be empty or " + BrokerConfig.RACK_AWARE_REPLICA_SELECTOR);
                }
            });
    static final BrokerSetting<String> HTTP_LISTEN =
            of("httpListen", "http.listen", "", text -> text, (value, problems) -> problems.checkHttpListen(value));
    static final BrokerSetting<Long> MEMORY_BYTES =
            longInteger("memoryBytes", "memory.bytes", MemoryDefaults.memoryBytes(), MemoryDefaults.MEMORY_BYTES_MIN);
    static final BrokerSetting<Integer> CONNECTIONS_MAX = integer(
            "connectionsMax",
            "max.connections",
            MemoryDefaults.connectionsMax(MEMORY_BYTES.defaultValue(), SecurityConfig.none()),
            1,
            Integer.MAX_VALUE);
    static final BrokerSetting<Integer> CONNECTIONS_PER_IP_MAX =
            integer("connectionsPerIpMax", "max.connections.per.ip", Integer.MAX_VALUE, 1, Integer.MAX_VALUE);
    static final BrokerSetting<Duration> CONNECTION_IDLE_MAX =
            timeLimit("connectionIdleMax", "connections.max.idle.ms", ofMinutes(10), ofSeconds(1));
    static final BrokerSetting<Duration> HANDSHAKE_TIMEOUT =
            duration("handshakeTimeout", "socket.connection.setup.timeout.ms", ofSeconds(10), ofSeconds(1), ofHours(1));
    static final BrokerSetting<Duration> TRANSFER_TIMEOUT =
            duration("transferTimeout", "socket.transfer.timeout.ms", ofSeconds(30), ofSeconds(1), ofHours(1));
    static final BrokerSetting<Long> REQUEST_MEMORY_BYTES = longInteger(
            "requestMemoryBytes",
            "queued.max.request.bytes",
            MemoryDefaults.requestBytes(MEMORY_BYTES.defaultValue()),
            MIB);
    static final BrokerSetting<Duration> SESSION_TTL =
            duration("sessionTtl", "session.ttl.ms", ofSeconds(6), ofMillis(200), ofMinutes(10));
    static final BrokerSetting<Duration> BROKER_SILENCE_MAX = of(
            "brokerSilenceMax",
            "broker.silence.max.ms",
            LogConfig.FOREVER,
            BrokerSetting::parseTimeLimit,
            (value, problems) -> {
                if (!value.equals(LogConfig.FOREVER)) {
                    problems.checkDuration("brokerSilenceMax", value, ofMillis(100), ofMinutes(10));
                }
            });
    static final BrokerSetting<Duration> REPLICA_LAG_MAX =
            duration("replicaLagMax", "replica.lag.max.ms", ofSeconds(10), ofSeconds(1), ofHours(1));
    static final BrokerSetting<Long> REPLICA_LAG_MAX_RECORDS =
            limit("replicaLagMaxRecords", "replica.lag.max.records", 1);
    static final BrokerSetting<Long> REPLICATION_THROTTLE_BYTES =
            limit("replicationThrottleBytes", "replication.throttle.bytes", 1);
    static final BrokerSetting<OnCoordinationLoss> ON_COORDINATION_LOSS =
            choice("onCoordinationLoss", "on.coordination.loss", OnCoordinationLoss.CONTINUE_ACKS_ALL);
    static final BrokerSetting<Integer> MIN_ISR = integer("minIsr", "min.isr", 2, 1, 100);
    static final BrokerSetting<Integer> DEFAULT_PARTITIONS = integer(
            "defaultPartitions", "num.partitions", TopicCreation.PARTITIONS_DEFAULT, 1, TopicCreation.PARTITIONS_MAX);
    static final BrokerSetting<Integer> DEFAULT_REPLICATION_FACTOR =
            integer("defaultReplicationFactor", "default.replication.factor", -1, -1, 100);
    static final BrokerSetting<Map<String, String>> TOPIC_DEFAULTS = withoutKey("topicDefaults", Map.of());
    static final BrokerSetting<Boolean> DELETE_TOPIC_ENABLE =
            of("deleteTopicEnable", "delete.topic.enable", true, BrokerSetting::parseBoolean);
    static final BrokerSetting<Duration> OFFSETS_RETENTION =
            timeLimit("offsetsRetention", "offsets.retention.ms", LogConfig.FOREVER, ofMinutes(1));
    static final BrokerSetting<Duration> GROUP_INITIAL_REBALANCE_DELAY = duration(
            "groupInitialRebalanceDelay", "group.initial.rebalance.delay.ms", Duration.ZERO, Duration.ZERO, ofDays(1));
    static final BrokerSetting<Long> GROUP_MEMORY_BYTES = longInteger(
            "groupMemoryBytes", "group.memory.bytes", MemoryDefaults.groupBytes(MEMORY_BYTES.defaultValue()), MIB);
    static final BrokerSetting<Duration> TRANSACTIONAL_ID_EXPIRATION = timeLimit(
            "transactionalIdExpiration",
            "transactional.id.expiration.ms",
            ofMillis(GroupSettings.ID_EXPIRATION_DEFAULT_MS),
            ofMillis(1));
    static final BrokerSetting<Long> TRANSACTIONAL_ID_MEMORY_BYTES = longInteger(
            "transactionalIdMemoryBytes",
            "transactional.id.memory.bytes",
            MemoryDefaults.transactionalIdBytes(MEMORY_BYTES.defaultValue()),
            KIB);
    static final BrokerSetting<Integer> SEGMENT_BYTES =
            integer("segmentBytes", "segment.bytes", GIB, 4 * KIB, LogConfig.SEGMENT_BYTES_MAX);
    static final BrokerSetting<Integer> INDEX_INTERVAL_BYTES =
            integer("indexIntervalBytes", "index.interval.bytes", 4 * KIB, 1, GIB);
    static final BrokerSetting<Integer> BATCH_BYTES_MAX =
            integer("batchBytesMax", "batch.bytes.max", MIB, KIB, 15 * MIB);
    static final BrokerSetting<TimestampConfig> TIMESTAMPS = withoutKey("timestamps", TimestampConfig.DEFAULT);
    static final BrokerSetting<Duration> RETENTION_AGE =
            timeLimit("retentionAge", "retention.ms", ofDays(7), Duration.ZERO);
    static final BrokerSetting<Long> RETENTION_BYTES = limit("retentionBytes", "retention.bytes", 0);
    static final BrokerSetting<Long> DATA_BYTES_MAX = limit("dataBytesMax", "data.bytes.max", 0);
    static final BrokerSetting<Long> RESERVE_BYTES = longInteger(
            "reserveBytes", "reserve.bytes", LogStoreConfig.RESERVE_BY_DISK, LogStoreConfig.RESERVE_BY_DISK);
    static final BrokerSetting<Integer> CLEANER_MEMORY_BYTES = integer(
            "cleanerMemoryBytes",
            "cleaner.memory.bytes",
            MemoryDefaults.cleanerBytes(MEMORY_BYTES.defaultValue()),
            KIB,
            GIB);
    static final BrokerSetting<Duration> SCRUB_INTERVAL =
            duration("scrubInterval", "scrub.interval.ms", ofDays(7), Duration.ZERO, ofDays(365));
    static final BrokerSetting<Duration> FLUSH_INTERVAL =
            timeLimit("flushInterval", "flush.interval.ms", LogConfig.FOREVER, ofMillis(1));
    static final BrokerSetting<Long> FLUSH_BYTES = of(
            "flushBytes",
            "flush.bytes",
            16L * MIB,
            BrokerSetting::parseLimit,
            (value, problems) -> problems.checkRange("flushBytes", value, 1, LogConfig.UNLIMITED));
    static final BrokerSetting<Integer> RECOVERY_THREADS = integer("recoveryThreads", "recovery.threads", 4, 1, 64);
    static final BrokerSetting<ThreadingMode> THREADING = withoutKey("threading", ThreadingMode.DEDICATED);
    static final BrokerSetting<Duration> IDLE_YIELD = of(
            "idleYield",
            "idle.yield.us",
            Duration.ZERO,
            text -> Duration.of(Long.parseLong(text), ChronoUnit.MICROS),
            (value, problems) -> problems.checkDuration("idleYield", value, Duration.ZERO, IdleYield.MAX));
    static final BrokerSetting<Duration> START_TIMEOUT =
            duration("startTimeout", "start.timeout.ms", ofSeconds(60), ofSeconds(1), ofHours(1));
    static final BrokerSetting<Duration> CLOSE_TIMEOUT =
            duration("closeTimeout", "close.timeout.ms", ofSeconds(10), ofMillis(100), ofMinutes(10));
    static final BrokerSetting<ControllerConfig> CONTROLLER = withoutKey("controller", ControllerConfig.DEFAULT);

    static List<BrokerSetting<?>> all() {
        return Collections.unmodifiableList(ALL);
    }

    static boolean isReplicaSelector(String className) {
        return className.isEmpty() || className.equals(BrokerConfig.RACK_AWARE_REPLICA_SELECTOR);
    }

    @SuppressWarnings("unchecked") // The builder stores only a T under this name.
    T get(Map<String, Object> values) {
        return (T) Objects.requireNonNull(values.get(name), name);
    }

    void check(Map<String, Object> values, ConfigProblems problems) {
        validator.accept(get(values), problems);
    }

    void checkText(String text, ConfigProblems problems) {
        validator.accept(parser.apply(text), problems);
    }

    void parseInto(BrokerConfig.Builder builder, String text) {
        builder.set(this, parser.apply(text));
    }

    private static <T> BrokerSetting<T> of(
            String name,
            String key,
            T defaultValue,
            Function<String, T> parser,
            BiConsumer<T, ConfigProblems> validator) {
        BrokerSetting<T> setting = new BrokerSetting<>(name, key, defaultValue, parser, validator);
        ALL.add(setting);
        return setting;
    }

    private static <T> BrokerSetting<T> of(String name, String key, T defaultValue, Function<String, T> parser) {
        return of(name, key, defaultValue, parser, (value, problems) -> {});
    }

    private static <T> BrokerSetting<T> withoutKey(String name, T defaultValue) {
        return of(name, "", defaultValue, text -> {
            throw new IllegalStateException("setting has no properties key: name=" + name);
        });
    }

    private static BrokerSetting<String> text(String name, String key, String defaultValue) {
        return of(name, key, defaultValue, text -> text);
    }

    private static <E extends Enum<E>> BrokerSetting<E> choice(String name, String key, E defaultValue) {
        return of(name, key, defaultValue, text -> parseEnum(defaultValue.getDeclaringClass(), text));
    }

    private static BrokerSetting<Integer> integer(String name, String key, int defaultValue, int min, int max) {
        return of(
                name,
                key,
                defaultValue,
                Integer::valueOf,
                (value, problems) -> problems.checkRange(name, value, min, max));
    }

    private static BrokerSetting<Long> longInteger(String name, String key, long defaultValue, long min) {
        return of(
                name,
                key,
                defaultValue,
                Long::valueOf,
                (value, problems) -> problems.checkRange(name, value, min, Long.MAX_VALUE));
    }

    /** Defines a count that is unlimited by default. */
    private static BrokerSetting<Long> limit(String name, String key, long min) {
        return of(
                name,
                key,
                LogConfig.UNLIMITED,
                BrokerSetting::parseLimit,
                (value, problems) -> problems.checkRange(name, value, min, LogConfig.UNLIMITED));
    }

    private static BrokerSetting<Duration> duration(
            String name, String key, Duration defaultValue, Duration min, Duration max) {
        return of(
                name,
                key,
                defaultValue,
                BrokerSetting::parseMillis,
                (value, problems) -> problems.checkDuration(name, value, min, max));
    }

    /** Defines a duration that may be unlimited. */
    private static BrokerSetting<Duration> timeLimit(String name, String key, Duration defaultValue, Duration min) {
        return of(
                name,
                key,
                defaultValue,
                BrokerSetting::parseTimeLimit,
                (value, problems) -> problems.checkDuration(name, value, min, LogConfig.FOREVER));
    }

    static boolean parseBoolean(String text) {
        return switch (text.toLowerCase(Locale.ROOT)) {
            case "true" -> true;
            case "false" -> false;
            default -> throw new IllegalArgumentException("true or false");
        };
    }

    static <E extends Enum<E>> E parseEnum(Class<E> type, String text) {
        Set<E> choices = EnumSet.allOf(type);
        for (E choice : choices) {
            if (choice.name().equalsIgnoreCase(text.replace('-', '_'))) {
                return choice;
            }
        }
        throw new IllegalArgumentException(choices.stream().map(Enum::name).collect(Collectors.joining(" or ")));
    }

    static Duration parseMillis(String text) {
        return ofMillis(Long.parseLong(text));
    }

    static Duration parseTimeLimit(String text) {
        long value = Long.parseLong(text);
        return value == NO_LIMIT || value == Long.MAX_VALUE ? LogConfig.FOREVER : ofMillis(value);
    }

    private static long parseLimit(String text) {
        long value = Long.parseLong(text);
        return value == NO_LIMIT ? LogConfig.UNLIMITED : value;
    }
}
