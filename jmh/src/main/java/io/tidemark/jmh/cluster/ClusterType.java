package io.tidemark.jmh.cluster;

import io.tidemark.jmh.cluster.Load.Option;
import io.tidemark.security.internal.DevelopmentCa;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A system and its process layout. */
public enum ClusterType {
    /** Three broker JVMs with Kafka ports, and a JVM with the clients and ZooKeeper. */
    TIDEMARK_TCP(
            null, Option.REPLICATED, Option.RETENTION, Option.TRANSACTION, Option.KAFKA_CLIENT, Option.KAFKA_DEFAULTS),
    /** The same, with an etcd process in place of ZooKeeper. */
    TIDEMARK_ETCD(null),
    /** The same, with a PostgreSQL server. */
    TIDEMARK_POSTGRESQL(null),
    /** Like the first, with mutual TLS on every connection to a broker. */
    TIDEMARK_TLS(null, Option.REPLICATED),
    /** Three brokers and the leader's producer in one JVM. */
    TIDEMARK_ONE_JVM(null, Option.REPLICATED, Option.COUNTER, Option.COUNTER_READ),
    /** The same, with threads that yield briefly before they park. */
    TIDEMARK_YIELDING(null, Option.REPLICATED),
    /** Like the first, with Kafka's clients for every load. */
    TIDEMARK_LISTENER(null),
    /** Three broker JVMs and a client JVM. */
    KAFKA("kafka", Option.FLUSH_EACH, Option.RETENTION, Option.KAFKA_CLIENT, Option.KAFKA_DEFAULTS),
    /** The same, with mutual TLS on every connection to a broker. */
    KAFKA_TLS("kafka"),
    /** Without the frequent checks of retention, whose CPU time grows with the number of partitions. */
    KAFKA_QUIET("kafka"),
    /** Kafka's brokers, with Spring for Apache Kafka. */
    SPRING("spring-kafka", Option.CONSUMER_PROTOCOL),
    /** Three bookie JVMs, and a JVM with the client and ZooKeeper. */
    BOOKKEEPER("bookkeeper"),
    /** Three nodes in one JVM; tasks are applied at the leader. */
    JRAFT("jraft", Option.REPLICATED, Option.COUNTER, Option.COUNTER_READ),
    /** Three nodes in one JVM; the client reaches the leader through shared memory. */
    AERON("aeron", Option.YIELD);

    private final @Nullable String peer;

    @SuppressWarnings("ImmutableEnumChecker") // Set.of is immutable
    private final Set<Option> options;

    ClusterType(@Nullable String peer, Option... options) {
        this.peer = peer;
        this.options = Set.of(options);
    }

    /** Returns the profile of {@code peers/pom.xml} that has the system's jars, or null if it needs none. */
    public @Nullable String peer() {
        return peer;
    }

    /** Returns what the environment of the system's JVMs needs. */
    public Map<String, String> environment() {
        if (this != BOOKKEEPER) {
            return Map.of();
        }
        // Its launcher opens these packages. The benchmarks' jar has a second Netty, which would turn off epoll.
        String opens = Stream.of("java.io", "java.nio", "sun.nio.ch", "jdk.internal.misc")
                .map(name -> "--add-opens=java.base/" + name + "=ALL-UNNAMED")
                .collect(Collectors.joining(" "));
        String netty =
                " -Dio.netty.tryReflectionSetAccessible=true -Dio.netty.native.detectNativeLibraryDuplicates=false";
        return Map.of("JDK_JAVA_OPTIONS", opens + netty);
    }

    boolean supports(Load load) {
        boolean hasTopics = switch (this) {
            case TIDEMARK_TCP, TIDEMARK_ETCD, TIDEMARK_POSTGRESQL, TIDEMARK_LISTENER, KAFKA, KAFKA_QUIET, SPRING ->
                true;
            case TIDEMARK_TLS, TIDEMARK_ONE_JVM, TIDEMARK_YIELDING, KAFKA_TLS, BOOKKEEPER, JRAFT, AERON -> false;
        };
        boolean isOneJvm = this == TIDEMARK_ONE_JVM || this == TIDEMARK_YIELDING || this == JRAFT || this == AERON;
        // Only a node's own process has the cloud disk, and JRaft and Aeron have no partitions for keys.
        if (isOneJvm && (load.disk() == Load.Disk.CLOUD || load.keyBytes() > 0)) {
            return false;
        }
        return (load.option() == Option.NONE || options.contains(load.option())) && (hasTopics || !load.needsTopic());
    }

    RunningCluster start(Site site) throws Exception {
        if (this == TIDEMARK_TLS || this == KAFKA_TLS) {
            DevelopmentCa.create(site.directory().resolve("tls")).issue("node");
        }
        return switch (this) {
            case TIDEMARK_TCP, TIDEMARK_ETCD, TIDEMARK_POSTGRESQL, TIDEMARK_TLS, TIDEMARK_ONE_JVM, TIDEMARK_YIELDING ->
                new TidemarkCluster(site, this);
            case TIDEMARK_LISTENER -> new TidemarkCluster(site, this).kafkaClients();
            case KAFKA, KAFKA_TLS, KAFKA_QUIET, SPRING -> new KafkaClients(site, KafkaCluster.start(site, this));
            case BOOKKEEPER -> new BookKeeperCluster(site);
            case JRAFT -> new JraftCluster(site.directory());
            case AERON -> new AeronNodes(site.directory());
        };
    }
}
