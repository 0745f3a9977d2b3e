/**
 * A ZooKeeper ensemble inside the brokers' processes, for the scheme {@code zk+embedded}. It builds ZooKeeper's {@code
 * QuorumPeer} itself, because {@code ZooKeeperServerEmbedded} is configured through JVM-wide state.
 */
@NullMarked
package io.tidemark.coordination.zk.embedded;

import org.jspecify.annotations.NullMarked;
