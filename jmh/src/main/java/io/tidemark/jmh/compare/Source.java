package io.tidemark.jmh.compare;

import io.tidemark.jmh.cluster.ClusterType;
import io.tidemark.jmh.cluster.Load;
import java.util.List;

/** Something that yields samples. Rows with equal sources share them. */
sealed interface Source {
    /** A JMH method. {@code parameters} are {@code name=value}. */
    record Jmh(String benchmark, int warmups, int iterations, int iterationMs, List<String> parameters)
            implements Source {}

    /** The start of one embedded broker in a new JVM. */
    record Start(ClusterType type) implements Source {}

    /** A load on a cluster. */
    record Cluster(ClusterType type, Load load) implements Source {}
}
