package io.tidemark.coordinator.group;

/**
 * The account of {@code group.memory.bytes}, which all coordinators of a broker share. New groups may fill three
 * quarters of it, or a little more, and the rest is kept for the groups that exist. Transactional ids have an account
 * of their own, which has no such reserve. Thread-safe.
 */
public final class GroupMemory {
    private final long limitBytes;
    private long usedBytes;
    /** The part of the use that was loaded from the log, and so could not be rejected. */
    private long loadedBytes;

    private long rejections;
    private long floodRejections;
    private long removals;

    GroupMemory(long limitBytes) {
        this.limitBytes = limitBytes;
    }

    public long limitBytes() {
        return limitBytes;
    }

    public synchronized long usedBytes() {
        return usedBytes;
    }

    /** Returns the number of requests that were rejected for lack of memory. */
    public synchronized long rejections() {
        return rejections;
    }

    /** Returns the part of the rejections whose group ids had the pattern of a flood. */
    synchronized long floodRejections() {
        return floodRejections;
    }

    /** Returns the other part. */
    synchronized long otherRejections() {
        return rejections - floodRejections;
    }

    /** Returns the number of idle groups that were removed with their offsets. */
    public synchronized long removals() {
        return removals;
    }

    long newGroupsLimitBytes() {
        return limitBytes - limitBytes / 4;
    }

    /** Exceeds the setting if the loaded groups would otherwise have no room to rebalance. */
    public synchronized long existingGroupsLimitBytes() {
        return Math.max(limitBytes, loadedBytes + limitBytes / 4);
    }

    public synchronized void add(long bytes, boolean isLoaded) {
        usedBytes += bytes;
        loadedBytes = Math.max(0, Math.min(usedBytes, loadedBytes + (isLoaded ? bytes : 0)));
    }

    public synchronized void onRejected(boolean isFlood) {
        rejections++;
        floodRejections += isFlood ? 1 : 0;
    }

    synchronized void onRemoved() {
        removals++;
    }
}
