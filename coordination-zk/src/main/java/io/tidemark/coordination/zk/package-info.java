/**
 * {@link ZkCoordinationProvider} is the Apache ZooKeeper back end. A program needs only a URI with the scheme
 * {@code zk}.
 *
 * <p>One loop thread per client owns all state. ZooKeeper's threads only pass events to it, and user callbacks run on
 * the callback executor. Each session has its own connection; everything else shares one. Entries are nodes with data.
 * Directories are container nodes without data, which ZooKeeper removes when empty. ACLs forbid creating a child of an
 * entry or setting the data of a directory.
 *
 * <p>{@link io.tidemark.coordination.Capability#STRICT_CAS} is not supported, because a recreated node's version
 * restarts at 0. Never delete and recreate a key that guards other writes.
 */
@NullMarked
package io.tidemark.coordination.zk;

import org.jspecify.annotations.NullMarked;
