package io.tidemark.broker;

import io.tidemark.broker.internal.BrokerSetting;
import io.tidemark.broker.internal.ConfigProblems;
import io.tidemark.broker.internal.MemoryDefaults;
import io.tidemark.coordination.CoordinationSecurity;
import io.tidemark.coordination.Coordinations;
import io.tidemark.coordination.internal.UriLogin;
import io.tidemark.metadata.image.TopicConfig;
import io.tidemark.security.internal.BrokerSecurity;
import io.tidemark.text.Spelling;
import io.tidemark.transport.NettyTransport;
import java.net.URI;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;

/** Checks the values of a whole configuration, and how they fit each other and the JVM. */
final class ConfigRules {
    private static final int RACK_LENGTH_MAX = 255;

    /** An IPv6 address has at least two colons, and none after a closing bracket. */
    private static final String NOT_A_HOST = "[^:]*:[^:]*|.*]:.*|.*[/,#\\s].*";

    private final ConfigProblems problems = new ConfigProblems();

    /** Throws one exception that lists all problems. */
    void check(Map<String, Object> values) {
        BrokerSetting.all().forEach(setting -> setting.check(values, problems));
        if (BrokerSetting.DATA_DIRECTORY.get(values).toString().isEmpty()) {
            problems.add("dataDirectory must be set");
        }
        checkCoordination(BrokerSetting.COORDINATION.get(values), BrokerSetting.COORDINATION_SECURITY.get(values));
        checkHosts(BrokerSetting.HOST.get(values), BrokerSetting.ADVERTISED_HOST.get(values));
        checkKafka(values);
        checkRack(BrokerSetting.RACK.get(values));
        checkTopicDefaults(BrokerSetting.TOPIC_DEFAULTS.get(values));
        checkReplicaLag(BrokerSetting.SESSION_TTL.get(values), BrokerSetting.REPLICA_LAG_MAX.get(values));
        checkSegments(BrokerSetting.SEGMENT_BYTES.get(values), BrokerSetting.BATCH_BYTES_MAX.get(values));
        BrokerSecurity.problems(BrokerSetting.SECURITY.get(values)).forEach(problems::add);
        BrokerSetting.TIMESTAMPS.get(values).check(problems);
        BrokerSetting.CONTROLLER.get(values).check(problems);
        problems.throwIfAny();
    }

    private void checkCoordination(String coordination, CoordinationSecurity security) {
        String hint = "; give a URI such as zk://127.0.0.1:2181/tidemark or local:";
        if (coordination.isBlank()) {
            problems.add("coordination must be set" + hint);
            return;
        }
        try {
            var unused = UriLogin.of(coordination).addTo(security);
            URI uri = Coordinations.parse(coordination);
            if (uri.getRawAuthority() != null && uri.getRawAuthority().indexOf('@') >= 0) {
                // Omit the URI: it may contain a password.
                problems.add("coordination must not contain user info: remove the part before '@' and use"
                        + " coordinationSecurity or coordination.credentials.file");
            } else if (uri.getScheme() == null) {
                problems.add("coordination has no scheme: coordination=" + coordination + hint);
            }
        } catch (IllegalArgumentException notAUri) {
            problems.add("coordination is not a valid URI: " + notAUri.getMessage());
        }
    }

    private void checkHosts(String host, String advertisedHost) {
        if (host.isBlank()) {
            problems.add("host must not be blank; use 127.0.0.1 or 0.0.0.0");
        }
        if (advertisedHost.isBlank()) {
            problems.add("advertisedHost must not be blank");
        } else if (advertisedHost.equals("0.0.0.0") || advertisedHost.equals("::")) {
            problems.add("advertisedHost must be an address that others can connect to: advertisedHost="
                    + advertisedHost + "; set it explicitly when host=" + host);
        } else if (advertisedHost.matches(NOT_A_HOST)) {

            problems.add("advertisedHost must be one host name or IP address, without a scheme or port: advertisedHost="
                    + advertisedHost + "; set the port with advertised.port or port");
        }
    }

