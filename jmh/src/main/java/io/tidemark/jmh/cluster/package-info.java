/** Clusters of three Tidemark, Kafka, JRaft or Aeron nodes on loopback, and one load generator for all of them. */
@NullMarked
package io.tidemark.jmh.cluster;

import org.jspecify.annotations.NullMarked;
