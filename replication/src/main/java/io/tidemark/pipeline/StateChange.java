package io.tidemark.pipeline;

import io.tidemark.partition.PartitionState;
import org.jspecify.annotations.Nullable;

/**
 * What the append stage made of the partition state in an APPLY_STATE or ISR_RESULT event. Later stages take the role
 * from here, because the append stage may already have applied a later state to the partition.
 */
final class StateChange {
    private @Nullable PartitionState state;
    private PartitionRole role = PartitionRole.NONE;
    private boolean isNewRole;

    void applied(PartitionState newer, PartitionRole ownRole, boolean beginsRole) {
        state = newer;
        role = ownRole;
        isNewRole = beginsRole;
    }

    void clear() {
        state = null;
        role = PartitionRole.NONE;
        isNewRole = false;
    }

    /** Returns the state to apply, or null if the event had none that is newer than the last one. */
    @Nullable
    PartitionState state() {
        return state;
    }

    PartitionRole role() {
        return role;
    }

    /** Returns whether the role or its leader epoch has changed. */
    boolean isNewRole() {
        return isNewRole;
    }
}
