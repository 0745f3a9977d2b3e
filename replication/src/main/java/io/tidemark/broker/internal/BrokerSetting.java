package io.tidemark.broker.internal;

import static java.time.Duration.ofDays;
import static java.time.Duration.ofHours;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;

import io.tidemark.broker.BrokerConfig;
import io.tidemark.broker.ControllerConfig;
import io.tidemark.broker.OnCoordinationLoss;
import io.tidemark.broker.ThreadingMode;
import io.tidemark.broker.TimestampConfig;
import io.tidemark.controller.TopicCreation;
import io.tidemark.coordination.CoordinationSecurity;
import io.tidemark.coordination.internal.support.TypedPath;
import io.tidemark.coordinator.group.GroupLimits;
import io.tidemark.coordinator.group.GroupSettings;
import io.tidemark.log.LogConfig;
import io.tidemark.log.LogStoreConfig;
import io.tidemark.log.TimestampType;
import io.tidemark.log.setting.Setting;
import io.tidemark.log.setting.Setting.Section;
import io.tidemark.security.SecurityConfig;
import io.tidemark.text.SettingText;
import io.tidemark.transport.IdleYield;
import io.tidemark.wire.PartitionLanes;
import java.nio.file.Path;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * The definition of a broker setting, and the table of all of them.
 *
 * <p>To add a setting, declare a constant here and give {@link BrokerConfig} an accessor and a builder method. Parsing,
 * range checks, equality and {@code toString} follow from the constant. Other checks go in
 * {@code ConfigRules}. Then regenerate the manual and the starter's metadata; see CONTRIBUTING.md.
 *
 * @param name the name of the accessor, used in error messages
 * @param key the properties key; empty if no single key sets the value
 */
