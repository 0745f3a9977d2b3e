package io.tidemark.metadata.image;

import io.tidemark.partition.PartitionState;
import io.tidemark.partition.StateVersion;

/** A partition state and the version that the next conditional write must expect. */
public record VersionedState(PartitionState state, StateVersion version) {
    /** Compares by epochs, and by revision if they are equal, as after a move to another store or a manual edit. */
    public boolean isNewerThan(VersionedState other) {
        return state.isNewerThan(other.state)
                || (!other.state.isNewerThan(state) && version.modRevision() > other.version.modRevision());
    }
}
