package io.tidemark.log.replica.shared;

import java.util.Optional;
import java.util.OptionalInt;
import java.util.UUID;

/**
 * The identity of a data directory and the broker that owns it.
 *
 * @param clusterId the cluster, empty until the directory was bound
 * @param nodeId the broker, empty until the directory was bound
 * @param directoryId a unique id, generated when the directory was first opened
 */
public record StorageIdentity(Optional<String> clusterId, OptionalInt nodeId, UUID directoryId) {}
