package io.tidemark.jmh.compare;

import io.tidemark.jmh.cluster.ClusterType;
import io.tidemark.jmh.cluster.Load;
import java.util.List;

/** Something that yields samples. Rows with equal sources share them. */
sealed interface Source {
    /** Returns the same source, with the library of another build. */
    Source of(Build other);

    /** A JMH method. {@code parameters} are {@code name=value}. */
    record Jmh(Build build, String benchmark, int warmups, int iterations, List<String> parameters) implements Source {
        @Override
        public Source of(Build other) {
            return new Jmh(other, benchmark, warmups, iterations, parameters);
        }
    }

    /** A program that starts embedded brokers in a new JVM, and prints one sample. */
    record Start(Build build, ClusterType type, Class<?> main) implements Source {
        @Override
        public Source of(Build other) {
            return new Start(other, type, main);
        }
    }

    /** A load on a cluster. */
    record Cluster(Build build, ClusterType type, Load load) implements Source {
        @Override
        public Source of(Build other) {
            return new Cluster(other, type, load);
        }
    }
}