public record BrokerSetting<T>(
        String name, String key, T defaultValue, Function<String, T> parser, BiConsumer<T, ConfigProblems> validator) {
    private static final int KIB = 1024;
    private static final int MIB = 1024 * KIB;
    private static final int GIB = 1024 * MIB;
    private static final int DEFAULT_LANES_MAX = 8;
    private static final int PROCESSORS_PER_LANE = 4;
    /** Disables a limit in a properties file, as in Kafka. */
    private static final long NO_LIMIT = -1;
    /** Filled in declaration order during class initialization, and never changed afterwards. */
    private static final List<BrokerSetting<?>> ALL = new ArrayList<>();

    private static final List<Setting<?>> KEYS = new ArrayList<>();

    private static final Section PROCESS = new Section("Process");
    private static final Section CONNECTIONS = new Section("Connections");
    private static final Section REPLICATION = new Section("Replication");
    private static final Section NEW_TOPICS = new Section("New topics");
    private static final Section STORAGE = new Section("Storage");
    private static final Section GROUPS_AND_TRANSACTIONS = new Section("Groups and transactions");
    private static final Section CONTROLLER_KEYS = new Section("Controller");
    private static final Section COORDINATION_KEYS = new Section("Coordination");

    public static final BrokerSetting<Integer> BROKER_ID = integer(
            "brokerId",
            PROCESS.define("broker.id", -1)
                    .between(0, Integer.MAX_VALUE)
                    .defaultInWords("Required")
                    .describedAs("The broker's id, which must be unique in the cluster"));
    public static final BrokerSetting<Path> DATA_DIRECTORY = of(
            "dataDirectory",
            PROCESS.define("data.directory", Path.of(""))
                    .defaultInWords("Required")
                    .describedAs("This broker's own directory; created if missing"),
            TypedPath::parse);
    public static final BrokerSetting<String> COORDINATION = text(
            "coordination",
            COORDINATION_KEYS
                    .define("coordination", "")
                    .defaultInWords("Required")
                    .describedAs("URI of the coordination service: `zk://HOST:PORT[,HOST:PORT]/PATH`,"
                            + " `etcd://HOST:PORT[,HOST:PORT]/PATH`, `postgresql://HOST[,HOST]/DATABASE/CLUSTER`,"
                            + " `zk+embedded://H1:PORT,H2:PORT,H3:PORT/PATH` to run ZooKeeper in brokers 1 to 3, or"
                            + " `local:` for a single broker that keeps its metadata in its data directory"));
    public static final BrokerSetting<CoordinationSecurity> COORDINATION_SECURITY =
            withoutKey("coordinationSecurity", CoordinationSecurity.none());

    // These keys each set one component of COORDINATION_SECURITY.
    static {
        addKey(COORDINATION_KEYS
                .define("coordination.credentials.file", "")
                .describedAs("Credentials file (`--credentials-file`)"));
        addKey(COORDINATION_KEYS
                .define("coordination.tls", false)
                .describedAs("Enables TLS to the coordination service (`--tls`). Setting one of the other TLS keys"
                        + " for the service enables it too"));
        addKey(COORDINATION_KEYS
                .define("coordination.tls.trust.file", "")
                .defaultInWords("The JDK's")
                .describedAs("Trust store (`--tls-trust`)"));
        addKey(COORDINATION_KEYS
                .define("coordination.tls.trust.password.file", "")
                .describedAs("File with the password of the trust store (`--tls-trust-password-file`)"));
        addKey(COORDINATION_KEYS
                .define("coordination.tls.key.file", "")
                .describedAs("Client key and certificate (`--tls-key`)"));
        addKey(COORDINATION_KEYS
                .define("coordination.tls.key.password.file", "")
                .describedAs("File with the password of the client key (`--tls-key-password-file`)"));
        addKey(COORDINATION_KEYS
                .define("coordination.tls.cluster.key.file", "")
                .describedAs("A PEM file with a key and its self-signed certificate, as both the key and the trust"
                        + " store. It secures an embedded ZooKeeper"));
        addKey(COORDINATION_KEYS
                .define("coordination.tls.verify.hostname", true)
                .describedAs("False skips host name verification; not on ZooKeeper (`--tls-any-host`)"));
    }

    public static final BrokerSetting<Path> COORDINATION_NEXT_FILE = of(
            "coordinationNextFile",
            COORDINATION_KEYS
                    .define("coordination.next.file", Path.of(""))
                    .defaultInWords("`coordination-next.properties` in the data directory")
                    .describedAs("Credentials for the target of a live move. The file need not exist"),
            TypedPath::parse);
    public static final BrokerSetting<SecurityConfig> SECURITY = withoutKey("security", SecurityConfig.none());
    public static final BrokerSetting<String> HOST = text(
            "host",
            PROCESS.define("host", "127.0.0.1")
                    .describedAs("Address to listen on. With `zk+embedded://`, the default is the host of this broker's"
                            + " member. Beyond loopback, the broker needs authentication or"
                            + " `security.allow.anonymous=true`"));
    public static final BrokerSetting<String> ADVERTISED_HOST = text(
            "advertisedHost",
            PROCESS.define("advertised.host", "")
                    .defaultInWords("The value of `host`")
                    .describedAs("Address that clients and other brokers connect to"));
    public static final BrokerSetting<Integer> ADVERTISED_PORT = integer(
            "advertisedPort",
            PROCESS.define("advertised.port", 0)
                    .between(0, 65535)
                    .describedAs("Port that clients and other brokers connect to; 0 for the bound port. If a proxy"
                            + " accepts connections for a dead broker, failover waits until that broker's session"
                            + " expires"));
    public static final BrokerSetting<Integer> PORT = integer(
            "port",
            PROCESS.define("port", 0)
                    .between(0, 65535)
                    .describedAs("TCP port. With 0, the broker chooses a free port, which `Broker.address()` returns."
                            + " An embedded broker with `local:` serves no port until you set this key or"
                            + " `kafka.port`, or call that method"));
    public static final BrokerSetting<Integer> KAFKA_PORT = integer(
            "kafkaPort",
            PROCESS.define("kafka.port", -1)
                    .between(-1, 65535)
                    .describedAs("Port on `host` for Kafka clients; 0 for any free port, -1 for none. Needs"
                            + " `tidemark-kafka`"));
    public static final BrokerSetting<String> KAFKA_ADVERTISED_HOST = text(
            "kafkaAdvertisedHost",
            PROCESS.define("kafka.advertised.host", "")
                    .defaultInWords("The value of `advertised.host`")
                    .describedAs("Address that Kafka clients connect to"));
    public static final BrokerSetting<Integer> KAFKA_ADVERTISED_PORT = integer(
            "kafkaAdvertisedPort",
            PROCESS.define("kafka.advertised.port", 0)
                    .between(0, 65535)
                    .describedAs("Port that Kafka clients connect to; 0 for the bound port"));
    public static final BrokerSetting<Boolean> AUTO_CREATE_TOPICS = of(
            "autoCreateTopics",
            PROCESS.define("auto.create.topics.enable", true)
                    .describedAs(
                            "A missing topic is created with the controller's defaults when a Kafka client uses it."
                                    + " The client needs ADMIN on the topic. Native clients never"
                                    + " create topics this way"),
            BrokerSetting::parseBoolean);
    public static final BrokerSetting<Integer> LANES = integer(
            "lanes",
            PROCESS.define("lanes", lanesByProcessors())
                    .between(1, PartitionLanes.LANES_MAX)
                    .defaultInWords("One per four processors, 1 to 8")
                    .describedAs("Threads that serve partitions"));
    public static final BrokerSetting<String> RACK = text(
            "rack",
            PROCESS.define("rack", "")
                    .describedAs("Failure zone for replica placement and for follower reads; up to 255 characters"));
    public static final BrokerSetting<String> REPLICA_SELECTOR_CLASS = of(
            "replicaSelectorClass",
            PROCESS.define("replica.selector.class", "")
                    .describedAs("`org.apache.kafka.common.replica.RackAwareReplicaSelector` sends Kafka consumers with"
                            + " `client.rack` to a follower in that rack. Another class is ignored with a warning"),
            text -> text,
            (value, problems) -> {
                if (!isReplicaSelector(value)) {
                    problems.add("replicaSelectorClass must be empty or " + BrokerConfig.RACK_AWARE_REPLICA_SELECTOR);
                }
            });
    public static final BrokerSetting<String> HTTP_LISTEN = of(
            "httpListen",
            PROCESS.define("http.listen", "")
                    .describedAs("`HOST:PORT` of the read-only status page, `/metrics`, `/health`, `/ready` and"
                            + " `/api/cluster`. With port 0, `Broker.httpAddress()` returns the chosen port"),
            text -> text,
            (value, problems) -> problems.checkHttpListen(value));
    public static final BrokerSetting<Long> MEMORY_BYTES = longInteger(
            "memoryBytes",
            PROCESS.define("memory.bytes", MemoryDefaults.memoryBytes())
                    .between(MemoryDefaults.MEMORY_BYTES_MIN, Long.MAX_VALUE)
                    .defaultInWords("Half of the heap, at most twice `-XX:MaxDirectMemorySize`")
                    .describedAs("Heap and direct memory that the broker's budgets share"));
    public static final BrokerSetting<Integer> CONNECTIONS_MAX = integer(
            "connectionsMax",
            CONNECTIONS
                    .define(
                            "max.connections",
                            MemoryDefaults.connectionsMax(MEMORY_BYTES.defaultValue(), SecurityConfig.none()))
                    .between(1, Integer.MAX_VALUE)
                    .defaultInWords(
                            "One per 4 KiB (12 KiB with TLS) of the connections' share of `memory.bytes`, at most a"
                                    + " quarter of the open-file limit")
                    .describedAs("Limit on client connections. A client opens one connection per lane"));
    public static final BrokerSetting<Integer> CONNECTIONS_PER_IP_MAX = integer(
            "connectionsPerIpMax",
            CONNECTIONS
                    .define("max.connections.per.ip", Integer.MAX_VALUE)
                    .between(1, Integer.MAX_VALUE)
                    .describedAs("Limit on client connections from one IP address"));
    public static final BrokerSetting<Duration> CONNECTION_IDLE_MAX = timeLimit(
            "connectionIdleMax",
            CONNECTIONS
                    .define("connections.max.idle.ms", ofMinutes(10))
                    .between(ofSeconds(1), LogConfig.FOREVER)
                    .describedAs("The broker closes a client connection that has had no traffic or pending requests for"
                            + " this long; -1 for never"));
    public static final BrokerSetting<Duration> HANDSHAKE_TIMEOUT = duration(
            "handshakeTimeout",
            CONNECTIONS
                    .define("socket.connection.setup.timeout.ms", ofSeconds(10))
                    .between(ofSeconds(1), ofHours(1))
                    .describedAs("Time limit for a TLS handshake. The same limit applies from a connection's first"
                            + " request to the end of its login"));
    public static final BrokerSetting<Duration> TRANSFER_TIMEOUT = duration(
            "transferTimeout",
            CONNECTIONS
                    .define("socket.transfer.timeout.ms", ofSeconds(30))
                    .between(ofSeconds(1), ofHours(1))
                    .describedAs("Time limit for a peer to send one request or read one reply"));
    public static final BrokerSetting<Long> REQUEST_MEMORY_BYTES = longInteger(
            "requestMemoryBytes",
            CONNECTIONS
                    .define("queued.max.request.bytes", MemoryDefaults.requestBytes(MEMORY_BYTES.defaultValue()))
                    .between((long) MIB, Long.MAX_VALUE)
                    .defaultInWords("About 16% of `memory.bytes`, at most 512 MiB and a quarter of the limit on direct"
                            + " memory")
                    .describedAs("Heap for partly received client requests"));
    public static final BrokerSetting<Duration> SESSION_TTL = duration(
            "sessionTtl",
            COORDINATION_KEYS
                    .define("session.ttl.ms", ofSeconds(6))
                    .between(ofMillis(200), ofMinutes(10))
                    .describedAs("Time until an unreachable or paused broker is replaced. The coordination service may"
                            + " adjust the value"));
    public static final BrokerSetting<Duration> BROKER_SILENCE_MAX = optionalDuration(
            "brokerSilenceMax",
            REPLICATION
                    .define("broker.silence.max.ms", LogConfig.FOREVER)
                    .between(ofMillis(100), ofMinutes(10))
                    .describedAs("A broker that two others have not heard from for this long loses its leaderships and"
                            + " leaves the ISR. If that broker was in fact still running, records that it acknowledged"
                            + " with acks LEADER can be lost"));
    public static final BrokerSetting<Duration> REPLICA_LAG_MAX = duration(
            "replicaLagMax",
            REPLICATION
                    .define("replica.lag.max.ms", ofSeconds(10))
                    .between(ofSeconds(1), ofHours(1))
                    .describedAs("A follower that lags this long leaves the ISR. Must not be below `session.ttl.ms`"));
    public static final BrokerSetting<Long> REPLICA_LAG_MAX_RECORDS = limit(
            "replicaLagMaxRecords",
            REPLICATION
                    .define("replica.lag.max.records", LogConfig.UNLIMITED)
                    .between(1L, LogConfig.UNLIMITED)
                    .describedAs("A follower that is more than this many records behind also leaves the ISR, if it"
                            + " neither keeps pace nor catches up for a tenth of"
                            + " `replica.lag.max.ms`; -1 for no limit"));
    public static final BrokerSetting<Long> REPLICATION_THROTTLE_BYTES = limit(
            "replicationThrottleBytes",
            REPLICATION
                    .define("replication.throttle.bytes", LogConfig.UNLIMITED)
                    .between(1L, LogConfig.UNLIMITED)
                    .describedAs("Bytes per second sent to replicas that are being added; adjustable at run time"));
    public static final BrokerSetting<OnCoordinationLoss> ON_COORDINATION_LOSS = choice(
            "onCoordinationLoss",
            COORDINATION_KEYS
                    .define("on.coordination.loss", OnCoordinationLoss.CONTINUE_SAFE)
                    .describedAs("What leaders do while the coordination service is unreachable. `CONTINUE_ACKS_ALL`"
                            + " also serves requests that an unclean election could invalidate. Use one value on all"
                            + " brokers"));
    public static final BrokerSetting<Integer> MIN_ISR = integer(
            "minIsr",
            NEW_TOPICS
                    .define("min.isr", 2)
                    .between(1, 100)
                    .describedAs("Min ISR of new topics. The effective value is at most the replication factor"));
    public static final BrokerSetting<Integer> DEFAULT_PARTITIONS = integer(
            "defaultPartitions",
            NEW_TOPICS
                    .define("num.partitions", TopicCreation.PARTITIONS_DEFAULT)
                    .between(1, TopicCreation.PARTITIONS_MAX)
                    .describedAs("Partition count of new topics"));
    public static final BrokerSetting<Integer> DEFAULT_REPLICATION_FACTOR = integer(
            "defaultReplicationFactor",
            NEW_TOPICS
                    .define("default.replication.factor", -1)
                    .between(-1, 100)
                    .describedAs("Replicas per partition. With -1, a topic grows to 3 as brokers join. With a positive"
                            + " number, creating a topic waits until that many brokers are running"));
    public static final BrokerSetting<Map<String, String>> TOPIC_DEFAULTS = withoutKey("topicDefaults", Map.of());
    public static final BrokerSetting<Boolean> DELETE_TOPIC_ENABLE = of(
            "deleteTopicEnable",
            CONTROLLER_KEYS.define("delete.topic.enable", true).describedAs("Allows topic deletion"),
            BrokerSetting::parseBoolean);
    public static final BrokerSetting<Duration> OFFSETS_RETENTION = timeLimit(
            "offsetsRetention",
            GROUPS_AND_TRANSACTIONS
                    .define("offsets.retention.ms", LogConfig.FOREVER)
                    .between(ofMinutes(1), LogConfig.FOREVER)
                    .describedAs("How long a group without members or commits keeps its offsets. The time starts again"
                            + " when the group's coordinator restarts or moves. A coordinator that reaches its memory"
                            + " limit also removes idle groups. Neither applies to a group of a topic with"
                            + " `retention.consumed.ms`"));
    public static final BrokerSetting<Duration> GROUP_INITIAL_REBALANCE_DELAY = duration(
            "groupInitialRebalanceDelay",
            GROUPS_AND_TRANSACTIONS
                    .define("group.initial.rebalance.delay.ms", Duration.ZERO)
                    .between(Duration.ZERO, ofDays(1))
                    .describedAs("How long the first rebalance of an empty group waits for another member. Kafka's"
                            + " default is 3000"));
    public static final BrokerSetting<Duration> GROUP_CONSUMER_SESSION_TIMEOUT = duration(
            "groupConsumerSessionTimeout",
            GROUPS_AND_TRANSACTIONS
                    .define("group.consumer.session.timeout.ms", ofSeconds(45))
                    .between(ofMillis(GroupLimits.SESSION_MIN_MS), ofMillis(GroupLimits.SESSION_MAX_MS))
                    .describedAs("How long a Kafka consumer with `group.protocol=consumer` stays a member without a"
                            + " heartbeat"));
    public static final BrokerSetting<Duration> GROUP_CONSUMER_HEARTBEAT_INTERVAL = duration(
            "groupConsumerHeartbeatInterval",
            GROUPS_AND_TRANSACTIONS
                    .define("group.consumer.heartbeat.interval.ms", ofSeconds(5))
                    .between(ofMillis(1), ofDays(25))
                    .describedAs("The time between the heartbeats of a Kafka consumer with `group.protocol=consumer`."
                            + " The broker uses at most a third of the session timeout"));
    public static final BrokerSetting<Long> GROUP_MEMORY_BYTES = longInteger(
            "groupMemoryBytes",
            GROUPS_AND_TRANSACTIONS
                    .define("group.memory.bytes", MemoryDefaults.groupBytes(MEMORY_BYTES.defaultValue()))
                    .between((long) MIB, Long.MAX_VALUE)
                    .defaultInWords("About 13% of `memory.bytes`")
                    .describedAs("Limit on the estimated heap for groups, offsets and open transactions"));
    public static final BrokerSetting<Duration> TRANSACTIONAL_ID_EXPIRATION = timeLimit(
            "transactionalIdExpiration",
            GROUPS_AND_TRANSACTIONS
                    .define("transactional.id.expiration.ms", ofMillis(GroupSettings.ID_EXPIRATION_DEFAULT_MS))
                    .between(ofMillis(1), LogConfig.FOREVER)
                    .describedAs("How long an id without an open transaction keeps its epoch and its last outcome; -1"
                            + " for no limit"));
    public static final BrokerSetting<Long> TRANSACTIONAL_ID_MEMORY_BYTES = longInteger(
            "transactionalIdMemoryBytes",
            GROUPS_AND_TRANSACTIONS
                    .define(
                            "transactional.id.memory.bytes",
                            MemoryDefaults.transactionalIdBytes(MEMORY_BYTES.defaultValue()))
                    .between((long) KIB, Long.MAX_VALUE)
                    .defaultInWords("About 19% of `memory.bytes`, in addition to it")
                    .describedAs("Limit on the heap for transactional ids, at 10 bytes each. At the limit, the broker"
                            + " rejects new ids"));
    public static final BrokerSetting<Integer> SEGMENT_BYTES = integer(
            "segmentBytes",
            STORAGE.define("segment.bytes", GIB)
                    .between(4 * KIB, LogConfig.SEGMENT_BYTES_MAX)
                    .describedAs("Segment size. A segment can roll earlier"));
    public static final BrokerSetting<Integer> INDEX_INTERVAL_BYTES = integer(
            "indexIntervalBytes",
            STORAGE.define("index.interval.bytes", 4 * KIB)
                    .between(1, GIB)
                    .describedAs("Log bytes between index entries. A value above 128 KiB counts as that"));
    public static final BrokerSetting<Integer> BATCH_BYTES_MAX = integer(
            "batchBytesMax",
            STORAGE.define("batch.bytes.max", MIB)
                    .between(KIB, 15 * MIB)
                    .describedAs("Largest batch, unless the topic sets `max.message.bytes`. Must not exceed"
                            + " `segment.bytes`. The group coordinator may always write batches of 1 MiB"));
    public static final BrokerSetting<TimestampConfig> TIMESTAMPS = withoutKey("timestamps", TimestampConfig.DEFAULT);
    public static final BrokerSetting<Duration> RETENTION_AGE = timeLimit(
            "retentionAge",
            STORAGE.define("retention.ms", LogConfig.FOREVER)
                    .between(Duration.ZERO, LogConfig.FOREVER)
                    .describedAs("How long this broker keeps the records of a topic without that setting; -1 for no"
                            + " limit. If you set -1 yourself, `data.bytes.max` also deletes from such topics last"));
    public static final BrokerSetting<Long> RETENTION_BYTES = limit(
            "retentionBytes",
            STORAGE.define("retention.bytes", LogConfig.UNLIMITED)
                    .between(0L, LogConfig.UNLIMITED)
                    .describedAs("A partition's oldest segment is deleted if the remaining segments still have at least"
                            + " this many bytes"));
    public static final BrokerSetting<Long> DATA_BYTES_MAX = limit(
            "dataBytesMax",
            STORAGE.define("data.bytes.max", LogConfig.UNLIMITED)
                    .between(0L, LogConfig.UNLIMITED)
                    .describedAs("Limit on the size of all logs together"));
    public static final BrokerSetting<Long> RESERVE_BYTES = longInteger(
            "reserveBytes",
            STORAGE.define("reserve.bytes", LogStoreConfig.RESERVE_BY_DISK)
                    .between(LogStoreConfig.RESERVE_BY_DISK, Long.MAX_VALUE)
                    .defaultInWords("5% of the disk, at most 1 GiB")
                    .describedAs("Space that appends leave free, for the steps that free space; -1 for the default"));
    public static final BrokerSetting<Integer> CLEANER_MEMORY_BYTES = integer(
            "cleanerMemoryBytes",
            STORAGE.define("cleaner.memory.bytes", MemoryDefaults.cleanerBytes(MEMORY_BYTES.defaultValue()))
                    .between(KIB, GIB)
                    .defaultInWords("About 5% of `memory.bytes`, at most 128 MiB")
                    .describedAs("Heap for the key map and buffers of compaction. If the keys do not fit, compaction"
                            + " takes more passes"));
    public static final BrokerSetting<Duration> SCRUB_INTERVAL = duration(
            "scrubInterval",
            STORAGE.define("scrub.interval.ms", ofDays(7))
                    .between(Duration.ZERO, ofDays(365))
                    .describedAs("Time to verify all segments once; 0 for never"));
    public static final BrokerSetting<Duration> FLUSH_INTERVAL = timeLimit(
            "flushInterval",
            STORAGE.define("flush.interval.ms", LogConfig.FOREVER)
                    .between(ofMillis(1), LogConfig.FOREVER)
                    .describedAs("Time after which new records are fsynced in the background. Acknowledgements do not"
                            + " wait for it"));
    public static final BrokerSetting<Long> FLUSH_BYTES = limit(
            "flushBytes",
            STORAGE.define("flush.bytes", 16L * MIB)
                    .between(1L, LogConfig.UNLIMITED)
                    .describedAs("Unflushed bytes at which a log is fsynced in the background; -1 for no limit. If the"
                            + " logs below this limit together have 16 times as many unflushed bytes, the largest of"
                            + " them are fsynced too"));
    public static final BrokerSetting<Integer> RECOVERY_THREADS = integer(
            "recoveryThreads",
            STORAGE.define("recovery.threads", 4)
                    .between(1, 64)
                    .defaultInWords("One per MiB of `memory.bytes`, 4 to 64; fewer with little direct memory")
                    .describedAs("Logs that are recovered in parallel at startup, and closed in parallel at shutdown"));
    public static final BrokerSetting<ThreadingMode> THREADING = withoutKey("threading", ThreadingMode.DEDICATED);
    public static final BrokerSetting<Duration> IDLE_YIELD = of(
            "idleYield",
            PROCESS.define("idle.yield.us", Duration.ZERO)
                    .between(Duration.ZERO, IdleYield.MAX)
                    .describedAs("Microseconds that an idle lane or embedded client yields before it parks"),
            text -> Duration.of(Long.parseLong(text), ChronoUnit.MICROS));
    public static final BrokerSetting<Duration> START_TIMEOUT = duration(
            "startTimeout",
            PROCESS.define("start.timeout.ms", ofSeconds(60))
                    .between(ofSeconds(1), ofHours(1))
                    .describedAs("Time limit for startup, excluding log recovery. A broker with an embedded ZooKeeper"
                            + " first waits for the quorum. That wait is limited to 1 h by default, and to this value"
                            + " if you set the key"));
    public static final BrokerSetting<Duration> CLOSE_TIMEOUT = duration(
            "closeTimeout",
            PROCESS.define("close.timeout.ms", ofSeconds(10))
                    .between(ofMillis(100), ofMinutes(10))
                    .describedAs("Time limit for each shutdown step"));
    public static final BrokerSetting<ControllerConfig> CONTROLLER = withoutKey("controller", ControllerConfig.DEFAULT);

    // These keys each set one component of TIMESTAMPS or CONTROLLER.
    public static final Setting<TimestampType> TIMESTAMP_TYPE =
            addKey(STORAGE.define("timestamp.type", TimestampConfig.DEFAULT.type())
                    .describedAs("`CREATE_TIME` keeps the producer's timestamp, and `APPEND_TIME` stores the leader's"
                            + " time. A topic's `message.timestamp.type` overrides it. Use one value on all brokers"));
    public static final Setting<Duration> TIMESTAMP_DIFFERENCE_MAX =
            addKey(STORAGE.define("timestamp.difference.max.ms", TimestampConfig.DEFAULT.differenceMax())
                    .between(Duration.ZERO, LogConfig.FOREVER)
                    .describedAs("A batch whose timestamp differs from the leader's clock by more than this gets the"
                            + " leader's time. It does not apply to a topic that has its own timestamp limit. Use one"
                            + " value on all brokers"));
    public static final Setting<Boolean> AUTO_LEADER_REBALANCE = addKey(CONTROLLER_KEYS
            .define("auto.leader.rebalance.enable", ControllerConfig.DEFAULT.autoLeaderRebalance())
            .describedAs("Returns leadership to preferred leaders"));
    public static final Setting<Integer> LEADER_IMBALANCE_PERCENT = addKey(CONTROLLER_KEYS
            .define("leader.imbalance.percent", ControllerConfig.DEFAULT.leaderImbalancePercent())
            .between(0, 100)
            .describedAs("Leadership is rebalanced when other brokers lead more than this percentage of the"
                    + " partitions for which a broker is the preferred leader"));
    public static final Setting<Duration> LEADER_REBALANCE_INTERVAL = addKey(CONTROLLER_KEYS
            .define("leader.rebalance.interval.ms", ControllerConfig.DEFAULT.leaderRebalanceInterval())
            .between(ofSeconds(1), ofDays(1))
            .describedAs("Time between balance checks"));
    public static final Setting<Duration> LEADER_ELECTION_WAIT_TIME = addKey(CONTROLLER_KEYS
            .define("leader.election.wait.time.ms", ControllerConfig.DEFAULT.leaderElectionWaitTime())
            .between(Duration.ZERO, ofHours(1))
            .describedAs("How long the controller waits for a replica with all committed records before an"
                    + " unclean election. With `recovery.quorum=majority`, also how long it waits for the"
                    + " remaining replicas before it continues with a majority"));

    /** Returns the definitions of the broker's keys, without those of security and of topics. */
    public static List<Setting<?>> keys() {
        return Collections.unmodifiableList(KEYS);
    }

    public static Optional<String> helpOf(String key) {
        return KEYS.stream()
                .filter(setting -> setting.key().equals(key))
                .findFirst()
                .map(setting -> new SettingText(setting).help());
    }

    public static List<BrokerSetting<?>> all() {
        return Collections.unmodifiableList(ALL);
    }

    /** Replaces the values of the settings that depend on {@code memory.bytes}, unless their names are given. */
    public static void deriveDefaults(Map<String, Object> values, Set<String> given) {
        // A value below the minimum is reported once, not again for each dependent setting.
        long memoryBytes = Math.max(MemoryDefaults.MEMORY_BYTES_MIN, MEMORY_BYTES.get(values));
        Map<String, Object> derived = new HashMap<>();
        derived.put(CONNECTIONS_MAX.name, MemoryDefaults.connectionsMax(memoryBytes, SECURITY.get(values)));
        derived.put(REQUEST_MEMORY_BYTES.name, MemoryDefaults.requestBytes(memoryBytes));
        derived.put(GROUP_MEMORY_BYTES.name, MemoryDefaults.groupBytes(memoryBytes));
        derived.put(TRANSACTIONAL_ID_MEMORY_BYTES.name, MemoryDefaults.transactionalIdBytes(memoryBytes));
        derived.put(RECOVERY_THREADS.name, MemoryDefaults.recoveryThreads(memoryBytes));
        derived.put(CLEANER_MEMORY_BYTES.name, MemoryDefaults.cleanerBytes(memoryBytes));
        derived.keySet().removeAll(given);
        values.putAll(derived);
    }

    public static boolean isReplicaSelector(String className) {
        return className.isEmpty() || className.equals(BrokerConfig.RACK_AWARE_REPLICA_SELECTOR);
    }

    @SuppressWarnings("unchecked") // The builder stores only a T under this name.
    public T get(Map<String, Object> values) {
        return (T) Objects.requireNonNull(values.get(name), name);
    }

    public void check(Map<String, Object> values, ConfigProblems problems) {
        validator.accept(get(values), problems);
    }

    public void checkText(String text, ConfigProblems problems) {
        validator.accept(parser.apply(text), problems);
    }

    private static <T> Setting<T> addKey(Setting<T> key) {
        KEYS.add(key);
        return key;
    }

    private static <T> BrokerSetting<T> add(BrokerSetting<T> setting) {
        ALL.add(setting);
        return setting;
    }

    private static <T> BrokerSetting<T> of(
            String name, Setting<T> key, Function<String, T> parser, BiConsumer<T, ConfigProblems> validator) {
        addKey(key);
        return add(new BrokerSetting<>(name, key.key(), key.defaultValue(), parser, validator));
    }

    private static <T> BrokerSetting<T> of(String name, Setting<T> key, Function<String, T> parser) {
        return of(name, key, parser, (value, problems) -> problems.checkRange(name, value, key));
    }

    private static <T> BrokerSetting<T> withoutKey(String name, T defaultValue) {
        Function<String, T> parser = text -> {
            throw new IllegalStateException("setting has no properties key: name=" + name);
        };
        return add(new BrokerSetting<>(name, "", defaultValue, parser, (value, problems) -> {}));
    }

    private static <E extends Enum<E>> BrokerSetting<E> choice(String name, Setting<E> key) {
        return of(name, key, text -> parseEnum(key.defaultValue().getDeclaringClass(), text));
    }

    private static BrokerSetting<String> text(String name, Setting<String> key) {
        return of(name, key, text -> text);
    }

    private static BrokerSetting<Integer> integer(String name, Setting<Integer> key) {
        return of(name, key, Integer::valueOf);
    }

    private static BrokerSetting<Long> longInteger(String name, Setting<Long> key) {
        return of(name, key, Long::valueOf);
    }

    /** Defines a count that may be unlimited. */
    private static BrokerSetting<Long> limit(String name, Setting<Long> key) {
        return of(name, key, BrokerSetting::parseLimit);
    }

    private static BrokerSetting<Duration> duration(String name, Setting<Duration> key) {
        return of(name, key, BrokerSetting::parseMillis);
    }

    /** Defines a duration that may be unlimited. */
    private static BrokerSetting<Duration> timeLimit(String name, Setting<Duration> key) {
        return of(name, key, BrokerSetting::parseTimeLimit);
    }

    /** Defines a duration that is either in its range or unlimited. */
    private static BrokerSetting<Duration> optionalDuration(String name, Setting<Duration> key) {
        return of(name, key, BrokerSetting::parseTimeLimit, (value, problems) -> {
            if (!value.equals(LogConfig.FOREVER)) {
                problems.checkRange(name, value, key);
            }
        });
    }

    public static boolean parseBoolean(String text) {
        return switch (text.toLowerCase(Locale.ROOT)) {
            case "true" -> true;
            case "false" -> false;
            default -> throw new IllegalArgumentException("true or false");
        };
    }

    public static <E extends Enum<E>> E parseEnum(Class<E> type, String text) {
        Set<E> choices = EnumSet.allOf(type);
        for (E choice : choices) {
            if (choice.name().equalsIgnoreCase(text.replace('-', '_'))) {
                return choice;
            }
        }
        throw new IllegalArgumentException(choices.stream().map(Enum::name).collect(Collectors.joining(" or ")));
    }

    public static Duration parseMillis(String text) {
        return ofMillis(Long.parseLong(text));
    }

    public static Duration parseTimeLimit(String text) {
        long value = Long.parseLong(text);
        return value == NO_LIMIT || value == Long.MAX_VALUE ? LogConfig.FOREVER : ofMillis(value);
    }

    private static long parseLimit(String text) {
        long value = Long.parseLong(text);
        return value == NO_LIMIT ? LogConfig.UNLIMITED : value;
    }

    /**
     * Returns the default lane count: one per four processors, 1 to 8. Clients, followers and other broker threads need
     * processors too; on two processors, a second lane improved neither cost per record nor latency.
     */
    private static int lanesByProcessors() {
        return Math.max(
                1, Math.min(DEFAULT_LANES_MAX, Runtime.getRuntime().availableProcessors() / PROCESSORS_PER_LANE));
    }
}
