package io.tidemark.broker;

import io.tidemark.broker.internal.BrokerSetting;
import io.tidemark.broker.internal.MemoryDefaults;
import io.tidemark.coordination.CoordinationSecurity;
import io.tidemark.coordination.internal.UriLogin;
import io.tidemark.log.LogConfig;
import io.tidemark.log.LogStoreConfig;
import io.tidemark.security.SecurityConfig;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The immutable configuration of a {@link Broker}. Create one with {@link #builder} or {@link #from}. The methods of
 * {@link Builder} document each setting's range, default and properties key.
 */
public final class BrokerConfig {
    /** The {@linkplain Builder#replicaSelectorClass replica selector} that sends Kafka consumers to their own rack. */
    public static final String RACK_AWARE_REPLICA_SELECTOR = "org.apache.kafka.common.replica.RackAwareReplicaSelector";

    /** Kafka 0.8's default for {@link #replicaLagMaxRecords}. Here, a larger burst alone does not shrink the ISR. */
    public static final long KAFKA_08_LAG_RECORDS = 4000;

    private final Map<String, Object> values;

    /** The names of the settings that were set explicitly. Equality ignores them. */
    private final Set<String> given;

    private BrokerConfig(Map<String, Object> values, Set<String> given) {
        new ConfigRules().check(values);
        this.values = values;
        this.given = Set.copyOf(given);
    }

    boolean isGiven(BrokerSetting<?> setting) {
        return given.contains(setting.name());
    }

    <T> BrokerConfig with(BrokerSetting<T> setting, T value) {
        Map<String, Object> changed = new HashMap<>(values);
        changed.put(setting.name(), value);
        return new BrokerConfig(changed, given);
    }

    /** Returns a builder with default values. */
    public static Builder builder() {
        return new Builder();
    }

    /**
     * Parses a configuration from properties. Kafka's names are accepted where the meaning is the same, and its tuning
     * keys are ignored with a warning.
     *
     * @param properties values for the keys documented in {@link Builder}; absent keys keep their defaults
     * @return the configuration
     * @throws IllegalArgumentException listing the unknown keys and invalid values, or if the credentials file is
     *     unusable
     */
    public static BrokerConfig from(Properties properties) {
        return from(properties, new Properties());
    }

    /** Like {@link #from(Properties)}. An override replaces a setting whichever of its names either side uses. */
    public static BrokerConfig from(Properties properties, Properties overrides) {
        return BrokerProperties.parse(properties, overrides);
    }

    /** Returns the sorted properties keys, without Kafka's other names for them. */
    public static Set<String> keys() {
        return BrokerProperties.keys();
    }

    /** Returns the broker id. */
    public int brokerId() {
        return BrokerSetting.BROKER_ID.get(values);
    }

    /** Returns the directory that holds the logs. */
    public Path dataDirectory() {
        return BrokerSetting.DATA_DIRECTORY.get(values);
    }

    /** Returns the URI of the coordination service. A password in it moves to {@link #coordinationSecurity}. */
    public String coordination() {
        return login().uri();
    }

    private UriLogin login() {
        return UriLogin.of(BrokerSetting.COORDINATION.get(values));
    }

    /** Returns the credentials and TLS settings for the coordination service. */
    public CoordinationSecurity coordinationSecurity() {
        return login().addTo(BrokerSetting.COORDINATION_SECURITY.get(values));
    }

    /** Returns the file with the credentials for the target of a live move; an empty path for the default. */
    public Path coordinationNextFile() {
        return BrokerSetting.COORDINATION_NEXT_FILE.get(values);
    }

    /** Returns the security settings for connections with clients and other brokers. */
    public SecurityConfig security() {
        return BrokerSetting.SECURITY.get(values);
    }

    /** Returns the address to listen on. */
    public String host() {
        return BrokerSetting.HOST.get(values);
    }

    /** Returns the address that clients and other brokers connect to. */
    public String advertisedHost() {
        return BrokerSetting.ADVERTISED_HOST.get(values);
    }

    /** Returns the port that clients and other brokers connect to, or 0 for the bound port. */
    public int advertisedPort() {
        return BrokerSetting.ADVERTISED_PORT.get(values);
    }

    /** Returns the port for Kafka clients: 0 for any free port, or -1 for none. */
    public int kafkaPort() {
        return BrokerSetting.KAFKA_PORT.get(values);
    }

    /** Returns the address that Kafka clients connect to, or an empty string for {@link #advertisedHost}. */
    public String kafkaAdvertisedHost() {
        return BrokerSetting.KAFKA_ADVERTISED_HOST.get(values);
    }

    /** Returns the port that Kafka clients connect to, or 0 for the bound port. */
    public int kafkaAdvertisedPort() {
        return BrokerSetting.KAFKA_ADVERTISED_PORT.get(values);
    }

    /** Returns whether Kafka clients create missing topics by using them. */
    public boolean autoCreateTopics() {
        return BrokerSetting.AUTO_CREATE_TOPICS.get(values);
    }

    /** Returns the port to listen on. */
    public int port() {
        return BrokerSetting.PORT.get(values);
    }

    /** Returns the number of lanes. */
    public int lanes() {
        return BrokerSetting.LANES.get(values);
    }

    /** Returns the broker's rack or failure zone. */
    public String rack() {
        return BrokerSetting.RACK.get(values);
    }

    /** Returns {@link #RACK_AWARE_REPLICA_SELECTOR}, or an empty string if Kafka consumers read from leaders. */
    public String replicaSelectorClass() {
        return BrokerSetting.REPLICA_SELECTOR_CLASS.get(values);
    }

    /** Returns the address of the HTTP server, or an empty string if it is off. */
    public String httpListen() {
        return BrokerSetting.HTTP_LISTEN.get(values);
    }

    /** Returns the default of {@link #memoryBytes} divided among so many brokers in this JVM, but at least 16 MiB. */
    public static long memoryBytesForOneOf(int brokers) {
        if (brokers < 1) {
            throw new IllegalArgumentException("invalid number of brokers: brokers=" + brokers + "; choose 1 or more");
        }
        return Math.max(MemoryDefaults.MEMORY_BYTES_MIN, MemoryDefaults.memoryBytes() / brokers);
    }

    /** Returns the heap and direct memory that the broker's budgets share. */
    public long memoryBytes() {
        return BrokerSetting.MEMORY_BYTES.get(values);
    }

    /** Returns the limit on client connections, excluding brokers and embedded clients. */
    public int connectionsMax() {
        return BrokerSetting.CONNECTIONS_MAX.get(values);
    }

    /** Returns the limit on client connections from one IP address. */
    public int connectionsPerIpMax() {
        return BrokerSetting.CONNECTIONS_PER_IP_MAX.get(values);
    }

    /** Returns how long a client connection without traffic or pending requests stays open. */
    public Duration connectionIdleMax() {
        return BrokerSetting.CONNECTION_IDLE_MAX.get(values);
    }

    /** Returns the time limit for the handshake of an accepted connection. */
    public Duration handshakeTimeout() {
        return BrokerSetting.HANDSHAKE_TIMEOUT.get(values);
    }

    /** Returns how long a peer may take to send one request or to read one reply. */
    public Duration transferTimeout() {
        return BrokerSetting.TRANSFER_TIMEOUT.get(values);
    }

    /** Returns the heap budget for partly received client requests. */
    public long requestMemoryBytes() {
        return BrokerSetting.REQUEST_MEMORY_BYTES.get(values);
    }

    /** Returns the session timeout after which an unresponsive broker's partitions fail over. */
    public Duration sessionTtl() {
        return BrokerSetting.SESSION_TTL.get(values);
    }

    /** Returns how long another broker may be silent before it is suspected; {@link LogConfig#FOREVER} if off. */
    public Duration brokerSilenceMax() {
        return BrokerSetting.BROKER_SILENCE_MAX.get(values);
    }

    /** Returns how long a follower may lag before it is removed from the ISR. */
    public Duration replicaLagMax() {
        return BrokerSetting.REPLICA_LAG_MAX.get(values);
    }

    /** Returns how many records a follower may lag before it is removed from the ISR. */
    public long replicaLagMaxRecords() {
        return BrokerSetting.REPLICA_LAG_MAX_RECORDS.get(values);
    }

    /** Returns how many bytes per second this broker may send to replicas that are being added. */
    public long replicationThrottleBytes() {
        return BrokerSetting.REPLICATION_THROTTLE_BYTES.get(values);
    }

    /** Returns what leaders serve while the coordination service is unreachable. */
    public OnCoordinationLoss onCoordinationLoss() {
        return BrokerSetting.ON_COORDINATION_LOSS.get(values);
    }

    /** Returns the default min ISR of new topics. */
    public int minIsr() {
        return BrokerSetting.MIN_ISR.get(values);
    }

    /** Returns the default partition count of new topics. */
    public int defaultPartitions() {
        return BrokerSetting.DEFAULT_PARTITIONS.get(values);
    }

    /** Returns the default replication factor of new topics; below 1 if it depends on the number of brokers. */
    public int defaultReplicationFactor() {
        return BrokerSetting.DEFAULT_REPLICATION_FACTOR.get(values);
    }

    /** Returns the topic settings that are stored with each new topic that does not set them. */
    public Map<String, String> topicDefaults() {
        return BrokerSetting.TOPIC_DEFAULTS.get(values);
    }

    /** Returns whether topics may be deleted. */
    public boolean deleteTopicEnable() {
        return BrokerSetting.DELETE_TOPIC_ENABLE.get(values);
    }

    /** Returns how long a consumer group without members or commits keeps its offsets. */
    public Duration offsetsRetention() {
        return BrokerSetting.OFFSETS_RETENTION.get(values);
    }

    /** Returns how long the first rebalance of an empty consumer group waits for another member. */
    public Duration groupInitialRebalanceDelay() {
        return BrokerSetting.GROUP_INITIAL_REBALANCE_DELAY.get(values);
    }

    /** Returns the session timeout of Kafka consumers with {@code group.protocol=consumer}. */
    public Duration groupConsumerSessionTimeout() {
        return BrokerSetting.GROUP_CONSUMER_SESSION_TIMEOUT.get(values);
    }

    /** Returns the heartbeat interval of Kafka consumers with {@code group.protocol=consumer}. */
    public Duration groupConsumerHeartbeatInterval() {
        return BrokerSetting.GROUP_CONSUMER_HEARTBEAT_INTERVAL.get(values);
    }

    /** Returns the limit on the estimated heap use of consumer groups and their offsets. */
    public long groupMemoryBytes() {
        return BrokerSetting.GROUP_MEMORY_BYTES.get(values);
    }

    /** Returns how long a transactional id is kept after its last use. */
    public Duration transactionalIdExpiration() {
        return BrokerSetting.TRANSACTIONAL_ID_EXPIRATION.get(values);
    }

    /** Returns the limit on the estimated heap use of transactional ids. */
    public long transactionalIdMemoryBytes() {
        return BrokerSetting.TRANSACTIONAL_ID_MEMORY_BYTES.get(values);
    }

    /** Returns the size of a log segment. */
    public int segmentBytes() {
        return BrokerSetting.SEGMENT_BYTES.get(values);
    }

    /** Returns the number of log bytes between index entries. */
    public int indexIntervalBytes() {
        return BrokerSetting.INDEX_INTERVAL_BYTES.get(values);
    }

    /** Returns the maximum size of a record batch. */
    public int batchBytesMax() {
        return BrokerSetting.BATCH_BYTES_MAX.get(values);
    }

    /** Returns the record timestamp settings. */
    public TimestampConfig timestamps() {
        return BrokerSetting.TIMESTAMPS.get(values);
    }

    /** Returns how long records are retained. */
    public Duration retentionAge() {
        return BrokerSetting.RETENTION_AGE.get(values);
    }

    /** Returns whether {@link #retentionAge} was set, even if to its default. */
    public boolean isRetentionAgeSet() {
        return isGiven(BrokerSetting.RETENTION_AGE);
    }

    /** Returns the bytes per partition that size-based retention keeps at least. */
    public long retentionBytes() {
        return BrokerSetting.RETENTION_BYTES.get(values);
    }

    /** Returns the total size of all logs above which the oldest segments are deleted. */
    public long dataBytesMax() {
        return BrokerSetting.DATA_BYTES_MAX.get(values);
    }

    /** Returns the free disk space to reserve. */
    public long reserveBytes() {
        return BrokerSetting.RESERVE_BYTES.get(values);
    }

    /** Returns the maximum heap for the key map and the buffers of compaction. */
    public int cleanerMemoryBytes() {
        return BrokerSetting.CLEANER_MEMORY_BYTES.get(values);
    }

    /** Returns the period in which all segments are checked for corruption. */
    public Duration scrubInterval() {
        return BrokerSetting.SCRUB_INTERVAL.get(values);
    }

    /** Returns the time after which appended records are fsynced. */
    public Duration flushInterval() {
        return BrokerSetting.FLUSH_INTERVAL.get(values);
    }

    /** Returns the unflushed bytes at which a log is fsynced in the background. */
    public long flushBytes() {
        return BrokerSetting.FLUSH_BYTES.get(values);
    }

    /** Returns the number of logs recovered in parallel after an unclean shutdown. */
    public int recoveryThreads() {
        return BrokerSetting.RECOVERY_THREADS.get(values);
    }

    /** Returns the threading mode. */
    public ThreadingMode threading() {
        return BrokerSetting.THREADING.get(values);
    }

    /** Returns how long an idle lane or embedded client yields before it parks. */
    public Duration idleYield() {
        return BrokerSetting.IDLE_YIELD.get(values);
    }

    /** Returns the startup timeout, which excludes log recovery. */
    public Duration startTimeout() {
        return BrokerSetting.START_TIMEOUT.get(values);
    }

    /** Returns the timeout of each shutdown step. */
    public Duration closeTimeout() {
        return BrokerSetting.CLOSE_TIMEOUT.get(values);
    }

    /** Returns the controller settings. */
    public ControllerConfig controller() {
        return BrokerSetting.CONTROLLER.get(values);
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof BrokerConfig that && values.equals(that.values);
    }

    @Override
    public int hashCode() {
        return values.hashCode();
    }

    @Override
    public String toString() {
        return BrokerSetting.all().stream()
                .map(setting -> setting.name() + "="
                        + (setting.equals(BrokerSetting.COORDINATION) ? coordination() : setting.get(values)))
                .collect(Collectors.joining(", ", "BrokerConfig[", "]"));
    }

    /** Builds a {@link BrokerConfig}. Not thread-safe. */
    public static final class Builder {
        private final Map<String, Object> values = new HashMap<>();

        private final Set<String> given = new HashSet<>();

        private Builder() {
            BrokerSetting.all().forEach(setting -> values.put(setting.name(), setting.defaultValue()));
        }

        <T> Builder set(BrokerSetting<T> setting, T value) {
            values.put(setting.name(), value);
            given.add(setting.name());
            return this;
        }

        /** Sets the broker id. Required; 0 or more, and unique in the cluster. Key: {@code broker.id}. */
        public Builder brokerId(int value) {
            return set(BrokerSetting.BROKER_ID, value);
        }

        /**
         * Sets the directory that holds the logs. Required. It is created if missing and must not be shared with
         * another broker. Key: {@code data.directory}.
         */
        public Builder dataDirectory(Path value) {
            return set(BrokerSetting.DATA_DIRECTORY, value);
        }

        /**
         * Sets the URI of the coordination service. Required; for example {@code zk://h1:2181,h2:2181/chroot} or {@code
         * local:}. Key: {@code coordination}.
         */
        public Builder coordination(String value) {
            return set(BrokerSetting.COORDINATION, value);
        }

        /**
         * Sets the credentials and TLS settings for the coordination service. Default: neither. The keys are those of
         * {@link CoordinationSecurity#from} with the prefix {@code coordination.}, such as {@code
         * coordination.credentials.file}.
         */
        public Builder coordinationSecurity(CoordinationSecurity value) {
            return set(BrokerSetting.COORDINATION_SECURITY, value);
        }

        /**
         * Sets the file with the URI, credentials and TLS settings for the target of a live move. It has the {@code
         * coordination} keys of a broker's configuration, is read at each move, and need not exist. Default: {@code
         * coordination-next.properties} in the data directory. Key: {@code coordination.next.file}.
         */
        public Builder coordinationNextFile(Path value) {
            return set(BrokerSetting.COORDINATION_NEXT_FILE, value);
        }

        /**
         * Sets the security settings for connections with clients and other brokers. Default: none. The keys are
         * {@link SecurityConfig#KEYS}.
         */
        public Builder security(SecurityConfig value) {
            return set(BrokerSetting.SECURITY, value);
        }

        /**
         * Sets the address to listen on. Default {@code 127.0.0.1}, or that of the broker's member of an embedded
         * ZooKeeper, which is filled in at the start. Beyond loopback, the broker needs {@linkplain #security
         * authentication}. Key: {@code host}.
         */
        public Builder host(String value) {
            return set(BrokerSetting.HOST, value);
        }

        /**
         * Sets the address that clients and other brokers connect to. Defaults to {@code host}; required if that is a
         * wildcard, unless the broker runs a member of an embedded ZooKeeper. Key: {@code advertised.host}.
         */
        public Builder advertisedHost(String value) {
            return set(BrokerSetting.ADVERTISED_HOST, value);
        }

        /**
         * Sets the port that clients and other brokers connect to, for a broker behind a proxy or a port mapping. 0 to
         * 65535; the default, 0, advertises the bound port. Key: {@code advertised.port}.
         */
        public Builder advertisedPort(int value) {
            return set(BrokerSetting.ADVERTISED_PORT, value);
        }

        /**
         * Serves Kafka clients on this port of {@link #host}, which needs the module {@code tidemark-kafka}. For
         * port 0, see {@link Broker#kafkaAddress}. Default -1, for off. Key: {@code kafka.port}.
         */
        public Builder kafkaPort(int value) {
            return set(BrokerSetting.KAFKA_PORT, value);
        }

        /**
         * Sets the address that Kafka clients connect to. Default: {@link #advertisedHost}. Key:
         * {@code kafka.advertised.host}.
         */
        public Builder kafkaAdvertisedHost(String value) {
            return set(BrokerSetting.KAFKA_ADVERTISED_HOST, value);
        }

        /**
         * Sets the port that Kafka clients connect to. The default, 0, advertises the bound port. Key:
         * {@code kafka.advertised.port}.
         */
        public Builder kafkaAdvertisedPort(int value) {
            return set(BrokerSetting.KAFKA_ADVERTISED_PORT, value);
        }

        /**
         * Sets whether Kafka clients create missing topics by using them. Native clients never do. Default true. Key:
         * {@code auto.create.topics.enable}.
         */
        public Builder autoCreateTopics(boolean value) {
            return set(BrokerSetting.AUTO_CREATE_TOPICS, value);
        }

        /**
         * Sets the port to listen on. 0 to 65535; 0 selects a free port. That is also the default, but a broker with
         * {@code local:} then serves it only {@linkplain Broker#address on request}. Key: {@code port}.
         */
        public Builder port(int value) {
            return set(BrokerSetting.PORT, value);
        }

        /**
         * Sets the number of lanes. A lane is a thread with its own partitions and connections; all lanes share one
         * port. 1 to 64; the default is one per four processors, from 1 to 8. More lanes than processors only add
         * overhead. Key: {@code lanes}.
         */
        public Builder lanes(int value) {
            return set(BrokerSetting.LANES, value);
        }

        /**
         * Sets the broker's rack or failure zone. At most 255 characters; default empty, for none. Key: {@code rack}.
         */
        public Builder rack(String value) {
            return set(BrokerSetting.RACK, value);
        }

        /**
         * With {@link #RACK_AWARE_REPLICA_SELECTOR}, sends Kafka consumers that have {@code client.rack} to a follower
         * in that rack. No class is loaded. Default empty, for reads from leaders. Key: {@code replica.selector.class}.
         */
        public Builder replicaSelectorClass(String value) {
            return set(BrokerSetting.REPLICA_SELECTOR_CLASS, value);
        }

        /**
         * Serves a status page, Prometheus metrics and a health check on {@code HOST:PORT}, without TLS or
         * authentication. For port 0, see {@link Broker#httpAddress}. Default empty, for off. Key: {@code http.listen}.
         */
        public Builder httpListen(String value) {
            return set(BrokerSetting.HTTP_LISTEN, value);
        }

        /**
         * Sets the limit on client connections, excluding brokers and embedded clients. 1 or more; by default a
         * share of {@link #memoryBytes}, and at most a quarter of the limit on open files. Key:
         * {@code max.connections}.
         */
        public Builder connectionsMax(int value) {
            return set(BrokerSetting.CONNECTIONS_MAX, value);
        }

        /**
         * Sets the heap and direct memory that the broker's budgets share. The other memory settings take their
         * defaults from it. At least 16 MiB; default half of the maximum heap, and at most twice
         * {@code -XX:MaxDirectMemorySize}. For several brokers in one JVM, see {@link #memoryBytesForOneOf}.
         * {@link #transactionalIdMemoryBytes} is additional. Key: {@code memory.bytes}.
         */
        public Builder memoryBytes(long value) {
            return set(BrokerSetting.MEMORY_BYTES, value);
        }

        /**
         * Sets the limit on client connections from one IP address. 1 or more; no limit by default. Key: {@code
         * max.connections.per.ip}.
         */
        public Builder connectionsPerIpMax(int value) {
            return set(BrokerSetting.CONNECTIONS_PER_IP_MAX, value);
        }

        /**
         * Sets how long a client connection without traffic or pending requests stays open. 1 s or more; default 10
         * min. Key: {@code connections.max.idle.ms}.
         */
        public Builder connectionIdleMax(Duration value) {
            return set(BrokerSetting.CONNECTION_IDLE_MAX, value);
        }

        /**
         * Sets the time limit for the handshake of an accepted connection. 1 s to 1 h; default 10 s. Key: {@code
         * socket.connection.setup.timeout.ms}.
         */
        public Builder handshakeTimeout(Duration value) {
            return set(BrokerSetting.HANDSHAKE_TIMEOUT, value);
        }

        /**
         * Sets how long a peer may take to send one request or to read one reply. 1 s to 1 h; default 30 s. Key:
         * {@code socket.transfer.timeout.ms}.
         */
        public Builder transferTimeout(Duration value) {
            return set(BrokerSetting.TRANSFER_TIMEOUT, value);
        }

        /**
         * Sets the heap budget for partly received client requests. 1 MiB or more; by default a share of
         * {@link #memoryBytes}, and at most 512 MiB. Key: {@code queued.max.request.bytes}.
         */
        public Builder requestMemoryBytes(long value) {
            return set(BrokerSetting.REQUEST_MEMORY_BYTES, value);
        }

        /**
         * Sets the session timeout after which an unresponsive broker's partitions fail over. 200 ms to 10 min; default
         * 6 s. The coordination service may raise or lower it. Key: {@code session.ttl.ms}.
         */
        public Builder sessionTtl(Duration value) {
            return set(BrokerSetting.SESSION_TTL, value);
        }

        /**
         * Sets how long another broker may be silent. One that two brokers have not heard from for this long loses its
         * leaderships and leaves the ISRs. A wrong suspicion loses nothing acknowledged with acks ALL, but can lose
         * records acknowledged with acks LEADER. Set it on all brokers, of which there must be three or more. 100 ms to
         * 10 min; default {@link LogConfig#FOREVER}, which is off. Key: {@code broker.silence.max.ms} (-1 for off).
         */
        public Builder brokerSilenceMax(Duration value) {
            return set(BrokerSetting.BROKER_SILENCE_MAX, value);
        }

        /**
         * Sets how long a follower may lag before it is removed from the ISR. 1 s to 1 h, and at least {@code
         * sessionTtl}; default 10 s. Key: {@code replica.lag.max.ms}.
         */
        public Builder replicaLagMax(Duration value) {
            return set(BrokerSetting.REPLICA_LAG_MAX, value);
        }

        /**
         * Sets how many records a follower may lag before it is removed from the ISR. Applies only once the lag has not
         * decreased for a tenth of {@code replicaLagMax}. 1 or more; default {@link Long#MAX_VALUE}, for no limit. Key:
         * {@code replica.lag.max.records} (-1 for no limit).
         */
        public Builder replicaLagMaxRecords(long value) {
            return set(BrokerSetting.REPLICA_LAG_MAX_RECORDS, value);
        }

        /**
         * Sets how many bytes per second this broker may send to replicas that are being added, unless {@code
         * Admin.setReplicationThrottle} overrides it. 1 or more; default {@link Long#MAX_VALUE}, for no limit. Key:
         * {@code replication.throttle.bytes} (-1 for no limit).
         */
        public Builder replicationThrottleBytes(long value) {
            return set(BrokerSetting.REPLICATION_THROTTLE_BYTES, value);
        }

        /**
         * Sets the behaviour of leaders while the coordination service is unreachable. Use the same value on all
         * brokers. Default {@link OnCoordinationLoss#CONTINUE_SAFE}. Key: {@code on.coordination.loss}.
         */
        public Builder onCoordinationLoss(OnCoordinationLoss value) {
            return set(BrokerSetting.ON_COORDINATION_LOSS, value);
        }

        /** Sets the default min ISR of new topics. 1 to 100; default 2. Key: {@code min.isr}. */
        public Builder minIsr(int value) {
            return set(BrokerSetting.MIN_ISR, value);
        }

        /** Sets the default partition count of new topics. 1 to 10,000; default 3. Key: {@code num.partitions}. */
        public Builder defaultPartitions(int value) {
            return set(BrokerSetting.DEFAULT_PARTITIONS, value);
        }

        /**
         * Sets the default replication factor of new topics. 1 to 100; the default, -1, lets a topic grow to 3
         * replicas as brokers join. Key: {@code default.replication.factor}.
         */
        public Builder defaultReplicationFactor(int value) {
            return set(BrokerSetting.DEFAULT_REPLICATION_FACTOR, value);
        }

        /**
         * Sets a topic setting, such as {@code cleanup.policy}, for new topics that do not set it. The controller's
         * value applies, and existing topics do not change. Key: the name of the setting.
         */
        public Builder topicDefault(String name, String value) {
            Map<String, String> settings = new TreeMap<>(BrokerSetting.TOPIC_DEFAULTS.get(values));
            settings.put(name, value);
            return set(BrokerSetting.TOPIC_DEFAULTS, Collections.unmodifiableMap(settings));
        }

        /**
         * Sets whether topics may be deleted. Default true. The controller's value applies, also to requests under
         * {@code /admin/delete_topics}. Key: {@code delete.topic.enable}.
         */
        public Builder deleteTopicEnable(boolean value) {
            return set(BrokerSetting.DELETE_TOPIC_ENABLE, value);
        }

        /**
         * Sets how long a consumer group without members or commits keeps its offsets. 1 min or more; by default until
         * the group is deleted. Key: {@code offsets.retention.ms}.
         */
        public Builder offsetsRetention(Duration value) {
            return set(BrokerSetting.OFFSETS_RETENTION, value);
        }

        /**
         * Sets how long the first rebalance of an empty consumer group waits for another member. Each one restarts the
         * wait, up to the rebalance timeout. 0 to 1 day; default 0. Key: {@code group.initial.rebalance.delay.ms}.
         */
        public Builder groupInitialRebalanceDelay(Duration value) {
            return set(BrokerSetting.GROUP_INITIAL_REBALANCE_DELAY, value);
        }

        /**
         * Sets how long a Kafka consumer with {@code group.protocol=consumer} stays a member without a heartbeat.
         * 100 ms to 30 min; default 45 s. Key: {@code group.consumer.session.timeout.ms}.
         */
        public Builder groupConsumerSessionTimeout(Duration value) {
            return set(BrokerSetting.GROUP_CONSUMER_SESSION_TIMEOUT, value);
        }

        /**
         * Sets the time between the heartbeats of a Kafka consumer with {@code group.protocol=consumer}. The broker
         * uses at most a third of the session timeout. Default 5 s. Key: {@code group.consumer.heartbeat.interval.ms}.
         */
        public Builder groupConsumerHeartbeatInterval(Duration value) {
            return set(BrokerSetting.GROUP_CONSUMER_HEARTBEAT_INTERVAL, value);
        }

        /**
         * Limits the estimated heap use of consumer groups and their offsets. 1 MiB or more; by default a share of
         * {@link #memoryBytes}. Key: {@code group.memory.bytes}.
         */
        public Builder groupMemoryBytes(long value) {
            return set(BrokerSetting.GROUP_MEMORY_BYTES, value);
        }

        /**
         * Sets how long a transactional id without an open transaction keeps its epoch and its last outcome. 1 ms or
         * more; default 7 days. Key: {@code transactional.id.expiration.ms}.
         */
        public Builder transactionalIdExpiration(Duration value) {
            return set(BrokerSetting.TRANSACTIONAL_ID_EXPIRATION, value);
        }

        /**
         * Limits the heap use of transactional ids, at 10 bytes each. Further ids are rejected. 1 KiB or more; by
         * default 12/64 of {@link #memoryBytes}, in addition to it. Key: {@code transactional.id.memory.bytes}.
         */
        public Builder transactionalIdMemoryBytes(long value) {
            return set(BrokerSetting.TRANSACTIONAL_ID_MEMORY_BYTES, value);
        }

        /** Sets the size of a log segment. 4 KiB to 2147418112 bytes; default 1 GiB. Key: {@code segment.bytes}. */
        public Builder segmentBytes(int value) {
            return set(BrokerSetting.SEGMENT_BYTES, value);
        }

        /**
         * Sets the number of log bytes between index entries. 1 byte to 1 GiB; default 4096. Key: {@code
         * index.interval.bytes}.
         */
        public Builder indexIntervalBytes(int value) {
            return set(BrokerSetting.INDEX_INTERVAL_BYTES, value);
        }

        /**
         * Sets the maximum size of a record batch. 1 KiB to 15 MiB, and at most {@code segmentBytes}; default 1 MiB.
         * Key: {@code batch.bytes.max}.
         */
        public Builder batchBytesMax(int value) {
            return set(BrokerSetting.BATCH_BYTES_MAX, value);
        }

        /**
         * Applies a function to the record timestamp settings. Keys: {@code timestamp.type} and {@code
         * timestamp.difference.max.ms} (-1 for no limit).
         */
        public Builder timestamps(UnaryOperator<TimestampConfig> change) {
            return set(BrokerSetting.TIMESTAMPS, change.apply(BrokerSetting.TIMESTAMPS.get(values)));
        }

        /**
         * Sets how long records are retained. 0 or more; by default, there is no limit. If you pass {@link
         * LogConfig#FOREVER}, {@link #dataBytesMax} also deletes from topics without a retention of their own last.
         * Key: {@code retention.ms} (-1 for no limit).
         */
        public Builder retentionAge(Duration value) {
            return set(BrokerSetting.RETENTION_AGE, value);
        }

        /**
         * Sets the bytes per partition that size-based retention keeps at least. 0 or more; default {@link
         * LogConfig#UNLIMITED}. Key: {@code retention.bytes} (-1 for no limit).
         */
        public Builder retentionBytes(long value) {
            return set(BrokerSetting.RETENTION_BYTES, value);
        }

        /**
         * Sets the total size of all logs above which compacted logs are compacted, the oldest segments are deleted,
         * and finally topics with {@code cleanup.policy=none} reject writes. 0 or more; default {@link
         * LogConfig#UNLIMITED}. Key: {@code data.bytes.max} (-1 for no limit).
         */
        public Builder dataBytesMax(long value) {
            return set(BrokerSetting.DATA_BYTES_MAX, value);
        }

        /**
         * Sets the free disk space to reserve. Appends that would use it are rejected. 0 or more; the default, {@link
         * LogStoreConfig#RESERVE_BY_DISK}, is 5% of the disk and at most 1 GiB. Key: {@code reserve.bytes}.
         */
        public Builder reserveBytes(long value) {
            return set(BrokerSetting.RESERVE_BYTES, value);
        }

        /**
         * Sets the period in which all segments are checked for corruption. 0 (disabled) to 365 days; default 7
         * days. Key: {@code scrub.interval.ms}.
         */
        public Builder scrubInterval(Duration value) {
            return set(BrokerSetting.SCRUB_INTERVAL, value);
        }

        /**
         * Sets the maximum heap for the key map and the buffers of compaction. 1 KiB to 1 GiB; by default a share of
         * {@link #memoryBytes}, at most 128 MiB. Key: {@code cleaner.memory.bytes}.
         */
        public Builder cleanerMemoryBytes(int value) {
            return set(BrokerSetting.CLEANER_MEMORY_BYTES, value);
        }

        /**
         * Sets the time after which appended records are fsynced. 1 ms or more; the default, {@link LogConfig#FOREVER},
         * leaves flushing to {@link #flushBytes}. Key: {@code flush.interval.ms} (-1 for no limit).
         */
        public Builder flushInterval(Duration value) {
            return set(BrokerSetting.FLUSH_INTERVAL, value);
        }

        /**
         * Sets the unflushed bytes at which a log is fsynced in the background; see {@link
         * io.tidemark.log.LogStoreConfig#flushBytes()}. 1 or more; default 16 MiB. Key: {@code flush.bytes} (-1 for no
         * limit).
         */
        public Builder flushBytes(long value) {
            return set(BrokerSetting.FLUSH_BYTES, value);
        }

        /**
         * Sets the number of logs that are recovered in parallel after an unclean shutdown, and closed in parallel at a
         * clean one. 1 to 64; by default up to one per MiB of {@code memory.bytes}. Key: {@code recovery.threads}.
         */
        public Builder recoveryThreads(int value) {
            return set(BrokerSetting.RECOVERY_THREADS, value);
        }

        /** Sets the threading mode. Default {@link ThreadingMode#DEDICATED}. */
        public Builder threading(ThreadingMode value) {
            return set(BrokerSetting.THREADING, value);
        }

        /**
         * Sets how long an idle lane or embedded client yields before it parks, which lowers latency and costs
         * processor time. 0 to 1 ms; default 0. Key: {@code idle.yield.us}.
         */
        public Builder idleYield(Duration value) {
            return set(BrokerSetting.IDLE_YIELD, value);
        }

        /**
         * Sets the startup timeout, which excludes log recovery. 1 s to 1 h; default 60 s. Key: {@code
         * start.timeout.ms}.
         */
        public Builder startTimeout(Duration value) {
            return set(BrokerSetting.START_TIMEOUT, value);
        }

        /** Sets the timeout of each shutdown step. 100 ms to 10 min; default 10 s. Key: {@code close.timeout.ms}. */
        public Builder closeTimeout(Duration value) {
            return set(BrokerSetting.CLOSE_TIMEOUT, value);
        }

        /**
         * Applies a function to the controller settings. Keys: {@code auto.leader.rebalance.enable}, {@code
         * leader.imbalance.percent}, {@code leader.rebalance.interval.ms} and {@code leader.election.wait.time.ms}.
         */
        public Builder controller(UnaryOperator<ControllerConfig> change) {
            return set(BrokerSetting.CONTROLLER, change.apply(BrokerSetting.CONTROLLER.get(values)));
        }

        /**
         * Validates the values and returns the configuration. Does no I/O.
         *
         * @throws IllegalArgumentException listing every missing, invalid or conflicting value
         */
        public BrokerConfig build() {
            Map<String, Object> resolved = new HashMap<>(values);
            resolved.replace(BrokerSetting.ADVERTISED_HOST.name(), "", DefaultHost.advertised(values));
            BrokerSetting.deriveDefaults(resolved, given);
            return new BrokerConfig(resolved, given);
        }
    }
}
