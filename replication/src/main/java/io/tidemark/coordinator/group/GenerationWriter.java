package io.tidemark.coordinator.group;

import io.tidemark.wire.GroupReply;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/** Appends the records of a group's membership, and limits their rate. */
final class GenerationWriter {
    /** Each record has all members, so the changes of a large group are coalesced to this rate. */
    private static final int WRITE_BYTES_PER_MS = 1024;

    /** A group may write at once what it was allowed to write in this much time before. */
    private static final long WRITE_BURST_MS = 256;

    private final Group group;
    private final GroupLog log;

    private int storedGeneration;
    private long writeAtMs = Long.MIN_VALUE;
    /** Whether the stored generation may have a member that was removed. */
    private boolean isRemovalUnstored;

    GenerationWriter(Group group, GroupLog log) {
        this.group = group;
        this.log = log;
    }

    void onRestored() {
        storedGeneration = group.generation();
    }

    boolean hasStored() {
        return storedGeneration > 0;
    }

    /** Takes the removal of a member from a classic group. */
    void onRemoval(long nowMs) {
        isRemovalUnstored = group.hasMembers() && hasStored();
        storeRemovalIfDue(nowMs);
    }

    /** Returns when {@link #storeRemovalIfDue} has work. */
    long deadlineMs() {
        return isRemovalUnstored ? writeAtMs : Long.MAX_VALUE;
    }

    /** Spares the next coordinator the wait for a removed member's session. A failure costs only that wait. */
    void storeRemovalIfDue(long nowMs) {
        if (isRemovalUnstored && nowMs >= writeAtMs) {
            isRemovalUnstored = false;
            List<Member> stored = new ArrayList<>(group.members());
            stored.add(stored.get(0).expiredCopy());
            storePaced(group.toRecord(stored, 0), nowMs);
        }
    }

    /** Keeps a failover from restoring members that would overwrite what an outsider has committed since. */
    GroupReply storeIfEmpty() {
        return !group.hasMembers() && storedGeneration != group.generation() ? store(group.toRecord(0)) : GroupReply.OK;
    }

    GroupReply store(GroupLog.Entry record) {
        GroupLog.Result result = log.append(List.of(record));
        if (result.appended() > 0) {
            storedGeneration = group.generation();
            isRemovalUnstored = false;
        }
        return result.reply();
    }

    /** Stores the record, and postpones {@link #nextWriteMs} by its size. */
    GroupReply storePaced(GroupLog.Entry record, long nowMs) {
        int bytes = Objects.requireNonNull(record.value()).length;
        writeAtMs = Math.max(writeAtMs, nowMs - WRITE_BURST_MS) + bytes / WRITE_BYTES_PER_MS;
        return store(record);
    }

    long nextWriteMs(long nowMs) {
        return Math.max(nowMs, writeAtMs);
    }
}
