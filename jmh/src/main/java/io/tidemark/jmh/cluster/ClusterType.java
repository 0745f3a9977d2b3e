package io.tidemark.jmh.cluster;

import io.tidemark.jmh.cluster.Load.Option;
import java.nio.file.Path;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** A system and its process layout. */
public enum ClusterType {
    /** Three broker JVMs and a client JVM. */
    TIDEMARK_TCP(null, Option.FSYNC, Option.RETENTION, Option.TRANSACTION),
    /** The same, with mutual TLS on every connection to a broker. */
    TIDEMARK_TLS(null, Option.FSYNC),
    /** Three brokers and the leader's producer in one JVM. */
    TIDEMARK_ONE_JVM(null, Option.FSYNC, Option.COUNTER, Option.COUNTER_READ),
    /** The same, with threads that yield briefly before they park. */
    TIDEMARK_YIELDING(null),
    /** Three broker JVMs and a JVM with Kafka's client. */
    TIDEMARK_LISTENER(null, Option.TRANSACTION),
    /** Three broker JVMs and a client JVM. */
    KAFKA("kafka", Option.RETENTION, Option.TRANSACTION),
    /** Three nodes in one JVM; tasks are applied at the leader. */
    JRAFT("jraft", Option.FSYNC, Option.COUNTER, Option.COUNTER_READ),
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

    boolean supports(Load load) {
        return load.option() == Option.NONE || options.contains(load.option());
    }

    RunningCluster start(Path directory) throws Exception {
        Site site = new Site(directory);
        return switch (this) {
            case TIDEMARK_TCP -> new TidemarkCluster(site, 0);
            case TIDEMARK_TLS -> TidemarkCluster.withTls(site);
            case TIDEMARK_ONE_JVM -> new TidemarkCluster(site, 3);
            case TIDEMARK_YIELDING -> TidemarkCluster.yielding(site);
            case TIDEMARK_LISTENER -> new KafkaClients(site, ListenerCluster.start(site));
            case KAFKA -> new KafkaClients(site, KafkaCluster.start(site));
            case JRAFT -> new JraftCluster(directory);
            case AERON -> new AeronNodes(directory);
        };
    }
}
