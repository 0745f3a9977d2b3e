package io.tidemark.pipeline.event;

import io.tidemark.partition.PartitionState;
import io.tidemark.pipeline.state.PartitionRole;
import org.jspecify.annotations.Nullable;

/**
 * What the append stage made of the partition state in an APPLY_STATE or ISR_RESULT event. Later stages take the role
 * from here, because the append stage may already have applied a later state to the partition.
 */
public final class StateChange {
    private @Nullable PartitionState state;
    private PartitionRole role = PartitionRole.NONE;
    private boolean isNewRole;

    public void applied(PartitionState newer, PartitionRole ownRole, boolean beginsRole) {
        state = newer;
        role = ownRole;
        isNewRole = beginsRole;
    }

    public void clear() {
        state = null;
        role = PartitionRole.NONE;
        isNewRole = false;
    }

    /** Returns the state to apply, or null if the event had none that is newer than the last one. */
    public @Nullable PartitionState state() {
        return state;
    }

    public PartitionRole role() {
        return role;
    }

    /** Returns whether the role or its leader epoch has changed. */
    public boolean isNewRole() {
        return isNewRole;
    }
}