    private void checkKafka(Map<String, Object> values) {
        int port = BrokerSetting.KAFKA_PORT.get(values);
        String host = BrokerSetting.KAFKA_ADVERTISED_HOST.get(values);
        if (port > 0 && port == BrokerSetting.PORT.get(values)) {
            problems.add("kafka.port must differ from the native port (port or listeners): port=" + port);
        }
        if (port < 0 && (!host.isEmpty() || BrokerSetting.KAFKA_ADVERTISED_PORT.get(values) != 0)) {
            problems.add("kafka.advertised.host and kafka.advertised.port need kafka.port");
        }
        if (host.equals("0.0.0.0") || host.equals("::") || host.matches(NOT_A_HOST)) {
            problems.add("kafka.advertised.host must be one host that clients can connect to, without a scheme or"
                    + " port: host=" + host);
        }
    }

    private void checkTopicDefaults(Map<String, String> settings) {
        for (String name : settings.keySet()) {
            if (!TopicConfig.NAMES_WITH_DEFAULT.contains(name)) {
                problems.add("unknown topic default: name=" + name
                        + Spelling.suggestion(name, TopicConfig.NAMES_WITH_DEFAULT));
            }
        }
        try {
            TopicConfig.DEFAULT.with(settings);
        } catch (IllegalArgumentException invalid) {
            problems.add("invalid topic default: " + invalid.getMessage());
        }
    }

    private void checkRack(String rack) {
        if (rack.length() > RACK_LENGTH_MAX) {
            problems.add("rack must have at most " + RACK_LENGTH_MAX + " characters: length=" + rack.length());
        }
    }

    private void checkReplicaLag(Duration sessionTtl, Duration replicaLagMax) {
        if (replicaLagMax.compareTo(sessionTtl) < 0) {
            problems.add("replicaLagMax must not be below sessionTtl, or pauses shrink the ISR: replicaLagMax="
                    + replicaLagMax + ", sessionTtl=" + sessionTtl);
        }
    }

    private void checkSegments(int segmentBytes, int batchBytesMax) {
        if (batchBytesMax > segmentBytes) {
            problems.add("batchBytesMax must not exceed segmentBytes: batchBytesMax=" + batchBytesMax
                    + ", segmentBytes=" + segmentBytes);
        }
    }

    /** Returns a warning if the budgets, with those that are set separately, do not fit the JVM. */
    static Optional<String> memoryWarning(BrokerConfig config) {
        return memoryWarning(config, Runtime.getRuntime().maxMemory(), NettyTransport.directMemoryMax());
    }

    static Optional<String> memoryWarning(BrokerConfig config, long heapBytes, long directBytes) {
        long memoryBytes = config.memoryBytes();
        // A double, because a setting may be Long.MAX_VALUE.
        double total = (double) memoryBytes
                + ((double) config.connectionsMax() - MemoryDefaults.connectionsMax(memoryBytes, config.security()))
                        * MemoryDefaults.bytesPerConnection(config.security())
                + (config.requestMemoryBytes() - MemoryDefaults.requestBytes(memoryBytes))
                + (config.groupMemoryBytes() - MemoryDefaults.groupBytes(memoryBytes))
                + config.transactionalIdMemoryBytes()
                + (config.cleanerMemoryBytes() - MemoryDefaults.cleanerBytes(memoryBytes));
        if (total <= heapBytes && config.requestMemoryBytes() <= directBytes / 2) {
            return Optional.empty();
        }
        return Optional.of("memory.bytes=" + memoryBytes + ", max.connections=" + config.connectionsMax()
                + ", queued.max.request.bytes=" + config.requestMemoryBytes() + ", group.memory.bytes="
                + config.groupMemoryBytes() + ", transactional.id.memory.bytes=" + config.transactionalIdMemoryBytes()
                + ", cleaner.memory.bytes=" + config.cleanerMemoryBytes() + ", heapBytes="
                + heapBytes + ", directBytes=" + directBytes
                + "; lower these settings, or raise -Xmx and -XX:MaxDirectMemorySize");
    }
}
