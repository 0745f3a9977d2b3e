/**
 * {@link EmbeddedZkProvider} runs a ZooKeeper ensemble inside the brokers' processes. A program needs only a URI with
 * the scheme {@code zk+embedded}. This package builds ZooKeeper's {@code QuorumPeer} itself, because
 * {@code ZooKeeperServerEmbedded} is configured through JVM-wide state.
 */
@NullMarked
package io.tidemark.coordination.zk.embedded;

import org.jspecify.annotations.NullMarked;
