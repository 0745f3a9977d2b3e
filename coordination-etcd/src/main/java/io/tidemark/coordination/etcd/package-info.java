/**
 * {@link EtcdCoordinationProvider} is the etcd back end, built on jetcd's generated gRPC stubs. A program needs only a
 * URI with the scheme {@code etcd}.
 *
 * <p>One loop thread per client owns all state. The network thread only passes replies to it, and user callbacks run on
 * the callback executor. A client uses one member at a time and fails over when that member is unreachable or has no
 * quorum. A session is a lease, a transaction is one etcd transaction, and a watch is a range read followed by a stream
 * of changes.
 */
@NullMarked
package io.tidemark.coordination.etcd;

import org.jspecify.annotations.NullMarked;
