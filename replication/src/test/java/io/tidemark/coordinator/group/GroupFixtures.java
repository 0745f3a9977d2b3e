package io.tidemark.coordinator.group;

/** Values that the tests of coordinators share. */
public final class GroupFixtures {
    private GroupFixtures() {}

    /** Transactional ids get the default expiration, and as much memory as the groups. */
    public static GroupSettings settings(long retentionMs, long initialDelayMs, long memoryBytes) {
        return new GroupSettings(
                retentionMs, initialDelayMs, memoryBytes, GroupSettings.ID_EXPIRATION_DEFAULT_MS, memoryBytes);
    }
}
