package io.tidemark.conductor.cluster;

import io.tidemark.coordination.Version;
import io.tidemark.metadata.image.TopicState;
import io.tidemark.metadata.image.VersionedState;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.PartitionState;
import io.tidemark.partition.StateVersion;

/**
 * A partition state with its topic and its version in the coordination store.
 *
 * @param finding in an update from the controller, its reason why the partition is offline; otherwise empty
 */
public record StoredPartition(
        TopicState topic, PartitionId id, PartitionState state, StateVersion version, String finding) {
    public StoredPartition(TopicState topic, PartitionId id, PartitionState state, StateVersion version) {
        this(topic, id, state, version, "");
    }

    boolean isNewerThan(StoredPartition other) {
        return new VersionedState(state, version).isNewerThan(new VersionedState(other.state, other.version));
    }

    /** The version for a conditional write. */
    public Version expected() {
        return new Version(version.createRevision(), version.modRevision(), version.casToken());
    }

    public StoredPartition with(PartitionState newState, Version newVersion) {
        return new StoredPartition(topic, id, newState, stateVersion(newVersion));
    }

    public static StateVersion stateVersion(Version version) {
        return new StateVersion(version.createRevision(), version.modRevision(), version.casToken());
    }
}
