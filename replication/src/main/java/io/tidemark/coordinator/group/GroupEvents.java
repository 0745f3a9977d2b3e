package io.tidemark.coordinator.group;

/** The events that a coordinator reports to the operator. */
public interface GroupEvents {
    /** Called for each new group while the memory for new groups is running out. */
    void onNearlyFull(long usedBytes, long limitBytes);

    /** Called for each request that is rejected for lack of memory, with the text of the error. */
    void onRejected(String reason);

    /** Called after a group and its offsets were removed, to make room or else at the end of the retention period. */
    void onRemoved(String group, long idleMs, boolean isForRoom);
}
