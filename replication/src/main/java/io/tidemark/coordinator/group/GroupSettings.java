package io.tidemark.coordinator.group;

/**
 * The limits that a broker's coordinators share.
 *
 * @param retentionMs how long a group without members or commits keeps its offsets
 * @param initialDelayMs how long the first rebalance of an empty group waits for another member
 * @param idExpirationMs how long a transactional id is kept after its last change
 * @param idMemory the account of {@code transactional.id.memory.bytes}
 */
public record GroupSettings(
        long retentionMs, long initialDelayMs, GroupMemory memory, long idExpirationMs, GroupMemory idMemory) {
    public static final long ID_EXPIRATION_DEFAULT_MS = 7 * 86_400_000L;

    public GroupSettings(
            long retentionMs, long initialDelayMs, long memoryBytes, long idExpirationMs, long idMemoryBytes) {
        this(retentionMs, initialDelayMs, new GroupMemory(memoryBytes), idExpirationMs, new GroupMemory(idMemoryBytes));
    }
}
