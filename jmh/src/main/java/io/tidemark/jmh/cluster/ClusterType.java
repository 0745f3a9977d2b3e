package io.tidemark.jmh.cluster;

import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** A system and its process layout. */
public enum ClusterType {
    /** Three broker JVMs and a client JVM. */
    TIDEMARK_TCP(null, Load.Option.FSYNC),
    /** The same, with mutual TLS on every connection to a broker. */
    TIDEMARK_TLS(null, Load.Option.FSYNC),
    /** Three broker JVMs, with the producer in the leader's. */
    TIDEMARK_EMBEDDED(null, Load.Option.FSYNC),
    /** Three brokers and the leader's producer in one JVM. */
    TIDEMARK_ONE_JVM(null, Load.Option.FSYNC),
    /** The same, with each broker invoked by a host thread that yields when idle. */
    TIDEMARK_YIELDING(null, Load.Option.NONE),
    /** Three broker JVMs and a JVM with Kafka's client. */
    TIDEMARK_LISTENER(null, Load.Option.NONE),
    /** Only the sockets, checksums and file writes of {@link #TIDEMARK_TCP}. */
    BARE_TCP(null, Load.Option.NONE),
    /** The same for {@link #TIDEMARK_EMBEDDED}. */
    BARE_EMBEDDED(null, Load.Option.NONE),
    /** Three broker JVMs and a client JVM. */
    KAFKA("kafka", Load.Option.NONE),
    /** Three nodes in one JVM; tasks are applied at the leader. */
    JRAFT("jraft", Load.Option.FSYNC),
    /** Three nodes in one JVM; the client reaches the leader through shared memory. */
    AERON("aeron", Load.Option.YIELD);

    private final @Nullable String peer;
    private final Load.Option option;

    ClusterType(@Nullable String peer, Load.Option option) {
        this.peer = peer;
        this.option = option;
    }

    /** Returns the profile of {@code peers/pom.xml} that has the system's jars, or null if it needs none. */
    public @Nullable String peer() {
        return peer;
    }

    boolean supports(Load load) {
        return load.option() == Load.Option.NONE || load.option() == option;
    }

    RunningCluster start(Path directory) throws Exception {
        return switch (this) {
            case TIDEMARK_TCP -> new TidemarkCluster(directory, 0);
            case TIDEMARK_TLS -> TidemarkCluster.withTls(directory);
            case TIDEMARK_EMBEDDED -> new TidemarkCluster(directory, 1);
            case TIDEMARK_ONE_JVM -> new TidemarkCluster(directory, 3);
            case TIDEMARK_YIELDING -> TidemarkCluster.yielding(directory);
            case TIDEMARK_LISTENER -> new KafkaClients(ListenerCluster.start(directory));
            case BARE_TCP -> new BareCluster(directory, false);
            case BARE_EMBEDDED -> new BareCluster(directory, true);
            case KAFKA -> new KafkaClients(KafkaCluster.start(directory));
            case JRAFT -> new JraftCluster(directory);
            case AERON -> new AeronNodes(directory);
        };
    }
}
